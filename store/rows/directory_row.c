/*
 * The stored form of the directory's row.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "directory_row.h"

#include "store/command.h"

static const struct codec_field place_fields[] = {
    CODEC_OPTIONAL(struct directory_place, 1, urls, CODEC_TEXT, STORE_DIRECTORY_SIZE_MAX),
    CODEC_OPTIONAL(struct directory_place, 2, ca_pem, CODEC_TEXT, STORE_PEM_SIZE_MAX),
    CODEC_OPTIONAL(struct directory_place, 3, user, CODEC_TEXT, STORE_DIRECTORY_SIZE_MAX),
    CODEC_OPTIONAL(struct directory_place, 4, sealed_password, CODEC_BYTES, STORE_SEALED_SIZE_MAX),
    CODEC_OPTIONAL(struct directory_place, 5, base, CODEC_TEXT, STORE_DIRECTORY_SIZE_MAX),
    CODEC_OPTIONAL(struct directory_place, 6, attribute, CODEC_TEXT, STORE_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct directory_place, 7, filter, CODEC_TEXT, STORE_DIRECTORY_SIZE_MAX),
    CODEC_OPTIONAL(struct directory_place, 8, active_directory, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct directory_place, 9, admins, CODEC_TEXT, STORE_DIRECTORY_SIZE_MAX),
    CODEC_OPTIONAL(struct directory_place, 10, operators, CODEC_TEXT, STORE_DIRECTORY_SIZE_MAX),
    CODEC_OPTIONAL(struct directory_place, 11, viewers, CODEC_TEXT, STORE_DIRECTORY_SIZE_MAX),
    CODEC_OPTIONAL(struct directory_place, 12, recheck_s, CODEC_U64, UINT32_MAX),
    CODEC_OPTIONAL(struct directory_place, 13, helpdesk, CODEC_TEXT, STORE_DIRECTORY_SIZE_MAX),
};
const struct codec directory_place_codec =
    CODEC(struct directory_place, "directory_place", place_fields);

static const struct codec_field row_fields[] = {
    CODEC_NESTED(struct directory_view, 1, place, CODEC_MESSAGE, 0, &directory_place_codec),
    CODEC_FIELD(struct directory_view, 2, generation, CODEC_U64, UINT64_MAX),
};
static const struct codec row_codec = CODEC(struct directory_view, "directory", row_fields);

bool directory_row_get(struct txn *txn, struct directory_view *out)
{
    if (!row_get(txn, TABLE_META, slice_of("directory"), &row_codec, out)) {
        *out = (struct directory_view){0};
    }
    return out->place.urls.size > 0;
}

void directory_row_put(struct txn *txn, const struct directory_view *row)
{
    row_put(txn, TABLE_META, slice_of("directory"), &row_codec, row);
}

struct seal_purpose directory_seal_purpose(void)
{
    return seal_purpose_of(slice_of("directory_password"), 0);
}
