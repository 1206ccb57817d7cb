/*
 * Server-sent events (the HTML standard, 9.2).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "web_events.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/alloc.h"
#include "base/clock.h"
#include "base/secret.h"
#include "protocol/methods.h"

#define FNV_BASIS UINT64_C(14695981039346656037)
#define FNV_PRIME UINT64_C(1099511628211)

enum topic { TOPIC_CLUSTER, TOPIC_REGISTRATION, TOPIC_EXPORT, TOPIC_COUNT };
static const char *const topic_names[TOPIC_COUNT] = {"cluster", "registration", "export"};

struct web_events {
    struct web_node *node;
    pthread_mutex_t lock;
    pthread_cond_t moved; /* Or stopping, or somebody listens. */
    pthread_t look;
    bool stopping;
    size_t stream_count;
    uint64_t serial;                /* Of the last change. */
    uint64_t counters[TOPIC_COUNT]; /* The serial at which each moved. */
    uint64_t hashes[TOPIC_COUNT];
};

struct stream {
    struct web_stream stream; /* First. */
    struct web_events *events;
    uint64_t told; /* The serial that it was told. */
    bool begun;
    uint64_t checked_at_ms;
    uint8_t session[RPC_SECRET_SIZE];
};

/* ---- What has changed ---- */

static void mix(uint64_t *hash, struct slice bytes)
{
    const unsigned char *at = bytes.data;
    for (size_t i = 0; i < bytes.size; i++) {
        *hash = (*hash ^ at[i]) * FNV_PRIME;
    }
    *hash = (*hash ^ bytes.size) * FNV_PRIME;
}

static void mix_number(uint64_t *hash, uint64_t number)
{
    mix(hash, (struct slice){.data = &number, .size = sizeof number});
}

static void mix_backups(uint64_t *hash, union list_of_rpc_kept_backup list)
{
    const struct rpc_kept_backup *backups = list.items;
    for (size_t i = 0; i < list.count; i++) {
        mix(hash, backups[i].state);
        mix_number(hash, backups[i].read_back_at_ms);
    }
}

static uint64_t hash_cluster(const struct rpc_cluster_status *status)
{
    uint64_t hash = FNV_BASIS;
    const struct rpc_member *members = status->members.items;
    const struct rpc_problem *problems = status->problems.items;
    mix(&hash, status->name);
    mix(&hash, status->leader);
    mix_number(&hash, status->term);
    mix_number(&hash, status->quorum);
    mix_number(&hash, status->voters);
    mix_number(&hash, status->can_lose);
    mix_number(&hash, status->open_cases);
    mix(&hash, status->not_storing);
    mix(&hash, status->backup.key);
    mix_number(&hash, status->backup.saved_at_ms);
    mix_number(&hash, status->backup.copied_at_ms);
    for (size_t i = 0; i < status->members.count; i++) {
        mix(&hash, members[i].name);
        mix(&hash, members[i].standing);
        mix(&hash, members[i].role);
        mix(&hash, members[i].version);
        mix(&hash, members[i].quarantine);
        mix_number(&hash, members[i].connected);
        mix_number(&hash, members[i].catching_up);
        mix_number(&hash, members[i].image_done);
        mix_backups(&hash, members[i].host.kept.backups);
    }
    for (size_t i = 0; i < status->problems.count; i++) {
        mix(&hash, problems[i].about);
        mix(&hash, problems[i].topic);
        mix_number(&hash, problems[i].severe);
    }
    return hash;
}

static uint64_t hash_registration(const struct rpc_registration *registration)
{
    uint64_t hash = FNV_BASIS;
    mix(&hash, registration->state);
    mix(&hash, registration->region);
    mix(&hash, registration->machine);
    mix(&hash, registration->verified);
    mix(&hash, registration->error);
    mix_number(&hash, registration->epoch);
    mix_number(&hash, registration->attempt);
    mix_number(&hash, registration->leftovers.count);
    mix_number(&hash, registration->outdated);
    return hash;
}

static uint64_t hash_export(const struct rpc_export *export)
{
    uint64_t hash = FNV_BASIS;
    mix(&hash, export->state);
    mix(&hash, export->last_error);
    mix_number(&hash, export->produced);
    mix_number(&hash, export->delivered);
    mix_number(&hash, export->dead_lettered);
    mix_number(&hash, export->discarded);
    mix_number(&hash, export->not_selected);
    mix(&hash, export->enabled);
    mix(&hash, export->only);
    mix(&hash, export->omitted);
    mix(&hash, export->sends);
    mix_number(&hash, export->paused);
    return hash;
}

static void take_news(struct web_events *events, const uint64_t hashes[TOPIC_COUNT])
{
    uint64_t serial = events->serial + 1;
    for (size_t i = 0; i < TOPIC_COUNT; i++) {
        if (events->hashes[i] != hashes[i]) {
            events->hashes[i] = hashes[i];
            events->counters[i] = serial;
            events->serial = serial;
        }
    }
    if (events->serial == serial) {
        (void)pthread_cond_broadcast(&events->moved);
    }
}

static void wait_ms(struct web_events *events, uint64_t span_ms)
{
    const struct timespec until = clock_monotonic_after(span_ms);
    (void)pthread_cond_clockwait(&events->moved, &events->lock, CLOCK_MONOTONIC, &until);
}

static void look_once(struct web_events *events)
{
    struct arena arena = {0};
    struct rpc_cluster_status status = {0};
    struct connection_error error;
    const struct connection_request request = {
        .method = RPC_CLUSTER_STATUS, .params = &(struct rpc_empty){0}, .options.stale = true};
    bool known = !failed(web_node_call(events->node, &request, &arena, &status, &error));
    uint64_t hashes[TOPIC_COUNT] = {0}; /* That the node is silent is news, too. */
    if (known) {
        hashes[TOPIC_CLUSTER] = hash_cluster(&status);
        hashes[TOPIC_REGISTRATION] = hash_registration(&status.registration);
        hashes[TOPIC_EXPORT] = hash_export(&status.export);
    }
    arena_release(&arena);
    (void)pthread_mutex_lock(&events->lock);
    take_news(events, hashes);
    (void)pthread_mutex_unlock(&events->lock);
}

static void *look(void *context)
{
    struct web_events *events = context;
    (void)pthread_mutex_lock(&events->lock);
    while (!events->stopping) {
        uint64_t next_ms = clock_monotonic_ms() + WEB_LOOK_MS;
        if (events->stream_count > 0) {
            (void)pthread_mutex_unlock(&events->lock);
            look_once(events);
            (void)pthread_mutex_lock(&events->lock);
        }
        for (uint64_t now_ms = clock_monotonic_ms(); !events->stopping && now_ms < next_ms;
             now_ms = clock_monotonic_ms()) {
            wait_ms(events, next_ms - now_ms);
        }
    }
    (void)pthread_mutex_unlock(&events->lock);
    return NULL;
}

/* ---- Streams ---- */

/* Not while the lock is held. A node that is silent for a moment ends no stream. */
static bool session_is_over(const struct stream *stream)
{
    struct arena arena = {0};
    struct rpc_session session = {0};
    struct connection_error error;
    const struct connection_request request = {
        .method = RPC_SESSION_SHOW,
        .params = &(struct rpc_empty){0},
        .options.session = {.data = stream->session, .size = sizeof stream->session},
    };
    struct status status = web_node_call(stream->events->node, &request, &arena, &session, &error);
    arena_release(&arena);
    return failed(status) ? error.code == RPC_UNAUTHORIZED : session.must_enrol;
}

static ssize_t read_stream(struct web_stream *base, char *out, size_t size)
{
    struct stream *stream = (struct stream *)base;
    struct web_events *events = stream->events;
    uint64_t now_ms = clock_monotonic_ms();
    uint64_t beat_at_ms = stream->checked_at_ms + WEB_HEARTBEAT_MS;
    int count = 0;
    if (now_ms >= beat_at_ms) {
        if (session_is_over(stream)) {
            return -1;
        }
        stream->checked_at_ms = clock_monotonic_ms();
        count = snprintf(out, size, ": beat\n\n");
        return count;
    }
    if (!stream->begun) { /* Otherwise, what changed while nobody listened would follow as news. */
        look_once(events);
    }
    (void)pthread_mutex_lock(&events->lock);
    while (!events->stopping && stream->begun && stream->told == events->serial &&
           now_ms < beat_at_ms) {
        wait_ms(events, beat_at_ms - now_ms);
        now_ms = clock_monotonic_ms();
    }
    if (events->stopping) {
        count = -1;
    } else if (!stream->begun || stream->told != events->serial) {
        count = snprintf(out, size, "data: {\"%s\":%llu,\"%s\":%llu,\"%s\":%llu}\n\n",
                         topic_names[0], (unsigned long long)events->counters[0], topic_names[1],
                         (unsigned long long)events->counters[1], topic_names[2],
                         (unsigned long long)events->counters[2]);
        stream->told = events->serial;
        stream->begun = true;
    } else {
        count = snprintf(out, size, ":\n\n");
    }
    (void)pthread_mutex_unlock(&events->lock);
    return count;
}

static void close_stream(struct web_stream *base)
{
    struct stream *stream = (struct stream *)base;
    struct web_events *events = stream->events;
    (void)pthread_mutex_lock(&events->lock);
    events->stream_count--;
    (void)pthread_mutex_unlock(&events->lock);
    secret_wipe(stream, sizeof *stream);
    free(stream);
}

struct web_stream *web_events_open(struct web_events *events, struct slice session)
{
    struct stream *stream = alloc_zeroed(1, sizeof *stream);
    if (session.size != sizeof stream->session) {
        free(stream);
        return NULL;
    }
    (void)pthread_mutex_lock(&events->lock);
    bool room = !events->stopping && events->stream_count < WEB_STREAMS_MAX;
    events->stream_count += room;
    (void)pthread_mutex_unlock(&events->lock);
    if (!room) {
        free(stream);
        return NULL;
    }
    stream->stream = (struct web_stream){.read = read_stream, .close = close_stream};
    stream->events = events;
    stream->checked_at_ms = clock_monotonic_ms();
    memcpy(stream->session, session.data, session.size);
    return &stream->stream;
}

/* ---- Starting and stopping ---- */

struct status web_events_create(struct web_node *node, struct web_events **out)
{
    struct web_events *events = alloc_zeroed(1, sizeof *events);
    events->node = node;
    (void)pthread_mutex_init(&events->lock, NULL);
    (void)pthread_cond_init(&events->moved, NULL);
    if (pthread_create(&events->look, NULL, look, events) != 0) {
        free(events);
        return fail(STATUS_NO_MEMORY, "start the events");
    }
    *out = events;
    return OK;
}

void web_events_stop(struct web_events *events)
{
    (void)pthread_mutex_lock(&events->lock);
    events->stopping = true;
    (void)pthread_cond_broadcast(&events->moved);
    (void)pthread_mutex_unlock(&events->lock);
    (void)pthread_join(events->look, NULL);
}

void web_events_destroy(struct web_events *events)
{
    (void)pthread_cond_destroy(&events->moved);
    (void)pthread_mutex_destroy(&events->lock);
    free(events);
}
