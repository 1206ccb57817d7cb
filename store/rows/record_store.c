/*
 * The tables of records and of their identities.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "record_store.h"

/* ---- By sequence ---- */

bool record_row_get(struct txn *txn, uint64_t sequence, struct record_row *out)
{
    uint64_t key;
    struct slice stored;
    if (!txn_get(txn, TABLE_RECORD, u64_key(sequence, &key), &stored)) {
        return false;
    }
    if (!record_row_parse(stored, out)) {
        txn_fail(txn,
                 fail(STATUS_CORRUPT, "record %llu does not parse", (unsigned long long)sequence));
        return false;
    }
    return true;
}

uint64_t record_next(struct txn *txn, uint64_t from)
{
    uint64_t key;
    struct scan scan;
    scan_open(&scan, txn, TABLE_RECORD);
    uint64_t found = scan_seek(&scan, u64_key(from, &key)) ? u64_of_key(txn, scan.key) : 0;
    scan_close(&scan);
    return found;
}

uint64_t record_previous(struct txn *txn, uint64_t from)
{
    uint64_t key;
    struct scan scan;
    scan_open(&scan, txn, TABLE_RECORD);
    bool exists = from < UINT64_MAX && scan_seek(&scan, u64_key(from + 1, &key))
                      ? scan_previous(&scan)
                      : scan_last(&scan);
    uint64_t found = exists ? u64_of_key(txn, scan.key) : 0;
    scan_close(&scan);
    return found;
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

bool record_append(struct txn *txn, uint64_t sequence, const struct record_put *put,
                   uint64_t stored_at_ms, unsigned flags)
{
    uint8_t identity[RECORD_IDENTITY_SIZE_MAX];
    uint64_t key;
    if (!txn_insert(txn, TABLE_IDENTITY, identity_of_put(put, identity), u64_key(sequence, &key)) ||
        !write_scratch(txn, put, stored_at_ms, flags)) {
        return false;
    }
    txn_append(txn, TABLE_RECORD, u64_key(sequence, &key), buffer_slice(&txn->scratch));
    return true;
}

static bool get_existing(struct txn *txn, uint64_t sequence, struct record_row *out)
{
    if (!record_row_get(txn, sequence, out)) {
        txn_fail(txn, fail(STATUS_CORRUPT, "record %llu is missing", (unsigned long long)sequence));
        return false;
    }
    return true;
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
    uint64_t key;
    if (get_existing(txn, sequence, &row) && copy_to_scratch(txn, &row, flags)) {
        txn_put(txn, TABLE_RECORD, u64_key(sequence, &key), buffer_slice(&txn->scratch));
    }
}

void record_move(struct txn *txn, uint64_t sequence, uint64_t new_sequence, unsigned flags)
{
    uint8_t storage[RECORD_IDENTITY_SIZE_MAX];
    struct record_row row;
    uint64_t key;
    if (!get_existing(txn, sequence, &row) || !copy_to_scratch(txn, &row, flags)) {
        return;
    }
    const struct slice identity = identity_of_row(&row, storage);
    txn_append(txn, TABLE_RECORD, u64_key(new_sequence, &key), buffer_slice(&txn->scratch));
    txn_put(txn, TABLE_IDENTITY, identity, u64_key(new_sequence, &key));
    txn_delete(txn, TABLE_RECORD, u64_key(sequence, &key));
}

void record_set_keys(struct txn *txn, uint64_t sequence, struct slice packed_keys, unsigned flags)
{
    struct record_row row;
    uint64_t key;
    if (!get_existing(txn, sequence, &row)) {
        return;
    }
    const struct record_put put = record_row_as_put(&row, packed_keys);
    if (write_scratch(txn, &put, row.stored_at_ms, flags)) {
        txn_put(txn, TABLE_RECORD, u64_key(sequence, &key), buffer_slice(&txn->scratch));
    }
}

bool record_delete(struct txn *txn, uint64_t sequence)
{
    uint8_t identity[RECORD_IDENTITY_SIZE_MAX];
    struct record_row row;
    uint64_t key;
    if (!record_row_get(txn, sequence, &row)) {
        return false;
    }
    txn_delete(txn, TABLE_IDENTITY, identity_of_row(&row, identity));
    txn_delete(txn, TABLE_RECORD, u64_key(sequence, &key));
    txn->head->export.retained--;
    return true;
}

/* ---- By identity ---- */

bool record_is_known(struct txn *txn, const struct record_put *put)
{
    uint8_t identity[RECORD_IDENTITY_SIZE_MAX];
    struct slice found;
    return txn_get(txn, TABLE_IDENTITY, identity_of_put(put, identity), &found);
}

size_t record_story(struct txn *txn, const struct story_query *query, size_t count_max,
                    uint64_t *out)
{
    uint8_t storage[RECORD_IDENTITY_SIZE_MAX];
    const bool down = query->below != 0;
    const struct slice from = record_identity(query->kind, query->serial, query->id,
                                              down ? query->below : query->from_revision, storage);
    size_t count = 0;
    struct scan scan;
    scan_open(&scan, txn, TABLE_IDENTITY);
    bool more = scan_seek(&scan, from);
    if (down) {
        more = more ? scan_previous(&scan) : scan_last(&scan);
    }
    while (more && count < count_max && record_is_message(from, scan.key)) {
        out[count++] = u64_of_key(txn, scan.value);
        more = down ? scan_previous(&scan) : scan_next(&scan);
    }
    scan_close(&scan);
    for (size_t i = 0; down && i < count / 2; i++) {
        const uint64_t other = out[count - 1 - i];
        out[count - 1 - i] = out[i];
        out[i] = other;
    }
    return count;
}

size_t record_revisions(struct txn *txn, const struct record_row *row, uint64_t below,
                        uint64_t out[RECORD_REVISIONS_MAX])
{
    const struct story_query query = {.kind = row->kind, .serial = row->serial, .id = row->id};
    const size_t found = record_story(txn, &query, RECORD_REVISIONS_MAX, out);
    size_t count = 0;
    for (size_t i = 0; i < found; i++) {
        out[count] = out[i];
        count += out[count] < below;
    }
    return count;
}

uint64_t record_current_of(struct txn *txn, const uint64_t *sequences, size_t count)
{
    uint64_t current = count == 0 ? 0 : sequences[count - 1];
    for (size_t i = 0; i < count; i++) {
        struct record_row other;
        if (sequences[i] > current && record_row_get(txn, sequences[i], &other) &&
            record_row_has(&other, &STORE_KEY_LATE)) {
            current = sequences[i];
        }
    }
    return current;
}

uint64_t record_current(struct txn *txn, const struct record_row *row, uint64_t below)
{
    uint64_t sequences[RECORD_REVISIONS_MAX];
    size_t count = record_revisions(txn, row, below, sequences);
    return record_current_of(txn, sequences, count);
}

/* Add the serial unless it is among the `count` of `serials`. Returns how many there are then. */
static size_t add_serial(struct txn *txn, struct arena *arena, struct slice serial,
                         struct slice *serials, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (slice_equal(serials[i], serial)) {
            return count;
        }
    }
    serials[count] = arena_copy(arena, serial);
    if (serials[count].data == NULL) {
        txn_fail(txn, fail(STATUS_NO_MEMORY, "list appliances"));
        return count;
    }
    return count + 1;
}

size_t record_serials(struct txn *txn, struct arena *arena, size_t count_max, struct slice *out)
{
    size_t count = 0;
    struct scan scan;
    scan_open(&scan, txn, TABLE_IDENTITY);
    for (bool more = scan_first(&scan); more && count < count_max;) {
        uint8_t storage[RECORD_IDENTITY_SIZE_MAX];
        struct slice serial;
        const struct slice next = record_identity_next_serial(scan.key, &serial, storage);
        if (next.size == 0) {
            txn_fail(txn, fail(STATUS_CORRUPT, "the identity of a record does not parse"));
            break;
        }
        count = add_serial(txn, arena, serial, out, count);
        more = scan_seek(&scan, next);
    }
    scan_close(&scan);
    return count;
}
