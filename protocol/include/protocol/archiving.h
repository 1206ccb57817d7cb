/*
 * Messages of the admin RPC about the archive.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_ARCHIVING_H
#define PROTOCOL_ARCHIVING_H

#include "protocol/protocol.h"

#define RPC_ARCHIVE_CA_SIZE_MAX 16384

struct rpc_archive_enable {
    /* Of one or more nodes of an OpenSearch cluster, with commas between them. */
    struct slice url;
    /* How the names of the indices begin; empty: as before, and at first "muster". */
    struct slice prefix;
    /* PEM; empty: the system's CAs. */
    struct slice ca;
    /* Both are empty if OpenSearch asks for no password. */
    struct slice user;
    struct slice password;
    /* Without it, a change of place and the adoption of another cluster's documents are not made, but
     * answered with a `question`. */
    bool confirmed;
};
extern const struct codec rpc_archive_enable_codec;

/* Without an archive, everything but `freshness` is zero. */
struct rpc_archive {
    bool enabled;
    struct slice url;
    struct slice prefix;
    struct slice user;
    uint64_t enabled_at_ms;
    /* The archive has every record up to this sequence. */
    uint64_t mark;
    /* Records above the mark, at most. They cannot be deleted yet. */
    uint64_t waiting;
    uint64_t archived_at_ms;
    /* Why the last attempt failed, and since when attempts do. */
    struct slice error;
    uint64_t failing_since_ms;
    struct rpc_freshness freshness;
    /* Documents that the archive had, and lacked at the last census; and that in words. */
    uint64_t lost;
    struct slice loss;
    /* 0: for ever. */
    uint64_t retention_days;
    /* Of archive.enable: nothing was changed, and this is what `confirmed` would do. */
    struct slice question;
    struct coded error_coded;
    /* After a restore: how many messages and requests only the archive has, at most, and the time of the first. */
    uint64_t unfetched;
    uint64_t unfetched_since_ms;
};
extern const struct codec rpc_archive_codec;

struct rpc_archive_verify {
    /* Otherwise it only asks how far the last one is. A leader that knows of none begins one. */
    bool begins;
};
extern const struct codec rpc_archive_verify_codec;

struct rpc_archive_verified {
    bool finished;
    /* Records that were compared, and messages that were sent again. */
    uint64_t compared;
    uint64_t repaired;
    /* As in rpc_archive. */
    uint64_t lost;
    struct slice loss;
};
extern const struct codec rpc_archive_verified_codec;

struct rpc_archive_fetch {
    /* The messages whose last line is not older. */
    uint64_t since_ms;
    /* `next_time_ms` and `next_sequence` of the last answer. */
    uint64_t before_time_ms;
    uint64_t before_sequence;
    /* Leave out what is older than all that the cluster keeps of its kind. */
    bool skips_deleted;
};
extern const struct codec rpc_archive_fetch_codec;

struct rpc_archive_fetched {
    /* Of struct message_record. */
    struct codec_list records;
    uint64_t next_time_ms;
    /* 0 at the end. */
    uint64_t next_sequence;
};
extern const struct codec rpc_archive_fetched_codec;

struct rpc_archive_retention {
    /* 0: for ever. */
    uint64_t days;
    /* Change nothing. */
    bool trial;
    /* As the trial has answered. The call is refused if it would delete another number. */
    uint64_t documents;
};
extern const struct codec rpc_archive_retention_codec;

/* What a retention deletes at once. */
struct rpc_archive_expiry {
    uint64_t documents;
    /* Their number and months, in words. */
    struct slice what;
    /* By the leader's clock. */
    uint64_t now_ms;
    /* In words, with `what`: those that are past both retentions, and those that are past the archive's. */
    struct slice past_both;
    struct slice past_archive;
};
extern const struct codec rpc_archive_expiry_codec;

struct rpc_archive_forget {
    /* As archive.status has answered. */
    uint64_t lost;
};
extern const struct codec rpc_archive_forget_codec;

#endif
