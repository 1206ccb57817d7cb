/*
 * Rows of the expiries of blocklist entries.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "block_expiry_row.h"

#include <endian.h>
#include <string.h>

#include "action_row.h"

static const char by_term[] = "block_expiry/";
static const char by_due[] = "block_due/";
static const char by_failure[] = "block_failed/";
static const char counts_key[] = "block_counts";

#define KEY_SIZE (sizeof by_term + sizeof(uint64_t) + STORE_HASH_SIZE)

static struct slice key_of(const char *prefix, uint64_t at_ms, struct slice term_id,
                           char room[KEY_SIZE])
{
    const struct slice start = slice_of(prefix);
    const uint64_t digits = htobe64(at_ms);
    memcpy(room, start.data, start.size);
    memcpy(room + start.size, &digits, sizeof digits);
    memcpy(room + start.size + sizeof digits, term_id.data, STORE_HASH_SIZE);
    return (struct slice){room, start.size + sizeof digits + STORE_HASH_SIZE};
}

struct block_expiry_counts block_expiry_row_counts(struct txn *txn)
{
    struct block_expiry_counts counts = {0};
    (void)row_get(txn, TABLE_META, slice_of(counts_key), &block_expiry_counts_codec, &counts);
    return counts;
}

bool block_expiry_row_get(struct txn *txn, struct slice term_id, struct block_expiry *out)
{
    char room[KEY_SIZE];
    return term_id.size == STORE_HASH_SIZE &&
           row_get(txn, TABLE_META, key_of(by_term, 0, term_id, room), &block_expiry_codec, out);
}

static bool get_first(struct txn *txn, struct slice prefix, struct block_expiry *out)
{
    struct scan scan;
    scan_open(&scan, txn, TABLE_META);
    const bool is_found = scan_seek(&scan, prefix) && scan.key.size > prefix.size &&
                          memcmp(scan.key.data, prefix.data, prefix.size) == 0 &&
                          block_expiry_row_get(txn, scan.value, out);
    scan_close(&scan);
    return is_found;
}

bool block_expiry_row_next(struct txn *txn, struct block_expiry *out)
{
    return get_first(txn, slice_of(by_due), out);
}

bool block_expiry_row_failed(struct txn *txn, struct block_expiry *out)
{
    return get_first(txn, slice_of(by_failure), out);
}

void block_expiry_row_delete(struct txn *txn, struct slice term_id)
{
    char room[KEY_SIZE];
    struct block_expiry row;
    if (!block_expiry_row_get(txn, term_id, &row)) {
        return;
    }
    struct block_expiry_counts counts = block_expiry_row_counts(txn);
    counts.all--;
    counts.failed -= row.failure.state != 0;
    txn_delete(txn, TABLE_META, key_of(by_term, 0, term_id, room));
    txn_delete(txn, TABLE_META, key_of(by_due, row.due_ms, term_id, room));
    txn_delete(txn, TABLE_META, key_of(by_failure, row.expires_ms, term_id, room));
    row_put(txn, TABLE_META, slice_of(counts_key), &block_expiry_counts_codec, &counts);
}

void block_expiry_row_put(struct txn *txn, const struct block_expiry *row)
{
    char room[KEY_SIZE];
    const struct slice id = row->term_id;
    block_expiry_row_delete(txn, id);
    struct block_expiry_counts counts = block_expiry_row_counts(txn);
    counts.all++;
    row_put(txn, TABLE_META, key_of(by_term, 0, id, room), &block_expiry_codec, row);
    txn_put(txn, TABLE_META, key_of(by_due, row->due_ms, id, room), id);
    if (row->failure.state != 0) {
        counts.failed++;
        txn_put(txn, TABLE_META, key_of(by_failure, row->expires_ms, id, room), id);
    }
    row_put(txn, TABLE_META, slice_of(counts_key), &block_expiry_counts_codec, &counts);
}
