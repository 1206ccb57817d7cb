/*
 * The queues of work for later turns.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "rpc_turns.h"

#define NS_PER_MS 1000000U

void rpc_turns_init(struct rpc_turns *turns, uv_loop_t *loop)
{
    *turns = (struct rpc_turns){0};
    (void)uv_idle_init(loop, &turns->idle);
    turns->idle.data = turns;
    TAILQ_INIT(&turns->queues[false]);
    TAILQ_INIT(&turns->queues[true]);
}

static bool has_lasted(const struct rpc_turns *turns, uint64_t span_ms)
{
    return !uv_is_closing((const uv_handle_t *)&turns->idle) &&
           uv_hrtime() / NS_PER_MS > uv_now(turns->idle.loop) + span_ms;
}

bool rpc_turns_late(const struct rpc_turns *turns)
{
    return has_lasted(turns, TURN_MS);
}

bool rpc_turns_overdue(const struct rpc_turns *turns)
{
    return has_lasted(turns, TURN_OVERDUE_MS);
}

void rpc_turns_cancel(struct rpc_turns *turns, struct turn_work *work)
{
    if (work->waiting) {
        work->waiting = false;
        TAILQ_REMOVE(&turns->queues[work->urgent], work, link);
    }
}

/* False if nothing from an earlier turn waits. */
static bool run_oldest(struct rpc_turns *turns, bool urgent)
{
    struct turn_work *work = TAILQ_FIRST(&turns->queues[urgent]);
    if (work == NULL || work->queued_in == turns->number) {
        return false;
    }
    rpc_turns_cancel(turns, work);
    work->run(work->context);
    return true;
}

static void on_idle(uv_idle_t *idle)
{
    struct rpc_turns *turns = idle->data;
    turns->number++;
    for (int i = 0; i < TURN_RUNS_MAX; i++) {
        if (!run_oldest(turns, false) || rpc_turns_late(turns)) {
            break;
        }
    }
    while (run_oldest(turns, true)) {
    }
    if (TAILQ_EMPTY(&turns->queues[false]) && TAILQ_EMPTY(&turns->queues[true])) {
        (void)uv_idle_stop(idle);
    }
}

void rpc_turns_queue(struct rpc_turns *turns, struct turn_work *work, bool urgent)
{
    if (!work->waiting) {
        work->waiting = true;
        work->urgent = urgent;
        work->queued_in = turns->number;
        TAILQ_INSERT_TAIL(&turns->queues[urgent], work, link);
        (void)uv_idle_start(&turns->idle, on_idle);
    }
}

void rpc_turns_close(struct rpc_turns *turns, uv_close_cb closed, void *context)
{
    turns->idle.data = context;
    uv_close((uv_handle_t *)&turns->idle, closed);
    turns->number++;
    while (run_oldest(turns, false) || run_oldest(turns, true)) {
    }
}
