/*
 * When the leader looks at new records, and proposing what it found.
 *
 *     IDLE ──► LOOKING ──► PROPOSING ──► IDLE
 *                 └── nothing to propose ──┘
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "alerter.h"

#include <assert.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/state_machine.h"
#include "node/daemon.h"

#define PAUSE_MS 1000U
#define RETRY_MS 10000U

/* An archive that hangs delays the alerts of a look by so much. */
#define ARCHIVE_MS 5000U

/* Without findings the mark follows after so long, or so many records. */
#define MARK_LAG_MS 60000U
#define MARK_LAG_COUNT 100000U

static const unsigned moves[ALERTER_STATE_COUNT] = {
    [ALERTER_IDLE] = TO(ALERTER_LOOKING),
    [ALERTER_LOOKING] = TO(ALERTER_IDLE) | TO(ALERTER_PROPOSING),
    [ALERTER_PROPOSING] = TO(ALERTER_IDLE),
};

static void become(struct alerter *alerter, enum alerter_state next)
{
    assert(state_may_move(moves[alerter->state], next));
    alerter->state = next;
}

static void end_turn(struct alerter *alerter, struct status status)
{
    become(alerter, ALERTER_IDLE);
    if (failed(status) && daemon_leads(alerter->daemon)) {
        alerter->look_at_ms = clock_monotonic_ms() + RETRY_MS;
        log_event(LOG_LEVEL_NOTICE, "upkeep failed, will be tried again",
                  log_text("chore", "alerts"), log_text("error", status.message));
    }
}

static void on_proposed(void *argument, struct status status, struct apply_outcome outcome)
{
    if (!failed(status) && outcome.refusal != REFUSAL_NONE) {
        status = fail(STATUS_REFUSED, "%s", refusal_reason((enum refusal)outcome.refusal));
    }
    end_turn(argument, status);
}

static void settle_look(struct alerter *alerter)
{
    struct daemon *daemon = alerter->daemon;
    struct alert_look *look = &alerter->look;
    if (daemon->phase != DAEMON_RUNNING || !daemon_leads(daemon) ||
        daemon->event.term != alerter->term) {
        end_turn(alerter, OK);
        return;
    }
    if (failed(look->status)) {
        end_turn(alerter, look->status);
        return;
    }
    const uint64_t now_ms = clock_monotonic_ms();
    alerter->look_at_ms = look->has_more ? now_ms : now_ms + PAUSE_MS;
    if (look->finding_count == 0) {
        alerter->position = look->through;
    }
    if (look->finding_count == 0 && now_ms < alerter->mark_at_ms &&
        look->through - alerter->mark < MARK_LAG_COUNT) {
        end_turn(alerter, OK);
        return;
    }
    const struct command command = {
        .type = COMMAND_ALERTS_RAISE,
        .body.alerts_raise = {alerter->mark, look->through, {look->findings, look->finding_count}},
    };
    become(alerter, ALERTER_PROPOSING);
    const struct status status = daemon_propose(daemon, &command, on_proposed, alerter);
    if (failed(status)) {
        end_turn(alerter, status);
    }
}

static void run(uv_work_t *work)
{
    alert_look_run(&((struct alerter *)work->data)->look);
}

static void on_looked(uv_work_t *work, int status)
{
    struct alerter *alerter = work->data;
    (void)status;
    archive_reach_end(&alerter->look.reach);
    settle_look(alerter);
    arena_release(&alerter->look.arena);
}

static bool is_current(const struct alerter *alerter, const struct daemon *daemon, uint64_t mark)
{
    return alerter->term == daemon->event.term && alerter->mark == mark;
}

void alerter_step(struct alerter *alerter, struct daemon *daemon, uint64_t now_ms)
{
    struct alert_counters counters;
    if (alerter->state != ALERTER_IDLE || !daemon_leads(daemon) || now_ms < alerter->look_at_ms ||
        !store_takes(daemon->store, COMMAND_ALERTS_RAISE) ||
        failed(store_alert_counters(daemon->store, &counters))) {
        return;
    }
    if (!is_current(alerter, daemon, counters.mark)) {
        alerter->term = daemon->event.term;
        alerter->mark = alerter->position = counters.mark;
    }
    if (alerter->position == alerter->mark) {
        alerter->mark_at_ms = now_ms + MARK_LAG_MS;
    }
    if (counters.last_sequence == alerter->position && now_ms < alerter->mark_at_ms) {
        return;
    }
    /* The look reads what was flushed, and must see the alerts of the command before. */
    if (failed(store_flush(daemon->store))) {
        return;
    }
    alerter->daemon = daemon;
    alerter->work.data = alerter;
    alerter->look = (struct alert_look){.store = daemon->store,
                                        .now_ms = clock_now_ms(),
                                        .through = alerter->position,
                                        .last = counters.last_sequence};
    archive_reach_begin(&alerter->look.reach, daemon, now_ms + ARCHIVE_MS);
    alerter->look.reach.may_wait = true;
    if (uv_queue_work(daemon->loop, &alerter->work, run, on_looked) == 0) {
        become(alerter, ALERTER_LOOKING);
    } else {
        archive_reach_end(&alerter->look.reach);
    }
}

uint64_t alerter_waiting(const struct alerter *alerter, struct daemon *daemon,
                         const struct alert_counters *counters)
{
    const bool knows = daemon_leads(daemon) && is_current(alerter, daemon, counters->mark);
    return counters->last_sequence - (knows ? alerter->position : counters->mark);
}
