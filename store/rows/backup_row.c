/*
 * The stored form of the row about backups.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "backup_row.h"

static const struct codec_field key_fields[] = {
    CODEC_FIELD(struct backup_key, 1, id, CODEC_TEXT, BACKUP_KEY_ID_SIZE),
    CODEC_FIELD(struct backup_key, 2, public_key, CODEC_BYTES, BACKUP_PUBLIC_KEY_SIZE),
    CODEC_OPTIONAL(struct backup_key, 3, added_at_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct backup_key, 4, added_by, CODEC_TEXT, STORE_ACTOR_SIZE_MAX),
};
static const struct codec key_codec = CODEC(struct backup_key, "backup_key", key_fields);

static const struct codec_field row_fields[] = {
    CODEC_NESTED_OPTIONAL(struct backup_view, 1, keys, CODEC_LIST, BACKUP_KEYS_MAX, &key_codec),
    CODEC_OPTIONAL(struct backup_view, 2, revoked_epoch, CODEC_U64, UINT32_MAX),
    CODEC_OPTIONAL(struct backup_view, 3, saved_at_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct backup_view, 4, saved_on, CODEC_TEXT, STORE_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct backup_view, 5, saved_epoch, CODEC_U64, UINT32_MAX),
    CODEC_OPTIONAL(struct backup_view, 6, has_key, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct backup_view, 7, copied_at_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct backup_view, 8, copied_to, CODEC_TEXT, BACKUP_PLACE_SIZE_MAX),
};
static const struct codec row_codec = CODEC(struct backup_view, "backup", row_fields);

void backup_row_get(struct txn *txn, struct backup_view *out)
{
    if (!row_get(txn, TABLE_META, slice_of("backup"), &row_codec, out)) {
        *out = (struct backup_view){0};
    }
}

void backup_row_put(struct txn *txn, const struct backup_view *row)
{
    row_put(txn, TABLE_META, slice_of("backup"), &row_codec, row);
}
