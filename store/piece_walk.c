/*
 * Cutting a store into pieces while the store changes. store/piece.h tells the steps.
 *
 *     FIRST_PASS --piece_walk_settle()--> RECUTTING --the transaction ends--> SECOND_PASS
 *
 * The walk remembers where each piece of the first pass begins. Each time that it begins a read transaction, it marks as
 * stale the pieces in whose ranges that transaction sees a change. A change beyond the last piece needs no mark, because
 * the walk has yet to read there. So in the settling transaction, a piece that is not stale is exactly what cutting at
 * its place would give.
 *
 * A damaged page can hide rows without any read failing. So the walk adds up the rows of the pieces that it lists, and
 * compares them with LMDB's counts in the settling transaction. It also checks that no row lies in a free page.
 *
 * No lock keeps the data file in place: the store refuses to exchange the file while it has a watch.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/disk_room.h"
#include "base/fault.h"
#include "base/file.h"
#include "db/change_watch.h"
#include "piece_format.h"
#include "store_state.h"

#define SPOOL_NAME "the changed pieces"

enum walk_state {
    WALK_FIRST_PASS,
    WALK_RECUTTING,
    WALK_SECOND_PASS,
};

/* A piece of the first pass. Its number is its index. */
struct cut {
    size_t key_offset;
    uint32_t row_count;
    uint16_t key_size;
    uint8_t table;
    bool is_stale;
};

struct piece_walk {
    struct store *store;
    enum walk_state state;
    struct change_watch watch;
    struct txn txn;
    struct free_pages free_pages;
    struct piece_place place;
    struct buffer piece;

    /* struct cut, and the keys that they point to. */
    struct buffer cuts;
    struct buffer keys;
    bool is_all_stale;

    /* While recutting: the first cut that does not lie before `place`. */
    size_t next_cut;
    /* The pieces of the second pass, each behind its size as a uint32_t; -1 while there are none. */
    int spool;
    uint64_t spool_size;
    uint64_t spool_offset;
    uint64_t spooled_count;

    /* uint64_t, for `list`. */
    struct buffer numbers;
    struct piece_list list;
    /* The rows of the listed pieces. */
    uint64_t row_counts[TABLE_COUNT];

    uint64_t done_size;
    /* An estimate of the bytes that the first pass has yet to give of each table. */
    uint64_t left_sizes[TABLE_COUNT];
};

/* ---- The pieces of the first pass ---- */

static size_t count_cuts(const struct piece_walk *walk)
{
    return walk->cuts.size / sizeof(struct cut);
}

static struct cut *get_cut(const struct piece_walk *walk, size_t index)
{
    return (struct cut *)(void *)walk->cuts.data + index;
}

static struct slice get_key(const struct piece_walk *walk, const struct cut *cut)
{
    return cut->key_size == 0 ? slice_of("")
                              : (struct slice){walk->keys.data + cut->key_offset, cut->key_size};
}

/* As memcmp(): the place at which a piece begins, against a table and a key. */
static int compare_cut(const struct piece_walk *walk, size_t index, unsigned table,
                       struct slice key)
{
    const struct cut *cut = get_cut(walk, index);
    if (cut->table != table) {
        return cut->table < table ? -1 : 1;
    }
    return slice_compare(get_key(walk, cut), key);
}

static void mark_stale(void *context, unsigned table, struct slice key)
{
    const struct piece_walk *walk = context;
    const struct piece_place *place = &walk->place;
    if (table > place->table ||
        (table == place->table && slice_compare(key, piece_place_key(place)) > 0)) {
        return;
    }
    size_t low = 0;
    size_t high = count_cuts(walk);
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (compare_cut(walk, middle, table, key) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    if (low > 0) {
        get_cut(walk, low - 1)->is_stale = true;
    }
}

static void begin_reading(struct piece_walk *walk)
{
    struct txn *txn = &walk->txn;
    *txn = (struct txn){.tables = walk->store->tables};
    const int rv = mdb_txn_begin(walk->store->env, NULL, MDB_RDONLY, &txn->mdb);
    if (rv != MDB_SUCCESS) {
        txn->mdb = NULL;
        txn->status = status_of_lmdb(rv, "begin to read");
    } else if (!change_watch_take(&walk->watch, mdb_txn_id(txn->mdb), mark_stale, walk)) {
        walk->is_all_stale = true;
    }
    free_pages_read(&walk->free_pages, txn);
}

static struct status cut_first(struct piece_walk *walk, struct slice *out)
{
    const unsigned table = walk->place.table;
    if (table == TABLE_COUNT) {
        return fail(STATUS_NOT_FOUND, "the first pass is over");
    }
    struct cut cut = {.key_offset = walk->keys.size,
                      .key_size = (uint16_t)walk->place.key_size,
                      .table = (uint8_t)table};
    begin_reading(walk);
    const bool has_key = buffer_try_append(&walk->keys, walk->place.key, cut.key_size);
    cut.row_count = piece_cut(&walk->txn, &walk->free_pages, &walk->place, &walk->piece);
    if (!has_key || !buffer_try_append(&walk->cuts, &cut, sizeof cut)) {
        txn_fail(&walk->txn, fail(STATUS_NO_MEMORY, "list the pieces"));
    }
    txn_abort(&walk->txn);
    uint64_t *left_size = &walk->left_sizes[table];
    const bool has_more = walk->place.table == table && *left_size > walk->piece.size;
    *left_size = has_more ? *left_size - walk->piece.size : 0;
    *out = buffer_slice(&walk->piece);
    return walk->txn.status;
}

/* ---- Cutting again what has changed ---- */

static struct status list_piece(struct piece_walk *walk, uint64_t number)
{
    return buffer_try_append(&walk->numbers, &number, sizeof number)
               ? OK
               : fail(STATUS_NO_MEMORY, "list the pieces");
}

/* Whether the piece that begins at the walk's place is one of the first pass that has not changed. */
static bool is_at_fresh_cut(struct piece_walk *walk)
{
    for (; walk->next_cut < count_cuts(walk); walk->next_cut++) {
        const int order =
            compare_cut(walk, walk->next_cut, walk->place.table, piece_place_key(&walk->place));
        if (order >= 0) {
            return order == 0 && !walk->is_all_stale && !get_cut(walk, walk->next_cut)->is_stale;
        }
    }
    return false;
}

static struct status keep_cut(struct piece_walk *walk)
{
    const size_t number = walk->next_cut++;
    walk->row_counts[walk->place.table] += get_cut(walk, number)->row_count;
    walk->place.table = TABLE_COUNT;
    walk->place.key_size = 0;
    if (walk->next_cut < count_cuts(walk)) {
        const struct cut *next = get_cut(walk, walk->next_cut);
        walk->place.table = next->table;
        walk->place.key_size = next->key_size;
        memcpy(walk->place.key, get_key(walk, next).data, next->key_size);
    }
    return list_piece(walk, number);
}

static struct status spool_piece(struct piece_walk *walk)
{
    const uint32_t size = (uint32_t)walk->piece.size;
    if (walk->spool < 0) {
        walk->spool = open(walk->store->directory, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    }
    if (walk->spool < 0) {
        return fail_errno(errno, "make a file for " SPOOL_NAME);
    }
    struct status status = fault_fires(FAULT_STORE_PIECE_SPOOL)
                               ? fail_errno(ENOSPC, "write " SPOOL_NAME)
                               : disk_room_check(walk->spool, size, SPOOL_NAME);
    if (!failed(status)) {
        status = file_write_all(walk->spool, (struct slice){&size, sizeof size});
    }
    if (!failed(status)) {
        status = file_write_all(walk->spool, buffer_slice(&walk->piece));
    }
    if (failed(status)) {
        return status;
    }
    walk->spool_size += sizeof size + size;
    return list_piece(walk, count_cuts(walk) + walk->spooled_count++);
}

static struct status end_recutting(struct piece_walk *walk)
{
    for (int table = 0; table < TABLE_COUNT; table++) {
        txn_check_row_count(&walk->txn, (enum table)table, walk->row_counts[table]);
    }
    txn_abort(&walk->txn);
    walk->state = WALK_SECOND_PASS;
    return walk->txn.status;
}

/* Keep the pieces up to the next stale one, and cut that one again. */
static struct status recut(struct piece_walk *walk)
{
    while (is_at_fresh_cut(walk)) {
        const struct status status = keep_cut(walk);
        if (failed(status)) {
            return status;
        }
    }
    const unsigned table = walk->place.table;
    if (table == TABLE_COUNT) {
        return end_recutting(walk);
    }
    walk->row_counts[table] += piece_cut(&walk->txn, &walk->free_pages, &walk->place, &walk->piece);
    return failed(walk->txn.status) ? walk->txn.status : spool_piece(walk);
}

static bool read_spool(struct piece_walk *walk, void *out, size_t size)
{
    const ssize_t count = pread(walk->spool, out, size, (off_t)walk->spool_offset);
    walk->spool_offset += size;
    return count >= 0 && (size_t)count == size;
}

static struct status give_spooled(struct piece_walk *walk, struct slice *out)
{
    uint32_t size = 0;
    if (walk->spool_offset == walk->spool_size) {
        /* Freeing a large file takes time, which the thread that closes the walk does not have. */
        if (walk->spool >= 0 && ftruncate(walk->spool, 0) != 0) {
            return fail_errno(errno, "remove " SPOOL_NAME);
        }
        return fail(STATUS_NOT_FOUND, "the second pass is over");
    }
    /* The buffer has held each of these pieces before, so it is large enough. */
    if (!read_spool(walk, &size, sizeof size) || size > walk->piece.capacity ||
        !read_spool(walk, walk->piece.data, size)) {
        return fail(STATUS_IO, "read " SPOOL_NAME);
    }
    walk->piece.size = size;
    *out = buffer_slice(&walk->piece);
    return OK;
}

/* ---- The interface ---- */

struct status piece_walk_next(struct piece_walk *walk, struct slice *out)
{
    struct status status = OK;
    *out = (struct slice){0};
    switch (walk->state) {
    case WALK_FIRST_PASS: status = cut_first(walk, out); break;
    case WALK_RECUTTING: status = recut(walk); break;
    case WALK_SECOND_PASS: status = give_spooled(walk, out); break;
    }
    if (failed(status)) {
        txn_abort(&walk->txn);
        return status;
    }
    walk->done_size += out->size;
    return OK;
}

struct status piece_walk_settle(struct piece_walk *walk)
{
    struct txn *txn = &walk->txn;
    struct head head = {0};
    struct slice stored;
    assert(walk->state == WALK_FIRST_PASS && walk->place.table == TABLE_COUNT);
    begin_reading(walk);
    if (txn_get(txn, TABLE_META, slice_of("head"), &stored)) {
        txn_fail(txn, head_decode(stored, &head));
    }
    if (failed(txn->status)) {
        txn_abort(txn);
        return txn->status;
    }
    walk->list.index = head.applied_index;
    for (int table = 0; table < TABLE_COUNT; table++) {
        const struct table_size size = txn_table_size(txn, (enum table)table);
        walk->list.row_count += size.row_count;
        walk->list.store_size += size.size;
    }
    walk->place = (struct piece_place){0};
    walk->state = WALK_RECUTTING;
    return OK;
}

struct piece_progress piece_walk_progress(const struct piece_walk *walk)
{
    uint64_t left_size = walk->spool_size - walk->spool_offset;
    for (int table = 0; table < TABLE_COUNT; table++) {
        left_size += walk->left_sizes[table];
    }
    return (struct piece_progress){walk->done_size, walk->done_size + left_size};
}

struct piece_list piece_walk_list(const struct piece_walk *walk)
{
    struct piece_list list = walk->list;
    assert(walk->state == WALK_SECOND_PASS);
    list.numbers = (const uint64_t *)(const void *)walk->numbers.data;
    list.count = walk->numbers.size / sizeof *list.numbers;
    return list;
}

struct status piece_walk_open(struct store *store, struct piece_walk **out)
{
    /* No watch has noted the changes of the open write transaction. */
    struct status status = store_flush(store);
    if (failed(status)) {
        return status;
    }
    struct piece_walk *walk = alloc_try_zeroed(1, sizeof *walk);
    if (walk == NULL || pthread_mutex_init(&walk->watch.lock, NULL) != 0) {
        free(walk);
        return fail(STATUS_NO_MEMORY, "cut the store into pieces");
    }
    walk->store = store;
    walk->spool = -1;
    walk->watch.next = store->writer.watches;
    store->writer.watches = &walk->watch;
    begin_reading(walk);
    for (int table = 0; table < TABLE_COUNT; table++) {
        walk->left_sizes[table] = txn_table_size(&walk->txn, (enum table)table).size;
    }
    txn_abort(&walk->txn);
    status = walk->txn.status;
    if (failed(status)) {
        piece_walk_close(walk);
        return status;
    }
    *out = walk;
    return OK;
}

void piece_walk_close(struct piece_walk *walk)
{
    if (walk == NULL) {
        return;
    }
    struct change_watch **at = &walk->store->writer.watches;
    while (*at != &walk->watch) {
        at = &(*at)->next;
    }
    *at = walk->watch.next;
    note_damage(walk->store, walk->txn.status);
    txn_abort(&walk->txn);
    if (walk->spool >= 0) {
        (void)close(walk->spool);
    }
    change_watch_release(&walk->watch);
    free_pages_release(&walk->free_pages);
    buffer_release(&walk->piece);
    buffer_release(&walk->cuts);
    buffer_release(&walk->keys);
    buffer_release(&walk->numbers);
    free(walk);
}
