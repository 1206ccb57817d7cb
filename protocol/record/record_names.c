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
static void read_filter(struct names *names, struct slice text)
{
    if (slice_skip_caseless(&text, "by") && is_words(slice_take_until(&text, " filter "))) {
        add(names, RECORD_NAME_FILTER, take_name(&text, " "));
    }
}

/* Behind a quarantine's name: "(content filter:name)". Other reasons may quote the mail. */
static void read_holding_filter(struct names *names, struct slice text)
{
    (void)slice_skip_caseless(&text, " (");
    (void)(slice_skip_caseless(&text, "content ") || slice_skip_caseless(&text, "message "));
    if (slice_skip_caseless(&text, "filter: ") || slice_skip_caseless(&text, "filter:")) {
        add(names, RECORD_NAME_FILTER, take_name(&text, ")"));
    }
}

/* quarantined to "Policy" (content filter:name) */
static bool read_quarantine(struct names *names, struct slice text)
{
    static const char *const prefixes[] = {
        "quarantined to ",
        "quarantine ",
        "released from quarantine ",
        "deleted from quarantine ",
        "enqueued for transfer to centralized quarantine ",
        "enqueued for transfer to centralized policy quarantine ",
    };
    for (size_t i = 0; i < COUNT(prefixes); i++) {
        if (slice_skip_caseless(&text, prefixes[i])) {
            add(names, RECORD_NAME_QUARANTINE, take_name(&text, " ("));
            read_holding_filter(names, text);
            return true;
        }
    }
    if (slice_skip_caseless(&text, "spam quarantine") ||
        slice_skip_caseless(&text, MESSAGE_SPAM_RELEASE)) {
        add(names, RECORD_NAME_QUARANTINE, slice_of("Spam"));
        return true;
    }
    return false;
}

static void read_outcome(struct names *names, struct slice disposition, struct slice response)
{
    if (response.size == 0 || message_disposition_is(disposition, MESSAGE_DELIVERED)) {
        return;
    }
    if (slice_skip_caseless(&response, "dropped ") || slice_skip_caseless(&response, "bounced ")) {
        read_filter(names, response);
        return;
    }
    if (read_quarantine(names, response) ||
        !message_disposition_is(disposition, MESSAGE_QUARANTINED)) {
        return;
    }
    /* CEF says "To POLICY". An external spam quarantine answers "ok: Message 7 accepted". */
    if (slice_skip_caseless(&response, "To SPAM") || slice_skip_caseless(&response, "ok")) {
        add(names, RECORD_NAME_QUARANTINE, slice_of("Spam"));
    } else if (slice_skip_caseless(&response, "To ")) {
        add(names, RECORD_NAME_QUARANTINE, response);
    } else if (slice_skip_caseless(&response, "Message held temporarily in ")) {
        add(names, RECORD_NAME_QUARANTINE, slice_take_until(&response, " Quarantine"));
    }
}

static void read_actions(struct names *names, const struct message_record *record)
{
    const struct slice *verdicts = record->verdicts.items;
    const struct message_outcome *outcomes = record->outcomes.items;
    const struct message_relation *relations = record->relations.items;
    for (size_t i = 0; i < record->quarantine_events.count; i++) {
        (void)read_quarantine(names, record->quarantine_events.items[i].text);
    }
    for (size_t i = 0; i < record->verdicts.count; i++) {
        if (verdicts[i].size > 0 && *(const char *)verdicts[i].data == 'q') {
            (void)read_quarantine(names, verdicts[i]);
        }
    }
    for (size_t i = 0; i < record->actions.count; i++) {
        add(names, RECORD_NAME_QUARANTINE, record->actions.items[i].quarantine);
    }
    read_outcome(names, record->disposition, record->response);
    read_outcome(names, record->overall.disposition, record->overall.response);
    for (size_t i = 0; i < record->outcomes.count; i++) {
        read_outcome(names, outcomes[i].disposition, outcomes[i].response);
    }
    for (size_t i = 0; i < record->relations.count; i++) {
        read_filter(names, relations[i].reason);
        if (!message_relation_is_to_copy(&relations[i]) &&
            slice_equal(relations[i].reason, slice_of(MESSAGE_SPAM_RELEASE))) {
            (void)read_quarantine(names, relations[i].reason);
        }
    }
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
