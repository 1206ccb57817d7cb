/*
 * One connection of the admin RPC, and what all of them share: for rpc_server.c, which opens and ends them, and
 * rpc_connection.c, which reads and answers.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef RPC_CONNECTION_H
#define RPC_CONNECTION_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "base/skim.h"
#include "base/stream.h"
#include "node/call.h"
#include "rpc_doors.h"
#include "rpc_turns.h"

struct connection {
    struct rpc_server *server;
    struct connection *next;
    struct connection *previous;
    struct turn_work rest; /* Until a later turn of the loop. */
    struct stream *stream; /* NULL once it is closed. */
    struct buffer input;
    size_t input_used; /* Bytes of `input` that were taken; the next message begins there. */
    struct skim skim;  /* Of that message. */
    struct caller caller;
    struct door_pass pass;
    bool local;
    bool paused;
    bool asking;  /* A question is under way: nothing else is taken on until it is answered. */
    bool ending;  /* Nothing more is read. */
    bool shed;    /* Cut for its unread answers, which go with it. */
    bool reading; /* In the frame loop: answers may come from within. */
    unsigned calls;
    size_t calls_size;
    size_t unsent_size;    /* At the last sweep. */
    size_t unsent_counted; /* In the server's answers_size. */
    uint64_t opened_at_ms;
    uint64_t active_at_ms;
    uint64_t begun_at_ms; /* When the message began that is not whole yet; 0: none. */
    uint64_t taken_at_ms; /* When answers were last seen to go, or none waited. */
    uint64_t identified_at_ms;
};

struct rpc_server {
    struct daemon *daemon;
    struct rpc_doors *doors;
    struct listener *local;
    struct listener *tcp;
    struct connection *connections;
    struct rpc_turns turns;
    size_t answers_size; /* Bytes that wait on all connections; no less than there are. */
    bool draining;
    unsigned handles_open; /* Listeners, and `turns`. */
    void (*closed)(void *context);
    void *closed_context;
};

/* Of every connection; its context is the struct connection. */
extern const struct stream_handlers rpc_connection_handlers;

/* Look the caller up again: one who was somebody and is nobody now is to be cut off (`ending`). */
void rpc_connection_identify(struct connection *connection);

/* A connection or handle is gone: call `closed` if it was the last. */
void rpc_server_finish_close(struct rpc_server *server);

#endif
