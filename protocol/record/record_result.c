/*
 * Reading causes out of outcomes and of the proxy's codes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/record_result.h"

#include <string.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/number.h"
#include "protocol/record_action.h"
#include "protocol/record_names.h"
#include "protocol/record_verdict.h"
#include "protocol/web_category.h"
#include "record_reason.h"

#define HTTP_PROXY_LOGIN 407
#define HTTP_LOGIN 401

/* A gateway needs some minutes to serve the recipients of one message without anybody having to wait. */
#define SAME_TIME_MS_MAX UINT64_C(600000)

struct cause_row {
    const char *begins;
    const char *cause;
};

static struct slice find_cause(struct slice text, const struct cause_row *rows, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (slice_begins_caseless(text, rows[i].begins)) {
            return slice_of(rows[i].cause);
        }
    }
    return (struct slice){0};
}

static struct slice first_name(const struct message_record *record, enum record_name_kind kind)
{
    struct slice names[RECORD_NAMES_MAX];
    return record_names(record, kind, names) > 0 ? names[0] : (struct slice){0};
}

/* ---- Web requests ---- */

/* The vendor's "ACL decision tags"; the first row that fits counts. */
static const struct cause_row decisions[] = {
    {"BLOCK_WBRS", "reputation"},    {"DROP_WBRS", "reputation"}, {"BLOCK_WEBCAT", "category"},
    {"BLOCK_CUSTOMCAT", "category"}, {"DROP_WEBCAT", "category"}, {"DROP_CUSTOMCAT", "category"},
    {"BLOCK_AMW", "malware"},        {"BLOCK_AMP", "malware"},    {"BLOCK_AVC", "application"},
    {"BLOCK_CONTINUE", "warning"},   {"BLOCK_ADMIN", "rule"},     {"DROP_ADMIN", "rule"},
    {"PASSTHRU", "unopened"},
};

static struct record_result result_of_request(const struct message_record *record)
{
    const struct proxy_request *request = &record->request;
    const struct slice category = web_category_of(record);
    struct record_result result = {
        .disposition = record->disposition,
        .at_ms = record->start_ms,
        .cause = find_cause(request->action, decisions, COUNT(decisions)),
        .response = request->action,
        .category = category.size > 0 ? category : request->category,
    };
    if (slice_is(record->disposition, MESSAGE_DISPOSITION_REJECTED) &&
        (request->status == HTTP_PROXY_LOGIN || request->status == HTTP_LOGIN)) {
        result.cause = slice_of(RESULT_CAUSE_LOGIN);
    } else if (slice_is(record->disposition, MESSAGE_DISPOSITION_ABORTED)) {
        result.cause = slice_of(RESULT_CAUSE_UNREACHABLE);
    } else if (slice_is(result.cause, RESULT_CAUSE_MALWARE)) {
        result.name = first_name(record, RECORD_NAME_THREAT);
    }
    return result;
}

/* ---- Mail ---- */

static const struct cause_row responses[] = {
    {"Dropped by CASE", "spam"},
    {"Dropped by antivirus", "virus"},
    {"Dropped by amp", "malware"},
    {"Rejected by RAT", "recipient"},
    {"Message rejected by Sender Domain Reputation", "sender"},
    {"REJECT SG ", "sender_group"},
    {"TCPREFUSE SG ", "sender_group"},
};

/* What stands in brackets after the name of a quarantine. Releases differ in the punctuation. */
static const struct cause_row holds[] = {
    {"a/v verdict VIRAL", "virus"},
    {"a/v verdict:VIRAL", "virus"},
    {"DLP", "dlp"},
    {"UNKNOWN: File analysis", "analysis"},
    {"UNKNOWN:File analysis", "analysis"},
    {"Outbreak", "outbreak"},
};

static struct slice hold_reason(struct slice response)
{
    const char *open = response.size == 0 ? NULL : memmem(response.data, response.size, "\" (", 3);
    const char *end = open == NULL ? NULL : (const char *)response.data + response.size;
    return open == NULL ? (struct slice){0} : (struct slice){open + 3, (size_t)(end - open - 3)};
}

static bool has_finding(const struct message_record *record, const char *finding)
{
    return record_verdicts_have(record->verdicts.items, record->verdicts.count, finding);
}

/* The gateway logs a sender on a user's blocklist as spam, which its engine SLBL has found. */
static struct slice cause_of_spam_hold(const struct message_record *record)
{
    for (size_t i = 0; i < record->verdicts.count; i++) {
        if (slice_begins_caseless(record->verdicts.items[i], "SLBL spam positive")) {
            return slice_of(RESULT_CAUSE_BLOCKLIST);
        }
    }
    if (has_finding(record, "spam") || has_finding(record, "suspect")) {
        return slice_of(RESULT_CAUSE_SPAM);
    }
    return slice_of(has_finding(record, "marketing") ? RESULT_CAUSE_GRAYMAIL : "");
}

/* A scanner also drops or holds what it could not scan, such as an encrypted file, and logs that in the same words. */
static bool is_stopped_unscanned(const struct message_record *record,
                                 const struct record_result *result)
{
    const struct slice reason = hold_reason(result->response);
    const bool is_by_scanner = result->cause.size > 0
                                   ? slice_is(result->cause, RESULT_CAUSE_VIRUS) ||
                                         slice_is(result->cause, RESULT_CAUSE_MALWARE)
                                   : slice_begins_caseless(reason, "a/v verdict") ||
                                         slice_is_caseless(result->quarantine, "Virus");
    return is_by_scanner && has_finding(record, "unscanned") && !has_finding(record, "virus") &&
           !has_finding(record, "malware") && !slice_has(reason, "VIRAL");
}

static void explain_stop(const struct message_record *record, struct record_result *result)
{
    const struct message_record alone = {.disposition = result->disposition,
                                         .response = result->response};
    const bool is_held = slice_is(result->disposition, MESSAGE_DISPOSITION_QUARANTINED);
    result->name = first_name(&alone, RECORD_NAME_FILTER);
    result->cause = find_cause(result->response, responses, COUNT(responses));
    if (result->cause.size == 0 && result->name.size > 0) {
        result->cause = slice_of(RESULT_CAUSE_FILTER);
    } else if (result->cause.size == 0 && is_held && slice_is(result->quarantine, "Spam")) {
        result->cause = cause_of_spam_hold(record);
        result->response = (struct slice){0};
    } else if (result->cause.size == 0 && is_held) {
        result->cause = find_cause(hold_reason(result->response), holds, COUNT(holds));
    }
    if (is_stopped_unscanned(record, result)) {
        result->cause = slice_of(RESULT_CAUSE_UNSCANNED);
    } else if (slice_is(result->cause, RESULT_CAUSE_VIRUS) ||
               slice_is(result->cause, RESULT_CAUSE_MALWARE)) {
        result->name = first_name(record, RECORD_NAME_THREAT);
    } else if (slice_is(result->cause, RESULT_CAUSE_SENDER_GROUP)) {
        result->name = record->sender_group;
    }
    /* A sender group has a score in its text. CEF says only "To POLICY". */
    if ((result->cause.size > 0 && !slice_is(result->cause, RESULT_CAUSE_SENDER_GROUP)) ||
        (is_held && slice_begins_caseless(result->response, "To "))) {
        result->response = (struct slice){0};
    }
}

struct slice record_remote_answer(struct slice logged, struct slice *code)
{
    *code = (struct slice){0};
    (void)slice_skip(&logged, "Bounced by destination server with response: ");
    static const char mark[] = " - Unknown address error (";
    const char *at =
        logged.size == 0 ? NULL : memmem(logged.data, logged.size, mark, sizeof mark - 1);
    if (at == NULL) {
        return logged;
    }
    const struct slice all =
        slice_between(at + sizeof mark - 2, (const char *)logged.data + logged.size);
    struct slice rest = all;
    const struct slice number = slice_skip(&rest, "('") ? slice_take_until(&rest, "'") : *code;
    const struct slice text = slice_skip(&rest, ", ['") ? slice_take_until(&rest, "'") : *code;
    if (text.size == 0 || !slice_begins(rest, "])")) {
        return all;
    }
    *code = number;
    return text;
}

static void explain_passage(const struct delivery *delivery, struct record_result *result)
{
    if (delivery->state == DELIVERY_REMOVED || delivery->may_be_removed) {
        result->cause =
            slice_of(delivery->may_be_removed ? RESULT_CAUSE_MAYBE_REMOVED : RESULT_CAUSE_REMOVED);
    } else if (delivery->was_released) {
        result->cause = slice_of(MESSAGE_RELEASED);
        result->quarantine = delivery->quarantine;
    }
    if (delivery_has_arrived(delivery)) {
        result->disarmed = slice_of(record_disarmed(delivery->record));
    }
    /* The other side's "Ok" tells nothing, and differs for each recipient. */
    result->response = (struct slice){0};
}

static void explain_exit(const struct delivery *delivery, struct record_result *result)
{
    result->quarantine = delivery->quarantine;
    if (delivery->action != NULL) {
        result->cause = delivery->action->action;
        result->response = (struct slice){0};
    } else if (delivery_is_deleted(delivery)) {
        result->cause = result->state;
    }
}

struct record_result delivery_result(const struct delivery *delivery)
{
    if (record_form_of(delivery->record)->kind == RECORD_WEB) {
        return result_of_request(delivery->record);
    }
    struct record_result result = {.disposition = delivery->outcome.disposition,
                                   .state = slice_of(delivery_state_name(delivery->state)),
                                   .at_ms = delivery->at_ms,
                                   .central = delivery->is_central,
                                   .response = delivery->outcome.response};
    result.stripped =
        delivery->is_stripped && (delivery_has_arrived(delivery) || delivery_may_be_held(delivery));
    if (delivery->action != NULL) {
        result.action = *delivery->action;
        result.action.recipients = (union codec_texts){0};
    }
    switch (delivery->state) {
    case DELIVERY_DELIVERED:
    case DELIVERY_REMOVED:
    case DELIVERY_CONTINUED:
    case DELIVERY_HANDED_ON: explain_passage(delivery, &result); break;
    case DELIVERY_HELD:
    case DELIVERY_MAYBE_EXPIRED:
        result.quarantine = delivery->quarantine;
        explain_stop(delivery->record, &result);
        break;
    case DELIVERY_STOPPED: explain_stop(delivery->record, &result); break;
    case DELIVERY_MAYBE_HELD:
    case DELIVERY_RELEASED:
    case DELIVERY_DELETED:
    case DELIVERY_EXPIRED: explain_exit(delivery, &result); break;
    case DELIVERY_WAITING:
    case DELIVERY_UNKNOWN: break;
    }
    if (result.cause.size == 0) {
        result.reason = slice_of(record_reason_told(result.disposition, result.response));
    }
    struct slice code;
    result.response = record_remote_answer(result.response, &code);
    return result;
}

bool record_result_times_agree(uint64_t one_ms, uint64_t other_ms)
{
    return one_ms == 0 || other_ms == 0 || number_distance(one_ms, other_ms) <= SAME_TIME_MS_MAX;
}

static bool is_same(const struct record_result *one, const struct record_result *other)
{
    return slice_equal(one->disposition, other->disposition) &&
           slice_equal(one->state, other->state) && slice_equal(one->disarmed, other->disarmed) &&
           one->stripped == other->stripped && slice_equal(one->quarantine, other->quarantine) &&
           slice_equal(one->cause, other->cause) && slice_equal(one->name, other->name) &&
           slice_equal(one->response, other->response) && one->action.at_ms == other->action.at_ms;
}

static void add_addresses(struct record_result *result, const struct delivery *delivery,
                          struct arena *arena)
{
    union codec_texts *aliases = &result->aliases;
    if (delivery->outcome.recipient.size > 0) {
        result->recipients.items[result->recipients.count++] = delivery->outcome.recipient;
    }
    for (size_t i = 0; i < delivery->aliases.count && aliases->count < MESSAGE_ALIASES_MAX; i++) {
        if (aliases->items == NULL) {
            aliases->items = arena_alloc(arena, MESSAGE_ALIASES_MAX, sizeof *aliases->items);
        }
        if (!slices_have(aliases->items, aliases->count, delivery->aliases.items[i])) {
            aliases->items[aliases->count++] = delivery->aliases.items[i];
        }
    }
}

union list_of_record_result delivery_results(union delivery_list deliveries, struct arena *arena)
{
    struct record_result *results = arena_alloc(arena, deliveries.count, sizeof *results);
    /* A row has no space for a result of each recipient of a large mailing. */
    const bool is_mailing = deliveries.count > MESSAGE_OUTCOMES_MAX;
    size_t count = 0;
    for (size_t i = 0; i < deliveries.count; i++) {
        const struct record_result result = delivery_result(&deliveries.items[i]);
        size_t at = 0;
        while (at < count &&
               !(is_same(&results[at], &result) &&
                 (is_mailing || record_result_times_agree(results[at].at_ms, result.at_ms)))) {
            at++;
        }
        if (at == count) {
            results[count++] = result;
            results[at].recipients.items =
                arena_alloc(arena, deliveries.count - i, sizeof(struct slice));
        }
        results[at].at_ms = number_max(results[at].at_ms, result.at_ms);
        add_addresses(&results[at], &deliveries.items[i], arena);
    }
    return (union list_of_record_result){.items = results, .count = count};
}

void record_results(const struct message_record *record, struct arena *arena,
                    union list_of_record_result *out)
{
    *out = delivery_results(record_deliveries(record, clock_now_ms(), arena), arena);
}

void record_findings(const struct message_record *record, struct arena *arena,
                     union codec_texts *out)
{
    struct slice *findings = arena_alloc(arena, 2 * record->verdicts.count, sizeof *findings);
    *out = (union codec_texts){.items = findings};
    for (size_t i = 0; i < 2 * record->verdicts.count; i++) {
        const char *finding = i % 2 == 0
                                  ? record_finding(record, i / 2)
                                  : record_verdict_second_class(record->verdicts.items[i / 2]);
        if (finding != NULL && !slices_have(findings, out->count, slice_of(finding))) {
            findings[out->count++] = slice_of(finding);
        }
    }
}
