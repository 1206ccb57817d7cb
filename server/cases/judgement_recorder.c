/*
 * The turns of the recorder of judgements.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "judgement_recorder.h"

#include "base/clock.h"
#include "base/number.h"
#include "judgement_draft.h"
#include "merge/judgement_finder.h"
#include "merge/record_revision.h"
#include "node/daemon.h"
#include "protocol/record_judgement.h"
#include "search/message_copies.h"
#include "search/message_finder.h"

#define RETRY_MS 2000U
#define STEP_MS 500U
#define STEP_PARTS_MAX 512U
/* Nobody waits for the judgement of an alert, and a cut one would miss mail. */
#define DRAFT_MS 60000U

_Static_assert(STEP_PARTS_MAX <= STORE_RECORDS_MAX, "a step is one submission");

/* ---- What lacks a judgement ---- */

static struct status adopt_next_case(struct judgement_recorder *recorder, struct store *store)
{
    struct judgement_counters counters;
    struct status status =
        store_judgement_counters((struct judgement_reader){.store = store}, &counters);
    uint64_t id = number_max(recorder->case_seen, counters.adopted);
    while (!failed(status) && recorder->case_seen != UINT64_MAX && recorder->drafts.count == 0) {
        struct slice stored;
        struct rpc_campaign kept;
        recorder->case_seen = id;
        arena_reset(&recorder->arena);
        status = store_case_campaign_next(store, &recorder->arena, 0, &id, &stored);
        if (!failed(status) && id == 0) {
            recorder->case_seen = UINT64_MAX;
        } else if (!failed(status) && !failed(codec_decode(&rpc_campaign_codec, CODEC_TAGS, stored,
                                                           &recorder->arena, &kept))) {
            recorder->drafts = judgement_drafts_of_marks(&recorder->arena, id, &kept);
        }
    }
    return status;
}

/* The verdict of a containment is that of its case. An alert that is closed again may have more mail. */
static bool lacks_judgement(struct report *report, const struct alert_view *alert, bool *is_first)
{
    union list_of_judgement all = {0};
    if (alert->verdict == ALERT_VERDICT_NONE || alert->contained_in != 0) {
        return false;
    }
    report->status = store_judgements_of((struct judgement_reader){.store = report->store},
                                         &report->arena, 0, alert->number, &all);
    const struct judgement *newest = all.count > 0 ? &all.items[all.count - 1] : NULL;
    *is_first = newest == NULL;
    return !failed(report->status) &&
           (newest == NULL || newest->withdrawn_ms != 0 || newest->at_ms < alert->done_ms);
}

static struct status draft_next_alert(struct judgement_recorder *recorder, struct store *store)
{
    struct report report = {.store = store, .end_at_ms = clock_monotonic_ms() + DRAFT_MS};
    union list_of_alert_view alerts = {0};
    report.status = store_flushed_alerts(store, &report.arena, &alerts);
    for (size_t i = 0; i < alerts.count && !failed(report.status) && recorder->drafts.count == 0;
         i++) {
        bool is_first = false;
        if (lacks_judgement(&report, &alerts.items[i], &is_first)) {
            recorder->drafts.items = arena_alloc(&report.arena, 1, sizeof *recorder->drafts.items);
            recorder->drafts.items[recorder->drafts.count++] =
                judgement_draft_of_alert(&report, &alerts.items[i], is_first);
        }
    }
    arena_release(&recorder->arena);
    recorder->arena = report.arena;
    return report.status;
}

/* ---- The walk ---- */

struct step {
    struct judgement_recorder *recorder;
    struct judgement_finder judgements;
    struct message_finder finder;
};

static void add_part(struct judgement_recorder *recorder, const struct message_record *message,
                     struct message_judgement wanted)
{
    /* An original whose copies count in its place gets no verdict, but it loses one. */
    if (!judgement_replaces(message, &wanted) ||
        !(record_is_counted(message) || record_any_judgement(message) != NULL) ||
        message->revision + REVISION_STEP > RECORD_NUMBER_MAX) {
        return;
    }
    struct message_judgement *kept = arena_alloc(&recorder->arena, 1, sizeof *kept);
    *kept = wanted;
    kept->verdict = arena_copy(&recorder->arena, wanted.verdict);
    ((struct message_record *)recorder->parts.items)[recorder->parts.count++] =
        (struct message_record){.serial = arena_copy(&recorder->arena, message->serial),
                                .mid = message->mid,
                                .revision = message->revision + REVISION_STEP,
                                .start_ms = message->start_ms,
                                .last_ms = message->last_ms,
                                .disposition = slice_of(message_disposition_name(MESSAGE_PENDING)),
                                .judgements = {{kept, 1}}};
}

/* A gateway may have rewritten the message since, so that no judgement knows the copy. */
static struct status take_message(void *context, const struct message_story *story)
{
    struct step *step = context;
    struct message_family family;
    if (story->whole.mid == 0) {
        return OK;
    }
    const struct status status =
        message_copies_gather(step->finder.store, NULL, story, UINT64_MAX, &family);
    struct found_judgement *found = arena_alloc(&family.arena, family.count, sizeof *found);
    const size_t part_count = step->recorder->parts.count;
    step->finder.is_full = part_count > 0 && part_count + family.count > STEP_PARTS_MAX;
    for (size_t i = 0; !failed(status) && !step->finder.is_full && i < family.count; i++) {
        const struct message_record *message = &family.members[i]->whole;
        found[i] = judgement_find(&step->judgements, message);
        if (i > 0 && !found[i].is_decided && found[family.origins[i]].is_decided) {
            found[i] = found[family.origins[i]];
        }
        add_part(step->recorder, message, found[i].judgement);
        /* The next turn meets the message again, and has no parts for the copies that these are for. */
        step->finder.is_full = step->recorder->parts.count == STORE_RECORDS_MAX;
    }
    arena_release(&family.arena);
    return failed(status) ? status : step->judgements.status;
}

/* A search that no longer parses finds nothing. */
static struct status walk_on(struct judgement_recorder *recorder, struct store *store)
{
    struct judgement_walk *walk = &recorder->next_walk;
    const struct judgement_search *search = &recorder->due.searches.items[walk->search_index];
    const struct rpc_search asked = {.key = slice_of(SEARCH_KEY_QUERY),
                                     .value = search->text,
                                     .since_ms = search->since_ms,
                                     .until_ms = search->until_ms};
    struct search_plan plan;
    struct step step = {recorder, .judgements.reader.store = store,
                        .finder = {.store = store,
                                   .plan = &plan,
                                   .position = walk->position,
                                   .last_visited = walk->position,
                                   .end_at_ms = clock_monotonic_ms() + STEP_MS,
                                   .context = &step,
                                   .visit = take_message}};
    struct status status = OK;
    bool is_complete = true;
    recorder->parts.items =
        arena_alloc(&recorder->arena, STORE_RECORDS_MAX, sizeof(struct message_record));
    if (!failed(search_plan_of(&asked, &recorder->arena, &plan))) {
        status = message_finder_run(&step.finder, &is_complete);
    }
    const bool is_at_end = is_complete && !step.finder.is_full;
    walk->position = is_at_end ? (struct record_position){0} : step.finder.position;
    walk->search_index += is_at_end;
    return status;
}

/* ---- Turns ---- */

static void end_turn(struct judgement_recorder *recorder)
{
    recorder->parts = (struct codec_list){0};
    recorder->drafts.count = 0;
    arena_release(&recorder->arena);
}

static bool has_unjudged_batch(const struct daemon *daemon, uint64_t changes)
{
    const struct record_batch *batch = daemon->ingests->in_flight;
    while (batch != NULL && batch->judgement_changes >= changes) {
        batch = batch->newer;
    }
    return batch != NULL;
}

static struct status begin_walk(struct judgement_recorder *recorder, const struct judgement *due)
{
    const struct judgement_settle of = {due->id, due->withdrawn_ms};
    if (recorder->walk.of.id != of.id || recorder->walk.of.withdrawn_ms != of.withdrawn_ms) {
        recorder->walk = (struct judgement_walk){.of = of};
    }
    recorder->due = *due;
    recorder->next_walk = recorder->walk;
    if (recorder->walk.search_index < due->searches.count) {
        return chore_work(&recorder->chore);
    }
    return chore_propose(&recorder->chore, &(struct command){.type = COMMAND_JUDGEMENT_SETTLE,
                                                             .body.judgement_settle = of});
}

static struct status begin(struct chore *chore, uint64_t now_ms)
{
    struct judgement_recorder *recorder = chore->owner;
    const struct judgement_reader reader = {chore->daemon->store, .is_on_loop = true};
    struct judgement_counters counters;
    union list_of_judgement due = {0};
    uint64_t level = 0;
    (void)now_ms;
    if (recorder->term != chore->daemon->event.term) {
        recorder->term = chore->daemon->event.term;
        recorder->audit_seen = UINT64_MAX;
        recorder->case_seen = 0;
        recorder->walk = (struct judgement_walk){0};
    }
    /* A new node leads a moment before it has a cluster, and with it a level. */
    if (failed(store_level(reader.store, &level)) || level < JUDGEMENT_LEVEL) {
        return OK;
    }
    struct status status = store_judgement_counters(reader, &counters);
    if (!failed(status)) {
        status = store_judgements_due(reader, &chore->arena, &due);
    }
    if (failed(status)) {
        return status;
    }
    /* The two kinds of turn alternate, so that neither holds up the other. */
    recorder->audit_at_start = store_audit_last(reader.store);
    const bool looks = recorder->audit_seen != recorder->audit_at_start;
    recorder->walks = due.count > 0 && !(looks && recorder->walks) &&
                      !has_unjudged_batch(chore->daemon, counters.changes);
    if (recorder->walks) {
        return begin_walk(recorder, due.items);
    }
    return looks ? chore_work(chore) : OK;
}

static struct status work(struct chore *chore)
{
    struct judgement_recorder *recorder = chore->owner;
    struct store *store = chore->daemon->store;
    if (recorder->walks) {
        return walk_on(recorder, store);
    }
    const struct status status = adopt_next_case(recorder, store);
    return failed(status) || recorder->drafts.count > 0 ? status
                                                        : draft_next_alert(recorder, store);
}

static struct status on_worked(struct chore *chore, struct status status)
{
    struct judgement_recorder *recorder = chore->owner;
    if (failed(status)) {
        return status;
    }
    if (recorder->drafts.count > 0) {
        return chore_propose(chore, &(struct command){.type = COMMAND_JUDGEMENTS_ADD,
                                                      .body.judgements_add = {recorder->drafts}});
    }
    if (!recorder->walks) {
        recorder->audit_seen = recorder->audit_at_start;
        return OK;
    }
    if (recorder->parts.count == 0) {
        recorder->walk = recorder->next_walk;
        return OK;
    }
    recorder->submission = (struct part_submission){.chore = chore,
                                                    .feed = "judgements",
                                                    .parts = recorder->parts,
                                                    .addition_count = recorder->parts.count};
    return part_submission_start(&recorder->submission);
}

/* After a failure, the next turn repeats the step. */
static struct status on_answer(struct chore *chore, struct status status,
                               struct apply_outcome outcome)
{
    struct judgement_recorder *recorder = chore->owner;
    (void)outcome;
    if (!failed(status) && recorder->walks) {
        recorder->walk = recorder->next_walk;
    }
    end_turn(recorder);
    return status;
}

static void release(struct chore *chore)
{
    if (chore_is_idle(chore)) {
        end_turn(chore->owner);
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
                                         .on_worked = on_worked,
                                         .on_answer = on_answer,
                                         .release = release};
    chore_init(&recorder->chore, &row, recorder, runner);
}
