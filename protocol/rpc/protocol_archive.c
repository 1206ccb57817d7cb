/*
 * The admin RPC's tables about the archive. How they are written: see protocol_common.c.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/archiving.h"

#include "protocol/retention_messages.h"

static const struct codec_field enable_fields[] = {
    CODEC_FIELD(struct rpc_archive_enable, 1, url, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_archive_enable, 2, prefix, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_archive_enable, 3, ca, CODEC_TEXT, RPC_ARCHIVE_CA_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_archive_enable, 4, user, CODEC_TEXT, RPC_ID_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_archive_enable, 5, password, CODEC_TEXT, RPC_PASSWORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_archive_enable, 6, confirmed, CODEC_BOOL, 1),
};
const struct codec rpc_archive_enable_codec =
    CODEC(struct rpc_archive_enable, "archive_enable", enable_fields);

static const struct codec_field archive_fields[] = {
    CODEC_FIELD(struct rpc_archive, 1, enabled, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_archive, 2, url, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_archive, 3, prefix, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_archive, 4, user, CODEC_TEXT, RPC_ID_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_archive, 5, enabled_at_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_archive, 6, mark, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_archive, 7, waiting, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_archive, 8, archived_at_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_archive, 9, error, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_archive, 10, failing_since_ms, CODEC_U64, UINT64_MAX),
    CODEC_NESTED(struct rpc_archive, 11, freshness, CODEC_MESSAGE, 0, &rpc_freshness_codec),
    CODEC_OPTIONAL(struct rpc_archive, 12, lost, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_archive, 13, loss, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_archive, 14, retention_days, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_archive, 15, question, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODED_FIELD(struct rpc_archive, 16, error_coded),
    CODEC_OPTIONAL(struct rpc_archive, 17, unfetched, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_archive, 18, unfetched_since_ms, CODEC_U64, UINT64_MAX),
};
const struct codec rpc_archive_codec = CODEC(struct rpc_archive, "archive", archive_fields);

static const struct codec_field verify_fields[] = {
    CODEC_OPTIONAL(struct rpc_archive_verify, 1, begins, CODEC_BOOL, 1),
};
const struct codec rpc_archive_verify_codec =
    CODEC(struct rpc_archive_verify, "archive_verify", verify_fields);

static const struct codec_field verified_fields[] = {
    CODEC_FIELD(struct rpc_archive_verified, 1, finished, CODEC_BOOL, 1),
    CODEC_FIELD(struct rpc_archive_verified, 2, compared, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_archive_verified, 3, repaired, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_archive_verified, 4, lost, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_archive_verified, 5, loss, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
};
const struct codec rpc_archive_verified_codec =
    CODEC(struct rpc_archive_verified, "archive_verified", verified_fields);

static const struct codec_field fetch_fields[] = {
    CODEC_FIELD(struct rpc_archive_fetch, 1, since_ms, CODEC_U64, RECORD_TIME_MAX_MS),
    CODEC_OPTIONAL(struct rpc_archive_fetch, 2, before_time_ms, CODEC_U64, RECORD_TIME_MAX_MS),
    CODEC_OPTIONAL(struct rpc_archive_fetch, 3, before_sequence, CODEC_U64, INT64_MAX),
    CODEC_OPTIONAL(struct rpc_archive_fetch, 4, skips_deleted, CODEC_BOOL, 1),
};
const struct codec rpc_archive_fetch_codec =
    CODEC(struct rpc_archive_fetch, "archive_fetch", fetch_fields);

static const struct codec_field fetched_fields[] = {
    CODEC_NESTED_OPTIONAL(struct rpc_archive_fetched, 1, records, CODEC_LIST, RPC_RECORDS_MAX,
                          &message_record_codec),
    CODEC_OPTIONAL(struct rpc_archive_fetched, 2, next_time_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_archive_fetched, 3, next_sequence, CODEC_U64, UINT64_MAX),
};
const struct codec rpc_archive_fetched_codec =
    CODEC(struct rpc_archive_fetched, "archive_fetched", fetched_fields);

static const struct codec_field retention_fields[] = {
    CODEC_FIELD(struct rpc_archive_retention, 1, days, CODEC_U64, RPC_RETENTION_DAYS_MAX),
    CODEC_OPTIONAL(struct rpc_archive_retention, 2, trial, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_archive_retention, 3, documents, CODEC_U64, UINT64_MAX),
};
const struct codec rpc_archive_retention_codec =
    CODEC(struct rpc_archive_retention, "archive_retention", retention_fields);

static const struct codec_field expiry_fields[] = {
    CODEC_FIELD(struct rpc_archive_expiry, 1, documents, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_archive_expiry, 2, what, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_FIELD(struct rpc_archive_expiry, 3, now_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_archive_expiry, 4, past_both, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_archive_expiry, 5, past_archive, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
};
const struct codec rpc_archive_expiry_codec =
    CODEC(struct rpc_archive_expiry, "archive_expiry", expiry_fields);

static const struct codec_field forget_fields[] = {
    CODEC_FIELD(struct rpc_archive_forget, 1, lost, CODEC_U64, UINT64_MAX),
};
const struct codec rpc_archive_forget_codec =
    CODEC(struct rpc_archive_forget, "archive_forget", forget_fields);
