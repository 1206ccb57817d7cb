/*
 * The admin RPC's doors: listening, taking connections, and cutting off who is idle, stuck or nobody any more.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "rpc_server.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/clock.h"
#include "base/units.h"
#include "node/daemon.h"
#include "rpc_caller.h"
#include "rpc_connection.h"

#define UNSENT_SIZE_MAX (16U << 20U) /* Bytes of answers that wait on one connection. */
#define STRANGER_LIFE_MS MINUTE_MS   /* Of a connection without a certificate. */
#define IDLE_MS HOUR_MS              /* Of any connection. */
#define STUCK_MS                                                                                   \
    UINT64_C(10000)          /* No byte comes of a message that was begun, or goes of an answer. */
#define MESSAGE_MS MINUTE_MS /* A message is whole by then, however it drips. */
#define SOCKET_MODE 0660

void rpc_server_finish_close(struct rpc_server *server)
{
    if (server->closed == NULL || server->handles_open > 0 || server->connections != NULL) {
        return;
    }
    void (*closed)(void *context) = server->closed;
    void *context = server->closed_context;
    rpc_doors_destroy(server->doors);
    free(server);
    closed(context);
}

/* ---- Listening ---- */

/* A new connection is to find room: that of a stranger who has nothing under way, the oldest. */
static void drop_stranger(struct rpc_server *server, bool shaking)
{
    struct connection *oldest = NULL;
    for (struct connection *connection = server->connections; connection != NULL;
         connection = connection->next) {
        const struct door_pass *pass = &connection->pass;
        bool idle = (shaking ? pass->shaking : pass->stranger) && connection->calls == 0 &&
                    !connection->ending;
        oldest = idle ? connection : oldest; /* New ones stand first. */
    }
    if (oldest != NULL) {
        oldest->ending = true;
        stream_close(oldest->stream);
    }
}

static bool admit(void *context, uint64_t source)
{
    struct connection *connection = context;
    return rpc_doors_enter(connection->server->doors, &connection->pass, source);
}

static void on_connection(struct listener *listener, void *context)
{
    struct rpc_server *server = context;
    bool local = listener == server->local;
    if (server->draining || (local && !rpc_doors_has_room(server->doors))) {
        listener_refuse(listener);
        return;
    }
    struct connection *connection = alloc_zeroed(1, sizeof *connection);
    const struct stream_options options = {
        .loop = server->daemon->loop,
        .handlers = &rpc_connection_handlers,
        .context = connection,
        .unsent_size_max = UNSENT_SIZE_MAX,
        .admit = admit,
    };
    connection->server = server;
    connection->local = local;
    connection->opened_at_ms = clock_monotonic_ms();
    connection->active_at_ms = connection->opened_at_ms;
    connection->taken_at_ms = connection->opened_at_ms;
    if (!local && (rpc_doors_crowded(server->doors) || rpc_doors_shaking(server->doors))) {
        drop_stranger(server, rpc_doors_shaking(server->doors));
    }
    struct status status = local ? stream_accept_local(listener, &options, &connection->stream)
                                 : stream_accept_tls(listener, server->daemon->tls_server, &options,
                                                     &connection->stream);
    if (failed(status)) {
        rpc_doors_leave(server->doors, &connection->pass);
        free(connection);
        return;
    }
    if (local) {
        rpc_doors_enter_local(server->doors, &connection->pass);
    }
    connection->next = server->connections;
    if (connection->next != NULL) {
        connection->next->previous = connection;
    }
    server->connections = connection;
}

static void on_turn_closed(uv_handle_t *turn)
{
    struct rpc_server *server = turn->data;
    server->handles_open--;
    rpc_server_finish_close(server);
}

static void on_listener_closed(void *context)
{
    struct rpc_server *server = context;
    server->handles_open--;
    rpc_server_finish_close(server);
}

static void ignore_closed(void *context)
{
    struct rpc_server *server = context;
    rpc_doors_destroy(server->doors);
    free(server);
}

struct status rpc_server_open(struct daemon *daemon, struct rpc_server **out)
{
    const struct config *config = &daemon->config;
    struct status status = rpc_caller_configure(daemon);
    if (failed(status)) {
        return status;
    }
    struct rpc_server *server = alloc_zeroed(1, sizeof *server);
    status = rpc_doors_create(daemon, &server->doors);
    if (failed(status)) {
        free(server);
        return status;
    }
    server->daemon = daemon;
    status = listener_open_local(daemon->loop, config->socket, SOCKET_MODE, on_connection, server,
                                 &server->local);
    if (failed(status)) {
        ignore_closed(server);
        return wrap(status, "option socket");
    }
    server->handles_open = 1;
    if (daemon->tls_server != NULL) {
        status = listener_open_tcp(daemon->loop, config->rpc_listen, on_connection, server,
                                   &server->tcp);
        server->handles_open = 2;
    }
    if (failed(status)) {
        listener_close(server->local, ignore_closed, server);
        return wrap(status, "option rpc_listen");
    }
    rpc_turns_init(&server->turns, daemon->loop);
    daemon->turns = &server->turns;
    server->handles_open++;
    *out = server;
    return OK;
}

void rpc_server_drain(struct rpc_server *server)
{
    server->draining = true;
}

void rpc_server_close(struct rpc_server *server, void (*closed)(void *context), void *context)
{
    server->draining = true;
    server->closed = closed;
    server->closed_context = context;
    server->daemon->turns = NULL;
    rpc_turns_close(&server->turns, on_turn_closed, server);
    listener_close(server->local, on_listener_closed, server);
    if (server->tcp != NULL) {
        listener_close(server->tcp, on_listener_closed, server);
    }
    for (struct connection *connection = server->connections; connection != NULL;
         connection = connection->next) {
        connection->ending = true;
        stream_shutdown(connection->stream);
    }
}

/* A peer that is not worth waiting for any more. */
static bool is_over(struct connection *connection, uint64_t now_ms)
{
    size_t unsent_size = stream_unsent_size(connection->stream);
    if (unsent_size == 0 || unsent_size < connection->unsent_size) {
        connection->taken_at_ms = now_ms;
    }
    connection->unsent_size = unsent_size;
    bool over = connection->pass.stranger && now_ms > connection->opened_at_ms + STRANGER_LIFE_MS;
    bool idle = connection->calls == 0 && now_ms > connection->active_at_ms + IDLE_MS;
    uint64_t begun_ms = connection->begun_at_ms == 0 ? now_ms : connection->begun_at_ms;
    uint64_t moved_ms = connection->active_at_ms > begun_ms ? connection->active_at_ms : begun_ms;
    bool slow = now_ms > moved_ms + STUCK_MS || now_ms > begun_ms + MESSAGE_MS;
    return over || idle || slow || now_ms > connection->taken_at_ms + STUCK_MS;
}

void rpc_server_sweep(struct rpc_server *server, uint64_t now_ms)
{
    for (struct connection *connection = server->connections; connection != NULL;
         connection = connection->next) {
        if (is_over(connection, now_ms)) {
            rpc_doors_count_cut(server->doors);
            stream_close(connection->stream);
        }
    }
    rpc_doors_sweep(server->doors, now_ms);
}

void rpc_server_review(struct rpc_server *server)
{
    for (struct connection *connection = server->connections; connection != NULL;
         connection = connection->next) {
        if (connection->local || connection->caller.role == RPC_ROLE_ANYONE || connection->ending) {
            continue;
        }
        rpc_connection_identify(connection);
        if (connection->ending && connection->calls == 0) {
            stream_shutdown(connection->stream);
        }
    }
}

struct rpc_server_counts rpc_server_counts(const struct rpc_server *server)
{
    return rpc_doors_counts(server->doors);
}
