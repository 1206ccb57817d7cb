/*
 * Walking a table without trusting the way from row to row.
 *
 * Rows have checksums. The branch pages and offsets that lead to them have none, and damage there would hide rows. So
 * each step checks that keys ascend, and a step to another page that both rows are found by their own keys, side by
 * side. A key is absent only if such a step passes over its place.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <assert.h>

#include "txn_private.h"

#define PAGE_SIZE_MIN 4096U

/* A scan that has stepped through this many bytes is a walk. A seek steps to at most three rows of a page each. */
#define WALK_SIZE_MIN ((size_t)32 << 10U)

static const struct slice none = {0};

void scan_open_unbuffered(struct scan *scan, struct txn *txn, enum table table)
{
    *scan = (struct scan){.txn = txn, .table = table};
    if (failed(txn->status) || txn->tables[table] == TABLE_ABSENT) {
        return;
    }
    int rv = mdb_cursor_open(txn->mdb, txn->tables[table], &scan->cursor);
    if (rv != MDB_SUCCESS) {
        scan->cursor = NULL;
        txn->status = status_of_lmdb(rv, "open cursor");
    }
}

void scan_open(struct scan *scan, struct txn *txn, enum table table)
{
    assert(!txn_has_buffered_rows(txn, table));
    scan_open_unbuffered(scan, txn, table);
}

static void end_walk(struct scan *scan)
{
    if (scan->stepped_size >= WALK_SIZE_MIN) {
        txn_set_read_ahead(scan->txn, false);
    }
    scan->stepped_size = 0;
}

void scan_close(struct scan *scan)
{
    end_walk(scan);
    if (scan->cursor != NULL) {
        mdb_cursor_close(scan->cursor);
        scan->cursor = NULL;
    }
}

/* Nothing is checked. At either end the scan stays where it is. */
static bool move(struct scan *scan, struct slice seek, MDB_cursor_op op)
{
    if (failed(scan->txn->status) || scan->cursor == NULL) {
        return false;
    }
    MDB_val key = val_of(seek);
    MDB_val value;
    int rv = mdb_cursor_get(scan->cursor, &key, &value, op);
    if (rv == MDB_SUCCESS) {
        scan->key = slice_of_val(key);
        scan->value = slice_of_val(value);
        return true;
    }
    if (rv != MDB_NOTFOUND) {
        /* Opening a cursor does not report a missing page, but spoils the transaction. All other failures are latched. */
        scan->txn->status = status_of_lmdb(rv == MDB_BAD_TXN ? MDB_PAGE_NOTFOUND : rv, "scan");
    }
    return false;
}

static bool unseal(struct scan *scan)
{
    return txn_unseal(scan->txn, scan->table, scan->key, &scan->value);
}

static bool expect(struct scan *scan, bool holds)
{
    if (!holds) {
        txn_fail(scan->txn,
                 fail(STATUS_CORRUPT, "the pages of table %u lead to a wrong row: damaged data",
                      (unsigned)scan->table));
    }
    return !failed(scan->txn->status);
}

static bool is_below(struct slice left, struct slice right)
{
    return slice_compare(left, right) < 0;
}

static bool follows(struct slice key, struct slice from, MDB_cursor_op direction)
{
    return direction == MDB_NEXT ? is_below(from, key) : is_below(key, from);
}

static MDB_cursor_op opposite(MDB_cursor_op direction)
{
    return direction == MDB_NEXT ? MDB_PREV : MDB_NEXT;
}

/* Does a search from the root find this very row, and beside it that neighbour (or none)? */
static bool is_found_beside(const struct scan *scan, struct slice key, MDB_cursor_op direction,
                            struct slice neighbour)
{
    struct scan fresh;
    scan_open_unbuffered(&fresh, scan->txn, scan->table);
    bool is_found = move(&fresh, key, MDB_SET_KEY) && fresh.key.data == key.data &&
                    (move(&fresh, none, direction) ? fresh.key.data : NULL) == neighbour.data;
    scan_close(&fresh);
    return is_found;
}

/* Pages that a transaction has changed lie on the heap, unaligned, so there we go by distance. */
static bool is_on_page_of(const struct scan *scan, struct slice other)
{
    uintptr_t here = (uintptr_t)scan->key.data;
    uintptr_t there = (uintptr_t)other.data;
    return scan->txn->written == 0 ? here / PAGE_SIZE_MIN == there / PAGE_SIZE_MIN
                                   : (here < there ? there - here : here - there) < PAGE_SIZE_MIN;
}

/* The scan has come to its row from another, or from the table's edge. */
static bool has_come_right(const struct scan *scan, struct slice from, MDB_cursor_op direction)
{
    if (from.data == NULL) {
        return is_found_beside(scan, scan->key, opposite(direction), none);
    }
    return follows(scan->key, from, direction) &&
           (is_on_page_of(scan, from) ||
            (is_found_beside(scan, from, direction, scan->key) &&
             is_found_beside(scan, scan->key, opposite(direction), from)));
}

/* A damaged offset can put a later row of the page in this one's place. Only the row after it shows that. */
static bool is_followed_right(const struct scan *scan, MDB_cursor_op direction)
{
    struct scan ahead = *scan;
    return !move(&ahead, none, direction) ||
           (follows(ahead.key, scan->key, direction) && move(&ahead, none, opposite(direction)));
}

static bool step(struct scan *scan, struct slice from, MDB_cursor_op op, MDB_cursor_op direction)
{
    scan->has_stepped = true;
    scan->stepped_size += scan->key.size + scan->value.size;
    if (scan->stepped_size >= WALK_SIZE_MIN) {
        txn_set_read_ahead(scan->txn, true);
    }
    return move(scan, none, op) && unseal(scan) &&
           expect(scan,
                  has_come_right(scan, from, direction) && is_followed_right(scan, direction));
}

static bool step_on(struct scan *scan, MDB_cursor_op direction)
{
    const struct slice from = scan->key;
    if (expect(scan, scan->has_stepped || is_followed_right(scan, opposite(direction))) &&
        step(scan, from, direction, direction)) {
        return true;
    }
    (void)expect(scan, is_found_beside(scan, from, direction, none));
    return false;
}

static bool jump(struct scan *scan, struct slice key)
{
    scan->has_stepped = false;
    end_walk(scan);
    return move(scan, key, MDB_SET_RANGE);
}

bool scan_first(struct scan *scan)
{
    return step(scan, none, MDB_FIRST, MDB_NEXT);
}

bool scan_last(struct scan *scan)
{
    return step(scan, none, MDB_LAST, MDB_PREV);
}

bool scan_next(struct scan *scan)
{
    return step_on(scan, MDB_NEXT);
}

bool scan_previous(struct scan *scan)
{
    return step_on(scan, MDB_PREV);
}

bool scan_seek(struct scan *scan, struct slice key)
{
    bool has_landed = jump(scan, key);
    if (has_landed && slice_equal(scan->key, key)) {
        return unseal(scan);
    }
    bool has_lower = has_landed ? step(scan, scan->key, MDB_PREV, MDB_PREV) : scan_last(scan);
    bool has_higher =
        has_lower ? expect(scan, is_below(scan->key, key)) && scan_next(scan) : scan_first(scan);
    return has_higher && expect(scan, is_below(key, scan->key));
}

bool scan_below(struct scan *scan, struct slice key)
{
    const bool has_lower =
        jump(scan, key)
            ? unseal(scan) && expect(scan, !is_below(scan->key, key)) && scan_previous(scan)
            : scan_last(scan);
    if (!has_lower) {
        (void)expect(scan, !scan_first(scan) || !is_below(scan->key, key));
    }
    return has_lower && expect(scan, is_below(scan->key, key));
}

bool scan_near(struct scan *scan, struct slice key)
{
    return jump(scan, key) && unseal(scan);
}

bool scan_peek(struct scan *scan, struct slice key)
{
    if (!jump(scan, key) || scan->value.size < TXN_CHECKSUM_SIZE) {
        return false;
    }
    scan->value.size -= TXN_CHECKSUM_SIZE;
    return true;
}

void scan_confirm_absent(struct txn *txn, enum table table, struct slice key)
{
    struct scan scan;
    scan_open_unbuffered(&scan, txn, table);
    (void)expect(&scan, !scan_seek(&scan, key) || !slice_equal(scan.key, key));
    scan_close(&scan);
}
