/*
 * Merging the records of a search's branches, and giving each message one place.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "message_finder.h"

#include <stdlib.h>

#include "base/clock.h"

/* Records of all branches together in one step of message_finder_run(), and at least of each. */
#define RUN_STEP_COUNT 1000
#define RUN_BRANCH_COUNT_MIN 20

/* A request to the archive costs more than the documents in it. */
#define ARCHIVE_STEP_COUNT_MIN 50

struct hit {
    struct record_position at;
    size_t branch;
    const struct record_view *record;
};

/* ---- One record ---- */

/* Give the place of this record to the message that it belongs to, and to no other. */
static void place_at(const struct record_view *found, struct codec_list *list)
{
    struct message_story *stories = list->items;
    for (size_t i = 0; i < list->count; i++) {
        if (stories[i].newest.revision >= found->revision) {
            stories[i].place = found->sequence;
            stories[i].newest = *found;
            return;
        }
    }
}

static struct story_query story_query_of(const struct record_view *record,
                                         const struct record_query *fits)
{
    return (struct story_query){.kind = record->kind,
                                .serial = record->serial,
                                .id = record->id,
                                .fits = fits,
                                .time_ms = record->observed_at_ms};
}

/* Whether a revision of the same message fits the query. */
static struct status find_fit(struct store *store, const struct message_story *story,
                              const struct record_query *fits, struct arena *arena, bool *found)
{
    const struct story_query query = story_query_of(&story->newest, fits);
    struct codec_list list;
    struct status status = message_stories(store, arena, &query, &list);
    const struct message_story *stories = list.items;
    for (size_t i = 0; !failed(status) && i < list.count; i++) {
        *found =
            *found || (stories[i].place != 0 && stories[i].whole.start_ms == story->whole.start_ms);
    }
    return status;
}

/* A message belongs to the time of its start, even if a later part of it was stored first. It is
 * visited at the time of that part only if the same search would not find it at its start. */
static struct status find_other_place(const struct message_finder *finder, size_t branch,
                                      const struct message_story *story, struct arena *arena,
                                      bool *found)
{
    const struct search_plan *plan = finder->plan;
    struct status status = OK;
    if (story->whole.start_ms < plan->period.from_ms) {
        struct record_query at_start = search_plan_query(plan, &plan->branches[branch]);
        at_start.since_ms = at_start.until_ms = story->whole.start_ms;
        status = find_fit(finder->store, story, &at_start, arena, found);
    }
    for (size_t i = 0; i < branch && !*found && !failed(status); i++) {
        if (search_plan_answers(plan, &plan->branches[i], story, false)) {
            const struct record_query query = search_plan_query(plan, &plan->branches[i]);
            status = find_fit(finder->store, story, &query, arena, found);
        }
    }
    return status;
}

/* Whether the message starts before the cut, perhaps with parts that only the archive still has. */
static struct status find_before_cut(const struct message_finder *finder,
                                     const struct message_story *story, struct arena *arena,
                                     bool *found)
{
    const uint64_t from_ms =
        finder->cut_ms == 0 ? 0 : finder->reach->complete_from_ms[ARCHIVE_MAIL];
    *found = story->whole.start_ms < finder->cut_ms;
    if (*found || !archive_may_have_more(&story->whole, from_ms)) {
        return OK;
    }
    const struct story_query query = story_query_of(&story->newest, NULL);
    struct codec_list list;
    struct status status =
        archive_reach_stories(finder->reach, finder->store, arena, &query, &list);
    const struct message_story *stories = list.items;
    for (size_t i = 0; !failed(status) && i < list.count; i++) {
        *found = *found || (stories[i].whole.start_ms < finder->cut_ms &&
                            stories[i].newest.revision >= story->newest.revision);
    }
    return status;
}

/* Visit the message of a record if this is its place. */
static struct status consider(struct message_finder *finder, const struct hit *hit, bool *visited)
{
    const struct search_branch *branch = &finder->plan->branches[hit->branch];
    const struct record_query fits = search_plan_query(finder->plan, branch);
    const struct story_query query = story_query_of(hit->record, &fits);
    struct arena arena = {0};
    struct codec_list list;
    struct status status = message_stories(finder->store, &arena, &query, &list);
    const struct message_story *stories = list.items;
    if (!failed(status) && finder->each_revision) {
        place_at(hit->record, &list);
    }
    for (size_t i = 0; !failed(status) && i < list.count; i++) {
        bool is_elsewhere =
            stories[i].place != hit->record->sequence ||
            !search_plan_answers(finder->plan, branch, &stories[i], hit->record->fits);
        finder->revision_count += stories[i].revision_count;
        if (!is_elsewhere && !finder->each_revision) {
            status = find_other_place(finder, hit->branch, &stories[i], &arena, &is_elsewhere);
        }
        if (!is_elsewhere && !failed(status)) {
            status = find_before_cut(finder, &stories[i], &arena, &is_elsewhere);
        }
        if (!is_elsewhere && !failed(status)) {
            *visited = true;
            status = finder->visit(finder->context, &stories[i]);
        }
    }
    arena_release(&arena);
    return status;
}

/* ---- The records of all branches ---- */

static int compare_hits(const void *left, const void *right)
{
    const struct hit *l = left;
    const struct hit *r = right;
    if (l->at.sequence == r->at.sequence) {
        return (l->branch > r->branch) - (l->branch < r->branch);
    }
    return record_position_is_before(l->at, r->at) ? 1 : -1;
}

/* `*next` gets the position after which this branch would continue. */
static struct status look_up(const struct message_finder *finder, size_t branch, size_t count_max,
                             struct arena *arena, struct codec_list *out,
                             struct record_position *next)
{
    struct record_query query = search_plan_query(finder->plan, &finder->plan->branches[branch]);
    if (!finder->each_revision) {
        query.since_ms = query.since_ms > finder->cut_ms ? query.since_ms : finder->cut_ms;
        *next = finder->position;
        return store_find_newest(finder->store, arena, &query, count_max, out, next);
    }
    query.before_sequence = finder->position.sequence;
    *next = (struct record_position){0};
    return store_find(finder->store, arena, &query, count_max, out, &next->sequence);
}

/* The hits down to `*next`, the newest position at which a branch has stopped. */
static struct status find_hits(const struct message_finder *finder, size_t count_max,
                               struct arena *arena, struct codec_list *out,
                               struct record_position *next)
{
    struct hit *hits = arena_alloc(arena, finder->plan->branch_count * count_max, sizeof *hits);
    size_t count = 0;
    if (hits == NULL) {
        return fail(STATUS_NO_MEMORY, "search records");
    }
    for (size_t branch = 0; branch < finder->plan->branch_count; branch++) {
        struct codec_list found = {0};
        struct record_position stop;
        struct status status = look_up(finder, branch, count_max, arena, &found, &stop);
        if (failed(status)) {
            return status;
        }
        *next = record_position_is_before(*next, stop) ? stop : *next;
        for (size_t i = 0; i < found.count; i++) {
            const struct record_view *record = (const struct record_view *)found.items + i;
            const uint64_t time_ms = finder->each_revision ? 0 : record->observed_at_ms;
            hits[count++] = (struct hit){{time_ms, record->sequence}, branch, record};
        }
    }
    qsort(hits, count, sizeof *hits, compare_hits);
    while (count > 0 && record_position_is_before(hits[count - 1].at, *next)) {
        count--;
    }
    *out = (struct codec_list){.items = hits, .count = count};
    return OK;
}

/* On a slow disk the time is over first: a short page in time is better than none. */
bool message_finder_is_spent(const struct message_finder *finder)
{
    return (finder->revision_max > 0 && finder->revision_count >= finder->revision_max) ||
           clock_monotonic_ms() >= finder->end_at_ms;
}

/* Consider the hits of one record, from `*index` on, until one is visited. Moves past them all. */
static struct status consider_record(struct message_finder *finder, const struct codec_list *list,
                                     size_t *index)
{
    const struct hit *hits = list->items;
    const struct record_position at = hits[*index].at;
    struct status status = OK;
    bool visited = false;
    for (; *index < list->count && hits[*index].at.sequence == at.sequence; (*index)++) {
        status = visited || failed(status) ? status : consider(finder, &hits[*index], &visited);
    }
    finder->last_visited = visited && !finder->is_full ? at : finder->last_visited;
    return status;
}

static struct status step_in_cluster(struct message_finder *finder, size_t count_max,
                                     size_t *found_count)
{
    struct arena arena = {0};
    struct codec_list list = {0};
    struct record_position next = {0};
    struct status status = find_hits(finder, count_max, &arena, &list, &next);
    const struct hit *hits = list.items;
    for (size_t i = 0; i < list.count && !failed(status);) {
        const struct record_position at = hits[i].at;
        status = consider_record(finder, &list, &i);
        if (finder->is_full || (i < list.count && message_finder_is_spent(finder))) {
            next = at;
            break;
        }
    }
    finder->position = finder->is_full ? finder->last_visited : next;
    *found_count = list.count;
    arena_release(&arena);
    return status;
}

/* ---- The archive ---- */

/* The link, once the archive has what the cluster would find before the cut. */
static struct archive_link *link_for(struct archive_reach *reach, const struct search_plan *plan)
{
    struct archive_link *link = NULL;
    for (size_t i = 0; i < plan->branch_count; i++) {
        const struct record_query query = search_plan_query(plan, &plan->branches[i]);
        link = archive_reach_link(reach, &query);
    }
    return link;
}

static struct status visit_hits(struct message_finder *finder, const struct codec_list *list,
                                size_t count_max)
{
    const struct archive_hit *hits = list->items;
    struct status status = OK;
    for (size_t i = 0; i < list->count && !failed(status) && !finder->is_full; i++) {
        struct arena arena = {0};
        struct message_story story;
        status = archive_hit_story(&hits[i], &arena, &story);
        finder->revision_count += hits[i].revisions.count;
        if (!failed(status) && search_terms_match(&finder->plan->terms, &story.whole)) {
            status = finder->visit(finder->context, &story);
            finder->last_visited = finder->is_full ? finder->last_visited : hits[i].position;
        }
        finder->position = finder->is_full ? finder->last_visited : hits[i].position;
        arena_release(&arena);
    }
    if (!finder->is_full && list->count < count_max) {
        finder->position = (struct record_position){0};
    }
    return status;
}

/* If the archive fails, the cluster takes the step, with what it still has. */
static struct status step_in_archive(struct message_finder *finder, size_t count_max,
                                     size_t *found_count)
{
    struct arena arena = {0};
    struct codec_list hits = {0};
    struct search_plan before = *finder->plan;
    before.period = period_before(before.period, finder->cut_ms);
    count_max = count_max > ARCHIVE_STEP_COUNT_MIN ? count_max : ARCHIVE_STEP_COUNT_MIN;
    struct archive_link *link = link_for(finder->reach, &before);
    struct status status = archive_reach_check(finder->reach);
    if (link != NULL) {
        search_archive_note_unkeyed(finder->reach, &before, NULL);
    }
    if (link != NULL && !failed(finder->reach->status) &&
        archive_reach_note(finder->reach,
                           archive_query_find(link, search_archive_query(&before), finder->position,
                                              count_max, &arena, &hits))) {
        status = visit_hits(finder, &hits, count_max);
        *found_count = hits.count;
    } else if (!failed(status)) {
        finder->cut_ms = 0;
        status = step_in_cluster(finder, count_max, found_count);
    }
    arena_release(&arena);
    return status;
}

/* ---- Both ---- */

struct status message_finder_step(struct message_finder *finder, size_t count_max,
                                  size_t *found_count)
{
    const struct period period = finder->plan->period;
    const enum archive_scope scope = search_archive_scope(finder->plan);
    struct archive_reach *reach = finder->each_revision ? NULL : finder->reach;
    finder->cut_ms = archive_reach_cut_ms(reach, scope);
    /* No record at the cut or after it is older than this. */
    const struct record_position cut = {.time_ms = finder->cut_ms, .sequence = 1};
    const bool reaches = period.from_ms < finder->cut_ms;
    const bool is_past =
        (period.until_ms != 0 && period.until_ms <= finder->cut_ms) ||
        (finder->position.sequence != 0 && !record_position_is_before(cut, finder->position));
    struct status status = reaches && is_past ? step_in_archive(finder, count_max, found_count)
                                              : step_in_cluster(finder, count_max, found_count);
    finder->is_at_cut = reaches && !is_past && !finder->is_full && finder->position.sequence == 0;
    finder->position = finder->is_at_cut ? cut : finder->position;
    archive_reach_cover(reach, scope,
                        finder->position.sequence == 0 ? period.from_ms : finder->position.time_ms,
                        period_last_ms(period));
    return status;
}

struct status message_finder_run(struct message_finder *finder, bool *is_complete)
{
    const size_t share = RUN_STEP_COUNT / finder->plan->branch_count;
    struct status status = OK;
    size_t found_count = 0;
    do {
        status = message_finder_step(
            finder, share > RUN_BRANCH_COUNT_MIN ? share : RUN_BRANCH_COUNT_MIN, &found_count);
        *is_complete = !failed(status) && !finder->is_full && finder->position.sequence == 0;
    } while (!failed(status) && !*is_complete && !finder->is_full &&
             !message_finder_is_spent(finder));
    return status;
}
