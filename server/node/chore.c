/*
 * The runner of chores. chore.h has the overview.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "chore.h"

#include <assert.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/state_machine.h"
#include "daemon.h"
#include "level_gate.h"
#include "store/command.h"

/* A chore is IDLE during its steps on the loop. */
static const unsigned moves[CHORE_STATE_COUNT] = {
    [CHORE_IDLE] = TO(CHORE_WORKING) | TO(CHORE_WAITING),
    [CHORE_WORKING] = TO(CHORE_IDLE),
    [CHORE_WAITING] = TO(CHORE_IDLE),
};

static void become(struct chore *chore, enum chore_state next)
{
    assert(state_may_move(moves[chore->state], next));
    chore->state = next;
}

static bool has_role(const struct chore *chore)
{
    return !chore->row->needs_leader || daemon_leads(chore->daemon);
}

static bool may_finish(const struct chore *chore)
{
    const enum daemon_phase phase = chore->daemon->phase;
    return phase == DAEMON_RUNNING ||
           (chore->row->finishes_while_stopping && phase != DAEMON_CLOSING);
}

/* Every step on the loop ends here, with the status that it returned. */
static void end_step(struct chore *chore, struct status status)
{
    if (chore->state != CHORE_WORKING) {
        arena_release(&chore->arena);
    }
    if (status.code == STATUS_CORRUPT) {
        if (may_finish(chore)) {
            daemon_fail(chore->daemon, status);
        }
    } else if (failed(status) && has_role(chore)) {
        if (chore->row->retry_ms != 0) {
            chore->next_at_ms = clock_monotonic_ms() + chore->row->retry_ms;
        }
        log_event(LOG_LEVEL_NOTICE, "upkeep failed, will be tried again",
                  log_text("chore", chore->row->name), log_text("error", status.message));
    }
}

/* ---- Waiting ---- */

static void on_proposed(void *argument, struct status status, struct apply_outcome outcome)
{
    struct chore *chore = argument;
    if (!failed(status) && outcome.refusal != REFUSAL_NONE) {
        status = fail(STATUS_REFUSED, "%s", refusal_reason((enum refusal)outcome.refusal));
    }
    become(chore, CHORE_IDLE);
    if (chore->row->on_answer != NULL) {
        status = chore->row->on_answer(chore, status, outcome);
    }
    if (status.code == STATUS_REFUSED && outcome.refusal == REFUSAL_OVERTAKEN) {
        chore->next_at_ms = 0;
        status = OK;
    }
    end_step(chore, status);
}

void chore_on_answer(void *chore, struct status status)
{
    on_proposed(chore, status, (struct apply_outcome){0});
}

void chore_wait(struct chore *chore)
{
    become(chore, CHORE_WAITING);
}

struct status chore_propose(struct chore *chore, const struct command *command)
{
    const struct status status = daemon_propose(chore->daemon, command, on_proposed, chore);
    if (!failed(status)) {
        chore_wait(chore);
    }
    return status;
}

/* ---- Working ---- */

static void release_work(struct chore *chore)
{
    if (chore->row->release != NULL) {
        chore->row->release(chore);
    }
}

static void on_thread(uv_work_t *work)
{
    struct chore *chore = work->data;
    chore->work_status = chore->row->work(chore);
}

static void on_worked(uv_work_t *work, int code)
{
    struct chore *chore = work->data;
    struct status status = OK;
    assert(code == 0);
    become(chore, CHORE_IDLE);
    if (chore->work_status.code == STATUS_CORRUPT) {
        status = chore->work_status;
    } else if (chore->row->on_worked != NULL && may_finish(chore) && has_role(chore)) {
        status = chore->row->on_worked(chore, chore->work_status);
    }
    /* A second `work` in one turn would have its data released under it. */
    assert(chore->state != CHORE_WORKING);
    release_work(chore);
    end_step(chore, status);
}

struct status chore_work(struct chore *chore)
{
    const struct status status = chore->row->needs_flush ? store_flush(chore->daemon->store) : OK;
    if (failed(status)) {
        release_work(chore);
        return status;
    }
    become(chore, CHORE_WORKING);
    chore->work.data = chore;
    /* libuv refuses only a request without a function. */
    const int error = uv_queue_work(chore->daemon->loop, &chore->work, on_thread, on_worked);
    assert(error == 0);
    return OK;
}

/* ---- Beginning a turn ---- */

void chore_step(struct chore *chore, uint64_t now_ms)
{
    const struct chore_row *row = chore->row;
    struct daemon *daemon = chore->daemon;
    if (!chore_is_idle(chore) || daemon->phase != DAEMON_RUNNING ||
        (row->needs_resume && store_is_paused(daemon->store)) ||
        (!row->passes_gate && level_gate_is_closed(daemon))) {
        return;
    }
    if (row->refresh != NULL) {
        row->refresh(chore, now_ms);
    }
    if (row->begin == NULL || !has_role(chore) || now_ms < chore->next_at_ms) {
        return;
    }
    if (row->interval_ms != 0) {
        chore->next_at_ms = now_ms + row->interval_ms;
    }
    end_step(chore, row->begin(chore, now_ms));
}

void chore_init(struct chore *chore, const struct chore_row *row, void *owner,
                struct chore_runner *runner)
{
    struct chore **last = &runner->first;
    while (*last != NULL) {
        last = &(*last)->next;
    }
    *chore = (struct chore){.row = row, .daemon = runner->daemon, .owner = owner};
    *last = chore;
}

bool chore_runner_is_idle(const struct chore_runner *runner)
{
    for (const struct chore *chore = runner->first; chore != NULL; chore = chore->next) {
        if (!chore_is_idle(chore)) {
            return false;
        }
    }
    return true;
}

void chore_runner_step(struct chore_runner *runner)
{
    for (struct chore *chore = runner->first; chore != NULL; chore = chore->next) {
        chore_step(chore, clock_monotonic_ms());
    }
}
