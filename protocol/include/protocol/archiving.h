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
    /* How the names of the indices begin; empty: "muster". */
    struct slice prefix;
    /* PEM; empty: the system's CAs. */
    struct slice ca;
    /* Both are empty if OpenSearch asks for no password. */
    struct slice user;
    struct slice password;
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
};
extern const struct codec rpc_archive_codec;

#endif
