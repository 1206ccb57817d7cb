/*
 * The archive: enabling it, disabling it, and moving its mark.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "apply.h"
#include "rows/archive_row.h"

static const struct codec_field archive_enable_fields[] = {
    CODEC_NESTED(struct archive_enable, 1, place, CODEC_MESSAGE, 0, &archive_place_codec),
    CODEC_FIELD(struct archive_enable, 2, key_epoch, CODEC_U64, UINT32_MAX),
};
COMMAND_CODEC(archive_enable);

enum refusal apply_archive_enable(struct apply *apply, const struct archive_enable *enable)
{
    const struct archive_place *place = &enable->place;
    struct archive_view old;
    if (place->urls.size == 0 || place->prefix.size == 0 || place->instance.size == 0) {
        return REFUSAL_FIELD;
    }
    if (!key_is_present(apply, enable->key_epoch)) {
        return REFUSAL_KEY_CHANGED;
    }
    bool is_same = archive_row_get(apply->txn, &old) &&
                   slice_equal(old.place.instance, place->instance) &&
                   slice_equal(old.place.prefix, place->prefix);
    const struct archive_view row = {
        .place = *place,
        .generation = old.generation + 1,
        .enabled_at_ms = is_same ? old.enabled_at_ms : apply->stamp->at_ms,
        .mark = is_same ? old.mark : 0,
        .advanced_at_ms = is_same ? old.advanced_at_ms : 0,
    };
    archive_row_put(apply->txn, &row);
    return REFUSAL_NONE;
}

static const struct codec_field archive_disable_fields[] = {
    CODEC_FIELD(struct archive_disable, 1, generation, CODEC_U64, UINT64_MAX),
};
COMMAND_CODEC(archive_disable);

enum refusal apply_archive_disable(struct apply *apply, const struct archive_disable *disable)
{
    struct archive_view row;
    if (archive_row_get(apply->txn, &row) && row.generation != disable->generation) {
        return REFUSAL_CREDENTIAL_CHANGED;
    }
    archive_row_put(apply->txn, &(struct archive_view){.generation = row.generation});
    return REFUSAL_NONE;
}

static const struct codec_field archive_advance_fields[] = {
    CODEC_FIELD(struct archive_advance, 1, generation, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct archive_advance, 2, from, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct archive_advance, 3, to, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct archive_advance, 4, error, CODEC_TEXT, STORE_TEXT_SIZE_MAX),
};
COMMAND_CODEC(archive_advance);

enum refusal apply_archive_advance(struct apply *apply, const struct archive_advance *advance)
{
    struct archive_view row;
    if (!archive_row_get(apply->txn, &row) || row.generation != advance->generation ||
        row.mark != advance->from) {
        return REFUSAL_MARK_MOVED;
    }
    if (advance->to < advance->from || advance->to > apply->txn->head->export.last_sequence) {
        return REFUSAL_FIELD;
    }
    if (advance->to > row.mark) {
        row.mark = advance->to;
        row.advanced_at_ms = apply->stamp->at_ms;
    }
    if (advance->error.size == 0) {
        row.failing_since_ms = 0;
    } else if (row.error.size == 0) {
        row.failing_since_ms = apply->stamp->at_ms;
    }
    row.error = advance->error;
    archive_row_put(apply->txn, &row);
    return REFUSAL_NONE;
}
