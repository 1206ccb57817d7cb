/*
 * Which sequences have one key, a bit for each: what struct search_memo keeps. It is filled span by span, as walks
 * pass. Only index_rekey gives an indexed sequence other keys; otherwise the bits hold in later
 * transactions, too.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_KEY_MEMO_H
#define STORE_KEY_MEMO_H

#include "search_index.h"

#define MEMO_SPAN ((uint64_t)16384) /* Sequences. */

struct memo_span {
    uint64_t words[MEMO_SPAN / 64];
    bool is_filled;
};

/* The memo of this hash, made if need be, for the sequences that are indexed and not trimmed. NULL when memory
 * runs out. */
struct key_memo *key_memo_of(struct search_memo *memo, uint64_t hash, uint64_t trimmed,
                             uint64_t indexed);

/* The span of this sequence, made if need be. NULL if the memo does not cover all of it, or after a failure. */
struct memo_span *key_memo_span(struct key_memo *memo, struct txn *txn, uint64_t sequence);

void memo_span_add(struct memo_span *span, uint64_t sequence);

/* The span's highest sequence at or below this one that has the key; 0: none. */
uint64_t memo_span_find(const struct memo_span *span, uint64_t sequence);

#endif
