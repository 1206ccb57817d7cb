/*
 * Records that are too old for the cluster: those that it refuses at a limit, and those that it stores although
 * they are beyond the retention.
 *
 * The feed reports the figures of each kind on standard error when the run ends. As a service it reports them whenever
 * it has caught up with its input, at most every ten minutes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef FEED_OLD_H
#define FEED_OLD_H

#include "base/units.h"
#include "protocol/protocol.h"

/* Newer lines are live traffic, even if it is read once a day: for it, a limit makes room as a matter of course. */
#define FEED_OLD_MS (2 * DAY_MS)

struct feed_old_tally {
    uint64_t count;
    uint64_t told_count;
};

/* Zero-initialised is empty. */
struct feed_old {
    struct feed_old_tally refused;
    /* The period in which their messages began. */
    uint64_t first_ms;
    uint64_t last_ms;
    /* The cluster's words for the last one. */
    char reason[STATUS_MESSAGE_SIZE];

    /* This is a single run, and a record was older than FEED_OLD_MS. */
    bool is_import;
    /* Records of an import that the cluster took at a limit. They, or others of this input, are the next to go. */
    uint64_t crowded_count;

    struct feed_old_tally expired;
    uint64_t retention_days;
    uint64_t grace_days;

    /* Monotonic. */
    uint64_t next_at_ms;
};

/* Count a record that the cluster has refused. False if its age was not the reason. */
bool feed_old_note_refusal(struct feed_old *old, const struct message_record *record,
                           struct status refusal);

/* `count` records were submitted. */
void feed_old_note_answer(struct feed_old *old, const struct rpc_submitted *answer, size_t count);

/* Print the figures that have grown, if the run ends or it is time. */
void feed_old_tell(struct feed_old *old, bool is_final);

#endif
