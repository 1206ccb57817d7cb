/*
 * The messages of a batch: the remedies that somebody has confirmed together. They are stored all or not at all,
 * each as a response action (pivot.h), and the leader carries them out whether or not the client stays.
 *
 *     remedy.start or remedy.delete ─► remedy.progress ... until none waits
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_REMEDY_BATCH_H
#define PROTOCOL_REMEDY_BATCH_H

#include "protocol/remedy.h"

/* All copies and blocks of one plan. */
#define REMEDY_ITEMS_MAX 600

struct rpc_remedy_item {
    /* block, release or delete */
    struct slice what;
    /* Of a block, as struct rpc_dictionary_change takes them. */
    struct slice type;
    struct slice value;
    uint64_t expires_ms;
    /* Of a copy, as struct rpc_held_copy gives them. */
    struct rpc_quarantine_search search;
    uint64_t id;
    uint64_t generation;
    struct slice appliance;
    uint64_t mid;
    struct slice sender;
};
extern const struct codec rpc_remedy_item_codec;

struct rpc_remedy_batch {
    struct codec_list items; /* rpc_remedy_item */
    /* All three as in struct rpc_dictionary_change. */
    struct slice reason;
    struct slice request_id;
    struct slice casebook;
};
extern const struct codec rpc_remedy_batch_codec;

/* Without either field the answer is empty, and only shows that the cluster takes batches. */
struct rpc_remedy_query {
    struct slice batch;
    /* `case` on the wire: its newest batch, if it has one. */
    struct slice casebook;
};
extern const struct codec rpc_remedy_query_codec;

struct rpc_remedy_progress {
    /* The id of its first action. */
    struct slice batch;
    uint64_t waiting;
    uint64_t done;
    uint64_t failed;
    uint64_t unknown;
    /* rpc_pivot_answer, in the order of the items, and without their reason. */
    struct codec_list actions;
    struct rpc_freshness freshness;
};
extern const struct codec rpc_remedy_progress_codec;

#endif
