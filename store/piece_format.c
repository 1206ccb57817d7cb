/*
 * The bytes of a piece, where a piece ends, and its name.
 *
 * The constants that decide where a piece ends may change in a later release without breaking anything. Members of two
 * releases would then find no piece in common, and the next backup would be a whole one.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "piece_format.h"

#include <endian.h>
#include <openssl/evp.h>
#include <string.h>

#include "db/mix.h"
#include "db/txn_private.h"

#define LEAD_SIZE 4U
#define ROW_LEAD_SIZE 6U

/* A row ends its piece with the probability of its weight over PIECE_WEIGHT. The weight is the row's size plus
 * ROW_WEIGHT, so a piece has about 128 KiB of large rows or about 400 small ones, whose changes are more scattered. */
#define PIECE_WEIGHT ((uint64_t)128 << 10U)
#define ROW_WEIGHT 256U
#define PIECE_SIZE_ENOUGH ((size_t)1 << 20U)

struct status piece_name_of(struct slice piece, struct piece_name *out)
{
    uint8_t hash[EVP_MAX_MD_SIZE];
    if (EVP_Digest(piece.data, piece.size, hash, NULL, EVP_blake2b512(), NULL) != 1) {
        return fail(STATUS_NO_MEMORY, "name a piece");
    }
    memcpy(out->bytes, hash, sizeof out->bytes);
    return OK;
}

/* ---- Cutting ---- */

static bool ends_piece(const struct scan *row)
{
    return mix_hash((uint64_t)row->table, row->key) % PIECE_WEIGHT <
           row->key.size + row->value.size + ROW_WEIGHT;
}

static bool put_lead(const struct piece_place *place, struct buffer *out)
{
    const uint8_t lead[LEAD_SIZE] = {(uint8_t)place->table, 0, (uint8_t)place->key_size,
                                     (uint8_t)(place->key_size >> 8U)};
    return buffer_try_append(out, lead, sizeof lead) &&
           buffer_try_append(out, place->key, place->key_size);
}

/* The scan has verified the checksum, which still lies behind the value. */
static struct status put_row(const struct scan *row, struct buffer *out)
{
    const size_t value_size = row->value.size + TXN_CHECKSUM_SIZE;
    const uint16_t stored_key_size = htole16((uint16_t)row->key.size);
    const uint32_t stored_value_size = htole32((uint32_t)value_size);
    const size_t size = ROW_LEAD_SIZE + row->key.size + value_size;
    if (row->key.size > TXN_KEY_SIZE_MAX || out->size + size > PIECE_SIZE_MAX) {
        return fail(STATUS_INVALID, "a row of %zu bytes fits into no piece", size);
    }
    if (!buffer_try_reserve(out, size)) {
        return fail(STATUS_NO_MEMORY, "cut a piece");
    }
    buffer_append(out, &stored_key_size, sizeof stored_key_size);
    buffer_append(out, &stored_value_size, sizeof stored_value_size);
    buffer_append(out, row->key.data, row->key.size);
    buffer_append(out, row->value.data, value_size);
    return OK;
}

static bool seek_after(struct scan *scan, struct slice key)
{
    if (key.size == 0) {
        return scan_first(scan);
    }
    return scan_seek(scan, key) && (!slice_equal(scan->key, key) || scan_next(scan));
}

uint32_t piece_cut(struct txn *txn, struct free_pages *free_pages, struct piece_place *place,
                   struct buffer *out)
{
    struct scan scan;
    uint32_t row_count = 0;
    buffer_clear(out);
    if (!put_lead(place, out)) {
        txn_fail(txn, fail(STATUS_NO_MEMORY, "cut a piece"));
    }
    scan_open(&scan, txn, (enum table)place->table);
    bool has_row = seek_after(&scan, piece_place_key(place));
    while (has_row) {
        if (free_pages != NULL) {
            free_pages_check_row(free_pages, &scan);
        }
        row_count++;
        const struct status status = put_row(&scan, out);
        if (failed(status)) {
            txn_fail(txn, status);
        } else if (ends_piece(&scan) || out->size >= PIECE_SIZE_ENOUGH) {
            break;
        }
        has_row = scan_next(&scan);
    }
    if (has_row) {
        memcpy(place->key, scan.key.data, scan.key.size);
        place->key_size = scan.key.size;
    } else if (!failed(txn->status)) {
        out->data[1] = 1;
        place->table++;
        place->key_size = 0;
    }
    scan_close(&scan);
    return row_count;
}

/* ---- Reading ---- */

static struct slice take(struct slice *bytes, size_t size)
{
    const struct slice taken = {.data = bytes->data, .size = size};
    *bytes = (struct slice){(const uint8_t *)bytes->data + size, bytes->size - size};
    return taken;
}

bool piece_take_row(struct slice *rows, struct slice *key, struct slice *value)
{
    uint16_t key_size;
    uint32_t value_size;
    if (rows->size < ROW_LEAD_SIZE) {
        return false;
    }
    memcpy(&key_size, rows->data, sizeof key_size);
    memcpy(&value_size, (const uint8_t *)rows->data + sizeof key_size, sizeof value_size);
    if ((uint64_t)le16toh(key_size) + le32toh(value_size) > rows->size - ROW_LEAD_SIZE) {
        return false;
    }
    (void)take(rows, ROW_LEAD_SIZE);
    *key = take(rows, le16toh(key_size));
    *value = take(rows, le32toh(value_size));
    return true;
}

static bool read_lead(struct slice piece, struct piece_view *out)
{
    if (piece.size < LEAD_SIZE || piece.size > PIECE_SIZE_MAX) {
        return false;
    }
    const uint8_t *lead = take(&piece, LEAD_SIZE).data;
    const size_t key_size = lead[2] | (size_t)lead[3] << 8U;
    if (lead[0] >= TABLE_COUNT || lead[1] > 1 || key_size > TXN_KEY_SIZE_MAX ||
        key_size > piece.size) {
        return false;
    }
    const struct slice after = take(&piece, key_size);
    *out = (struct piece_view){.table = (enum table)lead[0],
                               .after = after,
                               .last = after,
                               .ends_table = lead[1] == 1,
                               .rows = piece};
    return out->ends_table || piece.size > 0;
}

struct status piece_read(struct slice piece, struct piece_view *out)
{
    struct txn checks = {0};
    struct slice key;
    struct slice value;
    if (!read_lead(piece, out)) {
        return fail(STATUS_CORRUPT, "a piece has a malformed beginning");
    }
    for (struct slice rows = out->rows; rows.size > 0; out->last = key) {
        if (!piece_take_row(&rows, &key, &value) || key.size > TXN_KEY_SIZE_MAX ||
            slice_compare(out->last, key) >= 0) {
            return fail(STATUS_CORRUPT, "a piece of table %u has a malformed row",
                        (unsigned)out->table);
        }
        if (!txn_unseal(&checks, out->table, key, &value)) {
            return checks.status;
        }
    }
    return OK;
}
