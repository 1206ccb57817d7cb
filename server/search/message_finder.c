/*
 * Merging the records of a search's branches, and giving each message one place.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "message_finder.h"

#include <stdlib.h>

#include "base/clock.h"
#include "message_copies.h"

/* Records of all branches together in one step of message_finder_run(), and at least of each. */
#define RUN_STEP_COUNT 1000
#define RUN_BRANCH_COUNT_MIN 20

/* A request to the archive costs more than the documents in it. */
#define ARCHIVE_STEP_COUNT_MIN 50

struct hit {
    struct record_position at;
    size_t branch;
    /* One of these is NULL. */
    const struct record_view *record;
    const struct archive_hit *document;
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
    if (finder->each_revision) {
        return OK;
    }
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

static bool is_delegated(const struct message_finder *finder, const struct message_story *story)
{
    return archive_reach_is_delegated(finder->reach, story->newest.kind == RECORD_WEB,
                                      story->whole.start_ms);
}

/* Whether the message is partial or delegated, so that its document has its place. */
static struct status find_archived(const struct message_finder *finder,
                                   const struct message_story *story, bool *found)
{
    struct archive_reach *reach = finder->reach;
    struct record_view record = story->newest;
    if (finder->cut_ms == 0) {
        return OK;
    }
    if (!archive_overlap_has(&reach->overlap, record.sequence) &&
        archive_may_have_more(&story->whole, reach->complete_from_ms[ARCHIVE_MAIL]) &&
        archive_reach_link(reach) != NULL) {
        (void)archive_reach_note(
            reach, archive_overlap_add(&reach->overlap, &(struct codec_list){&record, 1}));
    }
    *found =
        is_delegated(finder, story) || archive_overlap_is_partial(&reach->overlap, record.sequence);
    return archive_reach_check(reach);
}

static struct status visit_unless_repeated(struct message_finder *finder,
                                           const struct message_story *story, bool *visited)
{
    bool is_repeated = false;
    const struct status status =
        message_copies_repeat(finder->store, finder->each_revision ? NULL : finder->reach,
                              finder->plan, story, &is_repeated);
    if (failed(status) || is_repeated) {
        return status;
    }
    *visited = true;
    return finder->visit(finder->context, story);
}

static struct status consider_document(struct message_finder *finder,
                                       const struct archive_hit *document, bool *visited)
{
    struct arena arena = {0};
    struct message_story story;
    struct status status = archive_hit_story(document, &arena, &story);
    finder->revision_count += document->revisions.count;
    if (!failed(status) &&
        (is_delegated(finder, &story) ||
         !archive_overlap_is_excluded(&finder->reach->overlap, document->id)) &&
        search_terms_match(&finder->plan->terms, &story.whole)) {
        status = visit_unless_repeated(finder, &story, visited);
    }
    arena_release(&arena);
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
    /* The record has just been deleted, and its document was not asked for. */
    if (list.count == 0 && hit->at.time_ms < finder->cut_ms &&
        !archive_reach_is_delegated(finder->reach, hit->record->kind == RECORD_WEB,
                                    hit->at.time_ms)) {
        finder->reach->has_moved = true;
    }
    if (!failed(status) && finder->each_revision) {
        place_at(hit->record, &list);
    }
    for (size_t i = 0; !failed(status) && i < list.count; i++) {
        bool is_elsewhere =
            stories[i].place != hit->record->sequence ||
            !search_plan_answers(finder->plan, branch, &stories[i], hit->record->fits);
        finder->revision_count += stories[i].revision_count;
        if (!is_elsewhere) {
            status = find_other_place(finder, hit->branch, &stories[i], &arena, &is_elsewhere);
        }
        if (!is_elsewhere && !failed(status)) {
            status = find_archived(finder, &stories[i], &is_elsewhere);
        }
        if (!is_elsewhere && !failed(status)) {
            status = visit_unless_repeated(finder, &stories[i], visited);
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
    if (l->at.sequence == r->at.sequence && l->at.time_ms == r->at.time_ms) {
        return (l->branch > r->branch) - (l->branch < r->branch);
    }
    return record_position_is_before(l->at, r->at) ? 1 : -1;
}

/* The newest first, down to `last`. */
static struct codec_list sort_hits(struct hit *hits, size_t count, struct record_position last)
{
    qsort(hits, count, sizeof *hits, compare_hits);
    while (count > 0 && record_position_is_before(hits[count - 1].at, last)) {
        count--;
    }
    return (struct codec_list){.items = hits, .count = count};
}

/* No record at the cut or after it is older than this. */
static struct record_position cut_of(const struct message_finder *finder)
{
    return (struct record_position){.time_ms = finder->cut_ms, .sequence = 1};
}

static bool is_past_cut(const struct message_finder *finder)
{
    const uint64_t until_ms = finder->plan->period.until_ms;
    return (until_ms != 0 && until_ms <= finder->cut_ms) ||
           (finder->position.sequence != 0 &&
            !record_position_is_before(cut_of(finder), finder->position));
}

/* `*next` gets the position after which this branch would continue. */
static struct status look_up(const struct message_finder *finder, size_t branch, size_t count_max,
                             struct arena *arena, struct codec_list *out,
                             struct record_position *next)
{
    struct record_query query = search_plan_query(finder->plan, &finder->plan->branches[branch]);
    if (!finder->each_revision) {
        if (query.since_ms < finder->cut_ms && !is_past_cut(finder)) {
            query.since_ms = finder->cut_ms;
        }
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
            hits[count++] = (struct hit){{time_ms, record->sequence}, branch, record, NULL};
        }
    }
    *out = sort_hits(hits, count, *next);
    return OK;
}

/* On a slow disk the time is over first: a short page in time is better than none. */
bool message_finder_is_spent(const struct message_finder *finder)
{
    return (finder->revision_max > 0 && finder->revision_count >= finder->revision_max) ||
           clock_monotonic_ms() >= finder->end_at_ms;
}

/* Consider the hits of one position, from `*index` on, and move past them. A record is visited for one branch only. A
 * document of an adopted archive can have the position of another message. */
static struct status consider_position(struct message_finder *finder, const struct codec_list *list,
                                       size_t *index)
{
    const struct hit *hits = list->items;
    const struct record_position at = hits[*index].at;
    struct status status = OK;
    bool visited = false;
    for (; *index < list->count && !record_position_is_before(hits[*index].at, at) &&
           !failed(status) && !finder->is_full;
         (*index)++) {
        if (hits[*index].document != NULL) {
            status = consider_document(finder, hits[*index].document, &visited);
        } else if (!visited) {
            status = consider(finder, &hits[*index], &visited);
        }
    }
    finder->last_visited = visited && !finder->is_full ? at : finder->last_visited;
    return status;
}

/* ---- The archive ---- */

/* Add the hits that may have a document in the archive's answer to the overlap, in few requests. */
static struct status add_overlap(struct archive_reach *reach, const struct codec_list *list,
                                 struct arena *arena)
{
    const struct hit *hits = list->items;
    struct record_view *records = arena_alloc(arena, list->count, sizeof *records);
    size_t count = 0;
    for (size_t i = 0; i < list->count; i++) {
        const bool is_web = hits[i].record->kind == RECORD_WEB;
        if (hits[i].at.time_ms < archive_reach_cut_ms(reach, is_web ? ARCHIVE_WEB : ARCHIVE_MAIL)) {
            records[count++] = *hits[i].record;
        }
    }
    return archive_overlap_add(&reach->overlap, &(struct codec_list){records, count});
}

/* The next documents, down to a time. */
static struct status find_documents(const struct message_finder *finder, size_t count_max,
                                    uint64_t from_ms, struct arena *arena, struct codec_list *out)
{
    struct archive_reach *reach = finder->reach;
    struct search_plan plan = *finder->plan;
    plan.period = period_before(plan.period, finder->cut_ms);
    search_archive_note_unkeyed(reach, &plan, NULL);
    if (failed(reach->status)) {
        return reach->status;
    }
    json_t *query = archive_query_all(
        json_pack("[o,o]", search_archive_query(&plan), archive_query_period(from_ms, 0)));
    const struct status status = archive_query_find(reach->link, archive_reach_query(reach, query),
                                                    finder->position, count_max, arena, out);
    return failed(status) ? status : archive_overlap_add_hits(&reach->overlap, out);
}

/* Merge documents into the cluster's hits, as find_hits() does for a branch. After a failure both stay as they are. */
static struct status add_documents(const struct message_finder *finder, size_t count_max,
                                   struct arena *arena, struct codec_list *list,
                                   struct record_position *next)
{
    struct codec_list found = {0};
    struct status status = add_overlap(finder->reach, list, arena);
    if (!failed(status)) {
        status = find_documents(finder, count_max, next->time_ms, arena, &found);
    }
    if (failed(status)) {
        return status;
    }
    const struct archive_hit *documents = found.items;
    struct hit *hits = arena_alloc(arena, list->count + found.count, sizeof *hits);
    for (size_t i = 0; i < list->count; i++) {
        hits[i] = ((const struct hit *)list->items)[i];
    }
    for (size_t i = 0; i < found.count; i++) {
        hits[list->count + i] = (struct hit){documents[i].position, SIZE_MAX, NULL, &documents[i]};
        if (i + 1 == count_max && record_position_is_before(*next, documents[i].position)) {
            *next = documents[i].position;
        }
    }
    *list = sort_hits(hits, list->count + found.count, *next);
    return OK;
}

/* ---- Both ---- */

/* If the archive fails, the cluster takes the step alone. */
static struct status find_in_both(struct message_finder *finder, size_t count_max,
                                  struct arena *arena, struct codec_list *out,
                                  struct record_position *next)
{
    struct archive_reach *reach = finder->reach;
    const struct archive_link *link = archive_reach_link(reach);
    struct codec_list newest = {0};
    uint64_t below = 0;
    struct status status = archive_reach_check(reach);
    count_max = count_max > ARCHIVE_STEP_COUNT_MIN ? count_max : ARCHIVE_STEP_COUNT_MIN;
    if (link != NULL) {
        archive_reach_await(reach, search_archive_scope(finder->plan), finder->plan->period);
    }
    if (!failed(status)) {
        status = store_find(finder->store, arena, &(struct record_query){0}, 1, &newest, &below);
    }
    if (!failed(status)) {
        status = find_hits(finder, count_max, arena, out, next);
    }
    if (failed(status) || failed(reach->status) ||
        !archive_reach_note(reach, add_documents(finder, count_max, arena, out, next))) {
        finder->cut_ms = 0;
        return status;
    }
    /* A message that came after the look at the index is no hit, although its document is excluded. */
    const struct record_view *last = newest.items;
    if (reach->overlap.last_sequence > (newest.count > 0 ? last->sequence : 0)) {
        reach->has_moved = true;
    }
    /* A message among the hits may have shown that its document is behind. */
    if (reach->overlap.changes.size > 0 || reach->overlap.own_changes.size > 0) {
        archive_reach_await(reach, search_archive_scope(finder->plan), finder->plan->period);
    }
    return OK;
}

static struct status take_step(struct message_finder *finder, bool asks_archive, size_t count_max,
                               size_t *found_count)
{
    struct arena arena = {0};
    struct codec_list list = {0};
    struct record_position next = {0};
    struct status status = asks_archive ? find_in_both(finder, count_max, &arena, &list, &next)
                                        : find_hits(finder, count_max, &arena, &list, &next);
    const struct hit *hits = list.items;
    for (size_t i = 0; i < list.count && !failed(status);) {
        const struct record_position at = hits[i].at;
        status = consider_position(finder, &list, &i);
        /* The archive may have taken all the time, and its answer is not thrown away. */
        if (finder->is_full ||
            (!asks_archive && i < list.count && message_finder_is_spent(finder))) {
            next = at;
            break;
        }
    }
    finder->position = finder->is_full ? finder->last_visited : next;
    *found_count = list.count;
    arena_release(&arena);
    return status;
}

struct status message_finder_step(struct message_finder *finder, size_t count_max,
                                  size_t *found_count)
{
    const struct period period = finder->plan->period;
    const enum archive_scope scope = search_archive_scope(finder->plan);
    struct archive_reach *reach = finder->each_revision ? NULL : finder->reach;
    finder->cut_ms = archive_reach_cut_ms(reach, scope);
    const bool reaches = period.from_ms < finder->cut_ms;
    const bool is_past = is_past_cut(finder);
    const struct status status = take_step(finder, reaches && is_past, count_max, found_count);
    finder->is_at_cut = reaches && !is_past && !finder->is_full && finder->position.sequence == 0;
    finder->position = finder->is_at_cut ? cut_of(finder) : finder->position;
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
