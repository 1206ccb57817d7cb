/*
 * Reading and writing the mailbox's settings, and its memory of reports.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mailbox_row.h"

#include <stdio.h>

#include "store/schema/alerts.h"
#include "store/schema/mailbox.h"

void mailbox_row_get(struct txn *txn, struct mailbox_view *out)
{
    if (!row_get(txn, TABLE_META, slice_of(mailbox_view_codec.name), &mailbox_view_codec, out)) {
        *out = (struct mailbox_view){0};
    }
}

void mailbox_row_put(struct txn *txn, const struct mailbox_view *row)
{
    row_put(txn, TABLE_META, slice_of(mailbox_view_codec.name), &mailbox_view_codec, row);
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
