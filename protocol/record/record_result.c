/*
 * Reading causes out of outcomes and of the proxy's codes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/record_result.h"

#include <string.h>
#include <strings.h>

#include "base/text.h"
#include "protocol/record_action.h"
#include "protocol/record_names.h"
#include "protocol/record_outcome.h"
#include "record_reason.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define HTTP_PROXY_LOGIN 407
#define HTTP_LOGIN 401

static const struct codec_field result_fields[] = {
    CODEC_FIELD(struct record_result, 1, disposition, CODEC_TEXT, RECORD_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct record_result, 2, recipients, CODEC_TEXTS, MESSAGE_RECIPIENTS_MAX),
    CODEC_OPTIONAL(struct record_result, 3, at_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct record_result, 4, quarantine, CODEC_TEXT, CODEC_TEXTS_SIZE_MAX),
    CODEC_OPTIONAL(struct record_result, 5, cause, CODEC_TEXT, RECORD_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct record_result, 6, name, CODEC_TEXT, CODEC_TEXTS_SIZE_MAX),
    CODEC_OPTIONAL(struct record_result, 7, response, CODEC_TEXT, CODEC_TEXTS_SIZE_MAX),
    CODEC_OPTIONAL(struct record_result, 8, category, CODEC_TEXT, CODEC_TEXTS_SIZE_MAX),
    CODEC_OPTIONAL(struct record_result, 9, unlisted, CODEC_U64, RECORD_NUMBER_MAX),
    CODEC_NESTED_OPTIONAL(struct record_result, 10, action, CODEC_MESSAGE, 0,
                          &message_action_codec),
    CODEC_OPTIONAL(struct record_result, 11, central, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct record_result, 12, reason, CODEC_TEXT, RECORD_WORD_SIZE_MAX),
};
const struct codec record_result_codec = CODEC(struct record_result, "result", result_fields);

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
    struct record_result result = {
        .disposition = record->disposition,
        .at_ms = record->start_ms,
        .cause = find_cause(request->action, decisions, COUNT(decisions)),
        .response = request->action,
        .category = web_category_name(request->category).size > 0
                        ? web_category_name(request->category)
                        : request->category,
    };
    if (slice_is(record->disposition, "rejected") &&
        (request->status == HTTP_PROXY_LOGIN || request->status == HTTP_LOGIN)) {
        result.cause = slice_of("login");
    } else if (slice_is(record->disposition, "aborted")) {
        result.cause = slice_of("unreachable");
    } else if (slice_is(result.cause, "malware")) {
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
    {"deleted from quarantine", "deleted"},
};

/* What stands in brackets after the name of a quarantine. */
static const struct cause_row holds[] = {
    {"a/v verdict VIRAL", "virus"},
    {"DLP", "dlp"},
    {"UNKNOWN: File analysis", "analysis"},
    {"Outbreak", "outbreak"},
};

static struct slice hold_reason(struct slice response)
{
    const char *open = response.size == 0 ? NULL : memmem(response.data, response.size, "\" (", 3);
    const char *end = open == NULL ? NULL : (const char *)response.data + response.size;
    return open == NULL ? (struct slice){0} : (struct slice){open + 3, (size_t)(end - open - 3)};
}

/* An external spam quarantine answers "ok: Message 7 accepted". */
static bool is_central(struct slice response)
{
    return slice_begins_caseless(response, "enqueued for transfer to central") ||
           slice_begins_caseless(response, "ok");
}

static void explain_stop(const struct message_record *record, struct record_result *result)
{
    const struct message_record alone = {.disposition = result->disposition,
                                         .response = result->response};
    const bool is_held = slice_is(result->disposition, "quarantined");
    result->central = is_held && is_central(result->response);
    result->quarantine = first_name(&alone, RECORD_NAME_QUARANTINE);
    result->name = first_name(&alone, RECORD_NAME_FILTER);
    result->cause = find_cause(result->response, responses, COUNT(responses));
    if (result->cause.size == 0 && result->name.size > 0) {
        result->cause = slice_of("filter");
    } else if (result->cause.size == 0 && is_held) {
        result->cause = slice_is(result->quarantine, "Spam")
                            ? slice_of("spam")
                            : find_cause(hold_reason(result->response), holds, COUNT(holds));
    }
    if (slice_is(result->cause, "virus") || slice_is(result->cause, "malware")) {
        result->name = first_name(record, RECORD_NAME_THREAT);
    } else if (slice_is(result->cause, "sender_group")) {
        result->name = record->sender_group;
    }
    /* These two have a score or a reason in their text. CEF says only "To POLICY". */
    bool says_more = slice_is(result->cause, "sender_group") || slice_is(result->cause, "deleted");
    if ((result->cause.size > 0 && !says_more) ||
        (is_held && slice_begins_caseless(result->response, "To "))) {
        result->response = (struct slice){0};
    }
}

/* "deleted from all quarantines" names neither the quarantine nor the reason; the line before it does. */
static void explain_deletion(const struct message_record *record, struct record_result *result)
{
    static const char expired[] = "(expired)";
    const struct quarantine_event *events = record->quarantine_events.items;
    const size_t count = record->quarantine_events.count;
    if (count == 0 || !slice_is(events[count - 1].action, "deleted")) {
        return;
    }
    const struct slice text = events[count - 1].text;
    const bool has_expired =
        text.size > 0 && memmem(text.data, text.size, expired, sizeof expired - 1) != NULL;
    result->cause = slice_of(has_expired ? "expired" : "deleted");
    result->quarantine =
        first_name(&(struct message_record){.response = text}, RECORD_NAME_QUARANTINE);
}

static bool skip_past(struct slice *text, const char *words)
{
    const char *at = text->size == 0 ? NULL : memmem(text->data, text->size, words, strlen(words));
    const size_t size = at == NULL ? 0 : (size_t)(at - (const char *)text->data) + strlen(words);
    *text = (struct slice){(const char *)text->data + size, text->size - size};
    return at != NULL;
}

/* Mailbox remediation: 'Delete' remedial action for recipient 'a@x' in batch 'b'. Remediation status: Remediated. */
static bool says_removed(struct slice verdict, struct slice recipient)
{
    const struct slice done = slice_of("status: Remediated.");
    struct slice action = verdict;
    if (!slice_begins_caseless(verdict, "Mailbox remediation: '") ||
        !skip_past(&verdict, "' remedial action for recipient '")) {
        return false;
    }
    const char *rest = verdict.data;
    action.size -= verdict.size;
    return skip_past(&action, "Delete") && recipient.size > 0 &&
           verdict.size > recipient.size + done.size && rest[recipient.size] == '\'' &&
           strncasecmp(rest, recipient.data, recipient.size) == 0 &&
           memcmp(rest + verdict.size - done.size, done.data, done.size) == 0;
}

static bool was_removed(const struct message_record *record, struct slice recipient)
{
    const struct slice *verdicts = record->verdicts.items;
    bool found = false;
    for (size_t i = 0; !found && i < record->verdicts.count; i++) {
        found = says_removed(verdicts[i], recipient);
    }
    return found;
}

/* A full list of verdicts drops the later remediations. So does a feed without room, and says so. */
static bool may_lack_removals(const struct message_record *record)
{
    const struct slice *verdicts = record->verdicts.items;
    const bool is_full = record->verdicts.count == MESSAGE_VERDICTS_MAX;
    bool found = false;
    for (size_t i = 0; record->cut && !found && i < record->verdicts.count; i++) {
        found = slice_begins_caseless(verdicts[i],
                                      is_full ? "Mailbox remediation:" : MESSAGE_REMEDIATIONS_CUT);
    }
    return found;
}

static void explain_delivery(const struct message_record *record, struct slice recipient,
                             struct record_result *result)
{
    const struct quarantine_event *events = record->quarantine_events.items;
    const size_t count = record->quarantine_events.count;
    const struct slice spam_quarantine = first_name(
        &(struct message_record){.relations = record->relations}, RECORD_NAME_QUARANTINE);
    /* The other side's "Ok" tells nothing, and differs for each recipient. */
    result->response = (struct slice){0};
    if (was_removed(record, recipient)) {
        result->cause = slice_of("removed");
    } else if (may_lack_removals(record)) {
        result->cause = slice_of("maybe_removed");
    } else if (count > 0 && slice_is(events[count - 1].action, "released") &&
               events[count - 1].at_ms <= result->at_ms) {
        const struct message_record alone = {.response = events[count - 1].text};
        result->cause = slice_of("released");
        result->quarantine = first_name(&alone, RECORD_NAME_QUARANTINE);
    } else if (spam_quarantine.size > 0) {
        result->cause = slice_of("released");
        result->quarantine = spam_quarantine;
    }
}

/*
 * Whatever the other side answers, the appliance logs it as an unknown address:
 *
 *     4.1.0 - Unknown address error ('451', ['4.7.1 Greylisted']) []
 *
 * This gives the answer's text, or all from the bracket on if it is not one plain line.
 */
static struct slice remote_answer(struct slice response)
{
    static const char preamble[] = "Bounced by destination server with response: ";
    static const char mark[] = " - Unknown address error (";
    if (slice_begins_caseless(response, preamble)) {
        response = (struct slice){(const char *)response.data + sizeof preamble - 1,
                                  response.size - (sizeof preamble - 1)};
    }
    const char *at =
        response.size == 0 ? NULL : memmem(response.data, response.size, mark, sizeof mark - 1);
    if (at == NULL) {
        return response;
    }
    const char *end = (const char *)response.data + response.size;
    at += sizeof mark - 2;
    const char *first = memmem(at, (size_t)(end - at), "', ['", 5);
    const char *quote = first == NULL ? NULL : memchr(first + 5, '\'', (size_t)(end - first - 5));
    if (quote == NULL || quote == first + 5 ||
        !slice_begins_caseless((struct slice){quote, (size_t)(end - quote)}, "'])")) {
        return (struct slice){at, (size_t)(end - at)};
    }
    return (struct slice){first + 5, (size_t)(quote - first - 5)};
}

static bool has_only_released_copies(const struct message_record *record)
{
    const struct message_relation *relations = record->relations.items;
    size_t copies = 0;
    size_t released = 0;
    for (size_t i = 0; i < record->relations.count; i++) {
        if (message_relation_is_to_copy(&relations[i])) {
            copies++;
            released += slice_is(relations[i].reason, MESSAGE_SPAM_RELEASE);
        }
    }
    return copies > 0 && released == copies;
}

static struct record_result result_of(const struct message_record *record,
                                      const struct message_outcome *outcome)
{
    struct record_result result = {.disposition = outcome->disposition,
                                   .at_ms = outcome->at_ms,
                                   .response = outcome->response};
    const struct message_action *action = message_action_behind(record, outcome);
    if (action != NULL) {
        result.action = *action;
        result.action.recipients = (struct codec_list){0};
    }
    if (action != NULL && message_outcome_repeats_action(record, outcome)) {
        result.at_ms = action->at_ms;
        result.cause = action->action;
        result.quarantine = action->quarantine;
        result.response = (struct slice){0};
    } else if (slice_is(result.disposition, "delivered")) {
        explain_delivery(record, outcome->recipient, &result);
    } else if (slice_is(result.disposition, "split") && has_only_released_copies(record)) {
        result.cause = slice_of("released");
        result.quarantine = slice_of("Spam");
    } else if (slice_begins_caseless(result.response, "deleted from all quarantines")) {
        explain_deletion(record, &result);
    } else if (!slice_is(result.disposition, "pending") &&
               !slice_is(result.disposition, "finished")) {
        explain_stop(record, &result);
    }
    if (result.cause.size == 0) {
        result.reason = slice_of(record_reason_told(result.disposition, result.response));
    }
    result.response = remote_answer(result.response);
    return result;
}

static bool is_same(const struct record_result *one, const struct record_result *other)
{
    return slice_equal(one->disposition, other->disposition) &&
           slice_equal(one->quarantine, other->quarantine) &&
           slice_equal(one->cause, other->cause) && slice_equal(one->name, other->name) &&
           slice_equal(one->response, other->response) && one->action.at_ms == other->action.at_ms;
}

static void add_outcome(const struct message_record *record, const struct message_outcome *outcome,
                        struct arena *arena, struct codec_list *list)
{
    struct record_result *results = list->items;
    const struct record_result result = result_of(record, outcome);
    size_t at = 0;
    while (at < list->count && !is_same(&results[at], &result)) {
        at++;
    }
    struct codec_list *recipients = &results[at].recipients;
    if (at == list->count) {
        results[list->count++] = result;
        recipients->items = arena_alloc(arena, record->outcomes.count, sizeof(struct slice));
    }
    results[at].at_ms = result.at_ms > results[at].at_ms ? result.at_ms : results[at].at_ms;
    if (outcome->recipient.size > 0) {
        ((struct slice *)recipients->items)[recipients->count++] = outcome->recipient;
    }
}

void record_results(const struct message_record *record, struct arena *arena,
                    struct codec_list *out)
{
    const struct message_outcome *outcomes = record->outcomes.items;
    struct record_result *results = arena_alloc(arena, record->outcomes.count + 1, sizeof *results);
    *out = (struct codec_list){.items = results};
    for (size_t i = 0; i < record->outcomes.count; i++) {
        add_outcome(record, &outcomes[i], arena, out);
    }
    if (record_form_of(record)->kind == RECORD_WEB) {
        results[0] = result_of_request(record);
        out->count = 1;
    } else if (out->count == 0) {
        /* A rejected connection, or a record of release 0.1.0, which has one outcome for all. */
        results[out->count++] =
            result_of(record, &(struct message_outcome){.disposition = record->disposition,
                                                        .response = record->response,
                                                        .at_ms = record->last_ms});
        results[0].recipients = record->recipients.any;
    }
}

void record_findings(const struct message_record *record, struct arena *arena,
                     struct codec_list *out)
{
    const struct slice *verdicts = record->verdicts.items;
    struct slice *findings = arena_alloc(arena, record->verdicts.count, sizeof *findings);
    *out = (struct codec_list){.items = findings};
    for (size_t i = 0; i < record->verdicts.count; i++) {
        const char *finding = record_verdict_class(verdicts[i]);
        if (finding != NULL && !record_verdicts_have(verdicts, i, finding)) {
            findings[out->count++] = slice_of(finding);
        }
    }
}
