/*
 * The stored records, by sequence and by identity. Nothing else reads or writes their tables.
 *
 * A record is first stored *plain*: a row in TABLE_RECORD, and one in TABLE_IDENTITY, which may wait in the
 * write buffer (write_buffer.h) until the commit. Later it moves into a compressed block (block_table.h,
 * identity_pages.h). Nothing deleted stays in a block: one that loses a record is replaced by a smaller one
 * that the command brings, or else dissolved at the end of the command, and its other records are plain again.
 *
 * A row that was read is valid until the next write, the end of the transaction, or until
 * RECORD_ROWS_HELD more rows were read. The records that record_current() reads do not count.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_RECORD_STORE_H
#define STORE_RECORD_STORE_H

#include "record_block.h"

#define RECORD_ROWS_HELD (TXN_BLOCKS_HELD - 1)

/* ---- By sequence ---- */

/* False if there is none. STATUS_CORRUPT is latched. */
bool record_row_get(struct txn *txn, uint64_t sequence, struct record_row *out);

/* The nearest sequence that has a record: at or above `from`, or at or below it. 0: none. */
uint64_t record_next(struct txn *txn, uint64_t from);
uint64_t record_previous(struct txn *txn, uint64_t from);

/* The same up to `last`, or down to `first`, and the record is read. */
uint64_t record_row_next(struct txn *txn, uint64_t from, uint64_t last, struct record_row *out);
uint64_t record_row_previous(struct txn *txn, uint64_t from, uint64_t first,
                             struct record_row *out);

/* As record_row_get() and record_next(), of the plain records only. These rows do not count as held. */
bool record_row_get_plain(struct txn *txn, uint64_t sequence, struct record_row *out);
uint64_t record_next_plain(struct txn *txn, uint64_t from);

/* ---- Changes. They use the transaction's scratch buffer. ---- */

/* Store the record under a sequence above all others. False, with nothing changed, if its identity
 * is known. */
bool record_append(struct txn *txn, uint64_t sequence, const struct record_put *put,
                   uint64_t stored_at_ms, unsigned flags);

/* Of a record that exists. */
void record_set_flags(struct txn *txn, uint64_t sequence, unsigned flags);

/* Give a record that exists a sequence above all others, and these flags. */
void record_move(struct txn *txn, uint64_t sequence, uint64_t new_sequence, unsigned flags);

/* Give a record that exists other keys, and these flags. If it was in a block, it is known twice by
 * its identity until record_store_settle(). */
void record_set_keys(struct txn *txn, uint64_t sequence, struct slice packed_keys, unsigned flags);

/* Delete the record and its identity, and count it off `retained`. False if there is none. */
bool record_delete(struct txn *txn, uint64_t sequence);

/* If the block's records are stored plain, byte for byte, put the block in their place. The caller
 * then enters their identities (identity_pages_add()). */
bool record_replace_by_block(struct txn *txn, struct slice frame,
                             const struct block_records *records);

/* If the frame has exactly what is left of a block that lost records in this command, put it in that block's
 * place. It lets go of all rows. */
void record_store_shrink(struct txn *txn, struct slice frame);

/* After each command: dissolve the blocks that lost records, and let go of all rows. */
void record_store_settle(struct txn *txn);

/* ---- By identity ---- */

bool record_is_known(struct txn *txn, const struct record_put *put);

/* Revisions of one message that are looked at: ten times the hourly retries of four days. */
#define RECORD_REVISIONS_MAX 1024

/* The sequences of a message's revisions, in their order: the first `count_max` from
 * query->from_revision on, or the last below query->below. Returns how many. */
size_t record_story(struct txn *txn, const struct story_query *query, size_t count_max,
                    uint64_t *out);

/* The sequences below `below` of this row's message, in the order of revisions. Returns how many. */
size_t record_revisions(struct txn *txn, const struct record_row *row, uint64_t below,
                        uint64_t out[RECORD_REVISIONS_MAX]);

/* How many of these sequences are left without the interim records at their end. */
size_t record_count_to_interim(struct txn *txn, const uint64_t *sequences, size_t count);

/* The sequence of the current record (see STORE_KEY_LATE) of this row's message, among those below
 * a sequence; 0 if there is none. */
uint64_t record_current(struct txn *txn, const struct record_row *row, uint64_t below);

/* The same among these sequences, which are in the order of their revisions. */
uint64_t record_current_of(struct txn *txn, const uint64_t *sequences, size_t count);

/* Whether the record is not current, but could displace that one if it arrived last. */
bool record_would_become_current(struct txn *txn, uint64_t sequence, const struct record_row *row);

/* The serials that have records, each once, copied into the arena. Returns how many.
 * Not within the write transaction. */
size_t record_serials(struct txn *txn, struct arena *arena, size_t count_max, struct slice *out);

/* Whether a record of this kind has this serial. Not within the write transaction. */
bool record_serial_exists(struct txn *txn, uint64_t kind, struct slice serial);

#endif
