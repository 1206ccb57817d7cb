/*
 * The casebook routes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "sim_casebook.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/clock.h"
#include "sim_casebook_schema.h"
#include "sim_json.h"
#include "sim_map.h"
#include "sim_route.h"
#include "sim_scope.h"

#define PAGE_COUNT 100

void sim_casebooks_release(struct sim_casebooks *casebooks)
{
    for (size_t i = 0; i < casebooks->count; i++) {
        json_decref(casebooks->all[i].content);
        json_decref(casebooks->all[i].indexed);
    }
    free(casebooks->all);
    *casebooks = (struct sim_casebooks){0};
}

/* ---- Requests ---- */

/* `casebook` gives it, and private-intel, which has all kinds of entities. */
static bool may(const struct sim_request *request, bool write, struct sim_reply *reply)
{
    const char *scopes = request->token->scopes;
    if (sim_scope_allows(scopes, write ? "casebook:write" : "casebook:read") ||
        sim_scope_allows(scopes,
                         write ? "private-intel/casebook:write" : "private-intel/casebook:read")) {
        return true;
    }
    sim_reply_text(reply, 403, NULL,
                   write ? "{\"message\":\"Missing capability\",\"error\":\"missing_capability\","
                           "\"capabilities\":\"create-casebook\",\"owner\":\"sim\"}"
                         : "{\"message\":\"Missing capability\",\"error\":\"missing_capability\","
                           "\"capabilities\":[\"read-casebook\"],\"owner\":\"sim\"}");
    return false;
}

/* What stands for {} in the route, without its percent-encoding. */
static const char *captured(const struct sim_request *request, char out[SIM_CAPTURE_SIZE])
{
    char query[SIM_CAPTURE_SIZE + 2];
    (void)snprintf(query, sizeof query, "x=%s", request->capture);
    return sim_http_parameter(slice_of(query), "x", out, SIM_CAPTURE_SIZE) ? out : "";
}

static bool says_true(const struct sim_request *request, const char *name)
{
    char text[8];
    return sim_http_parameter(request->http->query, name, text, sizeof text) &&
           strcmp(text, "true") == 0;
}

static size_t number_of(const struct sim_request *request, const char *name, size_t otherwise)
{
    char text[8];
    return sim_http_parameter(request->http->query, name, text, sizeof text)
               ? strtoul(text, NULL, 10)
               : otherwise;
}

static json_t *read_object(const struct sim_request *request, struct sim_reply *reply)
{
    json_t *object = sim_json_object(request->http->body);
    if (object == NULL) {
        sim_reply_text(reply, 400, NULL,
                       "{\"type\":\"json-parse-exception\",\"message\":\"Malformed JSON\"}");
    }
    return object;
}

/* ---- What there is ---- */

static void place_of(const struct sim_request *request, char out[192])
{
    (void)snprintf(out, 192, "%s|%s", request->token->org, sim_region_name(request->region));
}

/* By the long or the short form. */
static bool has_id(const json_t *content, const char *wanted)
{
    const char *id = json_string_value(json_object_get(content, "id"));
    return id != NULL && (strcmp(id, wanted) == 0 || strcmp(strrchr(id, '/') + 1, wanted) == 0);
}

/* As the index shows it; NULL: not at all. */
static json_t *indexed(const struct sim *sim, const struct sim_casebook *casebook)
{
    return sim_now_ms(sim) >= casebook->found_ms ? casebook->content : casebook->indexed;
}

/* Without a place: anywhere, and whatever the index has. */
static struct sim_casebook *find(struct sim *sim, const char *place, const char *id)
{
    for (size_t i = 0; i < sim->casebooks.count; i++) {
        struct sim_casebook *casebook = &sim->casebooks.all[i];
        if (place == NULL
                ? has_id(casebook->content, id)
                : strcmp(casebook->place, place) == 0 && has_id(indexed(sim, casebook), id)) {
            return casebook;
        }
    }
    return NULL;
}

static struct sim_casebook *find_indexed(struct sim *sim, const struct sim_request *request)
{
    char place[192];
    char id[SIM_CAPTURE_SIZE];
    place_of(request, place);
    return find(sim, place, captured(request, id));
}

/* What the server sets. */
static void stamp(const struct sim *sim, const struct sim_request *request, json_t *content,
                  const json_t *before)
{
    static const char *const kept[] = {"id", "owner", "groups", "client_id", "created"};
    char now[CLOCK_TEXT_SIZE];
    const char *client = request->token->client_id;
    (void)clock_format(sim_now_ms(sim), now);
    (void)json_object_update_new(
        content, json_pack("{s:s,s:s,s:s,s:s,s:[s],s:s,s:s}", "type", "casebook", "schema_version",
                           "1.3.29", "owner", client, "client_id", client, "groups",
                           request->token->org, "created", now, "modified", now));
    (void)json_object_update_missing_new(content,
                                         json_pack("{s:s,s:s}", "tlp", "green", "timestamp", now));
    for (size_t i = 0; before != NULL && i < sizeof kept / sizeof kept[0]; i++) {
        (void)json_object_set(content, kept[i], json_object_get(before, kept[i]));
    }
}

/* From now on written, or with NULL deleted; found at once only by who waits for the index. */
static void put(struct sim *sim, const struct sim_request *request, struct sim_casebook *casebook,
                json_t *content, struct sim_reply *reply)
{
    json_t *before = json_incref(indexed(sim, casebook));
    if (content != NULL) {
        stamp(sim, request, content, before);
    }
    json_decref(casebook->indexed);
    json_decref(casebook->content);
    casebook->indexed = before;
    casebook->content = content;
    casebook->found_ms = sim_now_ms(sim);
    if (says_true(request, "wait_for")) {
        reply->delay_ms += sim->refresh_ms;
    } else {
        casebook->found_ms += sim->refresh_ms;
    }
}

/* ---- Routes ---- */

void sim_answer_casebook_new(struct sim *sim, struct sim_request *request, struct sim_reply *reply)
{
    char uuid[SIM_UUID_SIZE];
    json_t *entity = may(request, true, reply) ? read_object(request, reply) : NULL;
    if (entity == NULL || !sim_casebook_check(entity, reply)) {
        json_decref(entity);
        return;
    }
    const char *id = json_string_value(json_object_get(entity, "id"));
    if (id != NULL && strncmp(id, "transient:", strlen("transient:")) != 0) {
        sim_reply_text(reply, 403, NULL, "{\"error\":\"Missing capability to specify entity ID\"}");
        json_decref(entity);
        return;
    }
    if (sim->casebooks.all == NULL) {
        sim->casebooks.all = alloc_zeroed(SIM_CASEBOOKS_MAX, sizeof *sim->casebooks.all);
    }
    sim_need(sim->casebooks.all != NULL && sim->casebooks.count < SIM_CASEBOOKS_MAX);
    struct sim_casebook *casebook = &sim->casebooks.all[sim->casebooks.count++];
    place_of(request, casebook->place);
    (void)json_object_set_new(entity, "id",
                              json_sprintf("https://%s:443/ctia/casebook/casebook-%s",
                                           sim_family_host(SIM_PRIVATE_INTEL, request->region),
                                           sim_uuid(uuid)));
    put(sim, request, casebook, entity, reply);
    sim_casebook_reply(reply, 201, entity);
    sim_reply_header(reply, "Location", "%s", json_string_value(json_object_get(entity, "id")));
}

void sim_answer_casebook(struct sim *sim, struct sim_request *request, struct sim_reply *reply)
{
    struct sim_casebook *casebook = may(request, false, reply) ? find_indexed(sim, request) : NULL;
    if (casebook != NULL) {
        sim_casebook_reply(reply, 200, indexed(sim, casebook));
    } else if (reply->status == 0) {
        (void)sim_reply_begin(reply, 404);
    }
}

/* ---- Searches ---- */

static bool has_equal(const json_t *array, const json_t *wanted)
{
    for (size_t i = 0; i < json_array_size(array); i++) {
        if (json_equal(json_array_get(array, i), wanted)) {
            return true;
        }
    }
    return false;
}

/* Empty texts match all. */
struct filter {
    char place[192];
    char id[SIM_CAPTURE_SIZE];
    char words[256];
    json_t *external_id; /* Or NULL. */
};

static struct filter filter_of(const struct sim_request *request)
{
    struct filter filter = {0};
    struct slice query = request->http->query;
    place_of(request, filter.place);
    (void)sim_http_parameter(query, "id", filter.id, sizeof filter.id);
    (void)sim_http_parameter(query, "query", filter.words, sizeof filter.words);
    if (strcmp(filter.words, "*") == 0) {
        filter.words[0] = '\0';
    }
    (void)sim_http_parameter(query, "simple_query", filter.words, sizeof filter.words);
    return filter;
}

static bool matches(const struct sim *sim, const struct sim_casebook *casebook,
                    const struct filter *filter)
{
    const json_t *content = indexed(sim, casebook);
    const char *title = json_string_value(json_object_get(content, "title"));
    return content != NULL && strcmp(casebook->place, filter->place) == 0 &&
           (filter->id[0] == '\0' || has_id(content, filter->id)) &&
           strcasestr(title != NULL ? title : "", filter->words) != NULL &&
           (filter->external_id == NULL ||
            has_equal(json_object_get(content, "external_ids"), filter->external_id));
}

static void reply_page(struct sim *sim, const struct sim_request *request,
                       const struct filter *filter, struct sim_reply *reply)
{
    size_t limit = number_of(request, "limit", PAGE_COUNT);
    size_t offset = number_of(request, "offset", 0);
    size_t count = 0;
    json_t *page = json_array();
    for (size_t i = 0; i < sim->casebooks.count; i++) {
        const struct sim_casebook *casebook = &sim->casebooks.all[i];
        if (matches(sim, casebook, filter) && count++ >= offset && json_array_size(page) < limit) {
            (void)json_array_append(page, indexed(sim, casebook));
        }
    }
    sim_casebook_reply(reply, 200, page);
    sim_reply_header(reply, "X-Total-Hits", "%zu", count);
    if (offset + limit < count) {
        sim_reply_header(reply, "X-Next", "limit=%zu&offset=%zu", limit, offset + limit);
    }
    json_decref(page);
}

void sim_answer_casebook_external(struct sim *sim, struct sim_request *request,
                                  struct sim_reply *reply)
{
    char wanted[SIM_CAPTURE_SIZE];
    struct filter filter = {.external_id = json_string_nocheck(captured(request, wanted))};
    place_of(request, filter.place);
    if (may(request, false, reply)) {
        reply_page(sim, request, &filter, reply);
    }
    json_decref(filter.external_id);
}

void sim_answer_casebook_search(struct sim *sim, struct sim_request *request,
                                struct sim_reply *reply)
{
    const struct filter filter = filter_of(request);
    if (may(request, false, reply)) {
        reply_page(sim, request, &filter, reply);
    }
}

/* A DELETE only counts, too, unless it insists. */
void sim_answer_casebook_count(struct sim *sim, struct sim_request *request,
                               struct sim_reply *reply)
{
    const struct filter filter = filter_of(request);
    bool deletes = slice_equal(request->http->method, slice_of("DELETE"));
    size_t count = 0;
    if (!may(request, deletes, reply)) {
        return;
    }
    if (deletes && filter.id[0] == '\0' && filter.words[0] == '\0') {
        sim_reply_text(reply, 403, NULL,
                       "{\"error\":\"you must provide at least one of from, to, query or any field "
                       "filter.\"}");
        return;
    }
    deletes = deletes && says_true(request, "REALLY_DELETE_ALL_THESE_ENTITIES");
    for (size_t i = 0; i < sim->casebooks.count; i++) {
        struct sim_casebook *casebook = &sim->casebooks.all[i];
        bool found = matches(sim, casebook, &filter);
        count += found;
        if (found && deletes && !casebook->foreign) {
            put(sim, request, casebook, NULL, reply);
        }
    }
    sim_print(sim_reply_begin(reply, 200), "%zu", count);
}

/* ---- Changes ---- */

/* The casebook that is to be changed; NULL with a reply made. */
static struct sim_casebook *find_to_change(struct sim *sim, struct sim_request *request,
                                           struct sim_reply *reply)
{
    struct sim_casebook *casebook = may(request, true, reply) ? find_indexed(sim, request) : NULL;
    if (casebook == NULL && reply->status == 0) {
        sim_reply_text(reply, 404, NULL, "{\"error\":\"casebook not found\"}");
    } else if (casebook != NULL && casebook->foreign) {
        sim_reply_text(reply, 403, NULL,
                       "{\"error\":\"Access Control validation Client Error\","
                       "\"type\":\"Access Control Error\",\"message\":\"You are not allowed to "
                       "update this document\",\"class\":\"clojure.lang.ExceptionInfo\"}");
        return NULL;
    }
    return casebook;
}

void sim_answer_casebook_patch(struct sim *sim, struct sim_request *request,
                               struct sim_reply *reply)
{
    struct sim_casebook *casebook = find_to_change(sim, request, reply);
    json_t *patch = casebook == NULL ? NULL : read_object(request, reply);
    if (patch != NULL && sim_casebook_check(patch, reply)) {
        json_t *content = json_deep_copy(indexed(sim, casebook));
        (void)json_object_update(content, patch); /* Arrays are replaced. */
        put(sim, request, casebook, content, reply);
        sim_casebook_reply(reply, 200, content);
    }
    json_decref(patch);
}

void sim_answer_casebook_put(struct sim *sim, struct sim_request *request, struct sim_reply *reply)
{
    struct sim_casebook *casebook = find_to_change(sim, request, reply);
    json_t *content = casebook == NULL ? NULL : read_object(request, reply);
    if (content != NULL && sim_casebook_check(content, reply)) {
        put(sim, request, casebook, json_incref(content), reply);
        sim_casebook_reply(reply, 200, content);
    } else if (reply->status == 404) {
        (void)sim_reply_begin(reply, 404); /* Without a body. */
    }
    json_decref(content);
}

void sim_answer_casebook_delete(struct sim *sim, struct sim_request *request,
                                struct sim_reply *reply)
{
    struct sim_casebook *casebook = find_to_change(sim, request, reply);
    if (casebook != NULL && casebook->content != NULL) {
        put(sim, request, casebook, NULL, reply);
        (void)sim_reply_begin(reply, 204);
    } else if (reply->status != 403) {
        (void)sim_reply_begin(reply, 404);
    }
}

static json_t *operate(const char *operation, const json_t *present, json_t *given)
{
    if (!json_is_array(present) ||
        strcmp(operation, "replace") == 0) { /* Even a `remove` sets it. */
        return json_incref(given);
    }
    json_t *result = json_array();
    bool adds = strcmp(operation, "add") == 0;
    for (size_t i = 0; i < json_array_size(present); i++) {
        json_t *item = json_array_get(present, i);
        if (adds || !has_equal(given, item)) {
            (void)json_array_append(result, item);
        }
    }
    if (adds) {
        (void)json_array_extend(result, given);
    }
    return result;
}

static void change_member(struct sim *sim, struct sim_request *request, struct sim_reply *reply,
                          const char *key)
{
    struct sim_casebook *casebook = find_to_change(sim, request, reply);
    json_t *body = casebook == NULL ? NULL : read_object(request, reply);
    if (body != NULL && sim_casebook_check_operation(body, key, reply)) {
        const char *operation = json_string_value(json_object_get(body, "operation"));
        json_t *given = json_object_get(body, key);
        json_t *content = json_deep_copy(indexed(sim, casebook));
        if (given != NULL) {
            (void)json_object_set_new(content, key,
                                      operate(operation, json_object_get(content, key), given));
        }
        put(sim, request, casebook, content, reply);
        sim_casebook_reply(reply, 200, content);
    }
    json_decref(body);
}

void sim_answer_casebook_bundle(struct sim *sim, struct sim_request *request,
                                struct sim_reply *reply)
{
    change_member(sim, request, reply, "bundle");
}

void sim_answer_casebook_observables(struct sim *sim, struct sim_request *request,
                                     struct sim_reply *reply)
{
    change_member(sim, request, reply, "observables");
}

void sim_answer_casebook_texts(struct sim *sim, struct sim_request *request,
                               struct sim_reply *reply)
{
    change_member(sim, request, reply, "texts");
}

/* ---- For tests: what there is, and somebody else who writes there ---- */

void sim_admin_casebooks(struct sim *sim, struct sim_request *request, struct sim_reply *reply)
{
    json_t *all = json_array();
    (void)request;
    for (size_t i = 0; i < sim->casebooks.count; i++) {
        if (sim->casebooks.all[i].content != NULL) {
            (void)json_array_append(all, sim->casebooks.all[i].content);
        }
    }
    sim_casebook_reply(reply, 200, all);
    json_decref(all);
}

/* Members are replaced; "foreign": true takes our right to write. An empty object deletes it. */
void sim_admin_casebook_change(struct sim *sim, struct sim_request *request,
                               struct sim_reply *reply)
{
    struct sim_casebook *casebook = find(sim, NULL, request->capture);
    json_t *change = sim_json_object(request->http->body);
    if (casebook == NULL || change == NULL) {
        json_decref(change);
        sim_reply_code(reply, 404, "not_found", "there is no such casebook, or this is no object");
        return;
    }
    casebook->foreign = json_is_true(json_object_get(change, "foreign"));
    (void)json_object_del(change, "foreign");
    json_t *content = json_deep_copy(casebook->content);
    bool deletes = json_object_size(change) == 0 && !casebook->foreign;
    (void)json_object_update(content, change);
    json_decref(casebook->content);
    json_decref(casebook->indexed);
    casebook->indexed = NULL;
    casebook->found_ms = 0;
    casebook->content = deletes ? NULL : content;
    if (deletes) {
        json_decref(content);
    }
    json_decref(change);
    sim_reply_text(reply, 200, NULL, "{}");
}
