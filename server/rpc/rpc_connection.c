/*
 * Connections of the admin RPC.
 *
 * Back-pressure: a connection with CONNECTION_CALLS_MAX requests or CONNECTION_CALLS_SIZE_MAX bytes
 * of them under way, or UNSENT_SIZE_HIGH of answers that it did not take, is not read from until there are
 * fewer. A connection is cut if it does not take its answers (UNSENT_SIZE_MAX bytes wait, or none goes for
 * STUCK_MS), begins a message and does not end it, is silent for too long, or is of a caller whom the state does
 * not know any more (rpc_server_review()). When the answers of all connections together pass ANSWERS_SIZE_MAX, the
 * connection that has the most of them is cut. A message that is not RPC gets a typed error and ends the
 * connection.
 *
 * Fairness: in a turn of the loop a connection brings one question, and the next one waits until it is
 * answered; of changes, which are only taken note of here, it brings TURN_CALLS_MAX. What it sent beyond
 * that rests until the next turn. Members are exempt: they pass on what many callers ask, each of whom was
 * held to this where he asked. When a turn is late, all rest but members and the socket's admins (rpc_turns.h).
 *
 * Listening, and cutting off, is in rpc_server.c. How many there may be is rpc_doors.c's matter.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "rpc_connection.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/secret.h"
#include "catalogue/requests.h"
#include "dispatch.h"
#include "node/daemon.h"
#include "protocol/methods.h"
#include "protocol/rpc_frame.h"
#include "repair/snapshotter.h"
#include "rpc_caller.h"

#define CONNECTION_CALLS_MAX 1024             /* Requests under way on one connection. */
#define CONNECTION_CALLS_SIZE_MAX (8U << 20U) /* Bytes of their params. */
#define CALLS_HIGH 8192U               /* Under way on this node: beyond it, one a connection. */
#define UNSENT_SIZE_HIGH (1U << 20U)   /* Bytes of answers that wait: nothing more is taken on. */
#define ANSWERS_SIZE_MAX (64U << 20U)  /* The same, of all connections together. */
#define TURN_CALLS_MAX 64U             /* Changes of one connection in a turn of the loop. */
#define STRANGER_SIZE_MAX 65536        /* Bytes of a message without a certificate. */
#define IDENTITY_AGE_MS UINT64_C(1000) /* A certificate is looked up again after that. */

static bool must_wait(const struct connection *connection)
{
    return connection->pass.limited && rpc_turns_late(&connection->server->turns);
}

static void take_off_list(struct connection *connection)
{
    struct rpc_server *server = connection->server;
    if (connection->previous != NULL) {
        connection->previous->next = connection->next;
    } else {
        server->connections = connection->next;
    }
    if (connection->next != NULL) {
        connection->next->previous = connection->previous;
    }
}

/* The list is kept in the order of the last reads, the newest first. */
static void move_to_front(struct connection *connection)
{
    struct rpc_server *server = connection->server;
    if (connection->previous != NULL) {
        take_off_list(connection);
        connection->previous = NULL;
        connection->next = server->connections;
        server->connections->previous = connection;
        server->connections = connection;
    }
}

/* This looks at every call of the node, and thousands of connections may end at once. */
static void destroy(void *context)
{
    struct connection *connection = context;
    call_detach_all(connection->server->daemon, connection);
    snapshotter_on_disconnect(connection->server->daemon->snapshotter, connection);
    free(connection);
}

static void on_close(struct stream *stream, void *context, struct status reason)
{
    struct connection *connection = context;
    struct rpc_server *server = connection->server;
    bool put_off = must_wait(connection);
    (void)stream;
    if (failed(reason)) {
        log_event(LOG_LEVEL_DEBUG, "rpc connection ended", log_text("reason", reason.message),
                  log_text("origin", connection->caller.origin));
    }
    connection->stream = NULL;
    rpc_turns_cancel(&server->turns, &connection->rest);
    server->answers_size -= connection->unsent_counted;
    take_off_list(connection);
    rpc_doors_leave(server->doors, &connection->pass);
    secret_wipe_buffer(&connection->input);
    if (put_off) {
        connection->rest = (struct turn_work){.run = destroy, .context = connection};
        rpc_turns_queue(&server->turns, &connection->rest, false);
    } else {
        destroy(connection);
    }
    rpc_server_finish_close(server);
}

/* ---- Who is there ---- */

static bool identify_tls(struct connection *connection)
{
    struct caller *caller = &connection->caller;
    connection->identified_at_ms = clock_monotonic_ms();
    rpc_caller_by_certificate(connection->server->daemon, connection->stream, caller);
    return rpc_doors_note(connection->server->doors, &connection->pass, caller->role);
}

void rpc_connection_identify(struct connection *connection)
{
    bool known = connection->caller.role != RPC_ROLE_ANYONE;
    bool welcome = identify_tls(connection);
    if (!welcome || (known && connection->caller.role == RPC_ROLE_ANYONE)) {
        log_event(LOG_LEVEL_NOTICE, "cut off a caller who is nobody any more",
                  log_text("origin", connection->caller.origin));
        connection->ending = true;
    }
}

/* ---- Frames ---- */

static void count_unsent(struct connection *connection)
{
    size_t size = connection->shed ? 0 : stream_unsent_size(connection->stream);
    connection->server->answers_size += size - connection->unsent_counted;
    connection->unsent_counted = size;
}

/* Too much waits to be taken, in all: the connection that has the most of it goes. */
static void shed(struct rpc_server *server)
{
    struct connection *worst = server->connections;
    for (struct connection *connection = server->connections; connection != NULL;
         connection = connection->next) {
        count_unsent(connection);
        worst = connection->unsent_counted > worst->unsent_counted ? connection : worst;
    }
    if (server->answers_size > ANSWERS_SIZE_MAX) {
        rpc_doors_count_cut(server->doors);
        worst->ending = true;
        worst->shed = true;
        stream_close_because(worst->stream, fail(STATUS_BUSY, "too many answers wait to be read"));
        count_unsent(worst);
    }
}

static void send_bytes(struct connection *connection, struct slice bytes)
{
    struct status status = stream_write(connection->stream, &bytes, 1);
    if (failed(status)) {
        connection->ending = true;
        stream_close_because(connection->stream, status);
        return;
    }
    count_unsent(connection);
    if (connection->server->answers_size > ANSWERS_SIZE_MAX) {
        shed(connection->server);
    }
}

static void read_frames(struct connection *connection);

/* Is there a reason not to take on more? Once paused, only after half of it is gone. */
static bool is_full(const struct connection *connection)
{
    unsigned part = connection->paused ? 2 : 1;
    bool crowded = connection->pass.limited && connection->calls > 0 &&
                   connection->server->daemon->call_count >= CALLS_HIGH;
    return crowded || connection->rest.waiting || connection->asking ||
           connection->calls >= CONNECTION_CALLS_MAX / part ||
           connection->calls_size >= CONNECTION_CALLS_SIZE_MAX / part ||
           stream_unsent_size(connection->stream) >= UNSENT_SIZE_HIGH / part;
}

static void go_on(struct connection *connection)
{
    if (connection->paused && !connection->reading && !is_full(connection)) {
        connection->paused = false;
        stream_resume(connection->stream);
        read_frames(connection);
    }
}

static void on_rested(void *context)
{
    go_on(context);
}

static void rest(struct connection *connection)
{
    connection->rest.run = on_rested;
    connection->rest.context = connection;
    rpc_turns_queue(&connection->server->turns, &connection->rest, !connection->pass.limited);
}

static void go_on_in_turn(struct connection *connection)
{
    if (connection->paused && must_wait(connection)) {
        rest(connection);
    }
    go_on(connection);
}

static void answer(struct call *call, struct slice frame)
{
    struct connection *connection = call->connection;
    if (connection->stream == NULL) {
        return;
    }
    connection->calls--;
    connection->calls_size -= call->params_counted;
    connection->asking = connection->asking && connection->calls > 0;
    if (frame.size == 0) {
        connection->ending = true;
        stream_close_because(connection->stream, fail(STATUS_NO_MEMORY, "answer a request"));
        return;
    }
    send_bytes(connection, frame);
    if (connection->ending && connection->calls == 0) {
        stream_shutdown(connection->stream);
        return;
    }
    go_on_in_turn(connection);
}

static void on_drain(struct stream *stream, void *context)
{
    struct connection *connection = context;
    (void)stream;
    count_unsent(connection);
    go_on_in_turn(connection);
}

static void end_with_error(struct connection *connection, uint32_t id, uint64_t error,
                           struct status status)
{
    struct buffer frame = {0};
    connection->ending = true;
    if (rpc_frame_error(&frame, id, error, slice_of(status.message))) {
        send_bytes(connection, buffer_slice(&frame));
    }
    buffer_release(&frame);
    stream_shutdown(connection->stream);
}

static bool asks_for_names(const struct rpc_frame *request)
{
    struct arena arena = {0};
    struct rpc_options options;
    const bool asks =
        request->params.size > 0 &&
        !failed(codec_decode(&rpc_options_codec, CODEC_NAMES, request->params, &arena, &options)) &&
        options.named_errors;
    arena_release(&arena);
    return asks;
}

static void tell_to_wait(struct connection *connection, const struct rpc_frame *request)
{
    const struct status status = fail_as(STATUS_BUSY, CODED_REQUESTS_TOO_FAST());
    const struct coded_failure failure =
        asks_for_names(request) ? coded_failure_of_status(&status) : (struct coded_failure){0};
    struct buffer frame = {0};
    if (rpc_frame_named_error(&frame, request->id, RPC_BUSY, slice_of(status.message), &failure)) {
        send_bytes(connection, buffer_slice(&frame));
    }
    buffer_release(&frame);
    if (connection->ending && connection->calls == 0) {
        stream_shutdown(connection->stream);
    }
}

/* A question is answered by reading the state or this node; a change waits for the log. */
static bool is_question(struct slice method)
{
    enum rpc_method found = rpc_method_find(method);
    return found == RPC_METHOD_COUNT || rpc_methods[found].routing != RPC_LEADER;
}

/* Whether anybody who reaches muster-web can make it send this request. */
static bool is_anonymous(const struct connection *connection, struct slice method)
{
    if (connection->caller.role != RPC_ROLE_GATEWAY) {
        return false;
    }
    enum rpc_method found = rpc_method_find(method);
    return found == RPC_RELAY_ASK || found == RPC_RELAY_REFER || found == RPC_RELAY_TILE ||
           found == RPC_SESSION_OPEN;
}

static void take_frame(struct connection *connection, struct slice bytes)
{
    struct rpc_frame frame;
    bool id_known;
    struct status status = rpc_frame_parse(bytes, &frame, &id_known);
    if (!failed(status) && frame.response) {
        status = fail(STATUS_INVALID, "this is a response, and nothing was asked");
    }
    if (failed(status)) {
        end_with_error(connection, id_known ? frame.id : 0, RPC_INVALID, status);
        return;
    }
    if (!connection->local &&
        connection->active_at_ms > connection->identified_at_ms + IDENTITY_AGE_MS) {
        rpc_connection_identify(connection); /* Its time may be over. */
    }
    if (!rpc_doors_let_ask(connection->server->doors, &connection->pass,
                           is_anonymous(connection, frame.method))) {
        tell_to_wait(connection, &frame);
        return;
    }
    connection->calls++;
    connection->calls_size += frame.params.size;
    if (connection->caller.role != RPC_ROLE_PEER && is_question(frame.method)) {
        connection->asking = true;
        rest(connection);
    }
    if (!dispatch(connection->server->daemon, &frame, &connection->caller, connection, answer)) {
        connection->calls--;
        connection->calls_size -= frame.params.size;
        connection->ending = true;
        stream_close_because(connection->stream, fail(STATUS_NO_MEMORY, "take a request"));
    }
}

/* Messages were taken from the input, or none was (`moved`): wipe them, and note since when one is unfinished. */
static void drop_taken(struct connection *connection, bool moved)
{
    bool rest_is_empty = connection->input_used == connection->input.size;
    if (2 * connection->input_used >= connection->input.size) { /* So no byte is moved twice. */
        secret_consume(&connection->input, connection->input_used);
        connection->input_used = 0;
    }
    if (rest_is_empty || connection->paused) {
        connection->begun_at_ms = 0;
    } else if (moved || connection->begun_at_ms == 0) {
        connection->begun_at_ms = clock_monotonic_ms();
    }
}

static void read_frames(struct connection *connection)
{
    const bool stranger = connection->caller.role == RPC_ROLE_ANYONE;
    const struct skim_limits limits = {
        .size_max = stranger ? STRANGER_SIZE_MAX : RPC_FRAME_SIZE_MAX,
        .depth_max = RPC_DEPTH_MAX,
        .values_max = RPC_VALUES_MAX,
    };
    size_t used_before = connection->input_used;
    unsigned taken = 0;
    connection->reading = true;
    while (!connection->ending && !connection->server->draining) {
        struct slice message = {.data = connection->input.data + connection->input_used,
                                .size = connection->input.size - connection->input_used};
        size_t size = 0;
        if (is_full(connection)) {
            connection->paused = true;
            stream_pause(connection->stream);
            break;
        }
        enum skim_result skimmed = skim_continue(&connection->skim, message, &limits, &size);
        if (skimmed == SKIM_PARTIAL) {
            break;
        }
        if (skimmed != SKIM_COMPLETE) {
            end_with_error(connection, 0, RPC_INVALID,
                           fail(STATUS_INVALID,
                                "the message is %s (at most %zu bytes, %u levels, "
                                "%d values)",
                                skim_explain(skimmed), limits.size_max, limits.depth_max,
                                RPC_VALUES_MAX));
            break;
        }
        connection->input_used += size;
        message.size = size;
        take_frame(connection, message);
        if (++taken == TURN_CALLS_MAX && connection->caller.role != RPC_ROLE_PEER) {
            rest(connection);
        }
    }
    connection->reading = false;
    drop_taken(connection, connection->input_used > used_before);
}

/* Bytes are decrypted before on_read() can put them off, and that alone may fill a turn. The connection that has
 * waited longest for a read goes on first. */
static void rest_all(struct connection *newest)
{
    struct connection *connection = newest;
    while (connection->next != NULL) {
        connection = connection->next;
    }
    for (; connection != NULL; connection = connection->previous) {
        if (connection->pass.limited && !connection->pass.shaking && !connection->ending &&
            (!connection->paused || connection->rest.waiting)) {
            connection->paused = true;
            connection->begun_at_ms = 0; /* This silence is not the caller's. */
            stream_pause(connection->stream);
            rpc_turns_cancel(&connection->server->turns, &connection->rest);
            rest(connection);
        }
    }
}

static void on_read(struct stream *stream, void *context, struct slice bytes)
{
    struct connection *connection = context;
    if (connection->ending) {
        return;
    }
    connection->active_at_ms = clock_monotonic_ms();
    move_to_front(connection);
    if (!buffer_try_append(&connection->input, bytes.data, bytes.size)) {
        stream_close_because(stream, fail(STATUS_NO_MEMORY, "read a request"));
        return;
    }
    if (must_wait(connection)) {
        rest(connection);
    }
    read_frames(connection);
    if (connection->pass.limited && rpc_turns_overdue(&connection->server->turns)) {
        rest_all(connection);
    }
}

static void on_open(struct stream *stream, void *context)
{
    struct connection *connection = context;
    struct rpc_server *server = connection->server;
    uid_t uid;
    stream_peer_address(stream, connection->caller.origin);
    connection->caller.node_id = server->daemon->identity.node_id;
    if (!connection->local) {
        if (!identify_tls(connection)) {
            end_with_error(connection, 0, RPC_BUSY,
                           fail(STATUS_BUSY, "this address has too many connections, or opens them "
                                             "too fast; try again in a second"));
        }
        return;
    }
    rpc_caller_by_socket(server->daemon, stream, &connection->caller, &uid);
    if (!rpc_doors_user(server->doors, &connection->pass, connection->caller.role, uid)) {
        end_with_error(connection, 0, RPC_BUSY,
                       fail(STATUS_BUSY, "this user has too many connections, or opens them too "
                                         "fast; try again in a second"));
    }
}

const struct stream_handlers rpc_connection_handlers = {
    .on_open = on_open,
    .on_read = on_read,
    .on_drain = on_drain,
    .on_close = on_close,
};
