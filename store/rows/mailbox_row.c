/*
 * The stored form of the mailbox's settings, and of its memory of reports.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mailbox_row.h"

#include <stdio.h>

#include "store/mailbox_commands.h"

static const struct codec_field place_fields[] = {
    CODEC_OPTIONAL(struct mailbox_place, 1, url, CODEC_TEXT, STORE_MAILBOX_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct mailbox_place, 2, ca_pem, CODEC_TEXT, STORE_PEM_SIZE_MAX),
    CODEC_OPTIONAL(struct mailbox_place, 3, no_proxy, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct mailbox_place, 4, user, CODEC_TEXT, STORE_MAILBOX_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct mailbox_place, 5, sealed_password, CODEC_BYTES, STORE_SEALED_SIZE_MAX),
    CODEC_OPTIONAL(struct mailbox_place, 6, token_url, CODEC_TEXT, STORE_MAILBOX_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct mailbox_place, 7, client_id, CODEC_TEXT, STORE_MAILBOX_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct mailbox_place, 8, scope, CODEC_TEXT, STORE_MAILBOX_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct mailbox_place, 9, folder, CODEC_TEXT, STORE_MAILBOX_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct mailbox_place, 10, done_folder, CODEC_TEXT, STORE_MAILBOX_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct mailbox_place, 11, aside_folder, CODEC_TEXT, STORE_MAILBOX_TEXT_SIZE_MAX),
};
const struct codec mailbox_place_codec = CODEC(struct mailbox_place, "mailbox_place", place_fields);

static const struct codec_field row_fields[] = {
    CODEC_NESTED_OPTIONAL(struct mailbox_view, 1, place, CODEC_MESSAGE, 0, &mailbox_place_codec),
    CODEC_OPTIONAL(struct mailbox_view, 2, generation, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct mailbox_view, 3, matched, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct mailbox_view, 4, not_junk, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct mailbox_view, 5, set_aside, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct mailbox_view, 6, seen, CODEC_U64, UINT64_MAX),
};
static const struct codec row_codec = CODEC(struct mailbox_view, "mailbox", row_fields);

void mailbox_row_get(struct txn *txn, struct mailbox_view *out)
{
    if (!row_get(txn, TABLE_META, slice_of(row_codec.name), &row_codec, out)) {
        *out = (struct mailbox_view){0};
    }
}

void mailbox_row_put(struct txn *txn, const struct mailbox_view *row)
{
    row_put(txn, TABLE_META, slice_of(row_codec.name), &row_codec, row);
}

struct seal_purpose mailbox_seal_purpose(void)
{
    return seal_purpose_of(slice_of("mailbox_password"), 0);
}

#define SEEN_PREFIX "seen/"
#define KEY_SIZE (sizeof SEEN_PREFIX - 1 + STORE_HASH_SIZE)

static struct slice seen_key(const void *digest, uint8_t room[KEY_SIZE])
{
    memcpy(room, SEEN_PREFIX, KEY_SIZE - STORE_HASH_SIZE);
    memcpy(room + KEY_SIZE - STORE_HASH_SIZE, digest, STORE_HASH_SIZE);
    return (struct slice){room, KEY_SIZE};
}

enum mailbox_seen mailbox_seen_get(struct txn *txn, const uint8_t digest[STORE_HASH_SIZE])
{
    uint8_t room[KEY_SIZE];
    struct slice value;
    if (!txn_get(txn, TABLE_META, seen_key(digest, room), &value) || value.size != 1) {
        return MAILBOX_UNSEEN;
    }
    return *(const uint8_t *)value.data == MAILBOX_SET_ASIDE ? MAILBOX_SET_ASIDE : MAILBOX_COUNTED;
}

void mailbox_seen_put(struct txn *txn, struct mailbox_view *row,
                      const uint8_t digest[STORE_HASH_SIZE], enum mailbox_seen seen)
{
    uint8_t room[KEY_SIZE];
    if (mailbox_seen_get(txn, digest) == MAILBOX_UNSEEN) {
        char place[KEY_SIZE];
        struct slice oldest;
        (void)snprintf(place, sizeof place, "seen#%05u",
                       (unsigned)(row->seen++ % STORE_MAILBOX_SEEN_MAX));
        if (txn_get(txn, TABLE_META, slice_of(place), &oldest) && oldest.size == STORE_HASH_SIZE) {
            txn_delete(txn, TABLE_META, seen_key(oldest.data, room));
        }
        txn_put(txn, TABLE_META, slice_of(place), (struct slice){digest, STORE_HASH_SIZE});
    }
    txn_put(txn, TABLE_META, seen_key(digest, room), (struct slice){&(uint8_t){(uint8_t)seen}, 1});
}
