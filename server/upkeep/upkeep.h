/*
 * Upkeep: the chores that the leader does to the state without being asked, and their one runner.
 *
 *   trim      delete audit lines beyond audit_max
 *   purge     take deleted records out of the search index
 *   level     raise the cluster's level as soon as every member's program knows a higher one
 *   convert   bring the search index of release 0.1.0 into the present format
 *   rekey     give older records the keys of the present level (rekeyer.h)
 *   compress  put stored records into blocks (compressor.h)
 *
 * Each has at most one small command under way, so that a busy node has time for its records. After a failure it rests
 * for a second. Deleting records is no chore: it has a gate of its own (retention/deleter.h).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_UPKEEP_H
#define SERVER_UPKEEP_H

#include "compressor.h"
#include "rekeyer.h"

struct daemon;

enum chore_kind {
    CHORE_TRIM,
    CHORE_PURGE,
    CHORE_LEVEL,
    CHORE_CONVERT,
    CHORE_REKEY,
    CHORE_COMPRESS,
    CHORE_COUNT,
};

struct chore {
    struct upkeep *upkeep;
    bool is_proposing;
    uint64_t next_at_ms; /* Monotonic. */
};

/* Zero-initialised is ready. */
struct upkeep {
    struct chore chores[CHORE_COUNT];
    uint64_t converted_at; /* The last sequence when the index was last converted. */
    bool trimming_audit;   /* A tenth of the audit is to go, and has not gone yet. */
    struct rekeyer rekeyer;
    struct compressor compressor;
};

/* With every tick. */
void upkeep_step(struct upkeep *upkeep, struct daemon *daemon);

/* One chore alone. */
void upkeep_step_chore(struct upkeep *upkeep, struct daemon *daemon, enum chore_kind kind);

/* After entries were applied, since compressing must keep up with the feeds. Each command costs all members a sync,
 * so records gather for a moment, unless `is_urgent`. */
void upkeep_compress(struct upkeep *upkeep, struct daemon *daemon, bool is_urgent);

#endif
