/*
 * The admin RPC's tables about the casebook. How they are written: see protocol_common.c.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/cases.h"

#define REQUEST_ID(type, tag)                                                                      \
    CODEC_OPTIONAL(type, tag, request_id, CODEC_BYTES, RPC_REQUEST_ID_SIZE_MAX)

/* ---- Questions ---- */

static const struct codec_field query_fields[] = {
    CODEC_OPTIONAL(struct rpc_case_query, 1, text, CODEC_TEXT, RPC_OBSERVABLE_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_case_query, 2, after, CODEC_TEXT, RPC_CASE_ID_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_case_query, 3, limit, CODEC_U64, RPC_LIST_MAX),
};
const struct codec rpc_case_query_codec = CODEC(struct rpc_case_query, "case_query", query_fields);

static const struct codec_field id_fields[] = {
    CASE_OPTIONAL(struct rpc_case_id, 1),
    REQUEST_ID(struct rpc_case_id, 2),
};
const struct codec rpc_case_id_codec = CODEC(struct rpc_case_id, "case_id", id_fields);

static const struct codec_field report_query_fields[] = {
    CASE_OPTIONAL(struct rpc_case_report_query, 1),
    REQUEST_ID(struct rpc_case_report_query, 2),
    CODEC_OPTIONAL(struct rpc_case_report_query, 3, language, CODEC_TEXT, RPC_WORD_SIZE_MAX),
};
const struct codec rpc_case_report_query_codec =
    CODEC(struct rpc_case_report_query, "case_report_query", report_query_fields);

/* ---- Changes ---- */

static const struct codec_field new_fields[] = {
    CODEC_OPTIONAL(struct rpc_case_new, 1, title, CODEC_TEXT, RPC_TITLE_SIZE_MAX),
    CODEC_NESTED_OPTIONAL(struct rpc_case_new, 2, observables, CODEC_LIST, RPC_CASE_CHANGE_MAX,
                          &record_observable_codec),
    CODEC_OPTIONAL(struct rpc_case_new, 3, current, CODEC_BOOL, 1),
    REQUEST_ID(struct rpc_case_new, 4),
};
const struct codec rpc_case_new_codec = CODEC(struct rpc_case_new, "case_new", new_fields);

static const struct codec_field observables_fields[] = {
    CASE_OPTIONAL(struct rpc_case_observables, 1),
    CODEC_NESTED_OPTIONAL(struct rpc_case_observables, 2, observables, CODEC_LIST,
                          RPC_CASE_CHANGE_MAX, &record_observable_codec),
    REQUEST_ID(struct rpc_case_observables, 3),
};
const struct codec rpc_case_observables_codec =
    CODEC(struct rpc_case_observables, "case_observables", observables_fields);

static const struct codec_field edit_fields[] = {
    CASE_OPTIONAL(struct rpc_case_edit, 1),
    CODEC_FIELD(struct rpc_case_edit, 2, revision, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_case_edit, 3, title, CODEC_TEXT, RPC_TITLE_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_case_edit, 4, description, CODEC_TEXT, RPC_MARKDOWN_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_case_edit, 5, tlp, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    REQUEST_ID(struct rpc_case_edit, 6),
};
const struct codec rpc_case_edit_codec = CODEC(struct rpc_case_edit, "case_edit", edit_fields);

static const struct codec_field note_fields[] = {
    CASE_OPTIONAL(struct rpc_case_note, 1),
    CODEC_OPTIONAL(struct rpc_case_note, 2, text, CODEC_TEXT, RPC_MARKDOWN_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_case_note, 3, remove, CODEC_TEXT, RPC_CASE_ID_SIZE_MAX),
    REQUEST_ID(struct rpc_case_note, 4),
};
const struct codec rpc_case_note_codec = CODEC(struct rpc_case_note, "case_note", note_fields);

static const struct codec_field assign_fields[] = {
    CASE_OPTIONAL(struct rpc_case_assign, 1),
    CODEC_OPTIONAL(struct rpc_case_assign, 2, owner, CODEC_TEXT, RPC_NAME_SIZE_MAX),
};
const struct codec rpc_case_assign_codec =
    CODEC(struct rpc_case_assign, "case_assign", assign_fields);

static const struct codec_field history_fields[] = {
    CASE_OPTIONAL(struct rpc_pivot_history, 1),
    CODEC_OPTIONAL(struct rpc_pivot_history, 2, value, CODEC_TEXT, RPC_OBSERVABLE_SIZE_MAX),
};
const struct codec rpc_pivot_history_codec =
    CODEC(struct rpc_pivot_history, "pivot_history", history_fields);

static const struct codec_field remove_fields[] = {
    CASE_OPTIONAL(struct rpc_case_remove, 1),
    CODEC_OPTIONAL(struct rpc_case_remove, 2, in_cloud, CODEC_BOOL, 1),
    REQUEST_ID(struct rpc_case_remove, 3),
};
const struct codec rpc_case_remove_codec =
    CODEC(struct rpc_case_remove, "case_remove", remove_fields);

/* ---- Answers ---- */

static const struct codec_field brief_fields[] = {
    CODEC_FIELD(struct rpc_case_brief, 1, id, CODEC_TEXT, RPC_CASE_ID_SIZE_MAX),
    CODEC_FIELD(struct rpc_case_brief, 2, title, CODEC_TEXT, RPC_TITLE_SIZE_MAX),
    CODEC_FIELD(struct rpc_case_brief, 3, count, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_case_brief, 4, changed_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_case_brief, 5, saved_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_case_brief, 6, current_of, CODEC_TEXTS, RPC_CASE_HOLDERS_MAX),
    CODEC_OPTIONAL(struct rpc_case_brief, 7, closed_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_case_brief, 8, owner, CODEC_TEXT, RPC_NAME_SIZE_MAX),
};
const struct codec rpc_case_brief_codec = CODEC(struct rpc_case_brief, "case_brief", brief_fields);

static const struct codec_field cases_fields[] = {
    CODEC_NESTED_OPTIONAL(struct rpc_cases, 1, cases, CODEC_LIST, RPC_LIST_MAX,
                          &rpc_case_brief_codec),
    CODEC_FIELD(struct rpc_cases, 2, more, CODEC_BOOL, 1),
    CODEC_NESTED(struct rpc_cases, 3, freshness, CODEC_MESSAGE, 0, &rpc_freshness_codec),
};
const struct codec rpc_cases_codec = CODEC(struct rpc_cases, "cases", cases_fields);

static const struct codec_field day_fields[] = {
    CODEC_FIELD(struct rpc_case_day, 1, messages, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_case_day, 2, requests, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_case_day, 3, uncounted, CODEC_U64, UINT64_MAX),
};
static const struct codec day_codec = CODEC(struct rpc_case_day, "case_day", day_fields);

static const struct codec_field case_observable_fields[] = {
    CODEC_FIELD(struct rpc_case_observable, 1, type, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_FIELD(struct rpc_case_observable, 2, value, CODEC_TEXT, RPC_OBSERVABLE_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_case_observable, 3, internal, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_case_observable, 4, by, CODEC_TEXT, RPC_ACTOR_SIZE_MAX),
    CODEC_FIELD(struct rpc_case_observable, 5, at_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_case_observable, 6, messages, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_case_observable, 7, last_seen_ms, CODEC_U64, UINT64_MAX),
    CODEC_NESTED_OPTIONAL(struct rpc_case_observable, 8, days, CODEC_LIST, RPC_CASE_DAYS,
                          &day_codec),
    CODEC_OPTIONAL(struct rpc_case_observable, 9, withheld, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_case_observable, 10, requests, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_case_observable, 11, uncounted, CODEC_U64, UINT64_MAX),
};
static const struct codec case_observable_codec =
    CODEC(struct rpc_case_observable, "case_observable", case_observable_fields);

static const struct codec_field remark_fields[] = {
    CODEC_FIELD(struct rpc_case_remark, 1, id, CODEC_TEXT, RPC_CASE_ID_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_case_remark, 2, by, CODEC_TEXT, RPC_ACTOR_SIZE_MAX),
    CODEC_FIELD(struct rpc_case_remark, 3, at_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_case_remark, 4, text, CODEC_TEXT, RPC_MARKDOWN_SIZE_MAX),
};
static const struct codec remark_codec =
    CODEC(struct rpc_case_remark, "case_remark", remark_fields);

static const struct codec_field activity_fields[] = {
    CODEC_FIELD(struct rpc_case_activity, 1, at_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_case_activity, 2, by, CODEC_TEXT, RPC_ACTOR_SIZE_MAX),
    CODEC_FIELD(struct rpc_case_activity, 3, what, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_case_activity, 4, count, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_case_activity, 5, detail, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
};
static const struct codec activity_codec =
    CODEC(struct rpc_case_activity, "case_activity", activity_fields);

static const struct codec_field relative_fields[] = {
    CODEC_FIELD(struct rpc_case_relative, 1, id, CODEC_TEXT, RPC_CASE_ID_SIZE_MAX),
    CODEC_FIELD(struct rpc_case_relative, 2, title, CODEC_TEXT, RPC_TITLE_SIZE_MAX),
    CODEC_FIELD(struct rpc_case_relative, 3, value, CODEC_TEXT, RPC_OBSERVABLE_SIZE_MAX),
};
static const struct codec relative_codec =
    CODEC(struct rpc_case_relative, "case_relative", relative_fields);

static const struct codec_field case_fields[] = {
    CODEC_FIELD(struct rpc_case, 1, id, CODEC_TEXT, RPC_CASE_ID_SIZE_MAX),
    CODEC_FIELD(struct rpc_case, 2, title, CODEC_TEXT, RPC_TITLE_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_case, 3, description, CODEC_TEXT, RPC_MARKDOWN_SIZE_MAX),
    CODEC_FIELD(struct rpc_case, 4, tlp, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_FIELD(struct rpc_case, 5, revision, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_case, 6, created_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_case, 7, created_by, CODEC_TEXT, RPC_ACTOR_SIZE_MAX),
    CODEC_FIELD(struct rpc_case, 8, changed_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_case, 9, saved_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_case, 10, saved_revision, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_case, 11, cloud, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_case, 12, error, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_case, 13, current, CODEC_BOOL, 1),
    CODEC_NESTED_OPTIONAL(struct rpc_case, 14, observables, CODEC_LIST, RPC_CASE_OBSERVABLES_MAX,
                          &case_observable_codec),
    CODEC_NESTED_OPTIONAL(struct rpc_case, 15, notes, CODEC_LIST, RPC_CASE_NOTES_MAX,
                          &remark_codec),
    CODEC_NESTED_OPTIONAL(struct rpc_case, 16, activity, CODEC_LIST, RPC_CASE_ACTIVITY_MAX,
                          &activity_codec),
    CODEC_NESTED_OPTIONAL(struct rpc_case, 17, related, CODEC_LIST, RPC_CASE_RELATED_MAX,
                          &relative_codec),
    CODEC_OPTIONAL(struct rpc_case, 18, investigate_url, CODEC_TEXT, RPC_LINK_SIZE_MAX),
    CODEC_NESTED(struct rpc_case, 19, freshness, CODEC_MESSAGE, 0, &rpc_freshness_codec),
    CODEC_OPTIONAL(struct rpc_case, 20, closed_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_case, 21, owner, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODED_FIELD(struct rpc_case, 22, error_coded),
};
const struct codec rpc_case_codec = CODEC(struct rpc_case, "case", case_fields);

static const struct codec_field change_fields[] = {
    {
        .tag = 1,
        .kind = CODEC_MESSAGE,
        .offset = CODEC_OFFSET(struct rpc_case_change, casebook, CODEC_MESSAGE),
        .of = &rpc_case_codec,
        .name = "case",
    },
    CODEC_OPTIONAL(struct rpc_case_change, 2, changed, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_case_change, 3, known, CODEC_U64, UINT64_MAX),
};
const struct codec rpc_case_change_codec =
    CODEC(struct rpc_case_change, "case_change", change_fields);

/* ---- The cloud's ---- */

static const struct codec_field find_fields[] = {
    CODEC_FIELD(struct rpc_case_find, 1, text, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
};
const struct codec rpc_case_find_codec = CODEC(struct rpc_case_find, "case_find", find_fields);

static const struct codec_field cloud_case_fields[] = {
    CODEC_FIELD(struct rpc_cloud_case, 1, cloud_id, CODEC_TEXT, RPC_ID_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_cloud_case, 2, title, CODEC_TEXT, RPC_TITLE_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_cloud_case, 3, count, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_cloud_case, 4, by, CODEC_TEXT, RPC_ACTOR_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_cloud_case, 5, too_large, CODEC_BOOL, 1),
};
const struct codec rpc_cloud_case_codec =
    CODEC(struct rpc_cloud_case, "cloud_case", cloud_case_fields);

static const struct codec_field cloud_cases_fields[] = {
    CODEC_NESTED_OPTIONAL(struct rpc_cloud_cases, 1, cases, CODEC_LIST, RPC_CLOUD_CASES_MAX,
                          &rpc_cloud_case_codec),
    CODEC_OPTIONAL(struct rpc_cloud_cases, 2, more, CODEC_BOOL, 1),
};
const struct codec rpc_cloud_cases_codec =
    CODEC(struct rpc_cloud_cases, "cloud_cases", cloud_cases_fields);

static const struct codec_field mirror_fields[] = {
    CODEC_FIELD(struct rpc_case_mirror, 1, cloud_id, CODEC_TEXT, RPC_ID_SIZE_MAX),
    REQUEST_ID(struct rpc_case_mirror, 2),
};
const struct codec rpc_case_mirror_codec =
    CODEC(struct rpc_case_mirror, "case_mirror", mirror_fields);
