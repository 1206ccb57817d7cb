/*
 * Watching which ranges of keys the write transaction changes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "change_watch.h"

#include <string.h>

/* The key follows its note. */
struct note {
    uint64_t txn_id;
    uint32_t table;
    uint32_t key_size;
};

/* A range as the watch keeps it. Its key lies in the watch's `keys`. */
struct range {
    size_t key_offset;
    uint16_t key_size;
    uint8_t table;
    bool is_stale;
};

/* ---- Ranges ---- */

static size_t count_ranges(const struct change_watch *watch)
{
    return watch->ranges.size / sizeof(struct range);
}

static struct range *range_at(const struct change_watch *watch, size_t index)
{
    return (struct range *)(void *)watch->ranges.data + index;
}

static struct range *last_range(const struct change_watch *watch)
{
    return range_at(watch, count_ranges(watch) - 1);
}

static struct status add_range(struct change_watch *watch, unsigned table, struct slice after)
{
    const struct range range = {
        .key_offset = watch->keys.size, .key_size = (uint16_t)after.size, .table = (uint8_t)table};
    if (!buffer_try_append(&watch->keys, after.data, after.size) ||
        !buffer_try_append(&watch->ranges, &range, sizeof range)) {
        return fail(STATUS_NO_MEMORY, "list the pieces");
    }
    return OK;
}

struct watched_range change_watch_get_range(const struct change_watch *watch, size_t index)
{
    const struct range *range = range_at(watch, index);
    const char *key = range->key_size == 0 ? "" : watch->keys.data + range->key_offset;
    return (struct watched_range){range->table, {key, range->key_size}, range->is_stale};
}

int watched_range_compare(struct watched_range range, unsigned table, struct slice key)
{
    if (range.table != table) {
        return range.table < table ? -1 : 1;
    }
    return slice_compare(range.after, key);
}

/* A key belongs to the last range that begins before it. */
static struct range *range_of(const struct change_watch *watch, unsigned table, struct slice key)
{
    size_t low = 1;
    size_t high = count_ranges(watch);
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (watched_range_compare(change_watch_get_range(watch, middle), table, key) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return range_at(watch, low - 1);
}

/* Mark the ranges that the transactions up to `txn_id` have changed, and forget their notes. */
static void mark_stale(struct change_watch *watch, uint64_t txn_id)
{
    size_t at = 0;
    while (at < watch->notes.size) {
        struct note note;
        memcpy(&note, watch->notes.data + at, sizeof note);
        if (note.txn_id > txn_id) {
            break;
        }
        at += sizeof note;
        const struct slice key = {watch->notes.data + at, note.key_size};
        range_of(watch, note.table, key)->is_stale = true;
        at += note.key_size;
    }
    if (at > 0) {
        buffer_consume(&watch->notes, at);
    }
}

/* ---- The writer ---- */

static void add_note(struct change_watch *watch, const struct note *note, struct slice key)
{
    if (watch->notes.size >= CHANGE_WATCH_NOTES_SIZE) {
        mark_stale(watch, note->txn_id - 1);
    }
    if (!buffer_try_reserve(&watch->notes, sizeof *note + key.size)) {
        watch->has_lost_notes = true;
        return;
    }
    buffer_append(&watch->notes, note, sizeof *note);
    buffer_append(&watch->notes, key.data, key.size);
}

void change_watch_note(struct change_watch *first, uint64_t txn_id, unsigned table,
                       struct slice key)
{
    const struct note note = {.txn_id = txn_id, .table = table, .key_size = (uint32_t)key.size};
    for (struct change_watch *watch = first; watch != NULL; watch = watch->next) {
        (void)pthread_mutex_lock(&watch->lock);
        if (!watch->has_ended) {
            add_note(watch, &note, key);
        }
        (void)pthread_mutex_unlock(&watch->lock);
    }
}

/* ---- The reader ---- */

/* Only committed changes have marked the rest, and the next transaction sees those. */
void change_watch_begin_range(struct change_watch *watch)
{
    (void)pthread_mutex_lock(&watch->lock);
    last_range(watch)->is_stale = false;
    (void)pthread_mutex_unlock(&watch->lock);
}

/* A mark that the writer has made during the reading stays, because the reader may not have seen that change. */
struct status change_watch_end_range(struct change_watch *watch, uint64_t txn_id, unsigned table,
                                     struct slice after)
{
    (void)pthread_mutex_lock(&watch->lock);
    const bool is_stale = last_range(watch)->is_stale;
    mark_stale(watch, txn_id);
    last_range(watch)->is_stale = is_stale;
    const struct status status = add_range(watch, table, after);
    (void)pthread_mutex_unlock(&watch->lock);
    return status;
}

struct status change_watch_end(struct change_watch *watch, uint64_t txn_id)
{
    (void)pthread_mutex_lock(&watch->lock);
    mark_stale(watch, txn_id);
    buffer_release(&watch->notes);
    watch->has_ended = true;
    (void)pthread_mutex_unlock(&watch->lock);
    return watch->has_lost_notes ? fail(STATUS_NO_MEMORY, "note the changed keys") : OK;
}

struct status change_watch_init(struct change_watch *watch)
{
    *watch = (struct change_watch){0};
    if (pthread_mutex_init(&watch->lock, NULL) != 0) {
        return fail(STATUS_NO_MEMORY, "watch the store");
    }
    const struct status status = add_range(watch, 0, slice_of(""));
    if (failed(status)) {
        change_watch_release(watch);
    }
    return status;
}

void change_watch_release(struct change_watch *watch)
{
    buffer_release(&watch->notes);
    buffer_release(&watch->ranges);
    buffer_release(&watch->keys);
    (void)pthread_mutex_destroy(&watch->lock);
}
