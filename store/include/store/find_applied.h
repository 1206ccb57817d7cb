/*
 * Searching all that was applied, for the leader's work on the write path.
 *
 * store_find() reads what was flushed, so it needs a commit first. A commit for each batch defeats the write buffer:
 * records reach LMDB plain, and are deleted again when they are compressed. This search reads the open transaction
 * instead. Only the thread that applies may use it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_FIND_APPLIED_H
#define STORE_FIND_APPLIED_H

#include "store/store.h"

/* The arguments and results are those of store_find(). */
MUST_USE struct status store_find_applied(struct store *store, struct arena *arena,
                                          const struct record_query *query, size_t count_max,
                                          struct codec_list *out, uint64_t *next);

/* Whether a record has this sequence. No block is decompressed for that. */
MUST_USE struct status store_has_applied(struct store *store, uint64_t sequence, bool *out);

/* A visit of records, the last stored first. */
struct key_visit {
    /* Only the records with this key, unless its value is empty. */
    struct index_key key;
    /* Only the records between these two sequences. 0 is no bound. */
    uint64_t after_sequence;
    uint64_t before_sequence;
    size_t count_max;
    /* The kinds of keys that `on_record` gets. */
    uint64_t kinds[2];
    /* Gets those keys of a record. They are valid during the call, which must not use the store. */
    void (*on_record)(void *context, const struct index_key *keys, size_t count);
    void *context;
};

/* `*next` is as in store_find(): where to go on, or 0 if all records between the bounds were visited. */
MUST_USE struct status store_visit_applied(struct store *store, struct arena *arena,
                                           const struct key_visit *visit, uint64_t *next);

/* Tells those who remember what searches have found whether that still holds. While `seed` and `keys_version` stay the
 * same, a key is found in no record up to `last_sequence` in which it was not found before. */
struct index_stamp {
    uint64_t last_sequence;
    /* The secret of the index's hashes. */
    uint64_t seed;
    uint64_t keys_version;
};

MUST_USE struct status store_index_stamp(struct store *store, struct index_stamp *out);

/* The hash function of the index. */
uint64_t store_hash(uint64_t seed, struct slice bytes);

#endif
