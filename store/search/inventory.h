/*
 * The inventory: which sequences have a record of which retention class, and which were deleted out of the
 * middle (docs/developers/adr/0014-retention.md). It is derived from the records, and lies in the index's table.
 *
 * Sequences are listed in lots of 1,024. For each class that a lot has, a row in the order of time says when
 * the lot is due: normally the time of its oldest record of that class.
 *
 * It covers the sequences above `trimmed` up to `counted` (head.h). It begins when index_rekey has ended,
 * because a record's class follows from its keys, and then follows the records in steps of 256.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_INVENTORY_H
#define STORE_INVENTORY_H

#include "rows/record_retention.h"
#include "search_time.h"
#include "segment.h"

#define LOT_SIZE ((uint64_t)1024)
#define LOT_WORDS ((size_t)(LOT_SIZE / 64))

static inline uint64_t lot_of(uint64_t sequence)
{
    return (sequence - 1) / LOT_SIZE;
}

/* Stored as big-endian words. */
struct lot {
    uint64_t due_ms[RETENTION_CLASS_COUNT];
    /* For each sequence, the two bits of its class + 1; 0: no record. */
    uint64_t low[LOT_WORDS];
    uint64_t high[LOT_WORDS];
    /* Deleted out of the middle. The place that a retried dead letter has left is in none of the three. */
    uint64_t expired[LOT_WORDS];
};

/* The bits of a word's records of one class. */
uint64_t lot_word(const struct lot *lot, enum retention_class retention_class, size_t word);

/* A week, today and tomorrow. */
#define INVENTORY_DAYS 9U

/* Sizes are weights: they compare the classes, whatever the stored form is. */
struct inventory_total {
    uint64_t count;
    uint64_t size;
    /* What was ever counted of the latest days, by the records' times. */
    struct inventory_day {
        uint64_t first_ms;
        uint64_t count;
        uint64_t size;
    } days[INVENTORY_DAYS];
};

void inventory_total_add(struct inventory_total *total, const struct record_row *row);

/* ---- Changing it ---- */

/* Holds the totals and one lot, and writes them when another lot is needed or it is flushed. */
struct inventory {
    struct txn *txn;
    struct inventory_total totals[RETENTION_CLASS_COUNT];
    /* UINT64_MAX: none. */
    uint64_t number;
    struct lot lot;
    struct lot stored;
    bool is_changed;
};

/* Has index_rekey ended? Nothing else here may be used to write before. */
bool inventory_is_possible(struct txn *txn);

void inventory_open(struct inventory *inventory, struct txn *txn);
void inventory_flush(struct inventory *inventory);

/* Make `inventory->lot` the lot of this number. */
void inventory_load(struct inventory *inventory, uint64_t number);

/* Take in the next `count_max` sequences, as far as there are any. */
void inventory_extend(struct inventory *inventory, uint64_t count_max);

/* After a record got this sequence. */
void inventory_follow(struct txn *txn, uint64_t sequence);

/* Before the record is deleted or moved. A sequence that the inventory does not cover is ignored. */
void inventory_remove(struct inventory *inventory, uint64_t sequence, const struct record_row *row);

/* The same for a deletion out of the middle, of a sequence that it covers. */
void inventory_expire(struct inventory *inventory, uint64_t sequence, const struct record_row *row);

/* Make the lot of this sequence due at the times of its oldest records again. It reads them all. */
void inventory_refresh(struct inventory *inventory, uint64_t sequence);

/* The same by record_age_time(), for which few records are read. */
void inventory_redate(struct inventory *inventory, uint64_t number, uint64_t now_ms);

/* After all up to this sequence was trimmed. */
void inventory_trim(struct inventory *inventory, uint64_t sequence);

/* ---- Reading it, in any transaction ---- */

struct lot_due {
    uint64_t due_ms;
    uint64_t number;
};

/* Move `*at` to the first lot of the class that is not before it, and begins at or below `sequence_max`. False if
 * there is none among the next some thousand. */
bool inventory_next_due(struct txn *txn, enum retention_class retention_class,
                        uint64_t sequence_max, struct lot_due *at);

void inventory_get_lot(struct txn *txn, uint64_t number, struct lot *out);

struct dated_record {
    uint64_t sequence;
    uint64_t time_ms;
};

/* The records of one class in a lot. `now_ms` is for record_age_time(). */
struct lot_records {
    const struct lot *lot;
    uint64_t number;
    enum retention_class retention_class;
    uint64_t now_ms;
};

/* List them with their times, which `time` reads from the search index where it can. Returns how many. */
size_t inventory_list(struct search_time *time, const struct lot_records *wanted,
                      struct dated_record out[LOT_SIZE]);

/* Remembers the lot that it read last. Zero, with `txn` set, to begin. */
struct inventory_reader {
    struct txn *txn;
    /* Of the lot, plus 1. */
    uint64_t number;
    struct lot lot;
};

/* Was this sequence above `trimmed` deleted out of the middle? */
bool inventory_is_expired(struct inventory_reader *reader, uint64_t sequence);

/* The nearest sequence at or above this one that is not expired. */
uint64_t inventory_skip_expired(struct inventory_reader *reader, uint64_t sequence);

/* How many of the sequences above `after` up to `last` are expired. */
uint64_t inventory_count_expired(struct txn *txn, uint64_t after, uint64_t last);

/* Clear the bits of expired sequences; with `all_gaps`, of all that are known to have no record. The range
 * begins with a lot. */
void inventory_mask(struct txn *txn, struct bit_range range, bool all_gaps);

#endif
