/*
 * From the selected records to whole messages, and their figures.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "undo_choice.h"

#include <sys/param.h>

#include "base/clock.h"
#include "base/units.h"
#include "merge/message_story.h"
#include "protocol/record_verdict.h"
#include "store/retention_view.h"

/* Records of one step, after which it takes no further message: a few ms of apply. */
#define BATCH_COUNT 2000U

/* A log that is pushed daily is a day late, and a wrong zone adds up to another. */
#define LIVE_MS (2 * DAY_MS)

/* Few messages have more revisions, and a whole page is costly to clear. */
#define REVISIONS_USUAL 8U

_Static_assert(BATCH_COUNT + STORE_PAGE_MAX <= DELETION_RECORDS_MAX_COUNT, "the last message fits");

/* ---- Selecting ---- */

/* The spans of a log's appliances overlap. All records among their sequences are the import's, so they are joined. */
static void join_spans(union list_of_import_span *list)
{
    struct import_span *spans = list->items;
    size_t count = 0;
    for (size_t i = 0; i < list->count; i++) {
        if (count > 0 && spans[i].first_sequence <= spans[count - 1].last_sequence) {
            spans[count - 1].last_sequence =
                MAX(spans[count - 1].last_sequence, spans[i].last_sequence);
        } else {
            spans[count++] = spans[i];
        }
    }
    list->count = count;
}

/* The first span that ends at or after this sequence; NULL if there is none. */
static const struct import_span *find_span(const struct undo_choice *choice, uint64_t sequence)
{
    const struct import_span *spans = choice->spans.items;
    size_t low = 0;
    size_t high = choice->spans.count;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (spans[middle].last_sequence < sequence) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low < choice->spans.count ? &spans[low] : NULL;
}

/* Of a record of the right appliance. */
static bool is_selected(const struct undo_choice *choice, const struct record_view *record)
{
    const struct rpc_undo *asked = &choice->asked;
    if (record->sequence > asked->through || record->stored_at_ms < asked->since_ms ||
        record->stored_at_ms > asked->until_ms) {
        return false;
    }
    if (asked->id.size > 0) {
        const struct import_span *span = find_span(choice, record->sequence);
        return span != NULL && span->first_sequence <= record->sequence;
    }
    return asked->live || record->observed_at_ms + LIVE_MS < record->stored_at_ms ||
           record->observed_at_ms > record->stored_at_ms + LIVE_MS;
}

/* ---- One message ---- */

static bool has_sequence(const struct record_view *views, size_t count, uint64_t sequence)
{
    while (count > 0 && views[count - 1].sequence != sequence) {
        count--;
    }
    return count > 0;
}

/* The records of this record's message, as struct record_view. A MID may stand for several, as in two years. */
static struct status read_message(struct store *store, struct arena *arena,
                                  struct record_view *record, struct codec_list *out)
{
    const struct story_query query = {.kind = record->kind,
                                      .serial = record->serial,
                                      .id = record->id,
                                      .time_ms = record->observed_at_ms};
    struct codec_list revisions = {0};
    struct codec_list stories = {0};
    *out = (struct codec_list){record, 1};
    if (record->kind == RECORD_WEB) {
        return OK;
    }
    struct status status = store_story(store, arena, &query, REVISIONS_USUAL, &revisions);
    if (!failed(status) && revisions.count == REVISIONS_USUAL) {
        status = store_story(store, arena, &query, STORE_PAGE_MAX, &revisions);
    }
    if (!failed(status) && revisions.count > 1) {
        status = message_stories_group(&revisions, arena, &stories);
    }
    struct record_view *views = revisions.items;
    for (size_t i = 0; !failed(status) && i < stories.count; i++) {
        const size_t count = ((const struct message_story *)stories.items)[i].revision_count;
        if (has_sequence(views, count, record->sequence)) {
            *out = (struct codec_list){views, count};
        }
        views += count;
    }
    return status;
}

static bool is_scan(struct arena *arena, const struct record_view *view)
{
    struct message_record record;
    return !failed(codec_decode(&message_record_codec, CODEC_SHORT, view->body, arena, &record)) &&
           record.supplement;
}

static const struct record_view *find_origin(struct arena *arena, struct codec_list revisions)
{
    const struct record_view *views = revisions.items;
    const struct record_view *origin = views;
    bool has_only_scans = revisions.count > 1 && is_scan(arena, origin);
    for (size_t i = 1; i < revisions.count; i++) {
        const bool scans = is_scan(arena, &views[i]);
        if (scans == has_only_scans ? views[i].sequence < origin->sequence : has_only_scans) {
            origin = &views[i];
            has_only_scans = scans;
        }
    }
    return origin;
}

static void list_message(struct undo_choice *choice, struct codec_list revisions)
{
    const struct record_view *views = revisions.items;
    struct record_view *copies = arena_alloc(choice->arena, revisions.count, sizeof *copies);
    for (size_t i = 0; i < revisions.count; i++) {
        copies[i] = views[i];
        copies[i].serial = arena_copy(choice->arena, views[i].serial);
        copies[i].id = arena_copy(choice->arena, views[i].id);
        copies[i].body = (struct slice){0};
        buffer_append(&choice->records, &(struct deleted_record){views[i].sequence},
                      sizeof(struct deleted_record));
    }
    revisions.items = copies;
    buffer_append(&choice->messages, &revisions, sizeof revisions);
}

static bool was_sent(const struct record_view *view)
{
    struct arena arena = {0};
    struct message_record record;
    const bool is_sent =
        view->fate == RECORD_DELIVERED ||
        (view->fate == RECORD_SCREENED &&
         !failed(codec_decode(&message_record_codec, CODEC_SHORT, view->body, &arena, &record)) &&
         record_is_or_was_threat(&record));
    arena_release(&arena);
    return is_sent;
}

static void take_message(struct undo_choice *choice, const struct record_view *origin,
                         struct codec_list revisions)
{
    const struct record_view *views = revisions.items;
    struct rpc_undone *figures = &choice->figures;
    for (size_t i = 0; i < revisions.count; i++) {
        if (views[i].fate == RECORD_DEAD) {
            figures->dead_lettered += revisions.count;
            return;
        }
    }
    if (figures->records == 0 || origin->observed_at_ms < figures->oldest_ms) {
        figures->oldest_ms = origin->observed_at_ms;
    }
    figures->newest_ms = MAX(figures->newest_ms, origin->observed_at_ms);
    figures->requests += origin->kind == RECORD_WEB;
    figures->messages += origin->kind != RECORD_WEB;
    figures->records += revisions.count;
    for (size_t i = 0; i < revisions.count; i++) {
        figures->added += !is_selected(choice, &views[i]);
        figures->exported += was_sent(&views[i]);
        choice->last_sequence = MAX(choice->last_sequence, views[i].sequence);
    }
    if (!choice->asked.trial) {
        list_message(choice, revisions);
    }
}

static struct status consider(struct undo_choice *choice, struct record_view *record)
{
    if (!is_selected(choice, record)) {
        choice->figures.live++;
        return OK;
    }
    struct arena arena = {0};
    struct codec_list revisions;
    const struct status status = read_message(choice->store, &arena, record, &revisions);
    const struct record_view *origin = find_origin(&arena, revisions);
    if (origin->sequence == record->sequence) {
        take_message(choice, origin, revisions);
    } else if (!is_selected(choice, origin)) {
        choice->figures.merged++;
    }
    arena_release(&arena);
    return status;
}

/* ---- One step ---- */

static bool is_full(const struct undo_choice *choice)
{
    return choice->records.size >= BATCH_COUNT * sizeof(struct deleted_record);
}

/* Moves `*after` on. */
static struct status read_some(struct undo_choice *choice, uint64_t *after)
{
    const struct rpc_undo *asked = &choice->asked;
    struct stored_query query = {asked->serial, asked->since_ms, asked->until_ms, asked->through};
    if (asked->id.size > 0) {
        const struct import_span *span = find_span(choice, *after + 1);
        if (span == NULL) {
            *after = asked->through;
            return OK;
        }
        *after = MAX(*after, span->first_sequence - 1);
        query.last_sequence = MIN(asked->through, span->last_sequence);
    }
    struct arena arena = {0};
    struct codec_list page = {0};
    struct status status = store_stored(choice->store, &arena, &query, after, &page);
    struct record_view *records = page.items;
    for (size_t i = 0; i < page.count && !failed(status); i++) {
        status = consider(choice, &records[i]);
        if (is_full(choice) || clock_monotonic_ms() >= choice->end_at_ms) {
            *after = records[i].sequence;
            break;
        }
    }
    arena_release(&arena);
    return status;
}

struct status undo_choose(struct undo_choice *choice)
{
    uint64_t after = MIN(choice->asked.after, choice->asked.through);
    struct status status;
    if (choice->asked.until_ms == 0) {
        choice->asked.until_ms = UINT64_MAX;
    }
    join_spans(&choice->spans);
    do {
        status = read_some(choice, &after);
    } while (!failed(status) && after < choice->asked.through && !is_full(choice) &&
             clock_monotonic_ms() < choice->end_at_ms);
    choice->figures.through = choice->asked.through;
    choice->figures.next = after < choice->asked.through ? after : 0;
    return status;
}
