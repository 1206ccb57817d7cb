/*
 * Fields of the commands on records (apply_records.c).
 *
 * Tags are on disk and on the wire for ever: never renumbered, never reused.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "rows/command_fields.h"
#include "store/command.h"

static const struct codec_field index_key_fields[] = {
    CODEC_FIELD(struct index_key, 1, kind, CODEC_U64, STORE_KEY_KIND_MAX),
    CODEC_FIELD(struct index_key, 2, value, CODEC_BYTES, STORE_KEY_SIZE_MAX),
};
static const struct codec index_key_codec = CODEC(struct index_key, "index_key", index_key_fields);

#define PACKED_KEYS_SIZE_MAX STORE_KEYS_SIZE_MAX

static const struct codec_field record_put_fields[] = {
    CODEC_FIELD(struct record_put, 1, kind, CODEC_U64, STORE_KEY_KIND_MAX),
    CODEC_FIELD(struct record_put, 2, serial, CODEC_TEXT, STORE_SERIAL_SIZE_MAX),
    CODEC_FIELD(struct record_put, 3, id, CODEC_TEXT, STORE_RECORD_ID_SIZE_MAX),
    CODEC_OPTIONAL(struct record_put, 4, revision, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct record_put, 5, observed_at_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct record_put, 6, body, CODEC_BYTES, STORE_RECORD_SIZE_MAX),
    CODEC_NESTED_OPTIONAL(struct record_put, 7, keys, CODEC_LIST, STORE_SPELLED_KEYS_MAX,
                          &index_key_codec),
    CODEC_OPTIONAL(struct record_put, 8, packed_keys, CODEC_BYTES, PACKED_KEYS_SIZE_MAX),
};
static const struct codec record_put_codec =
    CODEC(struct record_put, "record_put", record_put_fields);

static const struct codec_field record_source_fields[] = {
    CODEC_FIELD(struct record_source, 1, kind, CODEC_U64, STORE_KEY_KIND_MAX),
    CODEC_FIELD(struct record_source, 2, serial, CODEC_TEXT, STORE_SERIAL_SIZE_MAX),
    CODEC_FIELD(struct record_source, 3, id, CODEC_TEXT, STORE_RECORD_ID_SIZE_MAX),
    CODEC_OPTIONAL(struct record_source, 4, revision, CODEC_U64, UINT64_MAX),
};
static const struct codec record_source_codec =
    CODEC(struct record_source, "record_source", record_source_fields);

static const struct codec_field records_put_fields[] = {
    CODEC_OPTIONAL(struct records_put, 1, feed, CODEC_TEXT, STORE_ID_SIZE_MAX),
    CODEC_NESTED(struct records_put, 2, records, CODEC_LIST, STORE_RECORDS_MAX, &record_put_codec),
    CODEC_OPTIONAL(struct records_put, 3, run, CODEC_TEXT, STORE_RUN_SIZE_MAX),
    CODEC_OPTIONAL(struct records_put, 4, is_import, CODEC_BOOL, 1),
    COMMAND_LIST_SINCE(struct records_put, 5, sources, STORE_SOURCES_MAX, &record_source_codec,
                       PRECONDITION_LEVEL),
};
const struct codec records_put_codec = CODEC(struct records_put, "records_put", records_put_fields);

static const struct codec_field records_trim_fields[] = {
    CODEC_FIELD(struct records_trim, 1, sequence, CODEC_U64, UINT64_MAX),
};
const struct codec records_trim_codec =
    CODEC(struct records_trim, "records_trim", records_trim_fields);

static const struct codec_field index_convert_fields[] = {
    CODEC_FIELD(struct index_convert, 1, seed, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct index_convert, 2, steps, CODEC_U64, STORE_CONVERT_MAX),
};
const struct codec index_convert_codec =
    CODEC(struct index_convert, "index_convert", index_convert_fields);

static const struct codec_field record_rekey_fields[] = {
    CODEC_FIELD(struct record_rekey, 1, sequence, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct record_rekey, 2, packed_keys, CODEC_BYTES, PACKED_KEYS_SIZE_MAX),
};
static const struct codec record_rekey_codec =
    CODEC(struct record_rekey, "record_rekey", record_rekey_fields);

static const struct codec_field index_rekey_fields[] = {
    CODEC_OPTIONAL(struct index_rekey, 1, after, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct index_rekey, 2, through, CODEC_U64, UINT64_MAX),
    CODEC_NESTED_OPTIONAL(struct index_rekey, 3, records, CODEC_LIST, STORE_REKEY_MAX,
                          &record_rekey_codec),
    CODEC_FIELD(struct index_rekey, 4, steps, CODEC_U64, STORE_CONVERT_MAX),
    CODEC_OPTIONAL(struct index_rekey, 5, level, CODEC_U64, STORE_LEVEL_MAX),
};
COMMAND_CODEC(index_rekey);
