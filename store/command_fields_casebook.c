/*
 * Fields of the commands on the casebook.
 *
 * Tags are on disk and on the wire for ever: never renumbered, never reused.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "command_fields.h"

static const struct codec_field observable_fields[] = {
    CODEC_FIELD(struct observable, 1, type, CODEC_TEXT, STORE_NAME_SIZE_MAX),
    CODEC_FIELD(struct observable, 2, value, CODEC_TEXT, STORE_OBSERVABLE_SIZE_MAX),
};
const struct codec observable_codec = CODEC(struct observable, "observable", observable_fields);

static const struct codec_field case_new_fields[] = {
    CODEC_OPTIONAL(struct case_new, 1, request, CODEC_BYTES, STORE_REQUEST_SIZE_MAX),
    CODEC_FIELD(struct case_new, 2, key, CODEC_BYTES, STORE_REQUEST_SIZE_MAX),
    CODEC_FIELD(struct case_new, 3, title, CODEC_TEXT, STORE_TITLE_SIZE_MAX),
    CODEC_OPTIONAL(struct case_new, 4, description, CODEC_TEXT, STORE_MARKDOWN_SIZE_MAX),
    CODEC_FIELD(struct case_new, 5, tlp, CODEC_U64, STORE_ENUM_MAX),
    CODEC_NESTED_OPTIONAL(struct case_new, 6, observables, CODEC_LIST, STORE_CASE_CHANGE_MAX,
                          &observable_codec),
    CODEC_OPTIONAL(struct case_new, 7, current, CODEC_BOOL, 1),
};
const struct codec case_new_codec = CODEC(struct case_new, "case_new", case_new_fields);

static const struct codec_field case_add_fields[] = {
    CODEC_OPTIONAL(struct case_add, 1, request, CODEC_BYTES, STORE_REQUEST_SIZE_MAX),
    CODEC_FIELD(struct case_add, 2, casebook, CODEC_U64, UINT64_MAX),
    CODEC_NESTED(struct case_add, 3, observables, CODEC_LIST, STORE_CASE_CHANGE_MAX,
                 &observable_codec),
};
const struct codec case_add_codec = CODEC(struct case_add, "case_add", case_add_fields);

static const struct codec_field case_drop_fields[] = {
    CODEC_OPTIONAL(struct case_drop, 1, request, CODEC_BYTES, STORE_REQUEST_SIZE_MAX),
    CODEC_FIELD(struct case_drop, 2, casebook, CODEC_U64, UINT64_MAX),
    CODEC_NESTED(struct case_drop, 3, observables, CODEC_LIST, STORE_CASE_CHANGE_MAX,
                 &observable_codec),
};
const struct codec case_drop_codec = CODEC(struct case_drop, "case_drop", case_drop_fields);

static const struct codec_field case_edit_fields[] = {
    CODEC_OPTIONAL(struct case_edit, 1, request, CODEC_BYTES, STORE_REQUEST_SIZE_MAX),
    CODEC_FIELD(struct case_edit, 2, casebook, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct case_edit, 3, revision, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct case_edit, 4, title, CODEC_TEXT, STORE_TITLE_SIZE_MAX),
    CODEC_OPTIONAL(struct case_edit, 5, description, CODEC_TEXT, STORE_MARKDOWN_SIZE_MAX),
    CODEC_OPTIONAL(struct case_edit, 6, tlp, CODEC_U64, STORE_ENUM_MAX),
};
const struct codec case_edit_codec = CODEC(struct case_edit, "case_edit", case_edit_fields);

static const struct codec_field case_note_fields[] = {
    CODEC_OPTIONAL(struct case_note, 1, request, CODEC_BYTES, STORE_REQUEST_SIZE_MAX),
    CODEC_FIELD(struct case_note, 2, casebook, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct case_note, 3, text, CODEC_TEXT, STORE_MARKDOWN_SIZE_MAX),
    CODEC_OPTIONAL(struct case_note, 4, remove, CODEC_U64, UINT64_MAX),
};
const struct codec case_note_codec = CODEC(struct case_note, "case_note", case_note_fields);

static const struct codec_field case_current_fields[] = {
    CODEC_OPTIONAL(struct case_current, 1, request, CODEC_BYTES, STORE_REQUEST_SIZE_MAX),
    CODEC_FIELD(struct case_current, 2, casebook, CODEC_U64, UINT64_MAX),
};
const struct codec case_current_codec =
    CODEC(struct case_current, "case_current", case_current_fields);

static const struct codec_field case_remove_fields[] = {
    CODEC_OPTIONAL(struct case_remove, 1, request, CODEC_BYTES, STORE_REQUEST_SIZE_MAX),
    CODEC_FIELD(struct case_remove, 2, casebook, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct case_remove, 3, in_cloud, CODEC_BOOL, 1),
};
const struct codec case_remove_codec = CODEC(struct case_remove, "case_remove", case_remove_fields);

/* ---- The leader's ---- */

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

static const struct codec_field case_mirror_fields[] = {
    CODEC_OPTIONAL(struct case_mirror, 1, request, CODEC_BYTES, STORE_REQUEST_SIZE_MAX),
    CODEC_FIELD(struct case_mirror, 2, key, CODEC_BYTES, STORE_REQUEST_SIZE_MAX),
    CODEC_NESTED(struct case_mirror, 3, content, CODEC_MESSAGE, 0, &case_content_codec),
};
const struct codec case_mirror_codec = CODEC(struct case_mirror, "case_mirror", case_mirror_fields);

static const struct codec_field case_begin_fields[] = {
    CODEC_FIELD(struct case_begin, 1, casebook, CODEC_U64, UINT64_MAX),
};
const struct codec case_begin_codec = CODEC(struct case_begin, "case_begin", case_begin_fields);

static const struct codec_field case_merge_fields[] = {
    CODEC_FIELD(struct case_merge, 1, casebook, CODEC_U64, UINT64_MAX),
    CODEC_NESTED(struct case_merge, 2, content, CODEC_MESSAGE, 0, &case_content_codec),
    CODEC_OPTIONAL(struct case_merge, 4, in_doubt, CODEC_BOOL, 1),
};
const struct codec case_merge_codec = CODEC(struct case_merge, "case_merge", case_merge_fields);

static const struct codec_field case_settle_fields[] = {
    CODEC_FIELD(struct case_settle, 1, casebook, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct case_settle, 2, revision, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct case_settle, 3, fault, CODEC_U64, STORE_ENUM_MAX),
    CODEC_OPTIONAL(struct case_settle, 4, error, CODEC_TEXT, STORE_TEXT_SIZE_MAX),
};
const struct codec case_settle_codec = CODEC(struct case_settle, "case_settle", case_settle_fields);
