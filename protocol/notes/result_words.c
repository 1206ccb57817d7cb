/*
 * Choosing the sentences of catalogue/results.txt: what became of a message, why, and what the scanners found.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/answer_words.h"

#include <stdio.h>
#include <string.h>

#include "base/array.h"
#include "base/number.h"
#include "base/text.h"
#include "base/units.h"
#include "catalogue/message_actions.h"
#include "catalogue/results.h"
#include "catalogue/undelivered.h"
#include "protocol/record_action.h"
#include "protocol/record_email.h"
#include "protocol/record_judgement.h"
#include "protocol/record_outcome.h"
#include "protocol/record_result.h"
#include "protocol/record_route.h"
#include "protocol/record_verdict.h"
#include "protocol/remedy.h"

#define ADDRESSES_SHOWN 3
/* A longer value would be cut, and lose its "and 12 more". */
#define ADDRESSES_SIZE_MAX (CODED_VALUE_SIZE_MAX - 32)

/* A shorter delay is not told, because recipients whose times differ by less share a result. */
#define LATE_MS_MIN (10 * MINUTE_MS)

static void append(union list_of_coded *list, struct arena *arena, const struct coded_draft *draft)
{
    if (list->items == NULL) {
        list->items = arena_alloc(arena, RECORD_REMARKS_MAX, sizeof *list->items);
    }
    list->items[list->count++] = coded_make(arena, draft);
}

/* "a, b, c and 12 more". */
static struct slice join_texts(union codec_texts list, size_t count_max, uint64_t unlisted,
                               struct arena *arena)
{
    const struct slice *texts = list.items;
    struct buffer text = {0};
    size_t count = 0;
    for (; count < list.count && count < count_max &&
           text.size + texts[count].size <= ADDRESSES_SIZE_MAX;
         count++) {
        buffer_print(&text, "%s%.*s", count > 0 ? ", " : "", SLICE_ARG(texts[count]));
    }
    const unsigned long long more = list.count - count + unlisted;
    if (more > 0) {
        buffer_print(&text, " and %llu more", more);
    }
    const struct slice joined = arena_copy(arena, buffer_slice(&text));
    buffer_release(&text);
    return joined;
}

/* ---- Results ---- */

static bool has_state(const struct record_result *result, enum delivery_state state)
{
    return slice_is(result->state, delivery_state_name(state));
}

/* The remark about muster's own action then gives the cause. */
static bool is_caused_by_action(const struct record_result *result)
{
    return result->action.at_ms != 0 && slice_equal(result->cause, result->action.action);
}

/* What has happened since the logged disposition, which would misname it. NULL if nothing has. */
static const char *later_code(const struct record_result *result)
{
    if (has_state(result, DELIVERY_MAYBE_HELD)) {
        return CODE_RESULT_MAYBE_HELD;
    }
    if (has_state(result, DELIVERY_MAYBE_EXPIRED)) {
        return CODE_RESULT_MAYBE_EXPIRED;
    }
    if (has_state(result, DELIVERY_HANDED_ON)) {
        return CODE_RESULT_HANDED_ON;
    }
    if (slice_is(result->cause, RESULT_CAUSE_EXPIRED)) {
        return result->quarantine.size > 0 ? CODE_RESULT_EXPIRED_IN : CODE_RESULT_EXPIRED;
    }
    return slice_is(result->cause, RESULT_CAUSE_REMOVED) ? CODE_RESULT_REMOVED : NULL;
}

static const char *disposition_code(const struct record_result *result)
{
    const bool is_own = is_caused_by_action(result);
    enum message_disposition disposition = MESSAGE_FINISHED;
    (void)message_disposition_parse(result->disposition, &disposition);
    switch (disposition) {
    case MESSAGE_PENDING:
        return result->reason.size > 0 ? CODE_RESULT_DELAYED : CODE_RESULT_PENDING;
    case MESSAGE_DELIVERED: return CODE_RESULT_DELIVERED;
    case MESSAGE_PARTIAL: return CODE_RESULT_PARTIAL;
    case MESSAGE_DROPPED: return is_own ? CODE_RESULT_DELETED : CODE_RESULT_DROPPED;
    case MESSAGE_QUARANTINED:
        return result->quarantine.size > 0 ? CODE_RESULT_HELD_IN : CODE_RESULT_QUARANTINED;
    case MESSAGE_BOUNCED: return CODE_RESULT_BOUNCED;
    case MESSAGE_REJECTED: return CODE_RESULT_REJECTED;
    case MESSAGE_ABORTED: return CODE_RESULT_ABORTED;
    case MESSAGE_SPLIT:
        /* For the help desk, a message whose copy is not stored has no known end. */
        return has_state(result, DELIVERY_UNKNOWN) ? CODE_RESULT_FINISHED : CODE_RESULT_SPLIT;
    case MESSAGE_FINISHED:
    case MESSAGE_DISPOSITION_COUNT: break;
    }
    return is_own ? CODE_RESULT_RELEASED : CODE_RESULT_FINISHED;
}

struct coded result_words_cause(struct slice cause, struct slice name, struct arena *arena)
{
    if (slice_is(cause, "filter")) {
        return coded_make(arena, CODED_CAUSE_FILTER(name));
    }
    if (cause.size == 0) {
        return (struct coded){0};
    }
    return coded_make(arena,
                      name.size > 0 ? CODED_BECAUSE_NAMED(cause, name) : CODED_BECAUSE(cause));
}

static struct coded why_of(const struct record_result *result, struct arena *arena)
{
    const bool has_left =
        slice_is(result->cause, MESSAGE_RELEASED) || slice_is(result->cause, MESSAGE_DELETED);
    const struct slice response = result->response;
    struct slice rest = response;
    if (result->reason.size > 0) {
        return coded_make(arena, response.size > 0
                                     ? CODED_UNDELIVERED_WITH_ANSWER(result->reason, response)
                                     : CODED_UNDELIVERED_BECAUSE(result->reason));
    }
    if (result->cause.size > 0 || response.size == 0) {
        return result_words_cause(result->cause, has_left ? result->quarantine : result->name,
                                  arena);
    }
    if (slice_skip(&rest, "quarantined to \"") &&
        slice_before_any(rest, "\"").size + 1 == rest.size) {
        return coded_make(arena, CODED_BECAUSE_REPEATED(response));
    }
    return coded_make(arena, CODED_BECAUSE_LOGGED(response));
}

static union list_of_coded remarks_of(const struct record_result *result, struct arena *arena)
{
    const struct message_action *own = &result->action;
    union list_of_coded list = {0};
    if (result->disarmed.size > 0) {
        append(&list, arena, CODED_MESSAGE_DISARMED(result->disarmed));
    }
    if (result->stripped) {
        append(&list, arena, CODED_MESSAGE_STRIPPED());
    }
    if (result->aliases.count > 0) {
        const struct slice aliases = join_texts(result->aliases, ADDRESSES_SHOWN, 0, arena);
        append(&list, arena, CODED_MESSAGE_ALIASES(aliases));
    }
    if (has_state(result, DELIVERY_MAYBE_HELD)) {
        append(&list, arena, CODED_MESSAGE_MAYBE_HELD());
    } else if (own->casebook.size > 0) {
        append(&list, arena,
               CODED_MESSAGE_ACTED_IN_CASE(own->action, own->quarantine, own->by, own->at_ms,
                                           own->casebook));
    } else if (own->at_ms != 0) {
        append(&list, arena,
               CODED_MESSAGE_ACTED(own->action, own->quarantine, own->by, own->at_ms));
    }
    if (result->central) {
        append(&list, arena, CODED_MESSAGE_HELD_CENTRALLY());
    }
    return list;
}

/* The recipients of a large mailing share a result whatever their times, and it has the last one's. */
static struct coded word_delay(const struct record_result *result, struct slice who,
                               uint64_t delay_ms, struct arena *arena)
{
    const char *unit = "minutes";
    uint64_t span = delay_ms / MINUTE_MS;
    if (delay_ms >= 3 * DAY_MS) {
        unit = "days";
        span = delay_ms / DAY_MS;
    } else if (delay_ms >= 3 * HOUR_MS) {
        unit = "hours";
        span = delay_ms / HOUR_MS;
    }
    const struct coded_argument values[] = {CODED_TEXT("whom", who.size > 0 ? "named" : ""),
                                            CODED_TEXT("who", who),
                                            CODED_TEXT("bound", result->unlisted > 0 ? "most" : ""),
                                            CODED_TEXT("unit", unit), CODED_COUNT("span", span)};
    return coded_make(arena,
                      &(struct coded_draft){CODE_RESULT_DELIVERED_LATE, values, COUNT(values)});
}

static void word_mail(struct record_result *result, uint64_t arrival_ms, struct arena *arena)
{
    const char *later = later_code(result);
    const struct slice who =
        join_texts(result->recipients, ADDRESSES_SHOWN, result->unlisted, arena);
    const struct coded_argument values[] = {CODED_TEXT("whom", who.size > 0 ? "named" : ""),
                                            CODED_TEXT("who", who),
                                            CODED_TEXT("quarantine", result->quarantine)};
    const char *code = later != NULL ? later : disposition_code(result);
    const uint64_t delay_ms = number_minus(result->at_ms, arrival_ms);
    result->what = delay_ms >= LATE_MS_MIN && slice_is(slice_of(code), CODE_RESULT_DELIVERED)
                       ? word_delay(result, who, delay_ms, arena)
                       : coded_make(arena, &(struct coded_draft){code, values, COUNT(values)});
    if (later == NULL && !is_caused_by_action(result)) {
        result->why = why_of(result, arena);
    }
    result->remarks = remarks_of(result, arena);
}

void result_words_add_for_helpdesk(struct rpc_delivery_result *result, uint64_t arrival_ms,
                                   struct arena *arena)
{
    struct record_result shown = {.disposition = result->disposition,
                                  .recipients = result->recipients,
                                  .at_ms = result->at_ms,
                                  .quarantine = result->quarantine,
                                  .cause = result->cause,
                                  .name = result->name,
                                  .response = result->code,
                                  .unlisted = result->unlisted,
                                  .action = result->action,
                                  .central = result->central,
                                  .reason = result->reason,
                                  .state = result->state,
                                  .aliases = result->aliases,
                                  .disarmed = result->disarmed,
                                  .stripped = result->stripped};
    word_mail(&shown, arrival_ms, arena);
    result->what = shown.what;
    result->why = shown.why;
    result->remarks = shown.remarks;
}

/* ---- Holds ---- */

/* Results call the spam quarantine "Spam", too. The log has only a policy quarantine's name in quotes. */
static struct slice name_spam_hold(const struct message_record *record, struct slice logged,
                                   struct arena *arena)
{
    char text[sizeof QUARANTINE_POLICY_MARK REMEDY_SPAM];
    bool is_policy = false;
    (void)snprintf(text, sizeof text, "\"%.*s\"", SLICE_ARG(logged));
    for (size_t i = 0; i < record->quarantine_events.count; i++) {
        if (slice_has(record->quarantine_events.items[i].text, text)) {
            is_policy =
                slice_is(record->quarantine_events.items[i].action, QUARANTINE_STEP_QUARANTINED);
        }
    }
    (void)snprintf(text, sizeof text, QUARANTINE_POLICY_MARK "%.*s", SLICE_ARG(logged));
    return is_policy ? arena_copy(arena, slice_of(text)) : slice_of(REMEDY_SPAM);
}

static struct slice name_hold(const struct message_record *record, struct slice logged,
                              struct arena *arena)
{
    /* CEF logs write every name in capitals. */
    static const char *const built_in[][2] = {
        {"POLICY", "Policy"}, {"VIRUS", "Virus"}, {"OUTBREAK", "Outbreak"}};
    for (size_t i = 0; i < COUNT(built_in); i++) {
        if (slice_is(logged, built_in[i][0])) {
            return slice_of(built_in[i][1]);
        }
    }
    return slice_is_caseless(logged, REMEDY_SPAM) ? name_spam_hold(record, logged, arena) : logged;
}

/* ---- The scanners ---- */

/* The worst stands first. Beside any of these, no sentence says that nothing was found. */
static const char *const alarming[] = {"virus", "malware", "phishing",  "outbreak", "link",
                                       "spam",  "suspect", "unscanned", "unclear"};

static struct slice find_alarming(union codec_texts findings)
{
    for (size_t i = 0; i < COUNT(alarming); i++) {
        if (slices_have(findings.items, findings.count, slice_of(alarming[i]))) {
            return slice_of(alarming[i]);
        }
    }
    return (struct slice){0};
}

static void add_judgement(struct rpc_record *row, struct slice alarm, union list_of_coded *list,
                          struct arena *arena)
{
    const struct message_judgement *judgement = record_any_judgement(&row->record);
    if (record_is_judged_spam(&row->record)) {
        append(list, arena, CODED_SCAN_JUDGED_SPAM(judgement->alert));
        row->main_finding = alarm.size > 0 ? alarm : slice_of(SCAN_FINDING_SPAM);
    } else if (judgement != NULL && !judgement_is_phishing(judgement)) {
        append(list, arena,
               judgement->casebook != 0 ? CODED_SCAN_RELEASED_IN_CASE(judgement->casebook)
                                        : CODED_SCAN_JUDGED_HARMLESS(judgement->alert));
    } else if (judgement != NULL) {
        append(list, arena,
               judgement->casebook != 0 ? CODED_SCAN_JUDGED_IN_CASE(judgement->casebook)
                                        : CODED_SCAN_JUDGED_IN_ALERT(judgement->alert));
        row->main_finding = slice_is(alarm, "virus") || slice_is(alarm, "malware")
                                ? alarm
                                : slice_of(SCAN_FINDING_PHISHING);
    }
}

/* "None found" needs a scanner that has said so. */
static void add_scan(struct rpc_record *row, struct arena *arena)
{
    const struct slice alarm = find_alarming(row->findings);
    bool said[VERDICT_BLANK_COUNT] = {0};
    union list_of_coded list = {0};
    for (size_t i = 0; alarm.size == 0 && i < row->record.verdicts.count; i++) {
        said[record_verdict_blank(row->record.verdicts.items[i])] = true;
    }
    if (said[VERDICT_NO_SPAM]) {
        append(&list, arena,
               said[VERDICT_NO_VIRUS] ? CODED_SCAN_NO_SPAM_VIRUS() : CODED_SCAN_NO_SPAM());
    } else if (said[VERDICT_NO_VIRUS]) {
        append(&list, arena, CODED_SCAN_NO_VIRUS());
    }
    if (row->findings.count > 0) {
        row->main_finding = alarm.size > 0 ? alarm : *row->findings.items;
        append(&list, arena, CODED_SCAN_FOUND(join_texts(row->findings, SIZE_MAX, 0, arena)));
    }
    if (said[VERDICT_UNKNOWN_FILE]) {
        append(&list, arena, CODED_SCAN_UNKNOWN_FILE(row->record.attachments.count));
    }
    row->lookalikes = lookalike_words_of_record(&row->record, arena);
    if (row->lookalikes.count > 0 && alarm.size == 0) {
        row->main_finding = slice_of(SCAN_FINDING_LOOKALIKE);
    }
    add_judgement(row, alarm, &list, arena);
    row->scan = list;
}

/* ---- The result in one word ---- */

struct slice result_outcome_of(const struct message_record *record, struct slice disposition)
{
    static const char *const web[][2] = {
        {"delivered", "allowed"}, {"dropped", "blocked"}, {"rejected", "denied"}};
    for (size_t i = 0; i < COUNT(web); i++) {
        if (slice_is(disposition, web[i][0]) && record_form_of(record)->kind == RECORD_WEB) {
            return slice_of(web[i][1]);
        }
    }
    /* `split` is stored for every message that went on as others. */
    if (!message_disposition_is(disposition, MESSAGE_SPLIT)) {
        return disposition;
    }
    if (message_was_rewritten(record)) {
        return slice_of("rewritten");
    }
    return message_count_relations(record, MESSAGE_HANDED_TO) > 0 ? slice_of("handed_on")
                                                                  : disposition;
}

/* The word for a result that its disposition would misname, or NULL. */
static const char *find_later_word(const struct record_result *result)
{
    static const char *const codes[] = {"result.maybe_held", "result.maybe_expired",
                                        "result.handed_on", "result.deleted", "result.released"};
    for (size_t i = 0; i < COUNT(codes); i++) {
        if (slice_is(result->what.code, codes[i])) {
            return codes[i] + strlen("result.");
        }
    }
    return NULL;
}

struct slice result_outcome(const struct rpc_record *row)
{
    if (row->outcome.size > 0) {
        return row->outcome;
    }
    const struct record_result *chief = NULL;
    size_t reached = 0;
    size_t removed = 0;
    for (size_t i = row->results.count; i-- > 0;) {
        const struct record_result *result = &row->results.items[i];
        if (message_disposition_is(result->disposition, MESSAGE_DELIVERED) &&
            find_later_word(result) == NULL) {
            reached++;
            removed += slice_is(result->cause, "removed");
        }
        chief = slice_equal(result->disposition, row->record.disposition) ? result : chief;
    }
    if (reached > 0 && removed == reached) {
        return slice_of("removed");
    }
    if (chief != NULL && reached == 0 && find_later_word(chief) != NULL) {
        return slice_of(find_later_word(chief));
    }
    if (chief != NULL && reached > 0 && chief->disarmed.size > 0) {
        return slice_of("disarmed");
    }
    return result_outcome_of(&row->record, message_shown_result(&row->record));
}

void result_words_add(struct rpc_record *row, struct arena *arena)
{
    add_scan(row, arena);
    for (size_t i = 0; i < row->results.count; i++) {
        struct record_result *result = row->results.items + i;
        if (record_form_of(&row->record)->kind == RECORD_WEB) {
            result->what = coded_make(arena, CODED_WEB_RESULT(result->disposition));
            result->why = result_words_cause(result->cause, result->name, arena);
            continue;
        }
        word_mail(result, message_arrival_ms(&row->record), arena);
        result->held = message_disposition_is(result->disposition, MESSAGE_QUARANTINED) ||
                       has_state(result, DELIVERY_MAYBE_HELD);
        if (result->held) {
            result->held_in = name_hold(&row->record, result->quarantine, arena);
        }
    }
    row->outcome = result_outcome(row);
}
