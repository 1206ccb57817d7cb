/*
 * Upkeep: the chores that the leader does to the state (node/chore.h runs them).
 *
 *   trim      delete audit lines beyond audit_max
 *   purge     take deleted records out of the search index
 *   level     raise the cluster's level as soon as every member's program knows a higher one
 *   convert   bring the search index of release 0.1.0 into the present format
 *   rekey     give older records the keys of the present level (rekeyer.h)
 *   compress  put stored records into blocks (compressor.h)
 *
 * Each has at most one small command under way, so that a busy node has time for its records. After a failure it rests
 * for a second. Deleting records is not among them: it has a gate of its own (retention/deleter.h).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_UPKEEP_H
#define SERVER_UPKEEP_H

#include "compressor.h"
#include "node/chore.h"
#include "rekeyer.h"

enum upkeep_kind {
    UPKEEP_TRIM,
    UPKEEP_PURGE,
    UPKEEP_LEVEL,
    UPKEEP_CONVERT,
    UPKEEP_REKEY,
    UPKEEP_COMPRESS,
    UPKEEP_COUNT,
};

struct upkeep {
    struct chore chores[UPKEEP_COUNT];
    uint64_t converted_at; /* The last sequence when the index was last converted. */
    bool trimming_audit;   /* A tenth of the audit is to go, and has not gone yet. */
    struct rekeyer rekeyer;
    struct compressor compressor;
};

void upkeep_init(struct upkeep *upkeep, struct chore_runner *runner);

/* After entries were applied, since compressing must keep up with the feeds. Each command costs all members a sync,
 * so records gather for a moment, unless `is_urgent`. */
void upkeep_compress(struct upkeep *upkeep, uint64_t now_ms, bool is_urgent);

#endif
