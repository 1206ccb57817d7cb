/*
 * The routes of a gateway's REST API, and what its answers mean.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "gateway.h"

#include <assert.h>
#include <stdlib.h>
#include <time.h>

#include "appliance/rest.h"
#include "base/array.h"
#include "base/clock.h"
#include "base/units.h"
#include "catalogue/appliance_calls.h"
#include "gateway_reply.h"
#include "https/investigate.h"
#include "https/json_read.h"
#include "https/reason.h"
#include "protocol/remedy.h"

#define NAMESAKE_SPAN_MS (DAY_MS * 365)
#define LAST_MINUTE_MS UINT64_C(253402300740000) /* Of the year 9999. */
#define HTTP_FORBIDDEN 403
#define HTTP_NOT_FOUND 404
#define SERIAL_DIGITS_MIN 4
#define CAUSE_SIZE_MAX 160

/* ---- Calling ---- */

/* `value` is escaped. */
static void append(struct buffer *path, const char *text, struct slice value)
{
    buffer_print(path, "%s", text);
    url_escape(value, path);
}

static void append_text(struct buffer *path, const char *text)
{
    append(path, text, slice_of(""));
}

/* Searches take whole minutes only. */
static void append_minute(struct buffer *path, const char *text, uint64_t at_ms)
{
    const time_t seconds = (time_t)((at_ms < LAST_MINUTE_MS ? at_ms : LAST_MINUTE_MS) / 1000);
    char minute[sizeof "2026-01-31T08:00:00.000Z"];
    struct tm parts;
    (void)strftime(minute, sizeof minute, "%Y-%m-%dT%H:%M:00.000Z", gmtime_r(&seconds, &parts));
    append_text(path, text);
    append_text(path, minute);
}

static void append_span(struct buffer *path, uint64_t from_ms, uint64_t to_ms)
{
    append_minute(path, "&startDate=", from_ms);
    append_minute(path, "&endDate=", to_ms < LAST_MINUTE_MS ? to_ms + MINUTE_MS - 1 : to_ms);
}

/* 4xx says that nothing was done. After any other code but 2xx, something may have been. */
static struct status judge(const struct rest_answer *answer)
{
    char words[JSON_ERROR_SIZE];
    if (answer->code / 100 == 2) {
        return OK;
    }
    json_error_text(answer->body, words);
    const struct status status = fail_as(answer->code / 100 == 4 ? STATUS_REFUSED : STATUS_UNKNOWN,
                                         CODED_REST_STATUS(answer->code, SAID(words)));
    return answer->code == HTTP_UNAUTHORIZED
               ? fail_as(status.code, CODED_REST_RIGHT_MISSING(&status))
               : status;
}

/* Releases `path`. */
static struct status send_request(struct visit *visit, struct rest_request request,
                                  struct buffer *path, struct rest_answer *out)
{
    *out = (struct rest_answer){0};
    request.path = buffer_slice(path);
    const struct status status = rest_call(visit, request, out);
    buffer_release(path);
    return failed(status) ? status : judge(out);
}

/* `large` is that of struct rest_request. */
static struct status get_large(struct visit *visit, struct buffer *path, struct arena *large,
                               struct rest_answer *out)
{
    struct status status =
        send_request(visit, (struct rest_request){.method = "GET", .large = large}, path, out);
    status.code = status.code == STATUS_UNKNOWN ? STATUS_IO : status.code;
    return status;
}

static struct status get(struct visit *visit, struct buffer *path, struct rest_answer *out)
{
    return get_large(visit, path, NULL, out);
}

/* Releases `body`, which is NULL if it could not be made. */
static struct status change(struct visit *visit, const char *method, struct buffer *path,
                            json_t *body, struct rest_answer *out)
{
    char *text = body == NULL ? NULL : json_dumps(body, JSON_COMPACT);
    if (text == NULL) {
        *out = (struct rest_answer){0};
        json_decref(body);
        buffer_release(path);
        return fail(STATUS_NO_MEMORY, "call its REST API");
    }
    const struct status status = send_request(
        visit, (struct rest_request){.method = method, .body = slice_of(text)}, path, out);
    free(text);
    json_decref(body);
    return status;
}

/* Leaves room in a message for the advice that follows the cause. */
static const struct status *shorten(struct status *cause)
{
    cause->message[slice_cut(slice_of(cause->message), CAUSE_SIZE_MAX).size] = '\0';
    return cause;
}

static struct status not_confirmed(const struct rest_answer *answer)
{
    return fail_as(STATUS_UNKNOWN,
                   CODED_REST_AT_ROUTE(CODED_REST_NOT_UNDERSTOOD(), answer->route, answer->code));
}

/* ---- Dictionaries ---- */

static void append_level(struct buffer *path, const struct visit *visit,
                         enum dictionary_level level)
{
    const struct entry_access *access = &visit->entry.access;
    append_text(path, "?device_type=esa");
    if (access->cluster.size > 0 && level == DICTIONARY_OF_CLUSTER) {
        append_text(path, "&mode=cluster");
    } else if (access->cluster.size > 0) {
        append(path, "&mode=machine&host_name=", access->machine);
    }
}

static struct buffer dictionary_path(const struct visit *visit, struct dictionary_place place,
                                     const char *part)
{
    struct buffer path = {0};
    append(&path, "/config/dictionaries/", slice_of(place.name));
    append_text(&path, part);
    append_level(&path, visit, place.level);
    return path;
}

/* A bad parameter gives 404 as a missing dictionary does, and so does a release without the route. */
static struct status explain_missing(struct visit *visit, struct dictionary_place place,
                                     struct status refusal, struct arena *arena,
                                     struct dictionary *out)
{
    struct buffer path = {0};
    struct rest_answer answer;
    append_text(&path, "/config/dictionaries");
    append_level(&path, visit, place.level);
    struct status status = get_large(visit, &path, arena, &answer);
    if (answer.code == HTTP_NOT_FOUND) {
        out->is_machine_unknown =
            place.level == DICTIONARY_OF_MACHINE && visit->entry.access.cluster.size > 0;
        return fail_as(STATUS_REFUSED,
                       CODED_LISTING_NO_ROUTE(shorten(&status),
                                              out->is_machine_unknown ? "--machine" : "--cluster"));
    }
    if (failed(status)) {
        return status;
    }
    return gateway_reply_lacks(answer.body, place.name)
               ? fail_as(STATUS_NOT_FOUND, CODED_LISTING_NO_DICTIONARY(place.name))
               : refusal;
}

struct status dictionary_read(struct visit *visit, struct dictionary_place place,
                              struct arena *arena, struct dictionary *out)
{
    struct buffer path = dictionary_path(visit, place, "");
    struct rest_answer answer;
    const struct status status = get_large(visit, &path, arena, &answer);
    *out = (struct dictionary){0};
    if (answer.code == HTTP_NOT_FOUND) {
        return explain_missing(visit, place, status, arena, out);
    }
    return failed(status) ? status
                          : rest_explain(&answer, gateway_reply_dictionary(answer.body, place.name,
                                                                           arena, out));
}

bool dictionary_has(const struct dictionary *dictionary, struct slice term)
{
    return slices_have(dictionary->terms, dictionary->term_count, term);
}

static struct status change_term(struct visit *visit, struct dictionary_place place,
                                 struct slice term, bool is_adding)
{
    if (term.size == 0 || !slice_is_text(term)) {
        return fail_as(STATUS_INVALID, CODED_TERM_NOT_TEXT());
    }
    struct buffer path = dictionary_path(visit, place, "/words");
    struct rest_answer answer;
    json_t *body = json_pack(is_adding ? "{s:{s:[[s%]]}}" : "{s:{s:[s%]}}", "data", "words",
                             term.data, term.size);
    const struct status status = change(visit, is_adding ? "POST" : "DELETE", &path, body, &answer);
    if (failed(status)) {
        return status;
    }
    return gateway_reply_has_data(answer.body) ? OK : not_confirmed(&answer);
}

struct status dictionary_add(struct visit *visit, struct dictionary_place place, struct slice term)
{
    return change_term(visit, place, term, true);
}

struct status dictionary_delete(struct visit *visit, struct dictionary_place place,
                                struct slice term)
{
    return change_term(visit, place, term, false);
}

/* ---- Message filters ---- */

static struct status read_filters_at(struct visit *visit, enum dictionary_level level,
                                     struct arena *arena, struct filters *out)
{
    struct buffer path = {0};
    struct rest_answer answer;
    append_text(&path, "/config/message_filters");
    append_level(&path, visit, level);
    const struct status status = get(visit, &path, &answer);
    *out = (struct filters){0};
    return failed(status) ? status
                          : rest_explain(&answer, gateway_reply_filters(answer.body, arena, out));
}

struct status gateway_read_filters(struct visit *visit, struct arena *arena, struct filters *out)
{
    const struct status status = read_filters_at(visit, DICTIONARY_OF_MACHINE, arena, out);
    const bool has_none = status.code == STATUS_REFUSED || (!failed(status) && out->count == 0);
    return has_none && visit->entry.access.cluster.size > 0
               ? read_filters_at(visit, DICTIONARY_OF_CLUSTER, arena, out)
               : status;
}

/* ---- Quarantines ---- */

bool quarantine_is_called_spam(struct slice name)
{
    return slice_is_caseless(name, REMEDY_SPAM);
}

static struct slice without_mark(struct slice name)
{
    const size_t size = strlen(QUARANTINE_POLICY_MARK);
    if (name.size <= size || memcmp(name.data, QUARANTINE_POLICY_MARK, size) != 0) {
        return name;
    }
    const struct slice rest = {(const char *)name.data + size, name.size - size};
    return quarantine_is_called_spam(rest) ? rest : name;
}

static struct status search(struct visit *visit, const struct quarantine_query *query,
                            struct arena *arena, struct quarantine_rows *out)
{
    const bool is_spam = query->quarantine.size == 0;
    struct buffer path = {0};
    struct rest_answer answer;
    /* With half of either pair, offset and limit or orderBy and orderDir, no data comes. */
    buffer_print(&path, "/quarantine/messages?offset=%zu&limit=%d&orderDir=desc", query->offset,
                 query->is_trial ? 1 : QUARANTINE_ROWS_MAX);
    append(&path,
           is_spam ? "&orderBy=date&quarantineType=spam"
                   : "&orderBy=received&quarantineType=pvo&quarantines=",
           without_mark(query->quarantine));
    append_span(&path, query->from_ms, query->to_ms);
    if (query->sender.size > 0) {
        append(&path,
               is_spam ? "&filterBy=from_address&filterOperator=contains&filterValue="
                       : "&envelopeSenderFilterBy=contains&envelopeSenderFilterValue=",
               query->sender);
    }
    if (query->recipient.size > 0) {
        append_text(&path, is_spam ? "&envelopeRecipientFilterOperator=contains"
                                   : "&envelopeRecipientFilterBy=contains");
        append(&path, "&envelopeRecipientFilterValue=", query->recipient);
    }
    const struct status status = get(visit, &path, &answer);
    *out = (struct quarantine_rows){.is_denied = answer.code == HTTP_UNAUTHORIZED ||
                                                 answer.code == HTTP_FORBIDDEN};
    return failed(status)
               ? status
               : rest_explain(&answer, gateway_reply_rows(answer.body, query->offset, arena, out));
}

/* An empty namesake does no harm: none of its numbers can be meant. */
static struct status check_namesake(struct visit *visit, struct slice name)
{
    const uint64_t now_ms = clock_now_ms();
    const struct quarantine_query query = {.quarantine = name,
                                           .from_ms = now_ms - NAMESAKE_SPAN_MS,
                                           .to_ms = now_ms,
                                           .is_trial = true};
    struct arena arena = {0};
    struct quarantine_rows found;
    const struct status status = search(visit, &query, &arena, &found);
    arena_release(&arena);
    if (found.count > 0) {
        return fail_as(STATUS_INVALID, CODED_QUARANTINE_AMBIGUOUS(name));
    }
    /* What an appliance answers for a quarantine that it does not have is not published. */
    return status.code == STATUS_UNREACHABLE || status.code == STATUS_UNAUTHORIZED ? status : OK;
}

struct status quarantine_search(struct visit *visit, const struct quarantine_query *query,
                                struct arena *arena, struct quarantine_rows *out)
{
    const struct slice name = query->spam_name;
    const bool is_clear =
        name.size == 0 || query->offset > 0 || slice_equal(name, slice_of(REMEDY_SPAM));
    const struct status status = is_clear ? OK : check_namesake(visit, name);
    *out = (struct quarantine_rows){0};
    return failed(status) ? status : search(visit, query, arena, out);
}

/* NULL if a number is too large for JSON. */
static json_t *pack_numbers(const uint64_t *numbers, size_t count)
{
    json_t *list = json_array();
    for (size_t i = 0; i < count; i++) {
        if (numbers[i] > INT64_MAX ||
            json_array_append_new(list, json_integer((json_int_t)numbers[i])) != 0) {
            json_decref(list);
            return NULL;
        }
    }
    return list;
}

struct status quarantine_act_all(struct visit *visit, enum quarantine_action action,
                                 struct slice quarantine, const uint64_t *mids, size_t count,
                                 uint64_t *done_count)
{
    static const struct {
        const char *method;
        const char *word;
    } requests[] = {
        [QUARANTINE_RELEASE] = {"POST", "release"}, [QUARANTINE_DELETE] = {"DELETE", NULL}};
    assert(action < COUNT(requests) && requests[action].method != NULL);
    const char *name = arena_copy(&visit->arena, without_mark(quarantine)).data;
    json_t *numbers = slice_is_text(quarantine) ? pack_numbers(mids, count) : NULL;
    *done_count = 0;
    if (numbers == NULL) {
        return fail_as(STATUS_INVALID, CODED_QUARANTINE_NAME_INVALID());
    }
    struct buffer path = {0};
    struct rest_answer answer;
    append_text(&path, "/quarantine/messages");
    json_t *body = json_pack("{s:s*,s:s,s:s*,s:o}", "action", requests[action].word,
                             "quarantineType", quarantine.size > 0 ? "pvo" : "spam",
                             "quarantineName", quarantine.size > 0 ? name : NULL, "mids", numbers);
    const struct status status = change(visit, requests[action].method, &path, body, &answer);
    if (failed(status)) {
        return status;
    }
    const uint64_t told = gateway_reply_count(answer.body);
    if (told == UINT64_MAX) {
        return not_confirmed(&answer);
    }
    *done_count = told;
    return OK;
}

struct status quarantine_act(struct visit *visit, enum quarantine_action action,
                             struct slice quarantine, uint64_t mid)
{
    uint64_t count = 0;
    const struct status status = quarantine_act_all(visit, action, quarantine, &mid, 1, &count);
    if (failed(status) || count == 1 || (count > 1 && quarantine.size == 0)) {
        return status;
    }
    return count == 0 ? fail_as(STATUS_NOT_FOUND, CODED_QUARANTINE_LACKS_MESSAGE())
                      : fail_as(STATUS_UNKNOWN, CODED_REST_NOT_UNDERSTOOD());
}

struct status quarantine_read_headers(struct visit *visit, struct slice quarantine, uint64_t mid,
                                      struct arena *arena, struct held_headers *out)
{
    const bool is_spam = quarantine.size == 0;
    struct arena message = {0};
    struct buffer path = {0};
    struct rest_answer answer;
    buffer_print(&path, "/quarantine/messages/details?quarantineType=%s&mid=%llu",
                 is_spam ? "spam" : "pvo", (unsigned long long)mid);
    struct status status = get_large(visit, &path, &message, &answer);
    *out = (struct held_headers){0};
    if (!failed(status)) {
        status =
            rest_explain(&answer, gateway_reply_headers(answer.body, mid, is_spam, arena, out));
    }
    arena_release(&message);
    return status;
}

/* Empty on failure, which is no fault of the login. The published routes take no `mode`. */
static struct slice get_configuration(struct visit *visit, const char *route,
                                      struct slice quarantine)
{
    const struct entry_reply before = visit->reply;
    struct buffer path = {0};
    struct rest_answer answer;
    append(&path, route, without_mark(quarantine));
    append_text(&path,
                entry_is_manager(&visit->entry.access) ? "?device_type=sma" : "?device_type=esa");
    const uint64_t deadline_ms = visit_shorten(visit, 3);
    const struct status status = get(visit, &path, &answer);
    visit->deadline_ms = deadline_ms;
    if (!visit->reply.is_stopped) {
        visit->reply = before;
    }
    return failed(status) ? slice_of("") : answer.body;
}

struct quarantine_settings quarantine_read_settings(struct visit *visit, struct slice quarantine)
{
    return gateway_reply_settings(
        get_configuration(visit, "/config/local_quarantines/", quarantine),
        visit->entry.access.rest_user);
}

struct codec_list quarantine_read_filters(struct visit *visit, struct slice quarantine,
                                          struct arena *arena)
{
    return gateway_reply_filter_names(
        get_configuration(visit, "/config/quarantine_filters/", quarantine), arena);
}

/* ---- Checking ---- */

/* No published route names the appliance's serial number, but each tracked message does. Tracking may
 * be off, empty, slow or forbidden, which is no fault. */
static void read_serial(struct visit *visit, char out[STORE_SERIAL_SIZE_MAX + 1])
{
    const uint64_t now_ms = clock_now_ms();
    struct buffer path = {0};
    struct rest_answer answer;
    append_text(&path, "/message-tracking/messages?searchOption=messages&ciscoHost=All_Hosts"
                       "&offset=0&limit=1");
    append_span(&path, now_ms - DAY_MS, now_ms - MINUTE_MS);
    const uint64_t deadline_ms = visit_shorten(visit, 3);
    const struct status status = get(visit, &path, &answer);
    visit->deadline_ms = deadline_ms;
    gateway_reply_serial(failed(status) ? slice_of("") : answer.body, out);
}

/* As in 564D0A1B2C3D-FFFF: hexadecimal digits and a hyphen, and no domain. */
static bool has_serial_form(const char *text)
{
    const size_t digit_count = strspn(text, "0123456789ABCDEFabcdef");
    return digit_count >= SERIAL_DIGITS_MIN && text[digit_count] == '-' &&
           strchr(text, '.') == NULL;
}

/* Logs may be stored under a host name instead of a serial number, and that contradicts no number. */
static bool can_compare(struct slice own, const char *shown)
{
    char text[STORE_SERIAL_SIZE_MAX + 1];
    return shown[0] != '\0' && slice_to_text(own, text, sizeof text) &&
           (has_serial_form(text) || !has_serial_form(shown));
}

static struct status compare_serial(struct visit *visit)
{
    char shown[STORE_SERIAL_SIZE_MAX + 1];
    /* What a management appliance tracks has the serial numbers of its gateways. */
    if (entry_is_manager(&visit->entry.access)) {
        return OK;
    }
    read_serial(visit, shown);
    visit->is_serial_seen = entry_serials_equal(visit->entry.access.serial, slice_of(shown));
    if (!visit->is_serial_seen && can_compare(visit->entry.access.serial, shown)) {
        rest_note(visit, fail_as(STATUS_UNAUTHORIZED, CODED_VISIT_OTHER_SERIAL(shown)));
    }
    return visit->reply.is_stopped ? rest_check_allowed(visit) : OK;
}

struct status gateway_identify(struct visit *visit)
{
    const struct entry_reply *last = &visit->entry.reply;
    const bool has_answered = last->is_tried && last->error.size == 0;
    return visit->is_serial_seen || has_answered ? OK : compare_serial(visit);
}

struct status gateway_explain_unidentified(const struct visit *visit)
{
    if (visit->is_serial_seen) {
        return OK;
    }
    return entry_is_manager(&visit->entry.access) ? reason_of(CODED_SERIAL_OF_MANAGER())
                                                  : reason_of(CODED_SERIAL_NOT_TRACKED());
}

static bool was_another_appliance(const struct entry_reply *stored)
{
    if (stored->error_coded.code.size > 0) {
        return coded_is(&stored->error_coded, CODE_VISIT_OTHER_SERIAL);
    }
    /* What was stored below feature level 5 has only these words. */
    const struct slice older = slice_of("another appliance answers, with the serial number ");
    return slice_equal(slice_cut(stored->error, older.size), older);
}

static struct status log_in(struct visit *visit)
{
    struct rest_answer answer;
    struct status status = rest_log_in(visit, &answer);
    if (failed(status)) {
        return status;
    }
    status = judge(&answer);
    if (answer.code == HTTP_NOT_FOUND) {
        status = fail_as(STATUS_REFUSED, CODED_REST_WRONG_PATH(shorten(&status)));
    } else if (!failed(status) && !gateway_reply_has_data(answer.body)) {
        status = rest_explain(&answer, fail_as(STATUS_CORRUPT, CODED_REST_NO_API()));
    }
    rest_note(visit, status);
    return status;
}

struct status gateway_check(struct visit *visit)
{
    struct status status = log_in(visit);
    visit->is_serial_seen = false;
    /* A failed retry proves nothing, so what stopped the logins stands. */
    visit->reply.is_stopped |= failed(status) && visit->entry.reply.is_stopped;
    if (!failed(status)) {
        status = compare_serial(visit);
    }
    if (!visit->is_serial_seen && was_another_appliance(&visit->entry.reply)) {
        visit->reply = visit->entry.reply;
        return rest_check_allowed(visit);
    }
    return status;
}
