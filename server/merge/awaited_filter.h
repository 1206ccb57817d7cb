/*
 * Which messages the stored mail may wait for, so that hand_over.c searches the index for few of them.
 *
 * A record waits for its other half if it has a route key (protocol/record_route.h). The filter has a few bits for each
 * pair of such a key and the record's Message-ID (a Bloom filter). "No" is certain, "yes" is not. The hashes have the
 * secret seed of the index, so a sender cannot choose Message-IDs that collide.
 *
 * The filter is made from the store alone, and knows which sequences it covers:
 *
 *     1 ............... floor ............... top ............... last
 *     |  ask the index    |    in the filter    |  read by the next update
 *
 * An update raises `top` to the last sequence, whoever has stored the records. So the filter needs no notice of a change
 * of leader, nor of a retried dead letter. Deleting and undoing only leave bits that are not needed. A restore starts
 * the node again.
 *
 * The filter begins anew, with `floor` above the last sequence, when it is full, when records get other keys, and when
 * too many records are new, as on a node that becomes leader. Each update then lowers `floor` by a few of the records
 * that a management appliance holds, until all are loaded and a message costs two hashes.
 *
 * `floor` stays where older mail went to another gateway, or more is held than AWAITED_LOADED_MAX. A message then also
 * costs one look for its Message-ID below `floor`. That look is cheap, because the index has filters of its own for all
 * but the newest runs.
 *
 * All functions are for the thread that applies.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_AWAITED_FILTER_H
#define SERVER_AWAITED_FILTER_H

#include "store/find_applied.h"

/* 256 KiB. */
#define AWAITED_FILTER_WORDS ((size_t)1 << 15U)

/* The filter is full with so many pairs. About 1 in 100 of all others then passes. */
#define AWAITED_PAIRS_MAX (4 * AWAITED_FILTER_WORDS)

/* So many older records are read to lower `floor`. Each may cost a block from the disk. */
#define AWAITED_LOADED_MAX (AWAITED_PAIRS_MAX / 4)

/* New records that one update reads. */
#define AWAITED_NEW_MAX ((size_t)8 * STORE_RECORDS_MAX)

/* Zero-initialised is ready for an update. The members are private. */
struct awaited_filter {
    bool has_begun;
    /* The state of the store at the last update; its `last_sequence` is `top`. */
    struct index_stamp stamp;
    /* The lowest sequence that is covered; 0 if all are. */
    uint64_t floor;
    /* How many more updates may lower it. */
    size_t pages_left;
    size_t pair_count;
    uint64_t words[AWAITED_FILTER_WORDS];
};

/* One bounded step. After it succeeds, the functions below are right until the next command is applied. */
MUST_USE struct status awaited_filter_update(struct awaited_filter *filter, struct store *store,
                                             struct arena *arena);

/* True if it is certain that no stored record has a route key. */
bool awaited_filter_is_empty(const struct awaited_filter *filter);

/* Whether a covered record may have this Message-ID, in the form of its key, and message_route_key(mid). */
bool awaited_filter_passes(const struct awaited_filter *filter, struct slice message_id,
                           uint64_t mid);

/* The filter says nothing of the records below this sequence. 0: it covers all. */
uint64_t awaited_filter_floor(const struct awaited_filter *filter);

#endif
