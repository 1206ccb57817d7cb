/*
 * Reading names out of a record's verdicts, outcomes and relations.
 *
 * Senders and remote hosts choose parts of these texts. So a text counts only if it begins as one
 * of the appliance's own sentences does.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/record_names.h"

#include <ctype.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "protocol/record_outcome.h"
#include "protocol/record_verdict.h"

struct names {
    enum record_name_kind kind;
    struct slice *items;
    size_t count;
    /* If this is set, it gets the steps, and `count` is theirs. */
    struct record_step *steps;
};

static void add(struct names *names, enum record_name_kind kind, struct slice name)
{
    if (kind != names->kind || name.size == 0 || names->count == RECORD_NAMES_MAX) {
        return;
    }
    for (size_t i = 0; i < names->count; i++) {
        if (slice_equal(names->items[i], name)) {
            return;
        }
    }
    names->items[names->count++] = name;
}

/* A later line about a quarantine does not repeat its filter. */
static bool join_step(struct record_step *known, struct record_step step)
{
    if (!slice_equal(known->quarantine, step.quarantine)) {
        return false;
    }
    if (step.quarantine.size == 0) {
        return slice_equal(known->filter, step.filter) &&
               slice_equal(known->disposition, step.disposition);
    }
    known->filter = known->filter.size == 0 ? step.filter : known->filter;
    return step.filter.size == 0 || slice_equal(known->filter, step.filter);
}

static void add_step(struct names *names, struct record_step step)
{
    if (names->steps == NULL) {
        add(names, RECORD_NAME_QUARANTINE, step.quarantine);
        add(names, RECORD_NAME_FILTER, step.filter);
        return;
    }
    bool is_known = step.filter.size + step.quarantine.size + step.disposition.size == 0;
    for (size_t i = 0; !is_known && i < names->count; i++) {
        is_known = join_step(&names->steps[i], step);
    }
    if (!is_known && names->count < RECORD_STEPS_MAX) {
        names->steps[names->count++] = step;
    }
}

/* Take a name in either kind of quotes or, without quotes, up to `end`. */
static struct slice take_name(struct slice *text, const char *end)
{
    if (slice_skip_caseless(text, "'")) {
        return slice_take_until(text, "'");
    }
    return slice_take_until(text, slice_skip_caseless(text, "\"") ? "\"" : end);
}

/* "'A', 'B'" or, from the anti-virus log, "Result 'VIRAL' ('A', 'B')" */
static void read_viruses(struct names *names, struct slice list)
{
    if (slice_skip_caseless(&list, "Result ")) {
        (void)slice_take_until(&list, "(");
    }
    while (list.size > 0 && *(const char *)list.data != ')') {
        add(names, RECORD_NAME_THREAT, take_name(&list, " ("));
        if (!slice_skip_caseless(&list, ", ")) {
            break;
        }
    }
}

/* "antivirus positive 'A'", "MALICIOUS W32.A (file analysis)" */
static void read_threats(struct names *names, struct slice verdict)
{
    if (slice_skip_caseless(&verdict, "antivirus positive ") ||
        slice_skip_caseless(&verdict, "antivirus repaired ")) {
        read_viruses(names, verdict);
    } else if (slice_skip_caseless(&verdict, "MALICIOUS ") && !slice_skip_caseless(&verdict, "(")) {
        add(names, RECORD_NAME_THREAT, take_name(&verdict, " ("));
    }
}

static bool is_words(struct slice text)
{
    const unsigned char *bytes = text.data;
    for (size_t i = 0; i < text.size; i++) {
        if (!isalpha(bytes[i]) && bytes[i] != '-' && bytes[i] != ' ') {
            return false;
        }
    }
    return true;
}

/* "by content filter 'name' in the inbound table", "by add-footer filter 'name'". Not "by destination server with
 * response: ... filter 'name'", whose words are a stranger's. */
static struct slice read_filter(struct slice text)
{
    const bool names_filter =
        slice_skip_caseless(&text, "by") && is_words(slice_take_until(&text, " filter "));
    return names_filter ? take_name(&text, " ") : (struct slice){0};
}

/* Behind a quarantine's name: "(content filter:name)". Other reasons may quote the mail. */
static struct slice read_holding_filter(struct slice text)
{
    (void)slice_skip_caseless(&text, " (");
    (void)(slice_skip_caseless(&text, "content ") || slice_skip_caseless(&text, "message "));
    const bool names_filter =
        slice_skip_caseless(&text, "filter: ") || slice_skip_caseless(&text, "filter:");
    return names_filter ? take_name(&text, ")") : (struct slice){0};
}

/* quarantined to "Policy" (content filter:name) */
static struct record_step read_quarantine(struct slice text)
{
    static const char *const prefixes[] = {
        "quarantined to ",
        "quarantine ",
        "released from quarantine ",
        "deleted from quarantine ",
        "enqueued for transfer to centralized quarantine ",
        "enqueued for transfer to centralized policy quarantine ",
    };
    struct record_step step = {0};
    for (size_t i = 0; i < COUNT(prefixes); i++) {
        if (slice_skip_caseless(&text, prefixes[i])) {
            step.quarantine = take_name(&text, " (");
            step.filter = read_holding_filter(text);
            return step;
        }
    }
    if (slice_skip_caseless(&text, "spam quarantine") ||
        slice_skip_caseless(&text, MESSAGE_SPAM_RELEASE)) {
        step.quarantine = slice_of("Spam");
    }
    return step;
}

struct record_step record_step_of_hold(struct slice text)
{
    struct record_step step = read_quarantine(text);
    if (step.quarantine.size > 0) {
        return step;
    }
    /* CEF says "To POLICY". An external spam quarantine answers "ok: Message 7 accepted". */
    if (slice_skip_caseless(&text, "To SPAM") || slice_skip_caseless(&text, "ok")) {
        step.quarantine = slice_of("Spam");
    } else if (slice_skip_caseless(&text, "To ")) {
        step.quarantine = text;
    } else if (slice_skip_caseless(&text, "Message held temporarily in ")) {
        step.quarantine = slice_take_until(&text, " Quarantine");
    }
    return step;
}

static void read_outcome(struct names *names, struct slice disposition, struct slice response)
{
    if (message_disposition_is(disposition, MESSAGE_DELIVERED) ||
        (disposition.size == 0 && response.size == 0)) {
        return;
    }
    const bool is_held = message_disposition_is(disposition, MESSAGE_QUARANTINED);
    struct record_step step = is_held ? record_step_of_hold(response) : read_quarantine(response);
    step.response = response;
    if (slice_skip_caseless(&response, "dropped ") || slice_skip_caseless(&response, "bounced ")) {
        step.filter = read_filter(response);
    }
    if (is_held || message_disposition_is(disposition, MESSAGE_DROPPED) ||
        message_disposition_is(disposition, MESSAGE_BOUNCED) ||
        message_disposition_is(disposition, MESSAGE_REJECTED)) {
        step.disposition = disposition;
    }
    add_step(names, step);
}

static void read_actions(struct names *names, const struct message_record *record)
{
    const struct slice *verdicts = record->verdicts.items;
    const struct message_outcome *outcomes = record->outcomes.items;
    const struct message_relation *relations = record->relations.items;
    for (size_t i = 0; i < record->quarantine_events.count; i++) {
        add_step(names, read_quarantine(record->quarantine_events.items[i].text));
    }
    for (size_t i = 0; i < record->verdicts.count; i++) {
        if (verdicts[i].size > 0 && *(const char *)verdicts[i].data == 'q') {
            add_step(names, read_quarantine(verdicts[i]));
        }
    }
    for (size_t i = 0; i < record->actions.count; i++) {
        add_step(names, (struct record_step){.quarantine = record->actions.items[i].quarantine});
    }
    read_outcome(names, record->disposition, record->response);
    read_outcome(names, record->overall.disposition, record->overall.response);
    for (size_t i = 0; i < record->outcomes.count; i++) {
        /* Thousands of recipients may share one outcome. */
        if (i == 0 || !slice_equal(outcomes[i].response, outcomes[i - 1].response) ||
            !slice_equal(outcomes[i].disposition, outcomes[i - 1].disposition)) {
            read_outcome(names, outcomes[i].disposition, outcomes[i].response);
        }
    }
    for (size_t i = 0; i < record->relations.count; i++) {
        add_step(names, (struct record_step){.filter = read_filter(relations[i].reason)});
        if (!message_relation_is_to_copy(&relations[i]) &&
            slice_equal(relations[i].reason, slice_of(MESSAGE_SPAM_RELEASE))) {
            add_step(names, read_quarantine(relations[i].reason));
        }
    }
}

/* A record from before RECORD_PARTS_LEVEL has no `earlier_holds`, so any of its filters may have chosen a quarantine. */
static void read_chain(struct names *names, const struct message_record *record)
{
    for (size_t i = 0; i < record->earlier_holds.count; i++) {
        add_step(names, record_step_of_hold(record->earlier_holds.items[i]));
    }
    for (size_t i = 0; i < record->earlier_quarantines.count; i++) {
        struct record_step step = {.quarantine = record->earlier_quarantines.items[i]};
        const bool is_open = record->earlier_holds.count == 0 && !slice_is(step.quarantine, "Spam");
        add_step(names, step);
        for (size_t k = 0; is_open && k < record->earlier_filters.count; k++) {
            step.filter = record->earlier_filters.items[k];
            add_step(names, step);
        }
    }
    for (size_t i = 0; i < record->earlier_filters.count; i++) {
        add_step(names, (struct record_step){.filter = record->earlier_filters.items[i]});
    }
}

size_t record_steps(const struct message_record *record, struct record_step out[RECORD_STEPS_MAX])
{
    struct names names = {.steps = out};
    read_actions(&names, record);
    read_chain(&names, record);
    return names.count;
}

size_t record_names(const struct message_record *record, enum record_name_kind kind,
                    struct slice out[RECORD_NAMES_MAX])
{
    struct names names = {.kind = kind, .items = out};
    switch (kind) {
    case RECORD_NAME_THREAT:
        add(&names, kind, record->request.threat);
        for (size_t i = 0; i < record->verdicts.count; i++) {
            read_threats(&names, record_finding(record, i) != NULL ? record->verdicts.items[i]
                                                                   : slice_of(""));
        }
        break;
    case RECORD_NAME_POLICY: add(&names, kind, record->policy); break;
    case RECORD_NAME_FILTER:
    case RECORD_NAME_QUARANTINE: read_actions(&names, record); break;
    }
    return names.count;
}
