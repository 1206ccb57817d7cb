/*
 * Messages of the admin RPC about the access log: who signed in, searched, opened and downloaded.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_ACCESS_MESSAGES_H
#define PROTOCOL_ACCESS_MESSAGES_H

#include "protocol/protocol.h"

/* Bytes. The longest search fits, so that padding hides no criterion. */
#define RPC_ACCESS_TARGET_SIZE_MAX 20480
#define RPC_ACCESS_ACTIONS "sign-in refused search open report download relay review"

struct rpc_access {
    /* Orders the entries. It rises on each node, and follows the clock in microseconds. */
    uint64_t position;
    uint64_t at_ms;
    struct slice node;
    /* Empty for a sign-in with a name that nobody has: that may be a mistyped password. */
    struct slice actor;
    struct slice origin;
    /* One of RPC_ACCESS_ACTIONS. */
    struct slice action;
    struct slice method;
    /* The criteria of a search; the MID, sender and recipients of a message. */
    struct slice target;
    /* The period that was asked for. */
    uint64_t since_ms;
    uint64_t until_ms;
};
extern const struct codec rpc_access_codec;

struct rpc_access_query {
    /* `next` of the page before; 0: from the newest. */
    uint64_t before;
    /* 0: 100. */
    uint64_t limit;
    uint64_t since_ms;
    uint64_t until_ms;
    /* A part of the actor, and a part of the target, in any case. */
    struct slice actor;
    struct slice text;
    struct slice action;
};
extern const struct codec rpc_access_query_codec;

/* Why an answer may lack entries of a node. */
struct rpc_access_gap {
    struct slice node;
    /*
     * silent:  the node did not give its entries; `detail` says why.
     * removed: it left the cluster at `at_ms`, and has them still.
     * off:     it records nothing.
     * deleted: its entries before `at_ms` made room for newer ones.
     * lost:    `count` entries could not be written before `at_ms`.
     * damaged: `count` lines of its files cannot be read.
     */
    struct slice cause;
    uint64_t at_ms;
    uint64_t count;
    struct slice detail;
};
extern const struct codec rpc_access_gap_codec;

#define RPC_ACCESS_NODE_GAPS_MAX 4

struct rpc_accesses {
    /* Of struct rpc_access, the newest first. */
    struct codec_list entries;
    /* Not 0: older entries may match. The page may be short, even empty. */
    uint64_t next;
    /* Of struct rpc_access_gap. */
    struct codec_list gaps;
};
extern const struct codec rpc_accesses_codec;

#endif
