/*
 * The passes and turns of the recorder of judgements.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "judgement_recorder.h"

#include <string.h>

#include "base/clock.h"
#include "base/units.h"
#include "node/daemon.h"
#include "store/alerts.h"

#define REPEAT_MS 600000U
#define RECENT_MS (30 * DAY_MS)
#define RETRY_MS 2000U

_Static_assert(JUDGEMENT_STEP_MAX <= STORE_RECORDS_MAX, "a step is one submission");

static struct status begin(struct chore *chore, uint64_t now_ms)
{
    struct judgement_recorder *recorder = chore->owner;
    struct store *store = chore->daemon->store;
    struct alert_counters counters;
    if (recorder->term != chore->daemon->event.term) {
        recorder->term = chore->daemon->event.term;
        recorder->has_listed = false;
        recorder->known_count = recorder->due_count = 0;
        recorder->walk = (struct judgement_walk){0};
    }
    if (recorder->due_count > 0) {
        return chore_work(chore);
    }
    const struct status status = store_alert_counters(store, &counters);
    recorder->repeats =
        now_ms >= recorder->repeat_at_ms && counters.last_sequence != recorder->sequence_seen;
    if (failed(status) || (recorder->has_listed && !recorder->repeats &&
                           recorder->audit_seen == store_audit_last(store))) {
        return status;
    }
    recorder->audit_seen = store_audit_last(store);
    if (recorder->repeats) {
        recorder->sequence_seen = counters.last_sequence;
        recorder->repeat_at_ms = now_ms + REPEAT_MS;
    }
    return chore_work(chore);
}

static bool has_source(const struct judgement_source *all, size_t count,
                       const struct judgement_source *one)
{
    bool found = false;
    for (size_t i = 0; i < count && !found; i++) {
        found = all[i].casebook == one->casebook && all[i].alert == one->alert &&
                all[i].version == one->version;
    }
    return found;
}

static struct status plan_pass(struct judgement_recorder *recorder)
{
    union judgement_source_list now;
    const struct status status =
        judgement_sources_list(recorder->chore.daemon->store, &recorder->chore.arena, &now);
    if (failed(status)) {
        recorder->has_listed = false;
        return status;
    }
    bool reviews = !recorder->has_listed;
    for (size_t i = 0; i < recorder->known_count; i++) {
        reviews |= !has_source(now.items, now.count, &recorder->known[i]);
    }
    const uint64_t now_ms = clock_now_ms();
    for (size_t i = 0; i < now.count; i++) {
        const struct judgement_source *one = &now.items[i];
        const bool is_new = !has_source(recorder->known, recorder->known_count, one);
        /* A new case may have released what an alert has judged. */
        reviews |= is_new && one->releases;
        if (is_new || ((reviews || recorder->repeats) && one->at_ms + RECENT_MS > now_ms)) {
            recorder->due[recorder->due_count++] = *one;
        }
    }
    if (reviews) {
        recorder->due[recorder->due_count++] = (struct judgement_source){0};
    }
    memcpy(recorder->known, now.items, now.count * sizeof *now.items);
    recorder->known_count = now.count;
    recorder->has_listed = true;
    return OK;
}

static struct status work(struct chore *chore)
{
    struct judgement_recorder *recorder = chore->owner;
    recorder->has_walked = recorder->due_count > 0;
    if (!recorder->has_walked) {
        return plan_pass(recorder);
    }
    recorder->next_walk = recorder->walk;
    return judgement_walk_step(chore->daemon->store, recorder->due[recorder->due_count - 1],
                               &recorder->next_walk, &recorder->arena, &recorder->parts);
}

/* After a failure, the next turn repeats the step. */
static void end_turn(struct judgement_recorder *recorder, bool is_stored)
{
    if (is_stored && recorder->has_walked) {
        recorder->walk = recorder->next_walk;
        recorder->due_count -= judgement_walk_is_over(&recorder->walk);
    }
    recorder->has_walked = false;
    recorder->parts = (struct codec_list){0};
    arena_release(&recorder->arena);
}

static struct status submit(struct chore *chore, struct status status)
{
    struct judgement_recorder *recorder = chore->owner;
    if (failed(status) || recorder->parts.count == 0) {
        end_turn(recorder, !failed(status));
        return status;
    }
    recorder->submission = (struct part_submission){.chore = chore,
                                                    .feed = "judgements",
                                                    .parts = recorder->parts,
                                                    .addition_count = recorder->parts.count};
    return part_submission_start(&recorder->submission);
}

static struct status on_submitted(struct chore *chore, struct status status,
                                  struct apply_outcome outcome)
{
    (void)outcome;
    end_turn(chore->owner, !failed(status));
    return status;
}

static void release(struct chore *chore)
{
    if (chore_is_idle(chore)) {
        end_turn(chore->owner, false);
    }
}

void judgement_recorder_init(struct judgement_recorder *recorder, struct chore_runner *runner)
{
    static const struct chore_row row = {.name = "record judgements",
                                         .needs_leader = true,
                                         .needs_flush = true,
                                         .retry_ms = RETRY_MS,
                                         .begin = begin,
                                         .work = work,
                                         .on_worked = submit,
                                         .on_answer = on_submitted,
                                         .release = release};
    chore_init(&recorder->chore, &row, recorder, runner);
}
