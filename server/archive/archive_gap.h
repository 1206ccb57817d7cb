/*
 * The gap after a restore: messages that reached the archive after the backup was made. The cluster answers for their
 * period, so without a warning that period would look quiet. A recovery on a member that was behind leaves the same gap.
 *
 * The command that begins the new lineage notes in the state when the mark last moved. Each document that was
 * stored or has ended since, and before the restore, is then looked up in the store, the newest first. The walk stops
 * at a message that the cluster lacks, and the rest is the gap, which `muster status` and answers report. It goes on
 * when records arrive, whether from `muster archive fetch` or from the logs, and ends the gap at the last document.
 * Until the archive has answered, the gap is the whole time between backup and restore, with the count 0.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ARCHIVE_GAP_H
#define SERVER_ARCHIVE_GAP_H

#include "archive_reach.h"
#include "node/chore.h"

struct archive_gap_walk {
    struct chore chore;
    /* The cluster has the documents up to here. A new leader begins again. */
    struct record_position position;
    /* The store's last sequence at the last turn. */
    uint64_t last_sequence;

    /* Of one turn. */
    struct archive_link *link;
    struct store *store;
    uint64_t restored_at_ms;
    uint64_t complete_from_ms[ARCHIVE_SCOPE_COUNT];
    struct archive_gap known;
    struct archive_difference rest;
    bool has_met_gap;
};

/* The documents that can be lacking: before the cluster is complete, the archive answers by itself. */
json_t *archive_gap_scope(const uint64_t complete_from_ms[ARCHIVE_SCOPE_COUNT]);

void archive_gap_init(struct archive_gap_walk *walk, struct chore_runner *runner);

#endif
