/*
 * Waiting until the verdicts on files have taken effect (file_verdicts.h), for the answer to a submission.
 *
 * The tick steps the worker ten times a second, and a verdict takes several steps. So whoever waits steps the worker
 * too, once in each turn of the loop in which it can make progress. While the worker waits for a proposal, or rests
 * after a failure, the loop sleeps as usual.
 *
 * The wait ends when the worker is idle, at the deadline, or when this node stops or no longer leads.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_VERDICT_WAIT_H
#define SERVER_VERDICT_WAIT_H

#include <uv.h>

struct daemon;

/* The caller allocates it, does not move it, and reads nothing of it. */
struct verdict_wait {
    struct daemon *daemon;
    uint64_t end_at_ms;
    void (*done)(void *context);
    void *context;
    /* Before the loop sleeps, `prepare` starts `idle` if something is due, and otherwise `timer` for the deadline. */
    uv_prepare_t prepare;
    uv_idle_t idle;
    uv_timer_t timer;
    unsigned open_count;
};

/* `end_at_ms` is monotonic. `done` is called exactly once, later, and may free the wait. */
void verdict_wait_start(struct verdict_wait *wait, struct daemon *daemon, uint64_t end_at_ms,
                        void (*done)(void *context), void *context);

#endif
