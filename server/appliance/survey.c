/*
 * Surveys, as visits.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "survey.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/clock.h"
#include "node/call.h"
#include "node/daemon.h"
#include "shell.h"

/* Visits of a round that one step begins: many handshakes at once would take the loop's processor. */
#define STEP_VISITS_MAX 2
#define ANSWER_MS 1500U

/* ---- Regularly ---- */

struct round_visit {
    struct visit visit; /* First. */
    struct survey_rounds *rounds;
    void (*check_rest)(struct visit *visit);
};

/* A login that has never been tried waits for the administrator, who must first create the user. */
static void run_round(struct visit *visit)
{
    if (visit->entry.reply.is_tried) {
        ((struct round_visit *)visit)->check_rest(visit);
    }
    if (visit->entry.look.sight != SIGHT_NONE) {
        shell_look(visit);
    }
}

static void on_round_visited(struct visit *visit)
{
    struct round_visit *own = (struct round_visit *)visit;
    own->rounds->visit_count--;
    free(own);
}

static void continue_round(struct survey_rounds *rounds, struct daemon *daemon,
                           const struct entries_view *view, void (*check_rest)(struct visit *visit))
{
    const struct appliance_entry *all = view->entries.items;
    unsigned begun_count = 0;
    for (size_t i = 0; i < view->entries.count; i++) {
        if (slice_compare(all[i].access.name, slice_of(rounds->name)) <= 0) {
            continue;
        }
        if (begun_count++ == STEP_VISITS_MAX) {
            return;
        }
        struct round_visit *own = alloc_zeroed(1, sizeof *own);
        *own =
            (struct round_visit){{.run = run_round, .done = on_round_visited}, rounds, check_rest};
        (void)slice_to_text(all[i].access.name, rounds->name, sizeof rounds->name);
        memcpy(own->visit.name, rounds->name, sizeof rounds->name);
        rounds->visit_count++;
        visit_begin(daemon, &own->visit);
    }
    rounds->is_under_way = false;
}

void survey_step(struct survey_rounds *rounds, struct daemon *daemon,
                 void (*check_rest)(struct visit *visit))
{
    const uint64_t now_ms = clock_monotonic_ms();
    struct arena arena = {0};
    struct entries_view view;
    visits_step(daemon);
    /* Full disks pass the leadership around, and none can store that a login was refused. */
    if (!daemon_leads(daemon) || (rounds->term != daemon->event.term && daemon->disk.refuses)) {
        return;
    }
    /* A new leader does not know when the last one looked. */
    const bool is_due =
        now_ms >= rounds->next_at_ms && !rounds->is_under_way && rounds->visit_count == 0;
    if (is_due || rounds->term != daemon->event.term) {
        rounds->term = daemon->event.term;
        rounds->next_at_ms = now_ms + daemon->config.appliance_look_s * 1000;
        rounds->name[0] = '\0';
        rounds->is_under_way = true;
    }
    if (rounds->is_under_way && !failed(store_entries(daemon->store, &arena, &view))) {
        continue_round(rounds, daemon, &view, check_rest);
    }
    arena_release(&arena);
}

/* ---- Before a decision ---- */

/* In the call's arena, like its visits. */
struct survey {
    struct call *call;
    void (*next)(struct call *call);
    size_t visit_count;
    struct status status;
};

struct survey_visit {
    struct visit visit; /* First. */
    struct survey *survey;
};

uint64_t survey_deadline_ms(const struct call *call)
{
    return call->deadline_at_ms > ANSWER_MS ? call->deadline_at_ms - ANSWER_MS : 1;
}

static void run_look(struct visit *visit)
{
    shell_look(visit);
}

static void on_looked(struct visit *visit)
{
    struct survey *survey = ((struct survey_visit *)visit)->survey;
    struct call *call = survey->call;
    if (failed(visit->status)) {
        /* Even if it is unknown whether the look was stored, what the caller asked for was not done. */
        survey->status = visit->status;
        survey->status.code = STATUS_UNREACHABLE;
    }
    if (--survey->visit_count > 0) {
        return;
    }
    if (!call->answered && failed(survey->status)) {
        call_fail_unchanged(call, survey->status);
    } else if (!call->answered) {
        survey->next(call);
    }
    call_release(call);
}

void survey_before(struct call *call, struct slice serial, void (*next)(struct call *call))
{
    struct entries_view view = {0};
    const struct status status = store_entries(call->daemon->store, &call->arena, &view);
    struct survey *survey = arena_alloc(&call->arena, 1, sizeof *survey);
    struct survey_visit *visits = arena_alloc(&call->arena, view.entries.count, sizeof *visits);
    if (failed(status)) {
        call_fail_unchanged(call, status);
        return;
    }
    *survey = (struct survey){.call = call, .next = next};
    const struct appliance_entry *all = view.entries.items;
    for (size_t i = 0; i < view.entries.count; i++) {
        const struct entry_access *access = &all[i].access;
        if (entry_has_ssh(&all[i]) &&
            (serial.size == 0 || entry_serials_equal(serial, access->serial))) {
            visits[i] = (struct survey_visit){
                {.deadline_ms = survey_deadline_ms(call), .run = run_look, .done = on_looked},
                survey};
            (void)slice_to_text(access->name, visits[i].visit.name, sizeof visits[i].visit.name);
            survey->visit_count++;
            visit_begin(call->daemon, &visits[i].visit);
        }
    }
    if (survey->visit_count > 0) {
        call_hold(call);
    } else {
        next(call);
    }
}
