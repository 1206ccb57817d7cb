/*
 * Walking the runs: the sequences that have all of some keys, from the newest down.
 *
 * Each key's entries are followed at once, and whichever is furthest down says where the others go on:
 * the rarest key leads without being known.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_SEARCH_WALK_H
#define STORE_SEARCH_WALK_H

#include "run_filter.h"
#include "store/store.h"

/* One key's way down. */
struct trail {
    uint64_t hash;
    struct scan scan;
    size_t stretch;       /* Where it stands. */
    struct run_page page; /* Of that stretch, if `at` is not 0. */
    size_t at;            /* Entries of the page that may still come. */
    uint64_t found;       /* Of a loose key and its stand-ins: the last answer. */
    size_t sifted; /* From this stretch up to `sifted_end`, `lacking` is what sifting said. */
    size_t sifted_end;
    unsigned lacking;
};

/* What lists the records that may fit a key without having it. */
struct stand_ins {
    /* Overflows, bare records, and an older value; or the other narrow keys, and bare records. */
    struct trail trails[3];
    size_t count;
    bool all_outdated;
};

struct search_walk {
    struct txn *txn;
    struct run_filters *filters; /* May be NULL. */
    struct stretches stretches;
    struct trail trails[STORE_QUERY_KEYS_MAX];
    size_t trail_count;
    uint64_t floor; /* The walk stops at or below this sequence. The caller may raise it. */
    struct stand_ins stand_ins[STORE_QUERY_KEYS_MAX];
    /* The sequences whose new keys the runs lack: above the first, up to the second. */
    uint64_t outdated_above;
    uint64_t outdated_last;
};

/* Begin to walk. The walk holds cursors until it is closed. */
void search_walk_open(struct search_walk *walk, struct txn *txn, struct run_filters *filters,
                      const struct search_state *state, const struct record_query *query);
void search_walk_close(struct search_walk *walk);

/* Go down to the highest sequence at or below `*sequence` that has all keys; it falls from call to call.
 * Each move of a trail takes 1 from `*effort`. False, with `*sequence` where to go on, when that is used up;
 * false, with at most the floor, when there is none. */
bool search_walk_next(struct search_walk *walk, uint64_t *sequence, uint64_t *effort);

#endif
