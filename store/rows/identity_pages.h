/*
 * The identities of the records that are in blocks, in 7 to 12 bytes each.
 *
 * An id is a prefix and the number that it ends with. Records of one kind, serial and prefix are a
 * group, and a group is pages of sorted entries: two numbers, then the record's sequence.
 *
 *     order by id      the id's number, the revision
 *     order by time    the revision, the id's number
 *
 * Either way new entries go to the end of their group, so what a record costs does not grow with the
 * store. The order by time is for web requests, whose id is a hash and whose revision is their time.
 * Whoever has only the id of one finds its time in the search index (search_key_of_id()).
 *
 *     key      1, kind 1, serial size 1, serial, order 1, prefix size 1, prefix, bound 8 8
 *     value    for each of the three columns: width 1, lowest 8; then the entries, each number as its
 *              difference to the lowest
 *
 * A page has the entries up to its bound that are above the bound of the page before it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_IDENTITY_PAGES_H
#define STORE_IDENTITY_PAGES_H

#include "record_block.h"

#define GROUP_ENDS_MAX 8U

/* No entry of the group with this key has a first number above `highest`. */
struct group_end {
    uint8_t key[TXN_KEY_SIZE_MAX];
    size_t key_size;
    uint64_t highest;
};

/* Of the groups that the write transaction has looked at, which spares most new records a search. Begins empty. */
struct group_ends {
    struct group_end items[GROUP_ENDS_MAX];
    size_t count;
};

struct revision {
    uint64_t revision;
    uint64_t sequence;
};

/* Is this id a hash, so that the record may stand in the order by time? */
bool identity_is_hashed(uint64_t kind, struct slice id);

/* Returns whether to go on. */
typedef bool (*identity_visit)(void *context, struct revision found);

/* Visit the revisions of a message: from query->from_revision upwards, or from below query->below
 * downwards. Before them comes the one in the order by time, if it has query->time_ms. */
void identity_pages_walk(struct txn *txn, const struct story_query *query, void *context,
                         identity_visit visit);

/* Make space in a list for the identities of so many blocks, which spares it from growing. */
void identity_pages_reserve(struct txn *txn, size_t block_count, struct buffer *list);

/* Append the block's identities to a list, which does not borrow from the block. */
void identity_pages_list(struct txn *txn, const struct record_block *block, struct buffer *list);

/* Enter the listed identities, and release the list. */
void identity_pages_add(struct txn *txn, struct buffer *list);

/* Take the block's identities out. */
void identity_pages_remove(struct txn *txn, const struct record_block *block);

#endif
