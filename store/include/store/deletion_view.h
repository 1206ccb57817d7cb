/*
 * Deleting records: what the leader reads to choose them, and the deletion log.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_DELETION_VIEW_H
#define STORE_DELETION_VIEW_H

#include "store/retention_class.h"
#include "store/schema/deletion.h"
#include "store/store.h"

struct deletion_view {
    struct limits_set limits;
    struct confirmation by_age[RETENTION_CLASS_COUNT];
    struct confirmation by_future[RETENTION_CLASS_COUNT];
    struct confirmation by_records_max;
    struct confirmation by_space;
    /* The newest line of the deletion log; 0 if it is empty. */
    uint64_t last_line;
    /* From when each class would be complete, if no deleted record had been dated after its deletion. Confirming that
     * dates in the future are wrong lowers `complete_from_ms` no further. */
    uint64_t complete_floor_ms[RETENTION_CLASS_COUNT];
};

/* ---- For the thread that applies ---- */

MUST_USE struct status store_deletion(struct store *store, struct arena *arena,
                                      struct deletion_view *out);

/* Would a records_delete without records change anything? */
bool store_tidying_due(struct store *store);

struct oldest_lot {
    /* Of its oldest record; UINT64_MAX if the class has none. */
    uint64_t time_ms;
    /* The sequence before its first. */
    uint64_t after_sequence;
};

/* For each class, the lot of 1,024 sequences that has its oldest record. The newest some hundred records may be left
 * out. It reads no record. */
void store_oldest(struct store *store, struct oldest_lot out[RETENTION_CLASS_COUNT]);

/* For each class, the oldest time among the records that store_oldest() leaves out, or UINT64_MAX. It reads them. */
MUST_USE struct status store_oldest_in_tail(struct store *store,
                                            uint64_t out[RETENTION_CLASS_COUNT]);

/* Lines that the deletion log keeps: 15 years of one a day for each class. */
#define DELETION_LINES_MAX 16384U

/* The lines below `before` (0: all), the newest first: a list of struct deletion_line. */
MUST_USE struct status store_deletion_log(struct store *store, struct arena *arena, uint64_t before,
                                          size_t count_max, union list_of_deletion_line *out);

/* ---- From any thread, of what was flushed last ---- */

/* The records of a class before a time. Their times come from the search index, so few records are read. */
struct due_query {
    enum retention_class retention_class;
    uint64_t before_ms;
    uint64_t sequence_max;
    uint64_t now_ms;
    /* Only records from this time on. */
    uint64_t from_ms;
    /* Unless 0, only records that were stored before this time, and over a day before their date. All from `from_ms` on
     * are read for that. */
    uint64_t stored_before_ms;
    /* Records before this time are left out if they are at or below this sequence. */
    uint64_t except_before_ms;
    uint64_t except_sequence;
};

struct due_tally {
    uint64_t count;
    /* 0 without any. */
    uint64_t oldest_ms;
    uint64_t newest_ms;
};

MUST_USE struct status store_due_count(struct store *store, const struct due_query *query,
                                       struct due_tally *out);

struct due_record {
    uint64_t time_ms;
    struct record_view record;
};

/* The oldest that come after `after` (NULL: all), by time and then by sequence: a list of struct due_record. */
MUST_USE struct status store_due_oldest(struct store *store, struct arena *arena,
                                        const struct due_query *query,
                                        const struct due_record *after, size_t count_max,
                                        struct codec_list *out);

/* Those that were stored last, in the same form; only one of each `stride` sequences. */
MUST_USE struct status store_due_latest(struct store *store, struct arena *arena,
                                        const struct due_query *query, uint64_t stride,
                                        size_t count_max, struct codec_list *out);

/* Sort the command's `records`, and make its `blocks`. STATUS_FULL if those do not all fit; the command is valid
 * then, too. */
MUST_USE struct status store_delete_blocks(struct store *store, struct arena *arena,
                                           struct records_delete *command);

#endif
