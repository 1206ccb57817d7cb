/*
 * Chores: the work that a daemon does without being asked, and their one runner.
 *
 * A chore is a row of steps, and runs in turns. The runner begins a turn when the daemon runs, the last turn is over
 * and the chore's rest has passed. A step on the loop decides what follows: as its last act it calls chore_work(),
 * chore_propose() or chore_wait(). If it calls none of them, the turn is over.
 *
 *                 chore_work()                 chore_propose(), chore_wait()
 *     IDLE ─begin─┬───────────► WORKING ─on_worked─┬───────────► WAITING ─on_answer─► IDLE
 *                 │           `work` runs on       │                ▲
 *                 │           a worker thread      └─► IDLE         │
 *                 ├─► IDLE                                          │
 *                 └─────────────────────────────────────────────────┘
 *
 * The alerter, for example, finds in `begin` that there are new records, looks at them in `work`, and proposes its
 * findings in `on_worked`. A chore that needs no thread proposes in `begin`. The scrubber proposes nothing.
 *
 * The runner handles what can happen to any chore:
 *
 *   Damage       A step that returns STATUS_CORRUPT has read a damaged row. The turn ends, and the node stops taking
 *                part (daemon_fail()). So a step must not pass on that code from anything but the store.
 *   Failure      Any other failure that a step on the loop returns is logged, and the chore rests for `retry_ms`.
 *                A chore that reports its failures in another way returns OK.
 *   Overtaken    A command that was overtaken (store/apply/precondition.h) is no failure, even if `on_answer` returns
 *                its status. The rest ends, so that the next turn reads again.
 *   Leadership   A leader's chore begins only on the leader. If the node no longer leads when the thread is back,
 *                `on_worked` is left out.
 *   Stop         Once the daemon stops or is suspended, no turn begins, and `on_worked` is left out, too. A thread is
 *                never cancelled: the loop ends when it is back, and the store is closed after the loop.
 *
 * While a chore is WORKING, none of its other steps is called, so `work` needs no lock for the chore's own data.
 *
 * To add a chore, write a `struct chore_row` in a file of its own, and add it to workers_init() in musterd/workers.c.
 * repair/scrubber.c is a short example.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_CHORE_H
#define SERVER_CHORE_H

#include <uv.h>

#include "store/store.h"

struct command;
struct chore;
struct daemon;

/* Each step may be NULL, unless the chore gets to it. All but `work` run on the loop. Times are monotonic. */
struct chore_row {
    /* For the log. */
    const char *name;
    bool needs_leader;
    /* It is stepped while the gate is closed, too (level_gate.h). */
    bool passes_gate;
    /* It is not stepped during the pause after a restore (repair/restore_pause.h). */
    bool needs_resume;
    /* The store is flushed before `work`, because a thread reads only what was flushed. */
    bool needs_flush;
    /* `on_worked` is still called while the daemon drains and hands over. */
    bool finishes_while_stopping;
    /* The rest from the beginning of one turn to the next, and the rest after a failure. 0 is none. */
    uint64_t interval_ms;
    uint64_t retry_ms;

    /* Whenever the idle chore is stepped, also on a follower and during a rest: to drop what no longer holds, or to
     * end the rest. */
    void (*refresh)(struct chore *chore, uint64_t now_ms);
    /* NULL if another chore begins the turns of this one, with chore_work(). */
    struct status (*begin)(struct chore *chore, uint64_t now_ms);
    struct status (*work)(struct chore *chore);
    /* With the status of `work`. Without this step the turn is over, and nothing is logged. */
    struct status (*on_worked)(struct chore *chore, struct status status);
    /* Frees what `work` needed. Once for each chore_work(), after `on_worked` or in its place. */
    void (*release)(struct chore *chore);
    /* Always called after WAITING. If the state refused the command, `status` is STATUS_REFUSED. */
    struct status (*on_answer)(struct chore *chore, struct status status,
                               struct apply_outcome outcome);
};

enum chore_state { CHORE_IDLE, CHORE_WORKING, CHORE_WAITING, CHORE_STATE_COUNT };

struct chore {
    const struct chore_row *row;
    struct daemon *daemon;
    /* The worker whose steps these are. */
    void *owner;
    /* The end of the rest. The owner may change it at any time on the loop. */
    uint64_t next_at_ms;
    /* For `begin`, `work` and `on_worked`. It is released when the turn is over or begins to wait. */
    struct arena arena;

    /* Private to chore.c. */
    enum chore_state state;
    uv_work_t work;
    struct status work_status;
    struct chore *next;
};

/* The chores of one daemon. It is ready once `daemon` is set. */
struct chore_runner {
    struct daemon *daemon;
    struct chore *first;
};

/* The chore must stay in its place until the daemon's loop has ended. */
void chore_init(struct chore *chore, const struct chore_row *row, void *owner,
                struct chore_runner *runner);

static inline bool chore_is_idle(const struct chore *chore)
{
    return chore->state == CHORE_IDLE;
}

/* Begins a turn if one is due. For a chore that cannot wait for the next tick. */
void chore_step(struct chore *chore, uint64_t now_ms);

/* With every tick: steps all chores, in the order of their chore_init(). */
void chore_runner_step(struct chore_runner *runner);

bool chore_runner_is_idle(const struct chore_runner *runner);

/* ---- What follows a step. After a failure nothing does. ---- */

/* Runs `work` on a worker thread. It fails only if the flush does. */
struct status chore_work(struct chore *chore);

/* As daemon_propose(). The command is not needed after the call. */
struct status chore_propose(struct chore *chore, const struct command *command);

/* Waits for a call that the step has started, and whose callback is chore_on_answer(). */
void chore_wait(struct chore *chore);
void chore_on_answer(void *chore, struct status status);

#endif
