/*
 * Handler of relay.ask: the sightings of one observable, from this node's own copy, for whoever has the relay's secret.
 *
 * A message is an answer only if its sighting, written as the export would write it, names the observable. So what
 * the export leaves out is not shown, and cannot be confirmed by asking for it either.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdlib.h>

#include "base/alloc.h"
#include "base/clock.h"
#include "cloud/instance.h"
#include "handlers.h"
#include "https/json_read.h"
#include "merge/message_story.h"
#include "node/call.h"
#include "node/daemon.h"
#include "protocol/relay.h"
#include "protocol/sighting.h"
#include "search/question.h"
#include "search/reads.h"

/* Longer than an election. A node that is cut off would not learn of a new secret, or of more to leave out. */
#define CUT_OFF_MS 30000U
#define KINDS_MAX 2

/* The cloud's types of observable, and the keys under which the index has them. */
static const struct type_row {
    const char *type;
    enum record_key_kind kinds[KINDS_MAX];
} types[] = {
    {"ip", {RECORD_KEY_IP}},
    {"ipv6", {RECORD_KEY_IP}},
    {"domain", {RECORD_KEY_DOMAIN}},
    {"url", {RECORD_KEY_URL}},
    {"sha256", {RECORD_KEY_SHA256}},
    {"email", {RECORD_KEY_SENDER, RECORD_KEY_RECIPIENT}},
    {"email_messageid", {RECORD_KEY_MESSAGE_ID}},
    {"email_subject", {RECORD_KEY_WORD}},
    {"file_name", {RECORD_KEY_FILE}},
    {"cisco_mid", {RECORD_KEY_MID}},
};

struct observation {
    struct read_job job; /* First. */
    struct store *store;
    struct arena arena;
    const struct type_row *row;
    struct slice value; /* Normalised. */
    struct slice cluster_id;
    uint64_t omitted;
    uint64_t end_at_ms; /* Monotonic. */
    struct buffer sightings;
    /* The key that is being searched, and the sightings under it. */
    enum record_key_kind kind;
    size_t count;
    bool more;
};

/* ---- On a worker thread ---- */

/* A subject counts as it is written. */
static struct slice normal_form(const struct type_row *row, struct slice value,
                                char room[RECORD_KEY_SIZE_MAX + 1])
{
    struct slice normal;
    return row->kinds[0] != RECORD_KEY_WORD &&
                   record_key_normalise(row->kinds[0], value, room, &normal)
               ? normal
               : value;
}

static bool is_asked(const struct observation *observation, const json_t *observable)
{
    char room[RECORD_KEY_SIZE_MAX + 1];
    return slice_equal(json_text(observable, "type"), slice_of(observation->row->type)) &&
           slice_equal(normal_form(observation->row, json_text(observable, "value"), room),
                       observation->value);
}

static bool is_named(const struct observation *observation, const json_t *sighting)
{
    const json_t *observables = json_object_get(sighting, "observables");
    const json_t *relations = json_object_get(sighting, "relations");
    bool named = false;
    for (size_t i = 0; i < json_array_size(observables) && !named; i++) {
        named = is_asked(observation, json_array_get(observables, i));
    }
    for (size_t i = 0; i < json_array_size(relations) && !named; i++) {
        const json_t *relation = json_array_get(relations, i);
        named = is_asked(observation, json_object_get(relation, "source")) ||
                is_asked(observation, json_object_get(relation, "related"));
    }
    return named;
}

/* STATUS_BUSY, here and below: the answer is full, or the time is over. */
static struct status append(struct observation *observation, struct slice sighting)
{
    struct buffer *out = &observation->sightings;
    if (observation->count++ == RELAY_SIGHTINGS_MAX ||
        out->size + sighting.size + sizeof ",]" > RELAY_ANSWER_SIZE_MAX) {
        return fail(STATUS_BUSY, "the answer has reached its size limit");
    }
    return buffer_print(out, "%c%.*s", out->size == 0 ? '[' : ',', SLICE_ARG(sighting))
               ? OK
               : fail(STATUS_NO_MEMORY, "list sightings");
}

static struct status add_message(struct observation *observation, const struct message_story *story)
{
    const struct sighting_key key = {
        .cluster_id = observation->cluster_id,
        .kind = story->newest.kind,
        .serial = story->newest.serial,
        .id = story->newest.id,
        .revision = story->newest.revision,
    };
    struct buffer text = {0};
    struct status status = sighting_write_message(&key, observation->omitted, &story->whole, &text);
    json_t *sighting = json_read(buffer_slice(&text));
    if (sighting == NULL) {
        status = fail(STATUS_NO_MEMORY, "write a sighting");
    } else if (is_named(observation, sighting)) {
        status = append(observation, buffer_slice(&text));
    }
    json_decref(sighting);
    buffer_release(&text);
    return status;
}

static struct status check_time(const struct observation *observation)
{
    return clock_monotonic_ms() < observation->end_at_ms
               ? OK
               : fail(STATUS_BUSY, "the time limit was reached");
}

/* As in a search, a message stands where its oldest revision that fits is found. */
static struct status add_record(struct observation *observation, const struct record_query *query,
                                const struct record_view *found)
{
    struct arena arena = {0};
    struct codec_list list;
    const struct story_query story = {
        .kind = found->kind, .serial = found->serial, .id = found->id, .fits = query};
    struct status status = message_stories(observation->store, &arena, &story, &list);
    const struct message_story *stories = list.items;
    for (size_t i = 0; !failed(status) && i < list.count; i++) {
        if (stories[i].place == found->sequence &&
            (found->fits ||
             record_answers(&stories[i].whole, observation->kind, observation->value))) {
            status = add_message(observation, &stories[i]);
        }
    }
    arena_release(&arena);
    return failed(status) ? status : check_time(observation);
}

/* One look at the index; the position is left where the next one begins. */
static struct status add_some(struct observation *observation, const struct record_query *query,
                              struct record_position *position)
{
    struct arena arena = {0};
    struct codec_list found = {0};
    struct status status = store_find_newest(observation->store, &arena, query,
                                             RELAY_SIGHTINGS_MAX + 1, &found, position);
    const struct record_view *records = found.items;
    for (size_t i = 0; !failed(status) && i < found.count; i++) {
        status = add_record(observation, query, &records[i]);
    }
    arena_release(&arena);
    return failed(status) || position->sequence == 0 ? status : check_time(observation);
}

static struct status add_all(struct observation *observation, enum record_key_kind kind)
{
    struct record_key_list keys = {0};
    struct record_query query = {0};
    struct record_position position = {0};
    struct status status = record_question(kind, observation->value, &observation->arena, &keys);
    for (size_t i = 0; !failed(status) && i < keys.count; i++) {
        question_add_key(&query, &keys.items[i]);
    }
    observation->kind = kind;
    observation->count = 0;
    for (bool left = query.key_count > 0; left && !failed(status); left = position.sequence != 0) {
        status = add_some(observation, &query, &position);
    }
    observation->more = observation->more || status.code == STATUS_BUSY;
    return status.code == STATUS_BUSY ? OK : status;
}

/* Not even the time that a search takes shall tell of it. */
static bool is_omitted(const struct observation *observation, enum record_key_kind kind)
{
    return (kind == RECORD_KEY_RECIPIENT &&
            (observation->omitted & SIGHTING_OMIT_RECIPIENTS) != 0) ||
           (kind == RECORD_KEY_WORD && (observation->omitted & SIGHTING_OMIT_SUBJECTS) != 0) ||
           (kind == RECORD_KEY_IP && record_ip_is_internal(observation->value));
}

static void run(struct read_job *job)
{
    struct observation *observation = (struct observation *)job;
    const enum record_key_kind *kinds = observation->row->kinds;
    struct buffer *out = &observation->sightings;
    for (size_t i = 0; i < KINDS_MAX && kinds[i] != 0 && !failed(job->status); i++) {
        job->status = is_omitted(observation, kinds[i]) ? OK : add_all(observation, kinds[i]);
    }
    if (!failed(job->status) && !buffer_print(out, "%s]", out->size == 0 ? "[" : "")) {
        job->status = fail(STATUS_NO_MEMORY, "list sightings");
    }
}

/* ---- On the loop ---- */

static void on_read(struct read_job *job)
{
    struct observation *observation = (struct observation *)job;
    const struct rpc_relay_answer answer = {.sightings = buffer_slice(&observation->sightings),
                                            .more = observation->more};
    if (!job->call->answered && failed(job->status)) {
        call_fail(job->call, job->status);
    } else if (!job->call->answered) {
        call_reply(job->call, &answer);
    }
    buffer_release(&observation->sightings);
    arena_release(&observation->arena);
    free(observation);
}

static void observe(struct call *call, const struct type_row *row, struct slice value)
{
    char room[RECORD_KEY_SIZE_MAX + 1];
    struct export_view export = {0};
    uint64_t now_ms = clock_monotonic_ms();
    uint64_t left_ms = call->deadline_at_ms > now_ms ? call->deadline_at_ms - now_ms : 0;
    struct observation *observation = alloc_zeroed(1, sizeof *observation);
    if (observation == NULL) {
        call_fail(call, fail(STATUS_NO_MEMORY, "search records"));
        return;
    }
    observation->job = (struct read_job){.call = call, .run = run, .done = on_read};
    observation->job.status = store_export(call->daemon->store, &call->arena, &export);
    observation->store = call->daemon->store;
    observation->row = row;
    observation->omitted = export.omitted;
    observation->end_at_ms = now_ms + left_ms / 2; /* Other observables of the question wait. */
    observation->value = arena_copy(&observation->arena, normal_form(row, value, room));
    observation->cluster_id =
        arena_copy(&observation->arena, slice_of(call->daemon->identity.cluster_id));
    if (observation->value.data == NULL || observation->cluster_id.data == NULL) {
        observation->job.status = fail(STATUS_NO_MEMORY, "search records");
    }
    if (failed(observation->job.status)) {
        on_read(&observation->job);
    } else {
        reads_begin(&observation->job);
    }
}

/* The cloud may try an instance while it is being made. */
static struct status check_caller(struct call *call, struct slice authorization)
{
    struct daemon *daemon = call->daemon;
    struct registration_view view;
    struct secret secret = {0};
    struct status status = store_registration(daemon->store, &call->arena, &view);
    if (!failed(status) && !daemon->removed &&
        registration_is_through(&view, REGISTRATION_THROUGH_RELAY) &&
        (view.state == REGISTRATION_REGISTERING || view.state == REGISTRATION_REGISTERED)) {
        status = instance_secret(&daemon->identity.keys, &view, &secret);
    }
    if (!failed(status) &&
        (secret.size == 0 || !secret_equal(secret_slice(&secret), authorization))) {
        status = fail(STATUS_REFUSED, "the secret does not match this cluster's relay");
    }
    secret_release(&secret);
    if (!failed(status) && daemon_freshness(daemon, true).age_ms > CUT_OFF_MS) {
        return fail(STATUS_NO_QUORUM, "this node is cut off from its cluster");
    }
    return status;
}

void handle_relay_ask(struct call *call)
{
    struct rpc_relay_question question;
    if (!call_params(call, &question)) {
        return;
    }
    struct status status = check_caller(call, question.authorization);
    if (failed(status)) {
        call_fail(call, status);
        return;
    }
    for (size_t i = 0; i < sizeof types / sizeof types[0] && question.value.size > 0; i++) {
        if (slice_equal(question.type, slice_of(types[i].type))) {
            observe(call, &types[i], question.value);
            return;
        }
    }
    call_reply(call, &(struct rpc_relay_answer){.sightings = slice_of("[]")});
}
