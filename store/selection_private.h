/*
 * What the files of selections share.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_SELECTION_PRIVATE_H
#define STORE_SELECTION_PRIVATE_H

#include "db/txn.h"
#include "search/summary_cache.h"
#include "search/value_table.h"
#include "store/selection.h"

/* Fewer records of a segment are read as fast as its column. */
#define COLUMN_RECORDS_MIN 8U

/* One of the selection's transactions. */
struct selection_read {
    struct txn txn;
    struct head head;
    struct arena arena;
};

/* False, with nothing to end, if the selection has failed. */
bool selection_read_begin(struct selection *selection, struct selection_read *read);
void selection_read_end(struct selection *selection, struct selection_read *read);

/* Zeroed memory of the selection's arena; NULL after a failure. */
void *selection_alloc(struct selection *selection, size_t count, size_t size);

/* Bring the saved summaries of this one's segment and kind into the cache, unless it has some. */
void selection_load(struct selection *selection, struct txn *txn, const struct summary *summary);

/* As value_summary_tally(), from the segment's saved column as far as there is one. */
void selection_tally(struct selection *selection, struct txn *txn, struct summary *summary,
                     struct value_table *table);

/* Replace `out` by what a file of summaries keeps of one number of each record. False if memory runs out. */
bool selection_numbers_write(const uint64_t numbers[SEGMENT_SIZE], struct buffer *out);

/* The kind of that summary. */
static inline uint64_t selection_numbers_kind(size_t index)
{
    return SAVED_KIND_END - SELECTION_NUMBER_COUNT + index;
}

/* Cache what was made in this transaction, while no other state can be installed; but only once
 * index_rekey can no longer change the keys of a record. */
void selection_cache(struct store *store, struct txn *txn, struct summary *summary);

static inline bool top_value_ranks_before(struct top_value one, struct top_value other)
{
    return one.count != other.count ? one.count > other.count
                                    : slice_compare(one.value, other.value) < 0;
}

/* For each value of a set, a number that its count does not exceed. */
struct value_bounds {
    /* In the order of value_table_sort(); the receiver releases it. A value's bound is `floor_sum` plus its count here. */
    struct value_table table;
    /* Also the bound of the values that the table does not name, unless `has_more`. */
    uint64_t floor_sum;
    /* The table was cut off: other values may follow its last one. */
    bool has_more;
    /* Time or memory did not suffice for all records. The values are likely ones, but the numbers prove nothing. */
    bool is_partial;
};

/* The two stages of a top list, in selection_summarised.c and selection_hashed.c. Each names at least the `count`
 * admitted values with the highest bounds, if it knows so many. A bound by hashes is nearly always the count itself. */
struct value_bounds selection_bound_by_summaries(struct selection *selection,
                                                 const struct top_question *asked, size_t count);
struct value_bounds selection_bound_by_hashes(struct selection *selection,
                                              const struct top_question *asked, size_t count);

bool selection_has_time(const struct selection *selection);

/* The sequence of a set's bit. */
uint64_t selection_sequence(const struct selection *selection, size_t word, unsigned bit);

/* Set the bits of the records that have the key. With `replacing`, of those that may have replaced
 * a record with the key (search_index.h). NULL stands for any key, and also sets the bits of gaps.
 * The range is empty, and begins with a segment. */
void selection_mark(struct selection *selection, struct txn *txn, const struct index_key *key,
                    bool replacing, struct bit_range range);

/* Mark the records with the key in `count` segments from `index` on, which follow each other. Expired records
 * are marked, too, until the index is purged, unless `only_stored`. */
void selection_mark_segments(struct selection *selection, const struct index_key *key,
                             bool only_stored, size_t index, size_t count, uint64_t *words);

/* Called with the index of a word that is not 0, and the time of each of its set bits. It runs
 * inside a transaction, and must not call the store. */
typedef void (*selection_times_visit)(void *context, size_t word, const uint64_t times_ms[64]);

/* In selection_time.c. */
void selection_times(struct selection *selection, const uint64_t *set, void *context,
                     selection_times_visit visit);

#endif
