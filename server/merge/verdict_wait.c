/*
 * Stepping the worker for verdicts until it is idle.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "verdict_wait.h"

#include "base/clock.h"
#include "file_verdicts.h"
#include "node/daemon.h"

static bool is_over(const struct verdict_wait *wait, uint64_t now_ms)
{
    const struct daemon *daemon = wait->daemon;
    return daemon->phase != DAEMON_RUNNING || !daemon_leads(daemon) || now_ms >= wait->end_at_ms ||
           file_verdicts_are_idle(daemon->file_verdicts);
}

static void on_closed(uv_handle_t *handle)
{
    struct verdict_wait *wait = handle->data;
    if (--wait->open_count == 0) {
        wait->done(wait->context);
    }
}

static void advance(struct verdict_wait *wait)
{
    struct daemon *daemon = wait->daemon;
    const uint64_t now_ms = clock_monotonic_ms();
    (void)uv_idle_stop(&wait->idle);
    if (!is_over(wait, now_ms)) {
        file_verdicts_step(daemon->file_verdicts, daemon->store, daemon->event.term, now_ms);
    }
    if (is_over(wait, now_ms)) {
        uv_close((uv_handle_t *)&wait->prepare, on_closed);
        uv_close((uv_handle_t *)&wait->idle, on_closed);
        uv_close((uv_handle_t *)&wait->timer, on_closed);
    }
}

static void on_idle(uv_idle_t *idle)
{
    advance(idle->data);
}

static void on_timer(uv_timer_t *timer)
{
    advance(timer->data);
}

/* The step itself waits for the next turn, so that what it proposes is sent before the loop sleeps. */
static void on_prepare(uv_prepare_t *prepare)
{
    struct verdict_wait *wait = prepare->data;
    const struct daemon *daemon = wait->daemon;
    const uint64_t now_ms = clock_monotonic_ms();
    if (is_over(wait, now_ms) || file_verdicts_can_step(daemon->file_verdicts, now_ms)) {
        (void)uv_idle_start(&wait->idle, on_idle);
    } else {
        (void)uv_timer_start(&wait->timer, on_timer, wait->end_at_ms - now_ms, 0);
    }
}

void verdict_wait_start(struct verdict_wait *wait, struct daemon *daemon, uint64_t end_at_ms,
                        void (*done)(void *context), void *context)
{
    *wait = (struct verdict_wait){.daemon = daemon,
                                  .end_at_ms = end_at_ms,
                                  .done = done,
                                  .context = context,
                                  .open_count = 3};
    (void)uv_prepare_init(daemon->loop, &wait->prepare);
    (void)uv_idle_init(daemon->loop, &wait->idle);
    (void)uv_timer_init(daemon->loop, &wait->timer);
    wait->prepare.data = wait;
    wait->idle.data = wait;
    wait->timer.data = wait;
    (void)uv_prepare_start(&wait->prepare, on_prepare);
    (void)uv_idle_start(&wait->idle, on_idle);
}
