/*
 * Work for callers that waits for a later turn of the loop.
 *
 * The work for one request is bounded, but thousands may be ready at once, and a loop that serves
 * them all sends no heartbeat meanwhile. So when a turn is late, further work waits here. Each turn runs
 * some of it, oldest first, and at least one piece.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_RPC_TURNS_H
#define SERVER_RPC_TURNS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>
#include <uv.h>

#define TURN_MS 20U /* Since the loop last read its clock; a fifth of the default heartbeat. */
#define TURN_OVERDUE_MS 100U /* The default heartbeat. */
#define TURN_RUNS_MAX 32     /* A connection that is resumed does most of its work afterwards. */

struct turn_work {
    void (*run)(void *context);
    void *context;
    /* The queue's own; zero at first. */
    bool waiting;
    bool urgent;
    uint64_t queued_in; /* The number of the turn. */
    TAILQ_ENTRY(turn_work) link;
};

struct rpc_turns {
    uv_idle_t idle; /* Runs while work waits, so that the loop does not sleep. */
    TAILQ_HEAD(turn_queue, turn_work) queues[2]; /* By `urgent`. */
    uint64_t number;
};

void rpc_turns_init(struct rpc_turns *turns, uv_loop_t *loop);

/* Run all that waits, which must not queue more. `closed` finds `context` as the handle's data. */
void rpc_turns_close(struct rpc_turns *turns, uv_close_cb closed, void *context);

/* Should work be queued instead of done now? Never after rpc_turns_close(). */
bool rpc_turns_late(const struct rpc_turns *turns);

/* So late that even reading from callers must stop? */
bool rpc_turns_overdue(const struct rpc_turns *turns);

/* Urgent work runs in the next turn, however late that is. Work that already waits keeps its place. */
void rpc_turns_queue(struct rpc_turns *turns, struct turn_work *work, bool urgent);

void rpc_turns_cancel(struct rpc_turns *turns, struct turn_work *work); /* If it waits. */

#endif
