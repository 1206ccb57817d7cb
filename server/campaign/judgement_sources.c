/*
 * Listing the sources of judgements, and comparing their messages with them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "judgement_sources.h"

#include "alert_copies.h"
#include "base/clock.h"
#include "base/number.h"
#include "merge/record_revision.h"
#include "protocol/wave.h"
#include "search/case_marks.h"
#include "store/alerts.h"
#include "store/command.h"

#define STEP_MS 500U

/* ---- The sources ---- */

/* The wave of the first case after `*id`, which becomes that case, or 0 at the end. */
static struct status read_next_wave(struct store *store, struct arena *arena, uint64_t *id,
                                    struct rpc_wave *out)
{
    struct slice stored;
    const struct status status = store_case_wave_next(store, arena, 0, id, &stored);
    if (failed(status) || *id == 0 ||
        failed(codec_decode(&rpc_wave_codec, CODEC_TAGS, stored, arena, out))) {
        *out = (struct rpc_wave){0};
    }
    return status;
}

struct status judgement_sources_list(struct store *store, struct arena *arena,
                                     union judgement_source_list *out)
{
    struct arena scratch = {0};
    union list_of_alert_view alerts = {0};
    struct status status = store_flushed_alerts(store, &scratch, &alerts);
    *out = (union judgement_source_list){0};
    out->items = arena_alloc(arena, alerts.count + STORE_CASES_MAX, sizeof *out->items);
    for (size_t i = 0; i < alerts.count; i++) {
        const struct alert_view *alert = alerts.items + i;
        const uint64_t at_ms = number_max(alert->done_ms, alert->finding.last_ms);
        if (alert_calls_phishing(alert)) {
            out->items[out->count++] =
                (struct judgement_source){.alert = alert->number, .version = at_ms, .at_ms = at_ms};
        }
    }
    uint64_t id = 0;
    for (size_t i = 0; !failed(status) && i < STORE_CASES_MAX && (i == 0 || id != 0); i++) {
        struct rpc_wave wave;
        arena_release(&scratch);
        status = read_next_wave(store, &scratch, &id, &wave);
        if (wave.harmful.count + wave.harmless.count > 0) {
            out->items[out->count++] = (struct judgement_source){
                .casebook = id,
                .version = wave.harmful.count * (WAVE_MARKS_MAX + 1) + wave.harmless.count,
                .at_ms = wave.at_ms,
                .releases = wave.harmless.count > 0};
        }
    }
    arena_release(&scratch);
    return status;
}

/* ---- One step ---- */

struct step {
    struct store *store;
    struct arena *arena;
    struct judgement_source source;
    union list_of_alert_view alerts;
    struct message_finder finder;
    /* The messages that were found, each as a part with its present judgement, and their marks. */
    struct message_record *parts;
    struct case_mark *marks;
    size_t count;
    /* For an alert: the same messages again, and the result of alert_copies_find(). Both lie in the report's arena. */
    struct report report;
    struct wave_member *members;
    const bool *is_copy;
};

static const struct alert_view *find_alert(const struct step *step, uint64_t number)
{
    const struct alert_view *all = step->alerts.items;
    for (size_t i = 0; i < step->alerts.count; i++) {
        if (all[i].number == number) {
            return &all[i];
        }
    }
    return NULL;
}

/* STATUS_NOT_FOUND: the case is gone, or has no wave. */
static struct status read_wave(struct store *store, struct arena *arena, uint64_t casebook,
                               struct rpc_wave *out)
{
    uint64_t id = casebook - 1;
    const struct status status = read_next_wave(store, arena, &id, out);
    return failed(status) || id == casebook ? status : fail(STATUS_NOT_FOUND, "the case is gone");
}

/* The source's search of that index. `*out` stays as it is if there is none. */
static struct status read_search(struct step *step, size_t index, struct rpc_search *out)
{
    const struct alert_view *alert = find_alert(step, step->source.alert);
    if (step->source.casebook != 0) {
        struct rpc_wave wave;
        const struct status status =
            read_wave(step->store, step->arena, step->source.casebook, &wave);
        const struct slice *more = wave.more_searches.items;
        if (!failed(status) && wave.harmful.count > 0 && index <= wave.more_searches.count) {
            out->value = index == 0 ? wave.search : more[index - 1];
            out->since_ms = wave.first_ms;
            out->until_ms = wave.last_ms;
        }
        return status.code == STATUS_NOT_FOUND ? OK : status;
    }
    if (index == 0 && step->source.alert == 0) {
        out->value = slice_of("verdict:" JUDGEMENT_TERM);
    } else if (index == 0 && alert != NULL && alert_calls_phishing(alert)) {
        out->value = alert->finding.search;
        out->since_ms = alert->finding.first_ms;
        out->until_ms = step->source.at_ms;
    }
    return OK;
}

static struct status take_message(void *context, const struct message_story *story)
{
    struct step *step = context;
    const struct message_record *message = &story->whole;
    step->finder.is_full = step->count == JUDGEMENT_STEP_MAX;
    if (step->finder.is_full || message->mid == 0 || !record_is_counted(message) ||
        message->revision + REVISION_STEP > RECORD_NUMBER_MAX) {
        return OK;
    }
    struct message_judgement *present = arena_alloc(step->arena, 1, sizeof *present);
    if (message->judgements.count > 0) {
        *present = message->judgements.items[0];
    }
    struct case_mark *mark = &step->marks[step->count];
    *mark = case_mark_of(message);
    mark->serial = arena_copy(step->arena, mark->serial);
    mark->sender = arena_copy(step->arena, mark->sender);
    if (step->source.alert != 0) {
        step->members[step->count] = wave_member_make(&step->report, message);
    }
    step->parts[step->count++] =
        (struct message_record){.serial = mark->serial,
                                .mid = message->mid,
                                .revision = message->revision + REVISION_STEP,
                                .start_ms = message->start_ms,
                                .last_ms = message->last_ms,
                                .disposition = slice_of(message_disposition_name(MESSAGE_PENDING)),
                                .judgements = {{present, 1}}};
    return OK;
}

/* A search that no longer parses finds nothing. */
static struct status find_messages(struct step *step, const struct rpc_search *search,
                                   struct judgement_walk *walk)
{
    struct search_choice judged = {RECORD_KEY_VERDICT, slice_of(JUDGEMENT_TERM)};
    struct search_plan plan;
    struct status status = OK;
    bool is_complete = true;
    if (!failed(search_plan_of(search, step->arena, &plan))) {
        /* An alert needs its judged mail, too, to tell a shared link from a personal one. */
        if (step->source.casebook != 0) {
            search_plan_add(&plan,
                            (struct search_term){.excludes = true, .choices = &judged, .count = 1});
        }
        step->finder = (struct message_finder){.store = step->store,
                                               .plan = &plan,
                                               .position = walk->position,
                                               .end_at_ms = clock_monotonic_ms() + STEP_MS,
                                               .context = step,
                                               .visit = take_message};
        status = message_finder_run(&step->finder, &is_complete);
        step->finder.plan = NULL;
    }
    const bool is_at_end = is_complete && !step->finder.is_full;
    walk->position = is_at_end ? (struct record_position){0} : step->finder.position;
    walk->search_index += is_at_end;
    return status;
}

/* What the message's judgement should be, without its time. */
static struct message_judgement decide(const struct step *step, size_t index,
                                       struct message_judgement present)
{
    const struct case_mark *mark = &step->marks[index];
    if (mark->case_id != 0) {
        return (struct message_judgement){.casebook = mark->casebook.size > 0 ? mark->case_id : 0};
    }
    if (step->is_copy != NULL && (present.alert == 0 || present.alert == step->source.alert)) {
        return (struct message_judgement){.alert = step->is_copy[index] ? step->source.alert : 0};
    }
    const struct alert_view *alert = find_alert(step, present.alert);
    const bool is_kept = present.alert != 0 && (alert == NULL || alert_calls_phishing(alert));
    return (struct message_judgement){.alert = is_kept ? present.alert : 0};
}

static void keep_changed(struct step *step, struct codec_list *out)
{
    const uint64_t now_ms = clock_now_ms();
    *out = (struct codec_list){.items = step->parts};
    for (size_t i = 0; i < step->count; i++) {
        struct message_judgement *present = step->parts[i].judgements.items;
        struct message_judgement wanted = decide(step, i, *present);
        if (wanted.casebook != present->casebook || wanted.alert != present->alert) {
            /* An earlier leader's clock may have been ahead. */
            wanted.at_ms = number_max(now_ms, present->at_ms + 1);
            *present = wanted;
            step->parts[out->count++] = step->parts[i];
        }
    }
}

struct status judgement_walk_step(struct store *store, struct judgement_source source,
                                  struct judgement_walk *walk, struct arena *arena,
                                  struct codec_list *parts)
{
    struct step step = {.store = store, .arena = arena, .source = source, .report.store = store};
    struct rpc_search search = {.key = slice_of(SEARCH_KEY_QUERY)};
    *parts = (struct codec_list){0};
    struct status status = store_flushed_alerts(store, arena, &step.alerts);
    if (!failed(status)) {
        status = read_search(&step, walk->search_index, &search);
    }
    if (failed(status) || search.value.size == 0) {
        *walk = (struct judgement_walk){0};
        return status;
    }
    step.parts = arena_alloc(arena, JUDGEMENT_STEP_MAX, sizeof *step.parts);
    step.marks = arena_alloc(arena, JUDGEMENT_STEP_MAX, sizeof *step.marks);
    step.members = arena_alloc(&step.report.arena, JUDGEMENT_STEP_MAX, sizeof *step.members);
    status = find_messages(&step, &search, walk);
    if (!failed(status) && source.alert != 0 && step.count > 0) {
        step.report.end_at_ms = clock_monotonic_ms() + REPORT_MS_MAX;
        step.is_copy = alert_copies_find(&step.report, find_alert(&step, source.alert),
                                         step.members, step.count);
        status = step.report.status;
    }
    if (!failed(status)) {
        status = case_marks_find(store, arena, step.marks, step.count);
    }
    if (!failed(status)) {
        keep_changed(&step, parts);
    }
    arena_release(&step.report.arena);
    return status;
}
