/*
 * The stored form of the archive's row.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "archive_row.h"

static const struct codec_field place_fields[] = {
    CODEC_OPTIONAL(struct archive_place, 1, urls, CODEC_TEXT, STORE_ARCHIVE_URLS_SIZE_MAX),
    CODEC_OPTIONAL(struct archive_place, 2, prefix, CODEC_TEXT, STORE_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct archive_place, 3, instance, CODEC_TEXT, STORE_ID_SIZE_MAX),
    CODEC_OPTIONAL(struct archive_place, 4, ca_pem, CODEC_TEXT, STORE_PEM_SIZE_MAX),
    CODEC_OPTIONAL(struct archive_place, 5, user, CODEC_TEXT, STORE_ID_SIZE_MAX),
    CODEC_OPTIONAL(struct archive_place, 6, sealed_password, CODEC_BYTES, STORE_SEALED_SIZE_MAX),
};
const struct codec archive_place_codec = CODEC(struct archive_place, "archive_place", place_fields);

static const struct codec_field row_fields[] = {
    CODEC_NESTED(struct archive_view, 1, place, CODEC_MESSAGE, 0, &archive_place_codec),
    CODEC_FIELD(struct archive_view, 2, generation, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct archive_view, 3, enabled_at_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct archive_view, 4, mark, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct archive_view, 5, advanced_at_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct archive_view, 6, error, CODEC_TEXT, STORE_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct archive_view, 7, failing_since_ms, CODEC_U64, UINT64_MAX),
};
static const struct codec row_codec = CODEC(struct archive_view, "archive", row_fields);

bool archive_row_get(struct txn *txn, struct archive_view *out)
{
    if (!row_get(txn, TABLE_META, slice_of("archive"), &row_codec, out)) {
        *out = (struct archive_view){0};
    }
    return out->place.urls.size > 0;
}

void archive_row_put(struct txn *txn, const struct archive_view *row)
{
    row_put(txn, TABLE_META, slice_of("archive"), &row_codec, row);
}

uint64_t archive_row_limit(struct txn *txn)
{
    struct archive_view row;
    return archive_row_get(txn, &row) ? row.mark : UINT64_MAX;
}

struct seal_purpose archive_seal_purpose(void)
{
    return seal_purpose_of(slice_of("archive_password"), 0);
}
