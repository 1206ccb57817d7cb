/*
 * Records as they are stored: packed by hand, for they are most of what is written.
 *
 *   record    flags 1, kind 1, serial size 1, id size 1, keys 2, body size 4, revision 8,
 *             observed 8, stored 8; serial, id, body; then the keys (packed_keys.h)
 *   identity  kind 1, serial size 1, serial, id size 1, id, revision 8
 *
 * All numbers big-endian. Sizes stand before ids so that decimal ids sort as numbers: rows of one
 * appliance are inserted side by side, and few pages are touched.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_RECORD_ROW_H
#define STORE_RECORD_ROW_H

#include "db/txn.h"
#include "packed_keys.h"
#include "store/store.h"

#define RECORD_IDENTITY_SIZE_MAX (11 + STORE_SERIAL_SIZE_MAX + STORE_RECORD_ID_SIZE_MAX)

enum record_flag {
    RECORD_FLAG_DISCARDED = 1, /* An operator gave up its export. */
    RECORD_FLAG_MOVED = 2,     /* The search index has it under its earlier sequence, too. */
    RECORD_FLAG_KEYED = 4,     /* It has the keys of STORE_LEVEL_REKEY, or of a later level. */
    RECORD_FLAG_EXAMINED = 64, /* It was retried after it had been examined for alerts. */
    RECORD_FLAG_REPLACED =
        128, /* It was retried, and must not become current by its new sequence. */
};

/* From this level on, a retry sets RECORD_FLAG_EXAMINED and RECORD_FLAG_REPLACED. */
#define RECORD_REPLACED_LEVEL 4

/* The three bits above RECORD_FLAG_KEYED say by how much later that level is. */
#define RECORD_KEY_LEVEL_SHIFT 3U
#define RECORD_KEY_LEVEL_MASK 0x7U
#define RECORD_KEY_LEVEL_MAX (STORE_LEVEL_REKEY + RECORD_KEY_LEVEL_MASK)
_Static_assert(STORE_KEY_LEVEL_MAX <= RECORD_KEY_LEVEL_MAX, "the flags hold the level");

/* Of the keys that a record with these flags has; 0 below STORE_LEVEL_REKEY. */
static inline uint64_t record_key_level(unsigned flags)
{
    return (flags & RECORD_FLAG_KEYED) == 0
               ? 0
               : STORE_LEVEL_REKEY + (flags >> RECORD_KEY_LEVEL_SHIFT & RECORD_KEY_LEVEL_MASK);
}

/* The reverse. */
static inline unsigned record_key_level_flags(uint64_t level)
{
    return level == 0 ? 0
                      : RECORD_FLAG_KEYED | (unsigned)(level - STORE_LEVEL_REKEY)
                                                << RECORD_KEY_LEVEL_SHIFT;
}

/* A stored record, borrowing from the bytes it was read from. */
struct record_row {
    unsigned flags;
    uint64_t kind;
    uint64_t revision;
    uint64_t observed_at_ms;
    uint64_t stored_at_ms;
    struct slice serial;
    struct slice id;
    struct slice body;
    size_t key_count;
    struct packed_keys keys;
    /* All of it. Its byte of flags is not to be read: `flags` says what they are. */
    struct slice stored;
};

/* Replace what `out` holds. False when memory runs out. */
bool record_row_pack(struct buffer *out, const struct record_put *put, uint64_t stored_at_ms);

/* False if the bytes are no record. */
bool record_row_parse(struct slice stored, struct record_row *out);

/* Write the row into `storage`, which it does not borrow from, and parse that. False when memory
 * runs out. */
bool record_row_copy(const struct record_row *row, struct buffer *storage, struct record_row *out);

/* The record with other keys. It borrows from the row. */
struct record_put record_row_as_put(const struct record_row *row, struct slice packed_keys);

/* Does the record have this key? */
bool record_row_has(const struct record_row *row, const struct index_key *key);

/* As record_view.interim. */
uint8_t record_row_interim(const struct record_row *row);

/* Does the record fit this key of the query by record_query.older? */
bool record_row_has_older(const struct record_row *row, const struct record_query *query,
                          size_t key);

/* The level of keys from which on a record has this key of the query in the form that is asked for. */
static inline uint64_t query_key_level(const struct record_query *query, size_t key)
{
    return query->levels[key] > STORE_LEVEL_REKEY ? query->levels[key] : STORE_LEVEL_REKEY;
}

/* Can a record fit this key of the query without having it? */
static inline bool query_key_is_loose(const struct record_query *query, size_t key)
{
    return query->loose[key] || query->older[key].size > 0;
}

/* Set the flags of packed bytes. */
void record_row_flag(struct buffer *packed, unsigned flags);

/* The identity of a record as a key; `storage` holds its bytes. */
struct slice record_identity(uint64_t kind, struct slice serial, struct slice id, uint64_t revision,
                             uint8_t storage[RECORD_IDENTITY_SIZE_MAX]);

/* Of an identity as a key: its serial, and a key that lies between the identities of that kind and
 * serial and the next ones. Empty if the bytes are no identity. */
struct slice record_identity_next_serial(struct slice identity, struct slice *serial,
                                         uint8_t storage[RECORD_IDENTITY_SIZE_MAX]);

/* Are these two identities, as keys, of the same message? Only their revisions differ. */
bool record_is_message(struct slice identity, struct slice other);

/* See STORE_KEY_KIND_BARE_MAX. */
bool record_row_is_bare(const struct record_row *row);

/* A scan that is stored before its message has a revision from a minute to a day below its time. */
static inline bool record_row_may_be_scan(const struct record_row *row)
{
    const uint64_t lead_min_ms = 60000;
    return row->revision + lead_min_ms <= row->observed_at_ms &&
           row->observed_at_ms - row->revision <= STORE_SCAN_REACH_MS;
}

#endif
