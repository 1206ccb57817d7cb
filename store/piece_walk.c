/*
 * Cutting a store into pieces while the store changes. store/piece.h tells the steps.
 *
 *     FIRST_PASS --piece_walk_settle()--> RECUTTING --the transaction ends--> SECOND_PASS
 *
 * Each piece of the first pass is a range of the walk's change watch, which marks it as stale if its rows change later.
 * So in the settling transaction, a piece that is not stale is exactly what cutting at its place would give.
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

struct piece_walk {
    struct store *store;
    enum walk_state state;
    struct change_watch watch;
    struct txn txn;
    struct free_pages free_pages;
    struct piece_place place;
    struct buffer piece;

    /* A uint32_t for each piece of the first pass: the number of its rows. */
    struct buffer cut_row_counts;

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
    return walk->cut_row_counts.size / sizeof(uint32_t);
}

/* LMDB takes a reader's number before it copies that commit's roots. Two commits in between would give the reader a newer
 * state than its number says, and the watch would miss their changes. */
static int begin_at_last_commit(MDB_env *env, MDB_txn **out)
{
    for (;;) {
        MDB_envinfo info;
        const int rv = mdb_txn_begin(env, NULL, MDB_RDONLY, out);
        if (rv != MDB_SUCCESS || mdb_env_info(env, &info) != MDB_SUCCESS ||
            info.me_last_txnid <= mdb_txn_id(*out)) {
            return rv;
        }
        mdb_txn_abort(*out);
    }
}

static void begin_reading(struct piece_walk *walk)
{
    struct txn *txn = &walk->txn;
    *txn = (struct txn){.tables = walk->store->tables, .read_ahead = &walk->store->read_ahead};
    const int rv = begin_at_last_commit(walk->store->env, &txn->mdb);
    if (rv != MDB_SUCCESS) {
        txn->mdb = NULL;
        txn->status = status_of_lmdb(rv, "begin to read");
    }
    txn_set_read_ahead(txn, true);
    free_pages_read(&walk->free_pages, txn);
}

static struct status cut_first(struct piece_walk *walk, struct slice *out)
{
    const unsigned table = walk->place.table;
    if (table == TABLE_COUNT) {
        return fail(STATUS_NOT_FOUND, "the first pass is over");
    }
    struct txn *txn = &walk->txn;
    change_watch_begin_range(&walk->watch);
    begin_reading(walk);
    const uint32_t row_count = piece_cut(txn, &walk->free_pages, &walk->place, &walk->piece);
    if (!failed(txn->status)) {
        txn->status = change_watch_end_range(&walk->watch, mdb_txn_id(txn->mdb), walk->place.table,
                                             piece_place_key(&walk->place));
    }
    if (!buffer_try_append(&walk->cut_row_counts, &row_count, sizeof row_count)) {
        txn_fail(txn, fail(STATUS_NO_MEMORY, "list the pieces"));
    }
    txn_abort(txn);
    uint64_t *left_size = &walk->left_sizes[table];
    const bool has_more = walk->place.table == table && *left_size > walk->piece.size;
    *left_size = has_more ? *left_size - walk->piece.size : 0;
    *out = buffer_slice(&walk->piece);
    return txn->status;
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
        const struct watched_range cut = change_watch_get_range(&walk->watch, walk->next_cut);
        const int order =
            watched_range_compare(cut, walk->place.table, piece_place_key(&walk->place));
        if (order >= 0) {
            return order == 0 && !cut.is_stale;
        }
    }
    return false;
}

static struct status keep_cut(struct piece_walk *walk)
{
    const size_t number = walk->next_cut++;
    const struct watched_range next = change_watch_get_range(&walk->watch, walk->next_cut);
    const uint32_t *row_counts = (const void *)walk->cut_row_counts.data;
    walk->row_counts[walk->place.table] += row_counts[number];
    walk->place.table = next.table;
    walk->place.key_size = next.after.size;
    memcpy(walk->place.key, next.after.data, next.after.size);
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
    if (!failed(txn->status)) {
        txn->status = change_watch_end(&walk->watch, mdb_txn_id(txn->mdb));
    }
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
    if (walk == NULL || failed(change_watch_init(&walk->watch))) {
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
    buffer_release(&walk->cut_row_counts);
    buffer_release(&walk->numbers);
    free(walk);
}
