/*
 * Merging a search's hits with the archive's documents, and giving each message one place.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "message_finder.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/number.h"
#include "message_copies.h"
#include "protocol/record_email.h"
#include "search_hits.h"
#include "search_match.h"

/* Records in one step of message_finder_run(). A step fetches them all before it visits any. So the first is short,
 * for walks that need only one message, and the blocks of the others fit into the store's cache. */
#define RUN_FIRST_COUNT 16
#define RUN_STEP_COUNT 250
#define RUN_ARCHIVE_COUNT 1000

/* A request to the archive costs more than the documents in it. */
#define ARCHIVE_STEP_COUNT_MIN 50

struct hit {
    struct record_position at;
    /* One of these is NULL. */
    const struct record_view *record;
    const struct archive_hit *document;
    /* Another revision has shown that the record's message has its place elsewhere. */
    bool is_passed;
};

/* The newest first. */
static int compare_positions(const void *left, const void *right)
{
    const struct hit *l = left;
    const struct hit *r = right;
    return record_position_is_before(l->at, r->at) - record_position_is_before(r->at, l->at);
}

/* ---- One record ---- */

/* The message of a record, or NULL if it is gone. `*revisions` gets the message's own struct record_view. */
static struct status read_story(struct store *store, const struct record_view *record,
                                struct arena *arena, struct codec_list *revisions,
                                struct message_story **out)
{
    const struct story_query query = {.kind = record->kind,
                                      .serial = record->serial,
                                      .id = record->id,
                                      .below = UINT64_MAX,
                                      .time_ms = record->observed_at_ms};
    struct codec_list list = {0};
    struct status status = store_story(store, arena, &query, STORY_REVISIONS_MAX, revisions);
    if (!failed(status)) {
        status = message_stories_group(revisions, arena, &list);
    }
    struct message_story *stories = list.items;
    struct record_view *views = revisions->items;
    *out = NULL;
    for (size_t i = 0; !failed(status) && i < list.count; views += stories[i++].revision_count) {
        if (stories[i].newest.revision >= record->revision) {
            *revisions = (struct codec_list){views, stories[i].revision_count};
            *out = &stories[i];
            break;
        }
    }
    return status;
}

/* Whether a revision that is older than the present hit is a hit, too. The step's hits tell as far as they reach. */
static struct status find_older_hit(const struct message_finder *finder,
                                    const struct codec_list *list, struct record_position at,
                                    bool *out)
{
    const struct hit *hits = list->items;
    const struct hit *found =
        bsearch(&(struct hit){.at = at}, hits, list->count, sizeof *hits, compare_positions);
    if (record_position_is_before(at, hits[list->count - 1].at) ||
        (found != NULL && found->record == NULL)) {
        return search_hits_has(finder->store, finder->plan, at.sequence, out);
    }
    *out = found != NULL;
    return OK;
}

/* The story's place is its oldest revision. Move it to the oldest hit, even if that lies before the plan's period: a
 * message belongs to the time of its start. */
static struct status find_place(const struct message_finder *finder, const struct codec_list *hits,
                                const struct hit *hit, struct codec_list revisions,
                                struct arena *arena, struct message_story *story)
{
    struct record_view *views = revisions.items;
    struct codec_list list;
    struct status status = OK;
    for (size_t i = 0; i < revisions.count && !failed(status); i++) {
        const struct record_position at = {views[i].observed_at_ms, views[i].sequence};
        views[i].fits = at.sequence == hit->at.sequence;
        if (record_position_is_before(at, hit->at)) {
            status = find_older_hit(finder, hits, at, &views[i].fits);
        }
        if (views[i].fits && at.sequence == story->place) {
            return status;
        }
    }
    if (!failed(status)) {
        status = message_stories_group(&revisions, arena, &list);
    }
    if (!failed(status)) {
        *story = *(const struct message_story *)list.items;
    }
    return status;
}

/* Without this, a message would be merged once for each of its revisions. */
static void pass_other_revisions(const struct codec_list *hits, struct codec_list revisions,
                                 uint64_t place)
{
    const struct record_view *views = revisions.items;
    for (size_t i = 0; i < revisions.count; i++) {
        const struct hit key = {.at = {views[i].observed_at_ms, views[i].sequence}};
        struct hit *found = bsearch(&key, hits->items, hits->count, sizeof key, compare_positions);
        if (found != NULL && views[i].sequence != place) {
            found->is_passed = true;
        }
    }
    /* Those below the revisions that were read are no place either. */
    for (size_t i = 0; revisions.count == STORY_REVISIONS_MAX && i < hits->count; i++) {
        struct hit *hit = (struct hit *)hits->items + i;
        const struct record_view *record = hit->record;
        hit->is_passed |= record != NULL && record->revision < views->revision &&
                          record->kind == views->kind && slice_equal(record->id, views->id) &&
                          slice_equal(record->serial, views->serial);
    }
}

static bool is_delegated(const struct message_finder *finder, const struct message_story *story)
{
    return archive_reach_is_delegated(finder->reach, story->newest.kind == RECORD_WEB,
                                      message_arrival_ms(&story->whole));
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

/* Whether the record has a key that says all of one of the term's choices. */
static struct status find_key(struct store *store, const struct search_term *term,
                              const struct record_view *record, bool has_revisions,
                              struct arena *arena, bool *out)
{
    struct status status = OK;
    *out = false;
    for (size_t i = 0; i < term->count && !*out && !failed(status); i++) {
        const struct search_choice *choice = &term->choices[i];
        const struct record_query asked = search_choice_query(choice, arena);
        if (!search_choice_is_key(choice) ||
            search_match_is_outdated(store_key_level(store), &asked, 0) ||
            (has_revisions && key_row_get(choice->kind)->may_change)) {
            continue;
        }
        const struct record_query key = {.keys = {asked.keys[0]}, .key_count = 1};
        const struct story_query query = {.kind = record->kind,
                                          .serial = record->serial,
                                          .id = record->id,
                                          .from_revision = record->revision,
                                          .fits = &key,
                                          .time_ms = record->observed_at_ms};
        struct codec_list found = {0};
        status = store_story(store, arena, &query, 1, &found);
        *out = found.count > 0 && ((const struct record_view *)found.items)->fits;
    }
    return status;
}

/* A key counts, as it does in a report, even if an earlier release has not stored the field that gave it. */
static struct status compare(const struct message_finder *finder, const struct record_view *record,
                             const struct message_story *story, struct arena *arena, bool *out)
{
    const struct search_plan *plan = finder->plan;
    struct search_terms rest = plan->terms;
    struct status status = OK;
    *out = search_plan_admits_appliance(plan, &story->whole);
    if (!*out || search_terms_match(&plan->terms, &story->whole)) {
        return OK;
    }
    rest.count = 0;
    for (size_t i = 0; i < plan->terms.count && *out && !failed(status); i++) {
        const struct search_term *term = &plan->terms.items[i];
        if (term->excludes || search_term_matches(term, &story->whole)) {
            rest.items[rest.count++] = *term;
        } else {
            status = find_key(finder->store, term, record, story->revision_count > 1, arena, out);
        }
    }
    *out = *out && rest.count < plan->terms.count && search_terms_match(&rest, &story->whole);
    return status;
}

/* With `last_revision`: whether no hit of the message was stored later. A later record has the keys of the whole
 * message, and so is a hit whenever the message matches, unless it is an interim record. */
static struct status check_last(const struct message_finder *finder,
                                const struct record_view *record, struct codec_list revisions,
                                bool *is_last)
{
    const struct record_view *views = revisions.items;
    struct status status = OK;
    if (!finder->last_revision) {
        return OK;
    }
    *is_last = !record->is_out_of_order;
    for (size_t i = revisions.count; *is_last && !failed(status) && i-- > 0;) {
        bool is_hit = views[i].sequence > record->sequence && !views[i].is_out_of_order;
        if (is_hit && views[i].interim != 0) {
            status = search_hits_has(finder->store, finder->plan, views[i].sequence, &is_hit);
        }
        *is_last = !is_hit;
    }
    return status;
}

/* Visit the message of one of the step's hits if this is its place. */
static struct status consider(struct message_finder *finder, const struct codec_list *hits,
                              const struct hit *hit, struct arena *arena, bool *visited)
{
    struct codec_list revisions = {0};
    struct message_story *story = NULL;
    bool matches = false;
    bool is_archived = false;
    struct status status = read_story(finder->store, hit->record, arena, &revisions, &story);
    if (story == NULL) {
        /* The record has just been deleted, and its document was not asked for. */
        if (hit->at.time_ms < finder->cut_ms &&
            !archive_reach_is_delegated(finder->reach, hit->record->kind == RECORD_WEB,
                                        hit->at.time_ms)) {
            finder->reach->has_moved = true;
        }
        return status;
    }
    finder->revision_count += story->revision_count;
    if (finder->each_revision) {
        bool is_last = true;
        status = check_last(finder, hit->record, revisions, &is_last);
        if (!is_last) {
            return status;
        }
        story->place = hit->at.sequence;
        story->newest = *hit->record;
    } else {
        status = find_place(finder, hits, hit, revisions, arena, story);
        pass_other_revisions(hits, revisions, story->place);
    }
    if (!failed(status) && story->place == hit->at.sequence) {
        status = compare(finder, hit->record, story, arena, &matches);
    }
    if (failed(status) || !matches) {
        return status;
    }
    status = find_archived(finder, story, &is_archived);
    return failed(status) || is_archived ? status : visit_unless_repeated(finder, story, visited);
}

/* ---- The cluster's hits ---- */

/* At one position, the record comes before the documents. */
static int compare_hits(const void *left, const void *right)
{
    const struct hit *l = left;
    const struct hit *r = right;
    const int order = compare_positions(l, r);
    return order != 0 ? order : (l->record == NULL) - (r->record == NULL);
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

/* `*next` gets the position after which the cluster would continue. */
static struct status find_hits(const struct message_finder *finder, size_t count_max,
                               struct arena *arena, struct codec_list *out,
                               struct record_position *next)
{
    struct search_plan plan = *finder->plan;
    const struct hit_query query = {finder->store,          &plan,     finder->each_revision,
                                    finder->after_sequence, count_max, finder->end_at_ms};
    struct codec_list found;
    if (!is_past_cut(finder)) {
        plan.period = period_from(plan.period, finder->cut_ms);
    }
    *next = finder->position;
    const struct status status = search_hits_find(&query, arena, &found, next);
    struct hit *hits = arena_alloc(arena, found.count, sizeof *hits);
    for (size_t i = 0; i < found.count; i++) {
        const struct record_view *record = (const struct record_view *)found.items + i;
        const uint64_t time_ms = finder->each_revision ? 0 : record->observed_at_ms;
        hits[i] = (struct hit){.at = {time_ms, record->sequence}, .record = record};
    }
    *out = (struct codec_list){hits, found.count};
    return status;
}

/* On a slow disk the time is over first: a short page in time is better than none. */
bool message_finder_is_spent(const struct message_finder *finder)
{
    return (finder->revision_max > 0 && finder->revision_count >= finder->revision_max) ||
           clock_monotonic_ms() >= finder->end_at_ms;
}

/* Consider the hits of one position, from `*index` on, and move past them. A document
 * of an adopted archive can have the position of another message. */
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
        } else if (!hits[*index].is_passed) {
            struct arena arena = {0};
            status = consider(finder, list, &hits[*index], &arena, &visited);
            arena_release(&arena);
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

/* Merge documents into the cluster's hits. After a failure both stay as they are. */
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
        hits[list->count + i] =
            (struct hit){.at = documents[i].position, .document = &documents[i]};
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

/* A walk that may read 32 revisions does not fetch 250 records. */
static size_t next_step_count(const struct message_finder *finder)
{
    const size_t left = number_minus(finder->revision_max, finder->revision_count);
    return finder->revision_max == 0
               ? RUN_STEP_COUNT
               : number_max(RUN_FIRST_COUNT, number_min(left, RUN_STEP_COUNT));
}

struct status message_finder_run(struct message_finder *finder, bool *is_complete)
{
    struct status status;
    size_t found_count = 0;
    size_t count = RUN_FIRST_COUNT;
    finder->cut_ms = archive_reach_cut_ms(finder->reach, search_archive_scope(finder->plan));
    do {
        count = is_past_cut(finder) ? RUN_ARCHIVE_COUNT : count;
        status = message_finder_step(finder, count, &found_count);
        count = next_step_count(finder);
        *is_complete = !failed(status) && !finder->is_full && finder->position.sequence == 0;
    } while (!failed(status) && !*is_complete && !finder->is_full &&
             !message_finder_is_spent(finder));
    return status;
}
