/*
 * The messages of cloud.check, by which the leader tries each call of the cloud that muster relies on.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_CLOUD_CHECK_H
#define PROTOCOL_CLOUD_CHECK_H

#include "protocol/protocol.h"

#define RPC_PROBE_ROWS_MAX 32
#define RPC_PROBE_TEXT_SIZE_MAX 400

struct rpc_probe_order {
    /* check; leave: the same, but the test data stays; clean: only remove test data. Empty: begin nothing. */
    struct slice begin;
};
extern const struct codec rpc_probe_order_codec;

/* A call, or an open question. */
struct rpc_probe_row {
    struct slice name;
    struct slice
        outcome;       /* Of a call: ok, differs, failed, skipped. Of a question: answered, open. */
    struct slice note; /* In muster's words; names nothing of the organisation. */
    struct slice detail; /* The cloud's words, or a link. It may name the organisation. */
    uint64_t status;     /* Of HTTP; 0: none came. */
    uint64_t took_ms;
};
extern const struct codec rpc_probe_row_codec;

/* The latest run of this leader. */
struct rpc_probe {
    uint64_t started_ms; /* 0: there is none. */
    bool done;
    struct slice version;
    struct slice region;
    struct codec_list calls;     /* rpc_probe_row: those that have ended. */
    struct codec_list questions; /* rpc_probe_row: once it is done. */
    bool data_left;              /* Test data may still be in the cloud. */
};
extern const struct codec rpc_probe_codec;

#endif
