/*
 * The routes of the relay.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "web_relay.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/secret.h"
#include "protocol/answer_gaps.h"
#include "protocol/methods.h"
#include "protocol/schema/relay.h"
#include "protocol/sighting.h"

#define PLACES 8
#define PLACE_WAIT_MS 2000
#define TRIES_PER_S 1
#define TRIES_BURST 30
#define SOURCES_MAX 4096
#define ANSWER_MS 4000U /* INFERRED: the cloud's time limit is not published. */
#define OBSERVABLES_MAX 1000
#define ANSWER_SIZE_MAX ((size_t)4 << 20U) /* Beyond it, no further observable is looked up. */
#define TOO_MANY "too-many-messages-warning"
#define INCOMPLETE "archive-warning"
#define DELETED "retention-warning"
#define GAP "incomplete-warning"
#define INCOMPLETE_TILE "archive error"
#define SCHEMA_VERSION "1.1.3"

/* One request. */
struct inquiry {
    struct web_node *node;
    struct slice authorization;
    struct slice address;
    uint64_t end_at_ms; /* Monotonic. */
    bool refers;        /* The docs are links, not sightings. */
    json_t *docs;
    json_t *ids; /* The docs by their ids: one message may answer several observables. */
    json_t *warnings;
    size_t size; /* Of what the node gave. */
    /* Of the observables without a sighting, which would pass for never seen. */
    struct rpc_deleted deleted;
    /* What is said once for all observables. */
    struct rpc_freshness gaps;
    uint64_t covered;
};

struct status web_relay_init(struct web_relay *relay, struct web_node *node)
{
    const struct gate_options tries = {
        .sources_max = SOURCES_MAX, .open_max = 1, .per_s = TRIES_PER_S, .burst = TRIES_BURST};
    *relay = (struct web_relay){.node = node, .lock = PTHREAD_MUTEX_INITIALIZER};
    (void)sem_init(&relay->places, 0, PLACES);
    return gate_create(&tries, &relay->tries);
}

void web_relay_release(struct web_relay *relay)
{
    (void)sem_destroy(&relay->places);
    gate_destroy(relay->tries);
}

void web_relay_print_metrics(const struct web_relay *relay, struct buffer *out)
{
    buffer_print(out,
                 "# HELP muster_relay_requests_total Requests to the relay of this gateway.\n"
                 "# TYPE muster_relay_requests_total counter\n"
                 "muster_relay_requests_total{result=\"answered\"} %llu\n"
                 "muster_relay_requests_total{result=\"denied\"} %llu\n"
                 "muster_relay_requests_total{result=\"failed\"} %llu\n",
                 atomic_load(&relay->requests[WEB_RELAY_ANSWERED]),
                 atomic_load(&relay->requests[WEB_RELAY_DENIED]),
                 atomic_load(&relay->requests[WEB_RELAY_FAILED]));
}

/* ---- Sightings and links ---- */

static struct status call_node(const struct inquiry *inquiry, enum rpc_method method,
                               const void *params, struct arena *arena, void *out)
{
    struct connection_error error;
    uint64_t now_ms = clock_monotonic_ms();
    if (now_ms >= inquiry->end_at_ms) {
        return fail(STATUS_TIMEOUT, "timed out");
    }
    const struct connection_request request = {
        .method = method,
        .params = params,
        .options = {.deadline_ms = inquiry->end_at_ms - now_ms,
                    .client_address = inquiry->address}};
    return web_node_call(inquiry->node, &request, arena, out, &error);
}

static struct status ask(const struct inquiry *inquiry, struct rpc_relay_question question,
                         struct arena *arena, struct rpc_relay_answer *out)
{
    question.authorization = inquiry->authorization;
    return call_node(inquiry, RPC_RELAY_ASK, &question, arena, out);
}

static struct slice text_of(const json_t *text)
{
    return (struct slice){json_string_value(text), json_string_length(text)};
}

static struct status unless_out_of_memory(bool done)
{
    return done ? OK : fail(STATUS_NO_MEMORY, "answer Cisco XDR");
}

/* The sightings of one mailing differ in the recipient who was asked for. */
static bool join_observables(json_t *all, const json_t *more)
{
    for (size_t i = 0; i < json_array_size(more); i++) {
        json_t *one = json_array_get(more, i);
        size_t at = 0;
        while (at < json_array_size(all) && !json_equal(json_array_get(all, at), one)) {
            at++;
        }
        if (at == json_array_size(all) && json_array_append(all, one) != 0) {
            return false;
        }
    }
    return true;
}

/* A relay's entities carry an id of their own. Ours is made of the external id, so it is the same each time. */
static bool add_sighting(struct inquiry *inquiry, json_t *sighting)
{
    struct slice external = text_of(json_array_get(json_object_get(sighting, "external_ids"), 0));
    char id[64];
    if (external.size < SIGHTING_DIGEST_DIGITS) {
        return false;
    }
    const char *hex = (const char *)external.data + external.size - SIGHTING_DIGEST_DIGITS;
    (void)snprintf(id, sizeof id, "transient:sighting-%.8s-%.4s-5%.3s-8%.3s-%.12s", hex, hex + 8,
                   hex + 12, hex + 15, hex + 18);
    const json_t *earlier = json_object_get(inquiry->ids, id);
    if (earlier != NULL) {
        return join_observables(json_object_get(earlier, "observables"),
                                json_object_get(sighting, "observables"));
    }
    return json_object_set(inquiry->ids, id, sighting) == 0 &&
           json_object_set_new(sighting, "id", json_string(id)) == 0 &&
           json_object_set_new(sighting, "schema_version", json_string(SCHEMA_VERSION)) == 0 &&
           json_array_append(inquiry->docs, sighting) == 0;
}

/* An analyst must not take a part for the whole. Takes the message over. */
static struct status add_warning(struct inquiry *inquiry, const char *code, json_t *message)
{
    json_t *warning = json_pack("{ss ss so}", "type", "warning", "code", code, "message", message);
    return unless_out_of_memory(json_array_append_new(inquiry->warnings, warning) == 0);
}

static bool print_error(const char *code, const char *message, struct buffer *out)
{
    return buffer_try_print(
        out, "{\"errors\":[{\"type\":\"fatal\",\"code\":\"%s\",\"message\":\"%s\"}]}", code,
        message);
}

static struct rpc_relay_question question_of(const json_t *observable)
{
    return (struct rpc_relay_question){.type = text_of(json_object_get(observable, "type")),
                                       .value = text_of(json_object_get(observable, "value"))};
}

/* Many observables of one kind have the same note. */
static struct status add_notes(struct inquiry *inquiry, union list_of_rpc_note notes,
                               struct arena *arena)
{
    struct status status = OK;
    for (size_t i = 0; i < notes.count && !failed(status); i++) {
        const struct slice line = note_line(notes.items + i, arena, NULL);
        json_t *message = json_sprintf("In muster, %.*s", SLICE_ARG(line));
        bool is_told = false;
        for (size_t k = 0; k < json_array_size(inquiry->warnings); k++) {
            is_told |= json_equal(json_object_get(json_array_get(inquiry->warnings, k), "message"),
                                  message) != 0;
        }
        if (is_told) {
            json_decref(message);
        } else {
            status = add_warning(inquiry, GAP, message);
        }
    }
    return status;
}

static struct status look_up(struct inquiry *inquiry, struct rpc_relay_question question)
{
    struct arena arena = {0};
    struct rpc_relay_answer answer = {0};
    question.covered = inquiry->covered;
    struct status status = ask(inquiry, question, &arena, &answer);
    inquiry->covered = answer.covered;
    if (!failed(status)) {
        json_t *sightings = json_loadb(answer.sightings.data, answer.sightings.size, 0, NULL);
        bool added = sightings != NULL;
        for (size_t i = 0; i < json_array_size(sightings) && added; i++) {
            added = add_sighting(inquiry, json_array_get(sightings, i));
        }
        if (json_array_size(sightings) == 0) {
            rpc_deleted_add(&inquiry->deleted, answer.deleted);
        }
        inquiry->gaps.reindexing |= answer.reindexing;
        inquiry->gaps.recipients_cut |= answer.recipients_cut;
        json_decref(sightings);
        inquiry->size += answer.sightings.size;
        status = unless_out_of_memory(added);
    }
    if (!failed(status)) {
        status = add_notes(inquiry, answer.notes, &arena);
    }
    if (!failed(status) && answer.missing.until_ms != 0) {
        char until[CLOCK_TEXT_SIZE];
        status = add_warning(
            inquiry, INCOMPLETE,
            json_sprintf(
                "muster's archive did not answer. Messages with %.*s until %s may be missing.",
                SLICE_ARG(question.value), clock_format(answer.missing.until_ms, until)));
    }
    if (!failed(status) && answer.more) {
        status = add_warning(
            inquiry, TOO_MANY,
            json_sprintf("Only the newest messages with %.*s are shown. Search in muster for all.",
                         SLICE_ARG(question.value)));
    }
    arena_release(&arena);
    return status;
}

static struct status look_up_links(struct inquiry *inquiry, struct rpc_relay_question question)
{
    struct arena arena = {0};
    struct rpc_relay_data answer = {0};
    question.authorization = inquiry->authorization;
    struct status status = call_node(inquiry, RPC_RELAY_REFER, &question, &arena, &answer);
    if (!failed(status)) {
        json_t *links = json_loadb(answer.data.data, answer.data.size, 0, NULL);
        status = unless_out_of_memory(json_array_extend(inquiry->docs, links) == 0);
        inquiry->size += answer.data.size;
        json_decref(links);
    }
    arena_release(&arena);
    return status;
}

static struct status look_up_all(struct inquiry *inquiry, const json_t *observables)
{
    size_t count = json_array_size(observables);
    size_t done = 0;
    struct status status = OK;
    while (done < count && done < OBSERVABLES_MAX && inquiry->size < ANSWER_SIZE_MAX &&
           !failed(status)) {
        const struct rpc_relay_question question = question_of(json_array_get(observables, done));
        /* No record has a longer one. */
        if (question.type.size <= RPC_WORD_SIZE_MAX && question.value.size <= RECORD_KEY_SIZE_MAX) {
            status =
                inquiry->refers ? look_up_links(inquiry, question) : look_up(inquiry, question);
        }
        done += !failed(status);
    }
    if (done == count || (failed(status) && (status.code != STATUS_TIMEOUT || done == 0))) {
        return status;
    }
    return add_warning(
        inquiry, TOO_MANY,
        json_sprintf("Only the first %zu of %zu observables were looked up.", done, count));
}

static bool are_observables(const json_t *list)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const struct rpc_relay_question question = question_of(json_array_get(list, i));
        if (question.type.size == 0 || question.value.size == 0) {
            return false;
        }
    }
    return json_is_array(list);
}

static int on_dumped(const char *bytes, size_t size, void *out)
{
    return buffer_try_append(out, bytes, size) ? 0 : -1;
}

static struct status write_docs(const struct inquiry *inquiry, struct buffer *out)
{
    json_int_t count = (json_int_t)json_array_size(inquiry->docs);
    json_t *data =
        inquiry->refers ? json_incref(inquiry->docs)
        : count == 0    ? json_object()
                     : json_pack("{s{sI sO}}", "sightings", "count", count, "docs", inquiry->docs);
    json_t *whole = json_pack("{so sO*}", "data", data, "errors",
                              json_array_size(inquiry->warnings) > 0 ? inquiry->warnings : NULL);
    bool written = json_dump_callback(whole, on_dumped, out, JSON_COMPACT) == 0;
    json_decref(whole);
    return unless_out_of_memory(written);
}

static struct status observe(struct inquiry *inquiry, struct slice body, struct buffer *out)
{
    json_t *observables = json_loadb(body.data, body.size, 0, NULL);
    inquiry->docs = json_array();
    inquiry->ids = json_object();
    inquiry->warnings = json_array();
    struct status status = are_observables(observables)
                               ? look_up_all(inquiry, observables)
                               : fail(STATUS_INVALID, "not a list of observables");
    char deleted[RPC_DELETED_TEXT_SIZE];
    if (!failed(status) && rpc_deleted_text(inquiry->deleted, deleted)) {
        status = add_warning(inquiry, DELETED, json_string(deleted));
    }
    struct arena arena = {0};
    if (!failed(status)) {
        status = add_notes(inquiry, answer_gaps_notes(&inquiry->gaps, &arena), &arena);
    }
    arena_release(&arena);
    if (!failed(status)) {
        status = write_docs(inquiry, out);
    }
    json_decref(inquiry->warnings);
    json_decref(inquiry->ids);
    json_decref(inquiry->docs);
    json_decref(observables);
    return status;
}

static struct status refer(struct inquiry *inquiry, struct slice body, struct buffer *out)
{
    inquiry->refers = true;
    return observe(inquiry, body, out);
}

/* ---- Tiles ---- */

static struct status ask_for_tile(const struct inquiry *inquiry, struct rpc_relay_tile question,
                                  struct buffer *out)
{
    struct arena arena = {0};
    struct rpc_relay_data answer = {0};
    question.authorization = inquiry->authorization;
    struct status status = call_node(inquiry, RPC_RELAY_TILE, &question, &arena, &answer);
    if (!failed(status) && answer.missing.until_ms != 0) {
        /* A chart has no place for a warning, and the cloud would keep its low numbers. */
        status = unless_out_of_memory(print_error(
            INCOMPLETE_TILE,
            "muster's archive did not answer; choose a shorter period or try again", out));
    } else if (!failed(status)) {
        status =
            unless_out_of_memory(buffer_try_print(out, "{\"data\":%.*s}", SLICE_ARG(answer.data)));
    }
    arena_release(&arena);
    return status;
}

static struct status ask_for_named_tile(const struct inquiry *inquiry, struct slice body,
                                        bool content, struct buffer *out)
{
    json_t *asked = json_loadb(body.data, body.size, 0, NULL);
    const struct rpc_relay_tile question = {.tile = text_of(json_object_get(asked, "tile_id")),
                                            .period = text_of(json_object_get(asked, "period")),
                                            .content = content};
    bool fits = question.tile.size > 0 && question.tile.size <= RPC_WORD_SIZE_MAX &&
                question.period.size <= RPC_WORD_SIZE_MAX;
    struct status status =
        fits ? ask_for_tile(inquiry, question, out) : fail(STATUS_NOT_FOUND, "no such tile");
    json_decref(asked);
    return status;
}

static struct status list_tiles(struct inquiry *inquiry, struct slice body, struct buffer *out)
{
    (void)body;
    return ask_for_tile(inquiry, (struct rpc_relay_tile){0}, out);
}

static struct status define_tile(struct inquiry *inquiry, struct slice body, struct buffer *out)
{
    return ask_for_named_tile(inquiry, body, false, out);
}

static struct status fill_tile(struct inquiry *inquiry, struct slice body, struct buffer *out)
{
    return ask_for_named_tile(inquiry, body, true, out);
}

/* ---- Requests ---- */

/* A path may begin with anything, since a proxy may leave its own part in. */
static const struct route {
    const char *ending;
    struct status (*answer)(struct inquiry *inquiry, struct slice body, struct buffer *out);
    const char *fixed; /* The answer, if there is no function. */
} routes[] = {
    {"/health", NULL, "{\"data\":{\"status\":\"ok\"}}"},
    {"/observe/observables", observe, NULL},
    {"/refer/observables", refer, NULL},
    {"/tiles", list_tiles, NULL},
    {"/tiles/tile", define_tile, NULL},
    {"/tiles/tile-data", fill_tile, NULL},
    /* Not offered to the cloud: muster has no verdicts of its own. */
    {"/deliberate/observables", NULL, "{\"data\":{}}"},
};

static bool may_try(struct web_relay *relay, const struct web_request *request,
                    const uint8_t hash[SHA256_DIGEST_LENGTH])
{
    /* An IPv6 network fills the first half of a source, an IPv4 address the second. */
    uint64_t halves[2];
    memcpy(halves, request->source, sizeof halves);
    (void)pthread_mutex_lock(&relay->lock);
    bool may = secret_equal((struct slice){hash, SHA256_DIGEST_LENGTH},
                            (struct slice){relay->accepted_hash, SHA256_DIGEST_LENGTH}) ||
               gate_pass(relay->tries, halves[0] ^ halves[1], clock_monotonic_ms()) == GATE_OPEN;
    (void)pthread_mutex_unlock(&relay->lock);
    return may;
}

static void note_accepted(struct web_relay *relay, const uint8_t hash[SHA256_DIGEST_LENGTH])
{
    (void)pthread_mutex_lock(&relay->lock);
    memcpy(relay->accepted_hash, hash, SHA256_DIGEST_LENGTH);
    (void)pthread_mutex_unlock(&relay->lock);
}

static struct status serve(struct web_relay *relay, const struct route *route,
                           const struct web_request *request, struct buffer *out)
{
    struct inquiry inquiry = {.node = relay->node,
                              .authorization = request->authorization,
                              .address = slice_of(request->address),
                              .end_at_ms = clock_monotonic_ms() + ANSWER_MS};
    struct arena arena = {0};
    struct rpc_relay_answer nothing = {0};
    const struct timespec until = clock_monotonic_after(PLACE_WAIT_MS);
    uint8_t hash[SHA256_DIGEST_LENGTH];
    if (request->authorization.size != RELAY_AUTHORIZATION_SIZE ||
        !slice_is_text(request->authorization)) {
        return fail(STATUS_REFUSED, "not a secret");
    }
    (void)SHA256(request->authorization.data, request->authorization.size, hash);
    if (!may_try(relay, request, hash)) {
        return fail(STATUS_BUSY, "too many secrets were tried");
    }
    if (sem_clockwait(&relay->places, CLOCK_MONOTONIC, &until) != 0) {
        return fail(STATUS_BUSY, "no place");
    }
    struct status status = ask(&inquiry, (struct rpc_relay_question){0}, &arena, &nothing);
    arena_release(&arena);
    if (!failed(status)) {
        note_accepted(relay, hash);
        status = route->fixed != NULL
                     ? unless_out_of_memory(buffer_try_print(out, "%s", route->fixed))
                     : route->answer(&inquiry, request->body, out);
    }
    (void)sem_post(&relay->places);
    return status;
}

/* In fixed words: those of the node are not for strangers. */
static bool write_error(enum status_code code, struct buffer *out)
{
    static const struct {
        enum status_code status;
        const char *code;
        const char *message;
    } rows[] = {
        {STATUS_REFUSED, "authorization error", "Authorization failed: wrong or missing secret"},
        {STATUS_INVALID, "invalid argument",
         "Expected a JSON array of objects with type and value"},
        {STATUS_NOT_FOUND, "invalid argument", "Expected a known tile_id and period"},
        {STATUS_BUSY, "too many requests", "muster is busy; try again"},
        {STATUS_NO_QUORUM, "connection error", "This muster node is cut off from its cluster"},
        {STATUS_OK, "connection error", "The muster node behind this relay does not answer"},
    };
    size_t i = 0;
    while (rows[i].status != code && rows[i].status != STATUS_OK) {
        i++;
    }
    buffer_clear(out);
    return print_error(rows[i].code, rows[i].message, out);
}

static const struct route *find_route(const char *path)
{
    size_t path_size = strlen(path);
    for (size_t i = 0; i < COUNT(routes); i++) {
        size_t size = strlen(routes[i].ending);
        if (path_size >= size && strcmp(path + path_size - size, routes[i].ending) == 0) {
            return &routes[i];
        }
    }
    return NULL;
}

void web_relay_handle(struct web_relay *relay, const struct web_request *request,
                      struct web_answer *answer)
{
    const struct route *route = find_route(request->path);
    if (route == NULL || strcmp(request->verb, "POST") != 0) {
        answer->status = route == NULL ? 404 : 405;
        return;
    }
    struct status status = serve(relay, route, request, &answer->body);
    enum web_relay_result failure =
        status.code == STATUS_REFUSED ? WEB_RELAY_DENIED : WEB_RELAY_FAILED;
    (void)atomic_fetch_add(&relay->requests[failed(status) ? failure : WEB_RELAY_ANSWERED], 1);
    if (!failed(status) || write_error(status.code, &answer->body)) {
        answer->status = 200;
        answer->type = "application/json";
    }
}
