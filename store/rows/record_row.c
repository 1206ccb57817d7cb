/*
 * Packing and parsing of stored records. Bytes from disk are checked like bytes from anywhere.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "record_row.h"

#include <endian.h>
#include <string.h>

#define HEADER_SIZE 34

static void write_u64(uint8_t *at, uint64_t value)
{
    value = htobe64(value);
    memcpy(at, &value, sizeof value);
}

static uint64_t read_u64(const uint8_t *at)
{
    uint64_t value;
    memcpy(&value, at, sizeof value);
    return be64toh(value);
}

static void write_u16(uint8_t *at, size_t value)
{
    at[0] = (uint8_t)(value >> 8U);
    at[1] = (uint8_t)value;
}

static size_t read_u16(const uint8_t *at)
{
    return (size_t)at[0] << 8U | at[1];
}

static uint8_t *append(uint8_t *at, struct slice bytes)
{
    if (bytes.size > 0) {
        memcpy(at, bytes.data, bytes.size);
    }
    return at + bytes.size;
}

bool record_row_pack(struct buffer *out, const struct record_put *put, uint64_t stored_at_ms)
{
    size_t size =
        HEADER_SIZE + put->serial.size + put->id.size + put->body.size + put->packed_keys.size;
    buffer_clear(out);
    if (!buffer_try_reserve(out, size)) {
        return false;
    }
    uint8_t *at = (uint8_t *)out->data;
    at[0] = 0;
    at[1] = (uint8_t)put->kind;
    at[2] = (uint8_t)put->serial.size;
    at[3] = (uint8_t)put->id.size;
    write_u16(at + 4, put->keys.count + packed_keys_count(put));
    write_u16(at + 6, put->body.size >> 16U);
    write_u16(at + 8, put->body.size & 0xFFFFU);
    write_u64(at + 10, put->revision);
    write_u64(at + 18, put->observed_at_ms);
    write_u64(at + 26, stored_at_ms);
    at = append(at + HEADER_SIZE, put->serial);
    at = append(at, put->id);
    at = append(at, put->body);
    (void)append(at, put->packed_keys);
    out->size = size;
    for (size_t i = 0; i < put->keys.count; i++) {
        if (!packed_keys_spell(out, &put->keys.items[i])) {
            return false;
        }
    }
    return true;
}

static struct slice take(const uint8_t **at, size_t size)
{
    struct slice bytes = {.data = *at, .size = size};
    *at += size;
    return bytes;
}

bool record_row_parse(struct slice stored, struct record_row *out)
{
    const uint8_t *at = stored.data;
    if (stored.size < HEADER_SIZE) {
        return false;
    }
    size_t serial_size = at[2];
    size_t id_size = at[3];
    size_t body_size = read_u16(at + 6) << 16U | read_u16(at + 8);
    if (serial_size > STORE_SERIAL_SIZE_MAX || id_size > STORE_RECORD_ID_SIZE_MAX ||
        serial_size + id_size + body_size > stored.size - HEADER_SIZE) {
        return false;
    }
    *out = (struct record_row){
        .flags = at[0],
        .kind = at[1],
        .revision = read_u64(at + 10),
        .observed_at_ms = read_u64(at + 18),
        .stored_at_ms = read_u64(at + 26),
        .key_count = read_u16(at + 4),
        .stored = stored,
    };
    at += HEADER_SIZE;
    out->keys.text = (struct slice){.data = at, .size = serial_size + id_size + body_size};
    out->serial = take(&at, serial_size);
    out->id = take(&at, id_size);
    out->body = take(&at, body_size);
    out->keys.left = take(&at, stored.size - HEADER_SIZE - out->keys.text.size);
    return true;
}

bool record_row_copy(const struct record_row *row, struct buffer *storage, struct record_row *out)
{
    buffer_clear(storage);
    if (!buffer_try_append(storage, row->stored.data, row->stored.size)) {
        return false;
    }
    record_row_flag(storage, row->flags);
    return record_row_parse(buffer_slice(storage), out);
}

struct record_put record_row_as_put(const struct record_row *row, struct slice packed_keys)
{
    return (struct record_put){.kind = row->kind,
                               .serial = row->serial,
                               .id = row->id,
                               .revision = row->revision,
                               .observed_at_ms = row->observed_at_ms,
                               .body = row->body,
                               .packed_keys = packed_keys};
}

bool record_row_has(const struct record_row *row, const struct index_key *key)
{
    struct packed_keys keys = row->keys;
    struct index_key found;
    while (packed_keys_next(&keys, &found)) {
        if (found.kind == key->kind && slice_equal(found.value, key->value)) {
            return true;
        }
    }
    return false;
}

uint8_t record_row_interim(const struct record_row *row)
{
    struct packed_keys keys = row->keys;
    struct index_key key;
    return packed_keys_next(&keys, &key) && key.kind == STORE_KEY_KIND_INTERIM &&
                   key.value.size == 1
               ? *(const uint8_t *)key.value.data
               : 0;
}

bool record_row_has_older(const struct record_row *row, const struct record_query *query,
                          size_t key)
{
    const struct index_key older = {.kind = query->keys[key].kind, .value = query->older[key]};
    return older.value.size > 0 && record_key_level(row->flags) < query_key_level(query, key) &&
           (slice_equal(older.value, slice_of(STORE_KEY_OVERFLOW)) || record_row_has(row, &older));
}

void record_row_flag(struct buffer *packed, unsigned flags)
{
    packed->data[0] = (char)flags;
}

struct slice record_identity(uint64_t kind, struct slice serial, struct slice id, uint64_t revision,
                             uint8_t storage[RECORD_IDENTITY_SIZE_MAX])
{
    uint8_t *at = storage;
    *at++ = (uint8_t)kind;
    *at++ = (uint8_t)serial.size;
    at = append(at, serial);
    *at++ = (uint8_t)id.size;
    at = append(at, id);
    write_u64(at, revision);
    return (struct slice){.data = storage, .size = (size_t)(at + 8 - storage)};
}

struct slice record_identity_next_serial(struct slice identity, struct slice *serial,
                                         uint8_t storage[RECORD_IDENTITY_SIZE_MAX])
{
    _Static_assert(STORE_RECORD_ID_SIZE_MAX < UINT8_MAX, "no id has the size that ends the key");
    const uint8_t *bytes = identity.data;
    if (identity.size < 2 || bytes[1] > STORE_SERIAL_SIZE_MAX || identity.size < 2U + bytes[1]) {
        return (struct slice){0};
    }
    *serial = (struct slice){.data = bytes + 2, .size = bytes[1]};
    *append(storage, (struct slice){.data = bytes, .size = 2 + serial->size}) = UINT8_MAX;
    return (struct slice){.data = storage, .size = 3 + serial->size};
}

bool record_is_message(struct slice identity, struct slice other)
{
    return identity.size == other.size &&
           memcmp(identity.data, other.data, identity.size - sizeof(uint64_t)) == 0;
}

bool record_row_is_bare(const struct record_row *row)
{
    struct packed_keys keys = row->keys;
    struct index_key key;
    while (packed_keys_next(&keys, &key)) {
        if (key.kind > STORE_KEY_KIND_BARE_MAX) {
            return false;
        }
    }
    return true;
}
