/*
 * The turns of the mover.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mover.h"

#include "base/clock.h"
#include "base/text.h"
#include "catalogue/m365.h"
#include "catalogue/remedies.h"
#include "catalogue/removal.h"
#include "https/reason.h"
#include "move_step.h"
#include "node/daemon.h"
#include "store/command.h"
#include "store/tenant.h"

/* Rows of one turn. Their results are stored together, so a turn should take seconds. */
#define TURN_MAX 64
#define RETRY_MS 1000U

struct conditions {
    struct tenant_view tenant;
    uint64_t restored_ms;
};

static void end_turn(struct mover *mover)
{
    arena_release(&mover->arena);
    mover->step_count = 0;
    mover->running_count = 0;
}

static struct status propose_results(struct mover *mover)
{
    struct command command = {.type = COMMAND_MOVES_SETTLE};
    union list_of_move_settle *list = &command.body.moves_settle.items;
    list->items = arena_alloc(&mover->arena, mover->step_count, sizeof *list->items);
    for (size_t i = 0; i < mover->step_count; i++) {
        const struct move_step *step = &mover->steps[i];
        if (failed(step->refusal)) {
            mover->refusal = step->refusal;
            mover->refused_ms = clock_now_ms();
        }
        list->items[list->count++] =
            (struct move_settle){step->row->key, step->row->revision, .progress = step->result};
    }
    const struct status status =
        daemon_leads(mover->chore.daemon) ? chore_propose(&mover->chore, &command) : OK;
    end_turn(mover);
    return status;
}

/* The chore waits twice in a turn: for the steps, and then for their results to be stored. */
static struct status on_answer(struct chore *chore, struct status status,
                               struct apply_outcome outcome)
{
    struct mover *mover = chore->owner;
    (void)outcome;
    return mover->step_count > 0 ? propose_results(mover) : status;
}

static void on_step_done(void *context)
{
    struct mover *mover = context;
    if (--mover->running_count == 0) {
        chore_on_answer(&mover->chore, OK);
    }
}

static struct status find_obstacle(const struct mover *mover, const struct conditions *conditions,
                                   const struct move_view *row)
{
    if (row->asked_ms <= conditions->restored_ms) {
        return reason_of(CODED_REMEDY_RESTORED());
    }
    if (row->asked_ms <= mover->refused_ms) {
        return mover->refusal;
    }
    if (!conditions->tenant.is_connected) {
        return reason_of(CODED_M365_NOT_CONNECTED());
    }
    return slice_equal(conditions->tenant.tenant_id, row->tenant_id)
               ? OK
               : reason_of(CODED_MOVE_OTHER_TENANT());
}

/* Two such rows might pick the same message, so the second waits for the result of the first. */
static bool has_alike(const struct mover *mover, const struct move_view *row)
{
    for (size_t i = 0; i < mover->step_count; i++) {
        const struct move_copy *other = &mover->steps[i].row->copy;
        if (slice_equal_caseless(other->mailbox, row->copy.mailbox) &&
            slice_equal(other->message_id, row->copy.message_id)) {
            return true;
        }
    }
    return false;
}

static void add_step(struct mover *mover, const struct conditions *conditions,
                     const struct move_view *row)
{
    struct move_step *step = &mover->steps[mover->step_count++];
    *step = (struct move_step){.daemon = mover->chore.daemon,
                               .arena = &mover->arena,
                               .row = row,
                               .done = on_step_done,
                               .context = mover};
    /* A row with a result is due only to be deleted, which an empty result does. */
    if (!move_state_row(row->progress.state)->is_open) {
        return;
    }
    const struct status obstacle = find_obstacle(mover, conditions, row);
    if (failed(obstacle)) {
        step->result = move_step_give_up(row, &mover->arena, obstacle);
        return;
    }
    mover->running_count++;
    move_step_begin(step);
}

static struct status read_conditions(struct store *store, struct arena *arena,
                                     struct conditions *out)
{
    struct cluster_view cluster = {0};
    struct status status = store_cluster(store, arena, &cluster);
    out->restored_ms = cluster.recovered_at_ms;
    if (!failed(status)) {
        status = store_tenant(store, arena, &out->tenant);
    }
    return failed(status) ? status : store_flush(store);
}

static struct status begin(struct chore *chore, uint64_t now_ms)
{
    struct mover *mover = chore->owner;
    struct store *store = chore->daemon->store;
    struct conditions conditions;
    union list_of_move_view due = {0};
    (void)now_ms;
    struct status status =
        store_moves(store, &mover->arena,
                    (struct move_query){MOVES_DUE, clock_now_ms(), .count_max = TURN_MAX}, &due);
    if (!failed(status) && due.count > 0) {
        status = read_conditions(store, &mover->arena, &conditions);
    }
    if (failed(status) || due.count == 0) {
        end_turn(mover);
        return status;
    }
    mover->steps = arena_alloc(&mover->arena, due.count, sizeof *mover->steps);
    /* This loop counts as a step, so that one that ends at once does not end the turn. */
    mover->running_count = 1;
    for (size_t i = 0; i < due.count; i++) {
        if (!has_alike(mover, &due.items[i])) {
            add_step(mover, &conditions, &due.items[i]);
        }
    }
    if (--mover->running_count == 0) {
        return propose_results(mover);
    }
    chore_wait(chore);
    return OK;
}

void mover_init(struct mover *mover, struct chore_runner *runner)
{
    static const struct chore_row row = {.name = "move mail",
                                         .needs_leader = true,
                                         .needs_resume = true,
                                         .retry_ms = RETRY_MS,
                                         .begin = begin,
                                         .on_answer = on_answer};
    chore_init(&mover->chore, &row, mover, runner);
}
