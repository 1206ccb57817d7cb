/*
 * Plain records and those in blocks, as one table.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "record_store.h"

#include <assert.h>
#include <stdlib.h>

#include "base/units.h"
#include "big_endian.h"
#include "block_table.h"
#include "identity_pages.h"

/* ---- By sequence ---- */

static bool parse_plain(struct txn *txn, uint64_t sequence, struct slice stored,
                        struct record_row *out)
{
    if (!record_row_parse(stored, out)) {
        txn_fail(txn,
                 fail(STATUS_CORRUPT, "record %llu does not parse", (unsigned long long)sequence));
        return false;
    }
    return true;
}

/* After a failure, reads find nothing. */
static const struct write_buffer *buffer_of(const struct txn *txn)
{
    return failed(txn->status) ? NULL : txn->write_buffer;
}

static bool get_buffered(const struct txn *txn, uint64_t sequence, struct slice *out)
{
    const struct buffered_record *record = write_buffer_get(buffer_of(txn), sequence);
    if (record != NULL) {
        *out = record->row;
    }
    return record != NULL;
}

bool record_row_get_plain(struct txn *txn, uint64_t sequence, struct record_row *out)
{
    uint64_t key;
    struct slice stored;
    return (get_buffered(txn, sequence, &stored) ||
            txn_get_unbuffered(txn, TABLE_RECORD, u64_key(sequence, &key), &stored)) &&
           parse_plain(txn, sequence, stored, out);
}

static bool read_from_block(struct txn *txn, uint64_t sequence, struct block_place place,
                            bool briefly, struct record_row *out)
{
    const struct record_block *block = block_table_read(txn, place.block, briefly);
    if (block == NULL || !record_block_find(block, sequence, out)) {
        txn_fail(txn, fail(STATUS_CORRUPT, "record %llu is not in its block",
                           (unsigned long long)sequence));
        return false;
    }
    out->flags = place.flags;
    return true;
}

/* `*block` is the first sequence of the record's block, or 0. Making sure that a plain row is absent
 * takes long, so that comes last. */
static bool read_row(struct txn *txn, uint64_t sequence, bool briefly, uint64_t *block,
                     struct record_row *out)
{
    uint64_t key;
    struct slice stored;
    *block = 0;
    if (get_buffered(txn, sequence, &stored) ||
        txn_try_unbuffered(txn, TABLE_RECORD, u64_key(sequence, &key), &stored)) {
        return parse_plain(txn, sequence, stored, out);
    }
    const struct block_place place = block_table_place(txn, sequence);
    *block = place.block;
    return place.block != 0 ? read_from_block(txn, sequence, place, briefly, out)
                            : record_row_get_plain(txn, sequence, out);
}

bool record_row_get(struct txn *txn, uint64_t sequence, struct record_row *out)
{
    uint64_t block;
    return read_row(txn, sequence, false, &block, out);
}

uint64_t record_next_plain(struct txn *txn, uint64_t from)
{
    uint64_t key;
    struct scan scan;
    scan_open_unbuffered(&scan, txn, TABLE_RECORD);
    uint64_t found = scan_seek(&scan, u64_key(from, &key)) ? u64_of_key(txn, scan.key) : 0;
    scan_close(&scan);
    return found != 0 ? found : write_buffer_next(buffer_of(txn), from);
}

uint64_t record_next(struct txn *txn, uint64_t from)
{
    const uint64_t in_block = block_table_next(txn, from);
    const uint64_t plain = in_block != 0 && in_block == from ? 0 : record_next_plain(txn, from);
    return in_block == 0 || (plain != 0 && plain < in_block) ? plain : in_block;
}

static uint64_t previous_plain(struct txn *txn, uint64_t from)
{
    const uint64_t buffered = write_buffer_previous(buffer_of(txn), from);
    if (buffered != 0) {
        return buffered;
    }
    uint64_t key;
    struct scan scan;
    scan_open_unbuffered(&scan, txn, TABLE_RECORD);
    bool exists = from < UINT64_MAX && scan_seek(&scan, u64_key(from + 1, &key))
                      ? scan_previous(&scan)
                      : scan_last(&scan);
    const uint64_t plain = exists ? u64_of_key(txn, scan.key) : 0;
    scan_close(&scan);
    return plain;
}

uint64_t record_previous(struct txn *txn, uint64_t from)
{
    const uint64_t in_block = block_table_previous(txn, from);
    const uint64_t plain = previous_plain(txn, from);
    return plain > in_block ? plain : in_block;
}

uint64_t record_row_next(struct txn *txn, uint64_t from, uint64_t last, struct record_row *out)
{
    if (from > last) {
        return 0;
    }
    if (record_row_get(txn, from, out)) {
        return from;
    }
    const uint64_t found = record_next(txn, from);
    return found > from && found <= last && record_row_get(txn, found, out) ? found : 0;
}

uint64_t record_row_previous(struct txn *txn, uint64_t from, uint64_t first, struct record_row *out)
{
    if (from < first) {
        return 0;
    }
    if (record_row_get(txn, from, out)) {
        return from;
    }
    const uint64_t found = record_previous(txn, from);
    return found < from && found >= first && record_row_get(txn, found, out) ? found : 0;
}

/* ---- Changes ---- */

static struct slice identity_of_put(const struct record_put *put,
                                    uint8_t storage[RECORD_IDENTITY_SIZE_MAX])
{
    return record_identity(put->kind, put->serial, put->id, put->revision, storage);
}

static struct slice identity_of_row(const struct record_row *row,
                                    uint8_t storage[RECORD_IDENTITY_SIZE_MAX])
{
    return record_identity(row->kind, row->serial, row->id, row->revision, storage);
}

/* Write the row with these flags to the scratch buffer. False after a failure. */
static bool write_scratch(struct txn *txn, const struct record_put *put, uint64_t stored_at_ms,
                          unsigned flags)
{
    if (!record_row_pack(&txn->scratch, put, stored_at_ms)) {
        txn_fail(txn, fail(STATUS_NO_MEMORY, "store a record"));
        return false;
    }
    record_row_flag(&txn->scratch, flags);
    return true;
}

/* A block that lost the record still has its identity until it is dissolved. */
static bool is_left_in_block(struct txn *txn, uint64_t sequence)
{
    return txn->thinned.size == 0 || block_table_place(txn, sequence).block != 0;
}

static bool take_first(void *context, struct revision found)
{
    struct revision *first = context;
    if (first->sequence == 0) {
        *first = found;
    }
    return false;
}

static bool is_known_in_block(struct txn *txn, const struct record_put *put)
{
    const struct story_query query = {.kind = put->kind,
                                      .serial = put->serial,
                                      .id = put->id,
                                      .from_revision = put->revision,
                                      .time_ms = put->revision};
    struct revision first = {0};
    identity_pages_walk(txn, &query, &first, take_first);
    return first.sequence != 0 && first.revision == put->revision &&
           is_left_in_block(txn, first.sequence);
}

bool record_append(struct txn *txn, uint64_t sequence, const struct record_put *put,
                   uint64_t stored_at_ms, unsigned flags)
{
    uint8_t identity[RECORD_IDENTITY_SIZE_MAX];
    return !is_known_in_block(txn, put) && write_scratch(txn, put, stored_at_ms, flags) &&
           txn_append_record(txn, sequence, identity_of_put(put, identity),
                             buffer_slice(&txn->scratch));
}

static bool get_existing(struct txn *txn, uint64_t sequence, uint64_t *block,
                         struct record_row *out)
{
    if (!read_row(txn, sequence, false, block, out)) {
        txn_fail(txn, fail(STATUS_CORRUPT, "record %llu is missing", (unsigned long long)sequence));
        return false;
    }
    return true;
}

/* NULL if the block has lost no record. */
static uint64_t *find_thinned(struct txn *txn, uint64_t block)
{
    uint64_t *thinned = (uint64_t *)(void *)txn->thinned.data;
    for (size_t i = txn->thinned.size / sizeof block; i-- > 0;) {
        if (thinned[i] == block) {
            return &thinned[i];
        }
    }
    return NULL;
}

/* The block is replaced by record_store_shrink(), or dissolved by record_store_settle(). */
static void take_out_of_block(struct txn *txn, uint64_t sequence, uint64_t block)
{
    block_table_set(txn, sequence, (struct block_place){0});
    if (find_thinned(txn, block) == NULL &&
        !buffer_try_append(&txn->thinned, &block, sizeof block)) {
        txn_fail(txn, fail(STATUS_NO_MEMORY, "delete a record"));
    }
}

static bool copy_to_scratch(struct txn *txn, const struct record_row *row, unsigned flags)
{
    struct record_row copy;
    if (!record_row_copy(row, &txn->scratch, &copy)) {
        txn_fail(txn, fail(STATUS_NO_MEMORY, "copy a record"));
        return false;
    }
    record_row_flag(&txn->scratch, flags);
    return true;
}

void record_set_flags(struct txn *txn, uint64_t sequence, unsigned flags)
{
    struct record_row row;
    uint64_t block;
    uint64_t key;
    if (!get_existing(txn, sequence, &block, &row)) {
        return;
    }
    if (block != 0) {
        block_table_set(txn, sequence, (struct block_place){.block = block, .flags = flags});
    } else if (copy_to_scratch(txn, &row, flags)) {
        txn_put(txn, TABLE_RECORD, u64_key(sequence, &key), buffer_slice(&txn->scratch));
    }
}

void record_move(struct txn *txn, uint64_t sequence, uint64_t new_sequence, unsigned flags)
{
    uint8_t storage[RECORD_IDENTITY_SIZE_MAX];
    struct record_row row;
    uint64_t block;
    uint64_t key;
    if (!get_existing(txn, sequence, &block, &row) || !copy_to_scratch(txn, &row, flags)) {
        return;
    }
    const struct slice identity = identity_of_row(&row, storage);
    txn_append(txn, TABLE_RECORD, u64_key(new_sequence, &key), buffer_slice(&txn->scratch));
    txn_put(txn, TABLE_IDENTITY, identity, u64_key(new_sequence, &key));
    if (block != 0) {
        take_out_of_block(txn, sequence, block);
    } else {
        txn_delete(txn, TABLE_RECORD, u64_key(sequence, &key));
    }
}

void record_set_keys(struct txn *txn, uint64_t sequence, struct slice packed_keys, unsigned flags)
{
    uint8_t storage[RECORD_IDENTITY_SIZE_MAX];
    struct record_row row;
    uint64_t block;
    uint64_t key;
    if (!get_existing(txn, sequence, &block, &row)) {
        return;
    }
    const struct record_put put = record_row_as_put(&row, packed_keys);
    const struct slice identity = identity_of_row(&row, storage);
    if (write_scratch(txn, &put, row.stored_at_ms, flags)) {
        txn_put(txn, TABLE_RECORD, u64_key(sequence, &key), buffer_slice(&txn->scratch));
    }
    if (block != 0) {
        txn_put(txn, TABLE_IDENTITY, identity, u64_key(sequence, &key));
        take_out_of_block(txn, sequence, block);
    }
}

static void delete_plain(struct txn *txn, uint64_t sequence, const struct record_row *row)
{
    uint8_t identity[RECORD_IDENTITY_SIZE_MAX];
    txn_delete_record(txn, sequence, identity_of_row(row, identity));
}

bool record_delete(struct txn *txn, uint64_t sequence)
{
    const uint64_t block = block_table_place(txn, sequence).block;
    struct record_row row;
    if (block != 0) {
        take_out_of_block(txn, sequence, block);
    } else if (record_row_get_plain(txn, sequence, &row)) {
        delete_plain(txn, sequence, &row);
    } else {
        return false;
    }
    txn->head->export.retained--;
    return true;
}

/* ---- Into blocks, and out of them ---- */

static struct slice without_flags(struct slice stored)
{
    return (struct slice){.data = (const char *)stored.data + 1, .size = stored.size - 1};
}

bool record_replace_by_block(struct txn *txn, struct slice frame,
                             const struct block_records *records)
{
    uint8_t flags[BLOCK_RECORDS_MAX];
    struct record_row row;
    for (size_t i = 0; i < records->count; i++) {
        if (!record_row_get_plain(txn, records->sequences[i], &row) ||
            !slice_equal(without_flags(row.stored), without_flags(records->stored[i]))) {
            return false;
        }
        flags[i] = (uint8_t)row.flags;
    }
    for (size_t i = 0; i < records->count; i++) {
        (void)record_row_parse(records->stored[i], &row);
        delete_plain(txn, records->sequences[i], &row);
    }
    block_table_add(txn, frame, records, flags);
    return true;
}

static void dissolve(struct txn *txn, const struct record_block *block)
{
    for (size_t i = 0; i < block->records.count; i++) {
        const uint64_t sequence = block->records.sequences[i];
        const struct block_place place = block_table_place(txn, sequence);
        uint8_t identity[RECORD_IDENTITY_SIZE_MAX];
        struct record_row row;
        uint64_t key;
        if (place.block != 0 && record_block_find(block, sequence, &row) &&
            copy_to_scratch(txn, &row, place.flags)) {
            txn_put(txn, TABLE_RECORD, u64_key(sequence, &key), buffer_slice(&txn->scratch));
            txn_put(txn, TABLE_IDENTITY, identity_of_row(&row, identity), u64_key(sequence, &key));
        }
    }
    identity_pages_remove(txn, block);
    block_table_remove(txn, block);
}

/* Does `smaller` have exactly the records that are left in `block`? Then `flags` are theirs. */
static bool is_rest_of(struct txn *txn, const struct block_records *smaller,
                       const struct block_records *block, uint8_t flags[BLOCK_RECORDS_MAX])
{
    size_t count = 0;
    for (size_t i = 0; i < block->count; i++) {
        const struct block_place place = block_table_place(txn, block->sequences[i]);
        if (place.block == 0) {
            continue;
        }
        if (count == smaller->count || smaller->sequences[count] != block->sequences[i] ||
            !slice_equal(smaller->stored[count], block->stored[i])) {
            return false;
        }
        flags[count++] = (uint8_t)place.flags;
    }
    return count == smaller->count;
}

void record_store_shrink(struct txn *txn, struct slice frame)
{
    uint8_t flags[BLOCK_RECORDS_MAX];
    struct record_block *smaller = NULL;
    const struct status status = record_block_decode(frame, &smaller);
    if (failed(status)) {
        if (status.code != STATUS_INVALID) {
            txn_fail(txn, status);
        }
        return;
    }
    uint64_t *thinned =
        find_thinned(txn, block_table_place(txn, smaller->records.sequences[0]).block);
    const struct record_block *block =
        thinned == NULL ? NULL : block_table_read(txn, *thinned, false);
    if (block != NULL && is_rest_of(txn, &smaller->records, &block->records, flags)) {
        identity_pages_remove(txn, block);
        block_table_remove(txn, block);
        block_table_add(txn, frame, &smaller->records, flags);
        struct buffer identities = {0};
        identity_pages_list(txn, smaller, &identities);
        identity_pages_add(txn, &identities);
        txn->thinned.size -= sizeof *thinned;
        memmove(thinned, txn->thinned.data + txn->thinned.size, sizeof *thinned);
    }
    block_table_release(txn);
    free(smaller);
}

void record_store_settle(struct txn *txn)
{
    const uint64_t *thinned = (const uint64_t *)(const void *)txn->thinned.data;
    for (size_t i = 0; i < txn->thinned.size / sizeof *thinned; i++) {
        const struct record_block *block = block_table_read(txn, thinned[i], false);
        if (block != NULL) {
            dissolve(txn, block);
        }
    }
    buffer_release(&txn->thinned);
    block_table_release(txn);
}

/* ---- By identity ---- */

bool record_is_known(struct txn *txn, const struct record_put *put)
{
    uint8_t storage[RECORD_IDENTITY_SIZE_MAX];
    const struct slice identity = identity_of_put(put, storage);
    struct slice found;
    return write_buffer_has(buffer_of(txn), write_buffer_bucket(identity), identity) ||
           txn_get_unbuffered(txn, TABLE_IDENTITY, identity, &found) || is_known_in_block(txn, put);
}

/* The first revisions in the direction of a query, from all places that have some. */
struct story {
    struct txn *txn;
    bool down;
    size_t count_max;
    size_t count;
    struct revision revisions[RECORD_REVISIONS_MAX];
};

static bool comes_before(const struct story *story, struct revision one, struct revision other)
{
    return story->down ? one.revision > other.revision : one.revision < other.revision;
}

/* False if the story is full of earlier ones. */
static bool add_revision(struct story *story, struct revision found)
{
    size_t at = story->count;
    if (at == story->count_max && !comes_before(story, found, story->revisions[--at])) {
        return false;
    }
    story->count = at + 1;
    for (; at > 0 && comes_before(story, found, story->revisions[at - 1]); at--) {
        story->revisions[at] = story->revisions[at - 1];
    }
    story->revisions[at] = found;
    return true;
}

static bool add_from_block(void *context, struct revision found)
{
    struct story *story = context;
    return !is_left_in_block(story->txn, found.sequence) || add_revision(story, found);
}

static uint64_t revision_of(struct slice identity)
{
    return big_endian_get((const uint8_t *)identity.data + identity.size - 8, 8);
}

static bool add_scanned(struct story *story, const struct scan *scan)
{
    const struct revision found = {.revision = revision_of(scan->key),
                                   .sequence = u64_of_key(story->txn, scan->value)};
    return add_revision(story, found);
}

static void add_plain(struct story *story, const struct story_query *query)
{
    uint8_t storage[RECORD_IDENTITY_SIZE_MAX];
    const struct slice from =
        record_identity(query->kind, query->serial, query->id,
                        story->down ? query->below : query->from_revision, storage);
    struct scan scan;
    scan_open_unbuffered(&scan, story->txn, TABLE_IDENTITY);
    bool more = story->down ? scan_below(&scan, from) : scan_seek(&scan, from);
    while (more && record_is_message(from, scan.key) && add_scanned(story, &scan)) {
        more = story->down ? scan_previous(&scan) : scan_next(&scan);
    }
    scan_close(&scan);
}

static void set_scan_key(struct identity_scan *kept, struct slice key)
{
    memcpy(kept->key, key.data, key.size);
    kept->key_size = key.size;
}

/* As scan_seek(), but without a search if the scan is there already. */
static void seek_kept(struct txn *txn, struct identity_scan *kept, struct slice key)
{
    kept->scan.txn = txn; /* The writer shares it with the readers within its transaction. */
    if (kept->scan.cursor != NULL &&
        slice_compare((struct slice){kept->key, kept->key_size}, key) < 0 &&
        (!kept->has_row || slice_compare(key, kept->scan.key) <= 0)) {
        return;
    }
    scan_close(&kept->scan);
    scan_open_unbuffered(&kept->scan, txn, TABLE_IDENTITY);
    kept->has_row = scan_seek(&kept->scan, key);
    set_scan_key(kept, key);
}

static void add_buffered(struct story *story, const struct story_query *query,
                         struct slice identity)
{
    const struct buffered_record *record =
        write_buffer_chain(buffer_of(story->txn), write_buffer_bucket(identity));
    for (; record != NULL; record = record->next) {
        const struct revision found = {revision_of(record->identity), record->sequence};
        if (record_is_message(identity, record->identity) &&
            (story->down ? found.revision < query->below
                         : found.revision >= query->from_revision)) {
            (void)add_revision(story, found);
        }
    }
}

/* As add_plain(), within the write transaction. MIDs mostly ascend, so the messages of a new batch fall
 * between the same two rows, and each message that is indexed begins where the one before it ended. */
static void add_plain_of_writer(struct story *story, const struct story_query *query)
{
    struct identity_scan *kept = &story->txn->hints->identity_scan;
    uint8_t storage[RECORD_IDENTITY_SIZE_MAX];
    const struct slice from = record_identity(query->kind, query->serial, query->id,
                                              story->down ? 0 : query->from_revision, storage);
    add_buffered(story, query, from);
    seek_kept(story->txn, kept, from);
    if (!story->down) {
        while (kept->has_row && record_is_message(from, kept->scan.key) &&
               add_scanned(story, &kept->scan)) {
            set_scan_key(kept, kept->scan.key);
            kept->has_row = scan_next(&kept->scan);
        }
    } else if (kept->has_row && record_is_message(from, kept->scan.key)) {
        add_plain(story, query);
    }
    if (failed(story->txn->status)) {
        scan_close(&kept->scan);
    }
}

size_t record_story(struct txn *txn, const struct story_query *query, size_t count_max,
                    uint64_t *out)
{
    struct story story; /* Its revisions are too many to be cleared for each record. */
    story.txn = txn;
    story.down = query->below != 0;
    story.count_max = count_max < RECORD_REVISIONS_MAX ? count_max : RECORD_REVISIONS_MAX;
    story.count = 0;
    if (count_max == 0) {
        return 0;
    }
    identity_pages_walk(txn, query, &story, add_from_block);
    if (txn->hints != NULL && !failed(txn->status)) {
        add_plain_of_writer(&story, query);
    } else {
        add_plain(&story, query);
    }
    for (size_t i = 0; i < story.count; i++) {
        out[i] = story.revisions[story.down ? story.count - 1 - i : i].sequence;
    }
    return story.count;
}

size_t record_revisions(struct txn *txn, const struct record_row *row, uint64_t below,
                        uint64_t out[RECORD_REVISIONS_MAX])
{
    const struct story_query query = {
        .kind = row->kind, .serial = row->serial, .id = row->id, .time_ms = row->observed_at_ms};
    const size_t found = record_story(txn, &query, RECORD_REVISIONS_MAX, out);
    size_t count = 0;
    for (size_t i = 0; i < found; i++) {
        out[count] = out[i];
        count += out[count] < below;
    }
    return count;
}

size_t record_count_to_interim(struct txn *txn, const uint64_t *sequences, size_t count)
{
    struct record_row row;
    uint64_t block;
    while (count > 0 && read_row(txn, sequences[count - 1], true, &block, &row) &&
           record_row_interim(&row) != 0) {
        count--;
    }
    return count;
}

uint64_t record_current_of(struct txn *txn, const uint64_t *sequences, size_t count)
{
    if (count <= 1) {
        return count == 0 ? 0 : sequences[0];
    }
    count = 1 + record_count_to_interim(txn, &sequences[1], count - 1);
    const uint64_t highest = sequences[count - 1];
    uint64_t current = 0;
    for (size_t i = count; i-- > 0;) {
        struct record_row other;
        uint64_t block;
        if (sequences[i] > current && read_row(txn, sequences[i], true, &block, &other) &&
            (other.flags & RECORD_FLAG_REPLACED) == 0 &&
            (sequences[i] == highest || record_row_has(&other, &STORE_KEY_LATE))) {
            current = sequences[i];
        }
    }
    return current != 0 ? current : highest;
}

uint64_t record_current(struct txn *txn, const struct record_row *row, uint64_t below)
{
    uint64_t sequences[RECORD_REVISIONS_MAX];
    size_t count = record_revisions(txn, row, below, sequences);
    return record_current_of(txn, sequences, count);
}

/* Parts of one message may differ so much in their start, as when a scanner's log dates it. */
#define START_SLACK_MS HOUR_MS

/* The revisions of the row's own message, without those of another use of its id. Applying reads no bodies, so times
 * decide: what was merged with the row begins no later, and a part that begins earlier was raised above it. */
static size_t find_own_revisions(struct txn *txn, const struct record_row *row,
                                 uint64_t out[RECORD_REVISIONS_MAX])
{
    const size_t count = record_revisions(txn, row, UINT64_MAX, out);
    uint64_t start_ms = row->observed_at_ms;
    const uint64_t slack_ms = record_row_may_be_scan(row) ? STORE_SCAN_REACH_MS : START_SLACK_MS;
    size_t first = count;
    for (size_t i = count; i-- > 0;) {
        struct record_row other;
        uint64_t block;
        if (!read_row(txn, out[i], true, &block, &other)) {
            continue;
        }
        if (other.revision > row->revision && other.observed_at_ms < start_ms) {
            start_ms = other.observed_at_ms;
        }
        if (other.observed_at_ms + slack_ms >= start_ms &&
            other.observed_at_ms <= row->observed_at_ms + slack_ms) {
            out[--first] = out[i];
        }
    }
    memmove(out, &out[first], (count - first) * sizeof *out);
    return count - first;
}

bool record_would_become_current(struct txn *txn, uint64_t sequence, const struct record_row *row)
{
    uint64_t sequences[RECORD_REVISIONS_MAX];
    const size_t count = find_own_revisions(txn, row, sequences);
    const uint64_t current = record_current_of(txn, sequences, count);
    /* Any revision can displace a late part in the index, once the higher ones are retried too. */
    return count > 1 && current != sequence &&
           (current != sequences[count - 1] || record_row_has(row, &STORE_KEY_LATE));
}

struct serials {
    struct arena *arena;
    struct slice *items;
    size_t count;
    size_t count_max;
};

static void add_serial(struct txn *txn, struct serials *serials, struct slice serial)
{
    for (size_t i = 0; i < serials->count; i++) {
        if (slice_equal(serials->items[i], serial)) {
            return;
        }
    }
    serials->items[serials->count] = arena_try_copy(serials->arena, serial);
    if (serials->items[serials->count++].data == NULL) {
        txn_fail(txn, fail(STATUS_NO_MEMORY, "list appliances"));
    }
}

/* Of the keys that begin with `tag`, which is one byte or none, and then like an identity. */
static void add_serials(struct txn *txn, enum table table, struct slice tag,
                        struct serials *serials)
{
    uint8_t key[1 + RECORD_IDENTITY_SIZE_MAX];
    struct scan scan;
    memcpy(key, tag.data, tag.size);
    scan_open(&scan, txn, table);
    bool more = tag.size == 0 ? scan_first(&scan) : scan_seek(&scan, tag);
    while (more && serials->count < serials->count_max &&
           memcmp(scan.key.data, tag.data, tag.size) == 0) {
        const struct slice identity = {.data = (const char *)scan.key.data + tag.size,
                                       .size = scan.key.size - tag.size};
        struct slice serial;
        const size_t size = record_identity_next_serial(identity, &serial, key + tag.size).size;
        if (size == 0) {
            txn_fail(txn, fail(STATUS_CORRUPT, "the identity of a record does not parse"));
            break;
        }
        add_serial(txn, serials, serial);
        more = scan_seek(&scan, (struct slice){.data = key, .size = tag.size + size});
    }
    scan_close(&scan);
}

size_t record_serials(struct txn *txn, struct arena *arena, size_t count_max, struct slice *out)
{
    assert(txn->write_buffer == NULL);
    const uint8_t tag = BLOCK_ROW_IDENTITIES;
    struct serials serials = {.arena = arena, .items = out, .count_max = count_max};
    add_serials(txn, TABLE_BLOCK, (struct slice){.data = &tag, .size = 1}, &serials);
    add_serials(txn, TABLE_IDENTITY, slice_of(""), &serials);
    return serials.count;
}

static bool has_key_with_prefix(struct txn *txn, enum table table, struct slice prefix)
{
    struct scan scan;
    scan_open(&scan, txn, table);
    const bool found = scan_seek(&scan, prefix) && scan.key.size >= prefix.size &&
                       memcmp(scan.key.data, prefix.data, prefix.size) == 0;
    scan_close(&scan);
    return found;
}

bool record_serial_exists(struct txn *txn, uint64_t kind, struct slice serial)
{
    assert(txn->write_buffer == NULL);
    uint8_t key[1 + RECORD_IDENTITY_SIZE_MAX] = {BLOCK_ROW_IDENTITIES};
    if (serial.size > STORE_SERIAL_SIZE_MAX) {
        return false;
    }
    (void)record_identity(kind, serial, slice_of(""), 0, key + 1);
    /* An identity begins with the kind, the serial's size and the serial. */
    const size_t size = 2 + serial.size;
    return has_key_with_prefix(txn, TABLE_IDENTITY, (struct slice){key + 1, size}) ||
           has_key_with_prefix(txn, TABLE_BLOCK, (struct slice){key, 1 + size});
}
