/*
 * Finding the records of the overlap.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "archive_overlap.h"

#define PAGE_COUNT 100U

/* Pages of one walk through the store: as many records as a batch of the archiver has. */
#define PAGES_MAX 20U

static bool is_taken(const struct archive_overlap *overlap, uint64_t sequence)
{
    const uint64_t *taken = overlap->taken.items;
    for (size_t i = 0; i < overlap->taken.count; i++) {
        if (taken[i] == sequence) {
            return true;
        }
    }
    return false;
}

static void take_page(struct archive_overlap *overlap, const struct codec_list *page,
                      bool takes_web, struct codec_list *out)
{
    const struct record_view *records = page->items;
    for (size_t i = 0; i < page->count && overlap->taken.count < ARCHIVE_OVERLAP_MAX; i++) {
        if ((takes_web || records[i].kind != RECORD_WEB) &&
            !is_taken(overlap, records[i].sequence)) {
            ((uint64_t *)overlap->taken.items)[overlap->taken.count++] = records[i].sequence;
            ((struct record_view *)out->items)[out->count++] = records[i];
        }
    }
}

struct status archive_overlap_take(struct archive_overlap *overlap,
                                   const struct record_query *query, bool takes_web,
                                   struct arena *arena, struct codec_list *out)
{
    if (overlap->taken.items == NULL) {
        overlap->taken.items = arena_alloc(overlap->arena, ARCHIVE_OVERLAP_MAX, sizeof(uint64_t));
    }
    *out = (struct codec_list){
        .items = arena_alloc(arena, ARCHIVE_OVERLAP_MAX, sizeof(struct record_view))};
    if (overlap->taken.items == NULL || out->items == NULL) {
        return fail(STATUS_NO_MEMORY, "read records");
    }
    struct record_position position = {0};
    for (size_t i = 0; i < PAGES_MAX && overlap->taken.count < ARCHIVE_OVERLAP_MAX; i++) {
        struct codec_list page = {0};
        const struct status status =
            store_find_newest(overlap->store, arena, query, PAGE_COUNT, &page, &position);
        if (failed(status)) {
            return status;
        }
        take_page(overlap, &page, takes_web, out);
        if (position.sequence == 0) {
            break;
        }
    }
    return OK;
}

/* ---- Records that the archive has not got yet ---- */

/* Those that may belong to a message before the cut. */
struct waiting {
    struct arena arena;
    uint64_t mark;
    uint64_t complete_from_ms;
    struct archive_named named[ARCHIVE_OVERLAP_MAX];
    uint64_t sequences[ARCHIVE_OVERLAP_MAX];
    size_t count;
    uint64_t last_sequence;
    bool is_all;
};

static struct status add_waiting(struct waiting *waiting, const struct record_view *record)
{
    struct message_record message = {0};
    const struct status status = record->kind != RECORD_MESSAGE
                                     ? OK
                                     : codec_decode(&message_record_codec, CODEC_SHORT,
                                                    record->body, &waiting->arena, &message);
    if (!failed(status) && archive_may_have_more(&message, waiting->complete_from_ms)) {
        waiting->named[waiting->count] =
            (struct archive_named){.serial = record->serial, .id = record->id};
        waiting->sequences[waiting->count++] = record->sequence;
    }
    return status;
}

static struct status read_waiting(struct store *store, struct waiting *waiting)
{
    struct record_query query = {0};
    struct status status = OK;
    for (size_t page = 0; page < PAGES_MAX && !failed(status) && !waiting->is_all &&
                          waiting->count + PAGE_COUNT <= ARCHIVE_OVERLAP_MAX;
         page++) {
        struct codec_list found = {0};
        status =
            store_find(store, &waiting->arena, &query, PAGE_COUNT, &found, &query.before_sequence);
        const struct record_view *records = found.items;
        if (!failed(status) && found.count > 0 && waiting->last_sequence == 0) {
            waiting->last_sequence = records->sequence;
        }
        for (size_t i = 0; !failed(status) && i < found.count; i++) {
            status = records[i].sequence > waiting->mark ? add_waiting(waiting, &records[i]) : OK;
        }
        waiting->is_all = query.before_sequence <= waiting->mark + 1;
    }
    return status;
}

static struct status list_changes(struct archive_overlap *overlap, struct archive_link *link,
                                  struct waiting *waiting)
{
    struct archive_named *asked[ARCHIVE_OVERLAP_MAX] = {0};
    for (size_t i = 0; i < waiting->count; i++) {
        asked[i] = &waiting->named[i];
    }
    const struct status status =
        archive_query_complete(link, asked, waiting->count, &waiting->arena);
    size_t count = 0;
    for (size_t i = 0; i < waiting->count; i++) {
        count += waiting->named[i].revisions.count;
    }
    struct record_position *changes = arena_alloc(overlap->arena, count, sizeof *changes);
    if (changes == NULL) {
        return fail(STATUS_NO_MEMORY, "read documents");
    }
    overlap->changes = (struct codec_list){.items = changes, .count = count};
    for (size_t i = 0; i < waiting->count; i++) {
        const struct record_view *revisions = waiting->named[i].revisions.items;
        for (size_t at = 0; at < waiting->named[i].revisions.count; at++) {
            *changes++ =
                (struct record_position){revisions[at].observed_at_ms, waiting->sequences[i]};
        }
    }
    return status;
}

struct status archive_overlap_find_changes(struct archive_overlap *overlap,
                                           struct archive_link *link, uint64_t mark,
                                           uint64_t complete_from_ms)
{
    if (overlap->has_changes) {
        return OK;
    }
    overlap->has_changes = true;
    struct waiting waiting = {.mark = mark, .complete_from_ms = complete_from_ms};
    struct status status = read_waiting(overlap->store, &waiting);
    if (!failed(status) && waiting.is_all) {
        status = list_changes(overlap, link, &waiting);
    } else {
        overlap->unread_sequence = waiting.last_sequence;
    }
    arena_release(&waiting.arena);
    return status;
}

uint64_t archive_overlap_awaited(const struct archive_overlap *overlap, struct period period)
{
    const struct record_position *changes = overlap->changes.items;
    uint64_t sequence = overlap->unread_sequence;
    for (size_t i = 0; i < overlap->changes.count; i++) {
        if (period_has(period, changes[i].time_ms) && changes[i].sequence > sequence) {
            sequence = changes[i].sequence;
        }
    }
    return sequence;
}
