/*
 * The routes of a gateway's REST API, and what its answers mean.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "gateway.h"

#include <stdlib.h>
#include <time.h>

#include "base/clock.h"
#include "gateway_reply.h"
#include "https/investigate.h"
#include "https/json_read.h"
#include "rest.h"

#define MINUTE_MS UINT64_C(60000)
#define DAY_MS (MINUTE_MS * 60 * 24)
#define LAST_MINUTE_MS UINT64_C(253402300740000) /* Of the year 9999. */
#define HTTP_NOT_FOUND 404
#define ANOTHER_SERIAL "another appliance answers, with the serial number "

/* ---- Calling ---- */

/* Remembers that memory ran out, so that there is one check at the end. */
struct path {
    struct buffer text;
    bool has_failed;
};

/* `value` is escaped. */
static void append(struct path *path, const char *text, struct slice value)
{
    path->has_failed |= !buffer_print(&path->text, "%s", text) || !url_escape(value, &path->text);
}

static void append_text(struct path *path, const char *text)
{
    append(path, text, slice_of(""));
}

/* Searches take whole minutes only. */
static void append_minute(struct path *path, const char *text, uint64_t at_ms)
{
    const time_t seconds = (time_t)((at_ms < LAST_MINUTE_MS ? at_ms : LAST_MINUTE_MS) / 1000);
    char minute[sizeof "2026-01-31T08:00:00.000Z"];
    struct tm parts;
    (void)strftime(minute, sizeof minute, "%Y-%m-%dT%H:%M:00.000Z", gmtime_r(&seconds, &parts));
    append_text(path, text);
    append_text(path, minute);
}

static void append_span(struct path *path, uint64_t from_ms, uint64_t to_ms)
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
    return fail(answer->code / 100 == 4 ? STATUS_REFUSED : STATUS_UNKNOWN,
                "it answered HTTP %u%s%s", answer->code, words[0] == '\0' ? "" : ": ", words);
}

/* Releases `path`. */
static struct status send_request(struct visit *visit, struct rest_request request,
                                  struct path *path, struct rest_answer *out)
{
    *out = (struct rest_answer){0};
    request.path = buffer_slice(&path->text);
    const struct status status = path->has_failed ? fail(STATUS_NO_MEMORY, "call its REST API")
                                                  : rest_call(visit, request, out);
    buffer_release(&path->text);
    return failed(status) ? status : judge(out);
}

static struct status get(struct visit *visit, struct path *path, struct rest_answer *out)
{
    struct status status = send_request(visit, (struct rest_request){.method = "GET"}, path, out);
    status.code = status.code == STATUS_UNKNOWN ? STATUS_IO : status.code;
    return status;
}

/* Releases `body`, which is NULL if it could not be made. */
static struct status change(struct visit *visit, const char *method, struct path *path,
                            json_t *body, struct rest_answer *out)
{
    char *text = body == NULL ? NULL : json_dumps(body, JSON_COMPACT);
    path->has_failed |= text == NULL;
    const struct status status = send_request(
        visit, (struct rest_request){.method = method, .body = slice_of(text == NULL ? "" : text)},
        path, out);
    free(text);
    json_decref(body);
    return status;
}

static struct status not_confirmed(void)
{
    return fail(STATUS_UNKNOWN, "its answer was not understood");
}

/* ---- Dictionaries ---- */

static struct path dictionary_path(const struct visit *visit, struct dictionary_place place,
                                   const char *part)
{
    const struct entry_access *access = &visit->entry.access;
    struct path path = {0};
    append(&path, "/config/dictionaries/", slice_of(place.name));
    append_text(&path, part);
    append_text(&path, "?device_type=esa");
    if (access->cluster.size > 0 && place.level == DICTIONARY_OF_CLUSTER) {
        append_text(&path, "&mode=cluster");
    } else if (access->cluster.size > 0) {
        append(&path, "&mode=machine&host_name=", access->machine);
    }
    return path;
}

static struct status explain_missing(struct status status, const struct rest_answer *answer,
                                     struct dictionary_place place)
{
    return answer->code != HTTP_NOT_FOUND
               ? status
               : fail(STATUS_NOT_FOUND,
                      "it has no dictionary %s at this level, or its release is older than 15.0",
                      place.name);
}

struct status dictionary_read(struct visit *visit, struct dictionary_place place,
                              struct arena *arena, struct dictionary *out)
{
    struct path path = dictionary_path(visit, place, "");
    struct rest_answer answer;
    const struct status status = get(visit, &path, &answer);
    *out = (struct dictionary){0};
    return failed(status) ? explain_missing(status, &answer, place)
                          : gateway_reply_dictionary(answer.body, place.name, arena, out);
}

bool dictionary_has(const struct dictionary *dictionary, struct slice term)
{
    for (size_t i = 0; i < dictionary->term_count; i++) {
        if (slice_equal(dictionary->terms[i], term)) {
            return true;
        }
    }
    return false;
}

static struct status change_term(struct visit *visit, struct dictionary_place place,
                                 struct slice term, bool is_adding)
{
    if (term.size == 0 || !slice_is_text(term)) {
        return fail(STATUS_INVALID, "a term must be text");
    }
    struct path path = dictionary_path(visit, place, "/words");
    struct rest_answer answer;
    json_t *body = json_pack(is_adding ? "{s:{s:[[s%]]}}" : "{s:{s:[s%]}}", "data", "words",
                             term.data, term.size);
    const struct status status = change(visit, is_adding ? "POST" : "DELETE", &path, body, &answer);
    if (failed(status)) {
        return explain_missing(status, &answer, place);
    }
    return gateway_reply_has_data(answer.body) ? OK : not_confirmed();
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

/* ---- Quarantines ---- */

struct status quarantine_search(struct visit *visit, const struct quarantine_query *query,
                                struct arena *arena, struct quarantine_rows *out)
{
    const bool is_spam = query->quarantine.size == 0;
    struct path path = {0};
    struct rest_answer answer;
    /* With half of either pair, offset and limit or orderBy and orderDir, no data comes. */
    path.has_failed = !buffer_print(
        &path.text, "/quarantine/messages?offset=0&limit=%d&orderDir=desc", QUARANTINE_ROWS_MAX);
    append(&path,
           is_spam ? "&orderBy=date&quarantineType=spam"
                   : "&orderBy=received&quarantineType=pvo&quarantines=",
           query->quarantine);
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
    *out = (struct quarantine_rows){0};
    return failed(status) ? status : gateway_reply_rows(answer.body, arena, out);
}

struct status quarantine_act(struct visit *visit, enum quarantine_action action,
                             struct slice quarantine, uint64_t mid)
{
    const bool is_release = action == QUARANTINE_RELEASE;
    const char *name = arena_copy(&visit->arena, quarantine).data;
    if (mid > INT64_MAX || !slice_is_text(quarantine)) {
        return fail(STATUS_INVALID, "no quarantine has such a name or number");
    }
    struct path path = {.has_failed = name == NULL};
    struct rest_answer answer;
    append_text(&path, "/quarantine/messages");
    json_t *body =
        json_pack("{s:s*,s:s,s:s*,s:[I]}", "action", is_release ? "release" : NULL,
                  "quarantineType", quarantine.size > 0 ? "pvo" : "spam", "quarantineName",
                  quarantine.size > 0 ? name : NULL, "mids", (json_int_t)mid);
    const struct status status =
        change(visit, is_release ? "POST" : "DELETE", &path, body, &answer);
    if (failed(status)) {
        return status;
    }
    const uint64_t count = gateway_reply_count(answer.body);
    if (count == 0) {
        return fail(STATUS_NOT_FOUND, "it has no such message in this quarantine");
    }
    return count == 1 ? OK : not_confirmed();
}

/* ---- Checking ---- */

/* No published route names the appliance's serial number, but each tracked message does. Tracking may
 * be off, empty or forbidden, which is no fault. */
static bool compare_serial(struct visit *visit)
{
    const uint64_t now_ms = clock_now_ms();
    char shown[STORE_SERIAL_SIZE_MAX + 1];
    struct path path = {0};
    struct rest_answer answer;
    append_text(&path, "/message-tracking/messages?searchOption=messages&ciscoHost=All_Hosts"
                       "&offset=0&limit=1");
    append_span(&path, now_ms - DAY_MS, now_ms - MINUTE_MS);
    const struct status status = get(visit, &path, &answer);
    gateway_reply_serial(answer.body, shown);
    const bool is_shown = !failed(status) && shown[0] != '\0';
    const bool is_same = entry_serials_equal(visit->entry.access.serial, slice_of(shown));
    rest_note(visit,
              is_shown && !is_same ? fail(STATUS_UNAUTHORIZED, ANOTHER_SERIAL "%s", shown) : OK);
    return is_shown && is_same;
}

static bool was_another_appliance(const struct entry_reply *stored)
{
    return slice_equal(slice_cut(stored->error, strlen(ANOTHER_SERIAL)), slice_of(ANOTHER_SERIAL));
}

bool gateway_check(struct visit *visit)
{
    const uint64_t deadline_ms = visit->deadline_ms;
    const uint64_t now_ms = clock_monotonic_ms();
    struct path path = {0};
    struct rest_answer answer;
    if (entry_has_ssh(&visit->entry) && deadline_ms > now_ms) {
        visit->deadline_ms = now_ms + (deadline_ms - now_ms) / 3;
    }
    append_text(&path, "/health");
    struct status status = get(visit, &path, &answer);
    if (!failed(status) && !gateway_reply_has_data(answer.body)) {
        status = fail(STATUS_CORRUPT, "its answer is not that of a REST API");
    }
    if (failed(status) && answer.code != 0) {
        rest_note(visit, status);
    }
    /* A failed retry proves nothing, so what stopped the logins stands. */
    visit->reply.is_stopped |= failed(status) && visit->entry.reply.is_stopped;
    const bool is_compared = !failed(status) && visit->is_retry && compare_serial(visit);
    if (!is_compared && was_another_appliance(&visit->entry.reply)) {
        visit->reply = visit->entry.reply;
    }
    visit->deadline_ms = deadline_ms;
    return is_compared;
}
