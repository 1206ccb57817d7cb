/*
 * Transactions over LMDB: latching, translation of its errors, mixing of the digest, checksums of rows.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "txn.h"

#include <assert.h>
#include <endian.h>
#include <errno.h>
#include <string.h>

#include "base/fault.h"
#include "base/hex.h"
#include "change_watch.h"
#include "read_ahead.h"
#include "txn_private.h"

const char *const txn_table_names[TABLE_COUNT] = {
    [TABLE_META] = "meta",
    [TABLE_MEMBER] = "member",
    [TABLE_JOIN_TOKEN] = "join_token",
    [TABLE_CREDENTIAL] = "credential",
    [TABLE_OPERATOR] = "operator",
    [TABLE_RECORD] = "record",
    [TABLE_IDENTITY] = "identity",
    [TABLE_DEAD_LETTER] = "dead_letter",
    [TABLE_AUDIT] = "audit",
    [TABLE_SEARCH] = "search",
    [TABLE_BLOCK] = "block",
};

struct status status_of_lmdb(int rv, const char *action)
{
    switch (rv) {
    case MDB_SUCCESS: return OK;
    case MDB_MAP_FULL:
        return fail(STATUS_FULL, "%s: the store has reached its largest size", action);
    case MDB_CORRUPTED:
    case MDB_PAGE_NOTFOUND:
    case MDB_CURSOR_FULL: /* Branch pages lead in a circle. */
    case MDB_MAP_RESIZED: /* No other process writes, so the number of pages is wrong. */
    case MDB_INVALID:
    case MDB_VERSION_MISMATCH:
    case MDB_NOTFOUND:
    case MDB_INCOMPATIBLE:
    case MDB_BAD_DBI:
    case MDB_PANIC: return fail(STATUS_CORRUPT, "%s: %s", action, mdb_strerror(rv));
    default:
        return rv > 0 ? fail_errno(rv, "%s", action)
                      : fail(STATUS_IO, "%s: %s", action, mdb_strerror(rv));
    }
}

void txn_fail(struct txn *txn, struct status status)
{
    if (!failed(txn->status)) {
        txn->status = status;
    }
}

static void fail_write(struct txn *txn, int rv, const char *action)
{
    txn->map_full = rv == MDB_MAP_FULL;
    txn->status = status_of_lmdb(rv, action);
}

static bool has_buffered(const struct txn *txn)
{
    return txn->write_buffer != NULL && txn->write_buffer->first != 0;
}

bool txn_has_buffered_rows(const struct txn *txn, enum table table)
{
    return (table == TABLE_RECORD || table == TABLE_IDENTITY) && has_buffered(txn);
}

void txn_set_read_ahead(struct txn *txn, bool reads_ahead)
{
    if (txn->read_ahead == NULL || txn->reads_ahead == reads_ahead) {
        return;
    }
    txn->reads_ahead = reads_ahead;
    if (reads_ahead) {
        read_ahead_begin(txn->read_ahead);
    } else {
        read_ahead_end(txn->read_ahead);
    }
}

struct status txn_commit(struct txn *txn)
{
    txn_drain(txn);
    txn_set_read_ahead(txn, false);
    if (!failed(txn->status) && fault_fires(FAULT_STORE_COMMIT)) {
        txn->status = status_of_lmdb(EIO, "commit");
    }
    if (failed(txn->status)) {
        txn_abort(txn);
        return txn->status;
    }
    int rv = mdb_txn_commit(txn->mdb);
    txn->mdb = NULL; /* LMDB frees it, whether or not the commit went through. */
    txn->hints = NULL;
    if (rv != MDB_SUCCESS) {
        fail_write(txn, rv, "commit");
    }
    return txn->status;
}

void txn_abort(struct txn *txn)
{
    txn_set_read_ahead(txn, false);
    while (has_buffered(txn)) {
        write_buffer_remove(txn->write_buffer, txn->write_buffer->first);
    }
    if (txn->mdb != NULL) {
        mdb_txn_abort(txn->mdb);
        txn->mdb = NULL;
        txn->hints = NULL;
    }
}

static void mix_change(struct txn *txn, enum table table, struct slice key,
                       const struct slice *value)
{
    txn->written += key.size + (value == NULL ? 0 : value->size);
    txn->callers_version += table == TABLE_MEMBER || table == TABLE_OPERATOR;
    if (table == TABLE_SEARCH) {
        return;
    }
    struct mix *mix = &txn->head->mix;
    mix_u64(mix, (uint64_t)table << 1U | (value != NULL));
    mix_bytes(mix, key);
    if (value != NULL) {
        mix_bytes(mix, *value);
    }
}

/* Of a row, in the 8 bytes behind its value. Table and key are in it, so that a row in another's
 * place does not verify. Against accidents: who can write the file can write a checksum, too. */
static uint64_t checksum_of(enum table table, struct slice key, struct slice value)
{
    if (table == TABLE_BLOCK || (table == TABLE_SEARCH && *(const uint8_t *)key.data != 0)) {
        /* A search reads dozens of them, see search_row.h. */
        return htobe64(mix_page(mix_hash((uint64_t)table, key), value));
    }
    struct mix mix = {0};
    mix_u64(&mix, (uint64_t)table);
    mix_bytes(&mix, key);
    mix_bytes(&mix, value);
    return htobe64(mix.lanes[0] ^ mix.lanes[1]);
}

static struct status damaged(enum table table, struct slice key)
{
    uint8_t shown[16];
    char hex[2 * sizeof shown + 1];
    size_t size = key.size < sizeof shown ? key.size : sizeof shown;
    memcpy(shown, key.data, size);
    hex_encode((struct slice){.data = shown, .size = size}, hex);
    return fail(STATUS_CORRUPT, "row %s of table %u does not match its checksum: damaged data", hex,
                (unsigned)table);
}

bool txn_unseal(struct txn *txn, enum table table, struct slice key, struct slice *value)
{
    uint64_t stored;
    bool good = value->size >= TXN_CHECKSUM_SIZE;
    if (good) {
        value->size -= TXN_CHECKSUM_SIZE;
        uint64_t due = checksum_of(table, key, *value);
        memcpy(&stored, (const char *)value->data + value->size, sizeof stored);
        good = stored == due;
    }
    if (!good) {
        txn_fail(txn, damaged(table, key));
    }
    return good;
}

/* Records are stored, indexed and compressed in order, so the next one is mostly on the cursor's page.
 * NULL if the table has no such cursor. */
static MDB_cursor *kept_cursor(struct txn *txn, enum table table)
{
    if (txn->hints == NULL || txn->mdb == NULL ||
        (table != TABLE_RECORD && table != TABLE_IDENTITY)) {
        return NULL;
    }
    MDB_cursor **cursor = table == TABLE_RECORD ? &txn->hints->records : &txn->hints->identities;
    if (*cursor == NULL && mdb_cursor_open(txn->mdb, txn->tables[table], cursor) != MDB_SUCCESS) {
        *cursor = NULL;
    }
    return *cursor;
}

/* Only a row that is found is believed: for all else, the caller searches from the root. */
static bool find_near(MDB_cursor *cursor, MDB_val key, MDB_val *value)
{
    MDB_val next;
    if (cursor == NULL) {
        return false;
    }
    return (mdb_cursor_get(cursor, &next, value, MDB_NEXT) == MDB_SUCCESS &&
            slice_equal(slice_of_val(next), slice_of_val(key))) ||
           mdb_cursor_get(cursor, &key, value, MDB_SET) == MDB_SUCCESS;
}

static void invalidate_scan(struct txn *txn, enum table table)
{
    if (table == TABLE_IDENTITY && txn->hints != NULL) {
        /* A reader may have used the scan last, and has ended since. */
        txn->hints->identity_scan.scan.txn = txn;
        scan_close(&txn->hints->identity_scan.scan);
    }
}

static void before_change(struct txn *txn, enum table table, struct slice key)
{
    invalidate_scan(txn, table);
    if (txn->watches != NULL) {
        change_watch_note(txn->watches, mdb_txn_id(txn->mdb), table, key);
    }
}

static int put(struct txn *txn, enum table table, struct slice key, struct slice value,
               unsigned flags)
{
    if (fault_fires(FAULT_STORE_PUT)) {
        return MDB_MAP_FULL;
    }
    uint64_t checksum = checksum_of(table, key, value);
    buffer_clear(&txn->sealed);
    if (!buffer_try_append(&txn->sealed, value.data, value.size) ||
        !buffer_try_append(&txn->sealed, &checksum, sizeof checksum)) {
        return ENOMEM;
    }
    MDB_val mdb_key = val_of(key);
    MDB_val mdb_value = val_of(buffer_slice(&txn->sealed));
    before_change(txn, table, key);
    MDB_cursor *cursor = kept_cursor(txn, table);
    return cursor != NULL ? mdb_cursor_put(cursor, &mdb_key, &mdb_value, flags)
                          : mdb_put(txn->mdb, txn->tables[table], &mdb_key, &mdb_value, flags);
}

static bool get(struct txn *txn, enum table table, struct slice key, bool confirms_absence,
                struct slice *out)
{
    if (failed(txn->status) || key.size == 0 || key.size > TXN_KEY_SIZE_MAX ||
        txn->tables[table] == TABLE_ABSENT) {
        return false;
    }
    MDB_val mdb_key = val_of(key);
    MDB_val mdb_value;
    int rv = find_near(kept_cursor(txn, table), mdb_key, &mdb_value)
                 ? MDB_SUCCESS
                 : mdb_get(txn->mdb, txn->tables[table], &mdb_key, &mdb_value);
    if (rv == MDB_SUCCESS) {
        *out = slice_of_val(mdb_value);
        return txn_unseal(txn, table, key, out);
    }
    if (rv != MDB_NOTFOUND) {
        txn->status = status_of_lmdb(rv, "get");
    } else if (confirms_absence) {
        scan_confirm_absent(txn, table, key);
    }
    return false;
}

bool txn_get(struct txn *txn, enum table table, struct slice key, struct slice *out)
{
    assert(!txn_has_buffered_rows(txn, table));
    return get(txn, table, key, true, out);
}

bool txn_get_unbuffered(struct txn *txn, enum table table, struct slice key, struct slice *out)
{
    return get(txn, table, key, true, out);
}

bool txn_try_unbuffered(struct txn *txn, enum table table, struct slice key, struct slice *out)
{
    return get(txn, table, key, false, out);
}

struct table_size txn_table_size(struct txn *txn, enum table table)
{
    MDB_stat stat;
    if (failed(txn->status) || txn->tables[table] == TABLE_ABSENT ||
        mdb_stat(txn->mdb, txn->tables[table], &stat) != MDB_SUCCESS) {
        return (struct table_size){0};
    }
    const uint64_t pages = stat.ms_branch_pages + stat.ms_leaf_pages + stat.ms_overflow_pages;
    return (struct table_size){.row_count = stat.ms_entries, .size = pages * stat.ms_psize};
}

/* If damage hides a table's name, LMDB takes that table for an empty one, and counts no rows. */
static void check_name(struct txn *txn, enum table table)
{
    MDB_dbi names;
    MDB_val key = val_of(slice_of(txn_table_names[table]));
    MDB_val value;
    if (failed(txn->status) || txn->tables[table] == TABLE_ABSENT) {
        return;
    }
    int rv = mdb_dbi_open(txn->mdb, NULL, 0, &names);
    if (rv == MDB_SUCCESS) {
        rv = mdb_get(txn->mdb, names, &key, &value);
    }
    txn->status = status_of_lmdb(rv, "find a table");
}

void txn_check_row_count(struct txn *txn, enum table table, uint64_t row_count)
{
    check_name(txn, table);
    const uint64_t due_count = txn_table_size(txn, table).row_count;
    if (row_count != due_count) {
        txn_fail(txn,
                 fail(STATUS_CORRUPT, "table %u has %llu rows where %llu are due", (unsigned)table,
                      (unsigned long long)row_count, (unsigned long long)due_count));
    }
}

bool txn_has_old_format(struct txn *txn)
{
    struct slice name = slice_of("format");
    MDB_val key = val_of(name);
    MDB_val value;
    return !failed(txn->status) &&
           mdb_get(txn->mdb, txn->tables[TABLE_META], &key, &value) == MDB_SUCCESS &&
           value.mv_size == sizeof(uint64_t);
}

static void drain_before_change(struct txn *txn, enum table table)
{
    if (txn_has_buffered_rows(txn, table)) {
        txn_drain(txn);
    }
}

void txn_put(struct txn *txn, enum table table, struct slice key, struct slice value)
{
    drain_before_change(txn, table);
    if (failed(txn->status)) {
        return;
    }
    mix_change(txn, table, key, &value); /* First: a put may move the page `value` lies in. */
    int rv = put(txn, table, key, value, 0);
    if (rv != MDB_SUCCESS) {
        fail_write(txn, rv, "put");
    }
}

/* `flags` is MDB_APPEND or MDB_NOOVERWRITE. */
static void put_new(struct txn *txn, enum table table, struct slice key, struct slice value,
                    unsigned flags)
{
    const int rv = failed(txn->status) ? MDB_SUCCESS : put(txn, table, key, value, flags);
    if (rv == MDB_KEYEXIST) {
        txn->status = fail(STATUS_CORRUPT, "append: %s exists in table %u",
                           flags == MDB_APPEND ? "a higher key" : "the key", (unsigned)table);
    } else if (rv != MDB_SUCCESS) {
        fail_write(txn, rv, "append");
    }
}

void txn_append(struct txn *txn, enum table table, struct slice key, struct slice value)
{
    drain_before_change(txn, table);
    if (!failed(txn->status)) {
        mix_change(txn, table, key, &value);
        put_new(txn, table, key, value, MDB_APPEND);
    }
}

static int delete_row(struct txn *txn, enum table table, MDB_val key)
{
    MDB_cursor *cursor = kept_cursor(txn, table);
    MDB_val value;
    before_change(txn, table, slice_of_val(key));
    return find_near(cursor, key, &value) ? mdb_cursor_del(cursor, 0)
                                          : mdb_del(txn->mdb, txn->tables[table], &key, NULL);
}

static void delete_stored(struct txn *txn, enum table table, struct slice key)
{
    if (failed(txn->status)) {
        return;
    }
    int rv = fault_fires(FAULT_STORE_PUT) ? MDB_MAP_FULL : delete_row(txn, table, val_of(key));
    if (rv == MDB_SUCCESS) {
        mix_change(txn, table, key, NULL);
    } else if (rv == MDB_NOTFOUND) {
        scan_confirm_absent(txn, table, key);
    } else {
        fail_write(txn, rv, "delete");
    }
}

void txn_delete(struct txn *txn, enum table table, struct slice key)
{
    drain_before_change(txn, table);
    delete_stored(txn, table, key);
}

static void put_record(struct txn *txn, const struct buffered_record *record)
{
    uint64_t storage;
    const struct slice key = u64_key(record->sequence, &storage);
    put_new(txn, TABLE_IDENTITY, record->identity, key, MDB_NOOVERWRITE);
    put_new(txn, TABLE_RECORD, key, record->row, MDB_APPEND);
}

static void evict_oldest(struct txn *txn)
{
    struct write_buffer *buffer = txn->write_buffer;
    put_record(txn, write_buffer_get(buffer, buffer->first));
    write_buffer_remove(buffer, buffer->first);
}

void txn_drain(struct txn *txn)
{
    while (has_buffered(txn)) {
        evict_oldest(txn);
    }
}

static bool has_stored_identity(struct txn *txn, struct slice identity)
{
    MDB_val key = val_of(identity);
    MDB_val value;
    const int rv = mdb_get(txn->mdb, txn->tables[TABLE_IDENTITY], &key, &value);
    if (rv != MDB_SUCCESS && rv != MDB_NOTFOUND) {
        txn->status = status_of_lmdb(rv, "get");
    }
    return rv == MDB_SUCCESS;
}

bool txn_append_record(struct txn *txn, uint64_t sequence, struct slice identity, struct slice row)
{
    struct write_buffer *buffer = txn->write_buffer;
    const struct buffered_record record = {.bucket = write_buffer_bucket(identity),
                                           .sequence = sequence,
                                           .identity = identity,
                                           .row = row};
    uint64_t storage;
    const struct slice key = u64_key(sequence, &storage);
    if (failed(txn->status) || write_buffer_has(buffer, record.bucket, identity) ||
        has_stored_identity(txn, identity)) {
        return false;
    }
    mix_change(txn, TABLE_IDENTITY, identity, &key);
    mix_change(txn, TABLE_RECORD, key, &row);
    while (!write_buffer_fits(buffer, &record)) {
        if (!has_buffered(txn)) {
            put_record(txn, &record);
            return !failed(txn->status);
        }
        evict_oldest(txn);
    }
    if (!write_buffer_add(buffer, &record)) {
        txn_fail(txn, fail(STATUS_NO_MEMORY, "store a record"));
    }
    return !failed(txn->status);
}

void txn_delete_record(struct txn *txn, uint64_t sequence, struct slice identity)
{
    uint64_t storage;
    const struct slice key = u64_key(sequence, &storage);
    if (write_buffer_get(txn->write_buffer, sequence) == NULL) {
        delete_stored(txn, TABLE_IDENTITY, identity);
        delete_stored(txn, TABLE_RECORD, key);
    } else if (!failed(txn->status)) {
        mix_change(txn, TABLE_IDENTITY, identity, NULL);
        mix_change(txn, TABLE_RECORD, key, NULL);
        write_buffer_remove(txn->write_buffer, sequence);
    }
}

void row_decode(struct txn *txn, struct slice stored, const struct codec *codec, void *out)
{
    if (failed(txn->status)) {
        return;
    }
    struct slice copy = arena_try_copy(txn->arena, stored);
    if (copy.data == NULL) {
        txn->status = fail(STATUS_NO_MEMORY, "read %s", codec->name);
        return;
    }
    struct status status = codec_decode(codec, CODEC_TAGS, copy, txn->arena, out);
    if (status.code == STATUS_INVALID) { /* What is stored was valid when it was put. */
        status.code = STATUS_CORRUPT;
    }
    if (failed(status)) {
        txn->status = wrap(status, "read %s", codec->name);
    }
}

bool row_get(struct txn *txn, enum table table, struct slice key, const struct codec *codec,
             void *out)
{
    struct slice stored;
    if (!txn_get(txn, table, key, &stored)) {
        return false;
    }
    row_decode(txn, stored, codec, out);
    return !failed(txn->status);
}

void row_put(struct txn *txn, enum table table, struct slice key, const struct codec *codec,
             const void *row)
{
    if (failed(txn->status)) {
        return;
    }
    buffer_clear(&txn->scratch);
    struct status status = codec_encode(codec, CODEC_TAGS, row, &txn->scratch);
    if (failed(status)) {
        txn->status = wrap(status, "store %s", codec->name);
        return;
    }
    txn_put(txn, table, key, buffer_slice(&txn->scratch));
}

struct slice u64_key(uint64_t number, uint64_t *storage)
{
    *storage = htobe64(number);
    return (struct slice){.data = storage, .size = sizeof *storage};
}

uint64_t u64_of_key(struct txn *txn, struct slice key)
{
    uint64_t number;
    if (key.size != sizeof number) {
        txn_fail(txn, fail(STATUS_CORRUPT, "a key of %zu bytes where 8 are due", key.size));
        return 0;
    }
    memcpy(&number, key.data, sizeof number);
    return be64toh(number);
}
