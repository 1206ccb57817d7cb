/*
 * Messages of the admin RPC about removing delivered mail from mailboxes (docs/guides/microsoft-365.md).
 *
 *     case.plan ─► the tick `remove_delivered` ─► case.confirm ─► removal.progress ─► perhaps removal.undo
 *
 * A caller names no mailbox and no message, only groups of a plan. The leader reads their deliveries from its records.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_MAILBOX_REMOVAL_H
#define PROTOCOL_MAILBOX_REMOVAL_H

#include "base/coded.h"
#include "protocol/protocol.h"

/* Of one answer. */
#define REMOVAL_COPIES_MAX 1000
#define REMOVAL_TEXT_SIZE_MAX 120

/* One message in one mailbox. */
struct rpc_mailbox_copy {
    struct slice mailbox;
    struct slice serial;
    uint64_t mid;
    /* When it was delivered. */
    uint64_t at_ms;
    /* Cut at REMOVAL_TEXT_SIZE_MAX. */
    struct slice subject;
    /* In a plan: planned or in_doubt. Later: waiting, moving, removed, already_deleted, not_found, not_reached, in_doubt
     * or unknown. After an undo: restoring, restored, not_restored, purged or cancelled. */
    struct slice state;
    struct coded detail;
};
extern const struct codec rpc_mailbox_copy_codec;
CODEC_LIST_OF(mailbox_copies, struct rpc_mailbox_copy);

/* The delivered copies of one group of a plan that muster has not removed. */
struct rpc_group_mailboxes {
    uint64_t count;
    /* So many of them will be left because of their Message-ID, and so many a person has put back. */
    uint64_t doubt_count;
    uint64_t restored_count;
    /* The first of them. */
    union mailbox_copies copies;
};
CODEC_LIST_OF(group_mailboxes, struct rpc_group_mailboxes);

struct rpc_plan_mailboxes {
    /* Microsoft 365 is connected, and the caller may act. Otherwise `groups` is empty. */
    bool offered;
    /* One for each of the plan's groups. */
    union group_mailboxes groups;
};
extern const struct codec rpc_plan_mailboxes_codec;

/* ---- removal.progress and removal.undo ---- */

struct rpc_removal_query {
    /* `case` on the wire. */
    struct slice casebook;
    /* How many copies to list, after the `next` of an earlier answer. */
    uint64_t limit;
    struct slice after;
};
extern const struct codec rpc_removal_query_codec;

struct rpc_removal_undo {
    /* `case` on the wire. */
    struct slice casebook;
    struct slice reason;
};
extern const struct codec rpc_removal_undo_codec;

struct rpc_removal_count {
    /* As in struct rpc_mailbox_copy. */
    struct slice state;
    uint64_t count;
    /* The result is not what was asked for. */
    bool trouble;
    /* "Removed: 12" */
    struct coded summary;
};
CODEC_LIST_OF(removal_counts, struct rpc_removal_count);

/* All removals of a case whose results are less than 30 days old. */
struct rpc_removal {
    uint64_t total;
    /* Without a result, or with one that message tracking does not show yet. */
    uint64_t waiting;
    /* So many an undo would put back or cancel. */
    uint64_t undoable;
    /* For each state that occurs. */
    union removal_counts counts;
    /* Those that need a person come first. */
    union mailbox_copies copies;
    struct slice next;
    struct rpc_freshness freshness;
    /* Why those that wait cannot go on; empty if nothing is known to stop them. */
    struct coded obstacle;
};
extern const struct codec rpc_removal_codec;

#endif
