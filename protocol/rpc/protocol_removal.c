/*
 * The admin RPC's tables about removing mail from mailboxes. How they are written: see protocol_common.c.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/mailbox_removal.h"
#include "protocol/wave.h"

static const struct codec_field copy_fields[] = {
    CODEC_FIELD(struct rpc_mailbox_copy, 1, mailbox, CODEC_TEXT, MESSAGE_ADDRESS_SIZE_MAX),
    CODEC_FIELD(struct rpc_mailbox_copy, 2, serial, CODEC_TEXT, RECORD_SERIAL_SIZE_MAX),
    CODEC_FIELD(struct rpc_mailbox_copy, 3, mid, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_mailbox_copy, 4, at_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_mailbox_copy, 5, subject, CODEC_TEXT, REMOVAL_TEXT_SIZE_MAX),
    CODEC_FIELD(struct rpc_mailbox_copy, 6, state, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_NESTED_OPTIONAL(struct rpc_mailbox_copy, 7, detail, CODEC_MESSAGE, 0, &coded_codec),
};
const struct codec rpc_mailbox_copy_codec =
    CODEC(struct rpc_mailbox_copy, "mailbox_copy", copy_fields);

static const struct codec_field group_fields[] = {
    CODEC_FIELD(struct rpc_group_mailboxes, 1, count, CODEC_U64, UINT32_MAX),
    CODEC_OPTIONAL(struct rpc_group_mailboxes, 2, doubt_count, CODEC_U64, UINT32_MAX),
    CODEC_OPTIONAL(struct rpc_group_mailboxes, 3, restored_count, CODEC_U64, UINT32_MAX),
    CODEC_NESTED_OPTIONAL(struct rpc_group_mailboxes, 4, copies, CODEC_LIST, REMOVAL_COPIES_MAX,
                          &rpc_mailbox_copy_codec),
};
static const struct codec group_codec =
    CODEC(struct rpc_group_mailboxes, "group_mailboxes", group_fields);

static const struct codec_field plan_fields[] = {
    CODEC_OPTIONAL(struct rpc_plan_mailboxes, 1, offered, CODEC_BOOL, 1),
    CODEC_NESTED_OPTIONAL(struct rpc_plan_mailboxes, 3, groups, CODEC_LIST, WAVE_GROUPS_MAX,
                          &group_codec),
};
const struct codec rpc_plan_mailboxes_codec =
    CODEC(struct rpc_plan_mailboxes, "plan_mailboxes", plan_fields);

static const struct codec_field query_fields[] = {
    CASE_OPTIONAL(struct rpc_removal_query, 1),
    CODEC_OPTIONAL(struct rpc_removal_query, 2, limit, CODEC_U64, REMOVAL_COPIES_MAX),
    CODEC_OPTIONAL(struct rpc_removal_query, 3, after, CODEC_TEXT, RPC_NAME_SIZE_MAX),
};
const struct codec rpc_removal_query_codec =
    CODEC(struct rpc_removal_query, "removal_query", query_fields);

static const struct codec_field undo_fields[] = {
    CASE_OPTIONAL(struct rpc_removal_undo, 1),
    CODEC_FIELD(struct rpc_removal_undo, 2, reason, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
};
const struct codec rpc_removal_undo_codec =
    CODEC(struct rpc_removal_undo, "removal_undo", undo_fields);

static const struct codec_field count_fields[] = {
    CODEC_FIELD(struct rpc_removal_count, 1, state, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_FIELD(struct rpc_removal_count, 2, count, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_removal_count, 3, trouble, CODEC_BOOL, 1),
    CODEC_NESTED(struct rpc_removal_count, 4, summary, CODEC_MESSAGE, 0, &coded_codec),
};
static const struct codec count_codec =
    CODEC(struct rpc_removal_count, "removal_count", count_fields);

static const struct codec_field removal_fields[] = {
    CODEC_FIELD(struct rpc_removal, 1, total, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_removal, 2, waiting, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_removal, 3, undoable, CODEC_U64, UINT64_MAX),
    CODEC_NESTED_OPTIONAL(struct rpc_removal, 4, counts, CODEC_LIST, 32, &count_codec),
    CODEC_NESTED_OPTIONAL(struct rpc_removal, 5, copies, CODEC_LIST, REMOVAL_COPIES_MAX,
                          &rpc_mailbox_copy_codec),
    CODEC_OPTIONAL(struct rpc_removal, 6, next, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_NESTED(struct rpc_removal, 7, freshness, CODEC_MESSAGE, 0, &rpc_freshness_codec),
    CODEC_NESTED_OPTIONAL(struct rpc_removal, 8, obstacle, CODEC_MESSAGE, 0, &coded_codec),
};
const struct codec rpc_removal_codec = CODEC(struct rpc_removal, "removal", removal_fields);
