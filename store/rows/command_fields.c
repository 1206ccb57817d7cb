/*
 * Fields of the structs that several commands, or commands and stored rows, share.
 *
 * Tags are on disk and on the wire for ever: never renumbered, never reused.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "command_fields.h"

static const struct codec_field stamp_fields[] = {
    CODEC_FIELD(struct stamp, 1, at_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct stamp, 2, actor, CODEC_TEXT, STORE_ACTOR_SIZE_MAX),
    CODEC_OPTIONAL(struct stamp, 3, origin, CODEC_TEXT, STORE_ACTOR_SIZE_MAX),
    CODEC_OPTIONAL(struct stamp, 4, comment, CODEC_TEXT, STORE_TEXT_SIZE_MAX),
};
const struct codec stamp_codec = CODEC(struct stamp, "stamp", stamp_fields);

static const struct codec_field member_fields[] = {
    CODEC_FIELD(struct member, 1, node_id, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct member, 2, name, CODEC_TEXT, STORE_NAME_SIZE_MAX),
    CODEC_FIELD(struct member, 3, serial, CODEC_TEXT, STORE_SERIAL_SIZE_MAX),
    CODEC_OPTIONAL(struct member, 4, model, CODEC_TEXT, STORE_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct member, 5, version, CODEC_TEXT, STORE_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct member, 6, peer_address, CODEC_TEXT, ADDRESS_SIZE_MAX),
    CODEC_OPTIONAL(struct member, 7, rpc_address, CODEC_TEXT, ADDRESS_SIZE_MAX),
    CODEC_OPTIONAL(struct member, 8, certificate, CODEC_TEXT, STORE_PEM_SIZE_MAX),
    CODEC_OPTIONAL(struct member, 9, standing, CODEC_U64, STORE_ENUM_MAX),
    CODEC_OPTIONAL(struct member, 10, since_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct member, 11, quarantine, CODEC_U64, STORE_ENUM_MAX),
    CODEC_OPTIONAL(struct member, 12, quarantine_life, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct member, 13, quarantine_reason, CODEC_TEXT, STORE_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct member, 14, quarantine_since_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct member, 15, level, CODEC_U64, STORE_LEVEL_MAX),
};
const struct codec member_codec = CODEC(struct member, "member", member_fields);

static const struct codec_field key_holder_fields[] = {
    CODEC_FIELD(struct key_holder, 1, node_id, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct key_holder, 2, wrapped, CODEC_BYTES, STORE_WRAPPED_SIZE_MAX),
    CODEC_OPTIONAL(struct key_holder, 3, held, CODEC_BOOL, 1),
};
const struct codec key_holder_codec = CODEC(struct key_holder, "key_holder", key_holder_fields);

static const struct codec_field observable_fields[] = {
    CODEC_FIELD(struct observable, 1, type, CODEC_TEXT, STORE_NAME_SIZE_MAX),
    CODEC_FIELD(struct observable, 2, value, CODEC_TEXT, STORE_OBSERVABLE_SIZE_MAX),
};
const struct codec observable_codec = CODEC(struct observable, "observable", observable_fields);

static const struct codec_field case_text_fields[] = {
    CODEC_FIELD(struct case_text, 1, type, CODEC_TEXT, STORE_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct case_text, 2, text, CODEC_TEXT, STORE_MARKDOWN_SIZE_MAX),
};
const struct codec case_text_codec = CODEC(struct case_text, "case_text", case_text_fields);

static const struct codec_field case_content_fields[] = {
    CODEC_OPTIONAL(struct case_content, 1, cloud_id, CODEC_TEXT, STORE_ID_SIZE_MAX),
    CODEC_OPTIONAL(struct case_content, 2, title, CODEC_TEXT, STORE_TITLE_SIZE_MAX),
    CODEC_OPTIONAL(struct case_content, 3, description, CODEC_TEXT, STORE_MARKDOWN_SIZE_MAX),
    CODEC_OPTIONAL(struct case_content, 4, tlp, CODEC_U64, STORE_ENUM_MAX),
    CODEC_NESTED_OPTIONAL(struct case_content, 5, observables, CODEC_LIST,
                          STORE_CASE_OBSERVABLES_MAX, &observable_codec),
    CODEC_NESTED_OPTIONAL(struct case_content, 6, texts, CODEC_LIST, STORE_CASE_NOTES_MAX,
                          &case_text_codec),
};
const struct codec case_content_codec =
    CODEC(struct case_content, "case_content", case_content_fields);
