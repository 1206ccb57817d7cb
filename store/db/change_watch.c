/*
 * Watching which keys the write transaction changes.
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

void change_watch_note(struct change_watch *first, uint64_t txn_id, unsigned table,
                       struct slice key)
{
    const struct note note = {.txn_id = txn_id, .table = table, .key_size = (uint32_t)key.size};
    for (struct change_watch *watch = first; watch != NULL; watch = watch->next) {
        (void)pthread_mutex_lock(&watch->lock);
        if (watch->has_overflowed || watch->noted.size > CHANGE_WATCH_SIZE_MAX ||
            !buffer_try_append(&watch->noted, &note, sizeof note) ||
            !buffer_try_append(&watch->noted, key.data, key.size)) {
            watch->has_overflowed = true;
            buffer_release(&watch->noted);
        }
        (void)pthread_mutex_unlock(&watch->lock);
    }
}

/* The notes are copied outside the lock, which the writer waits for. */
static bool take_over(struct change_watch *watch)
{
    (void)pthread_mutex_lock(&watch->lock);
    struct buffer noted = watch->noted;
    bool is_whole = !watch->has_overflowed;
    watch->noted = (struct buffer){0};
    (void)pthread_mutex_unlock(&watch->lock);
    if (is_whole && !buffer_try_append(&watch->taken, noted.data, noted.size)) {
        (void)pthread_mutex_lock(&watch->lock);
        watch->has_overflowed = true;
        (void)pthread_mutex_unlock(&watch->lock);
        is_whole = false;
    }
    buffer_release(&noted);
    return is_whole;
}

bool change_watch_take(struct change_watch *watch, uint64_t txn_id, change_watch_visit visit,
                       void *context)
{
    if (!take_over(watch)) {
        return false;
    }
    size_t at = 0;
    while (at < watch->taken.size) {
        struct note note;
        memcpy(&note, watch->taken.data + at, sizeof note);
        if (note.txn_id > txn_id) {
            break;
        }
        at += sizeof note;
        visit(context, note.table, (struct slice){watch->taken.data + at, note.key_size});
        at += note.key_size;
    }
    if (at > 0) {
        buffer_consume(&watch->taken, at);
    }
    return true;
}

void change_watch_release(struct change_watch *watch)
{
    buffer_release(&watch->noted);
    buffer_release(&watch->taken);
    (void)pthread_mutex_destroy(&watch->lock);
}
