/*
 * The bytes of a piece (store/piece.h has the format): cutting one out of a table, and reading one.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_PIECE_FORMAT_H
#define STORE_PIECE_FORMAT_H

#include "db/free_pages.h"
#include "db/txn.h"
#include "store/piece.h"

/* Where a piece begins. Zero-initialised is the beginning of the state. */
struct piece_place {
    /* TABLE_COUNT at the end of the state. */
    unsigned table;
    /* The piece begins after this key; with an empty key, at the table's beginning. */
    uint8_t key[TXN_KEY_SIZE_MAX];
    size_t key_size;
};

static inline struct slice piece_place_key(const struct piece_place *place)
{
    return (struct slice){.data = place->key, .size = place->key_size};
}

/* Replace the content of `out` by the piece that begins at `place`, move `place` to the next piece, and return the
 * number of the piece's rows. A failure is latched in the transaction. Unless `free_pages` is NULL, each row is checked
 * against them. */
uint32_t piece_cut(struct txn *txn, struct free_pages *free_pages, struct piece_place *place,
                   struct buffer *out);

/* A piece that was checked. The slices borrow from its bytes. */
struct piece_view {
    enum table table;
    /* The range is (after, last], or runs to the table's end. */
    struct slice after;
    struct slice last;
    bool ends_table;
    /* For piece_take_row(). */
    struct slice rows;
};

/* Check the form, the order of the keys and the checksum of each row. STATUS_CORRUPT. */
MUST_USE struct status piece_read(struct slice piece, struct piece_view *out);

/* Take the first row off `rows`; its value includes the checksum. False if no whole row is left. */
bool piece_take_row(struct slice *rows, struct slice *key, struct slice *value);

#endif
