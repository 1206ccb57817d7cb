/*
 * Upkeep: the chores that the leader does to the state without being asked.
 *
 *   trim      delete audit lines beyond audit_max
 *   purge     take deleted records out of the search index
 *   level     raise the cluster's level as soon as every member's program knows a higher one
 *   convert   bring the search index of release 0.1.0 into the present format
 *
 * Each proposes at most one small command in a tick, so that a busy node has time for its records.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_UPKEEP_H
#define SERVER_UPKEEP_H

#include <stdbool.h>
#include <stdint.h>

struct daemon;

struct chore {
    const char *name;
    bool proposing;
    uint64_t next_at_ms; /* Monotonic. */
};

/* Zero-initialised is ready. */
struct upkeep {
    struct chore trim;
    struct chore purge;
    struct chore level;
    struct chore convert;
    uint64_t converted_at; /* The last sequence when the index was last converted. */
    bool trimming_audit;   /* A tenth of the audit is to go, and has not gone yet. */
};

/* With every tick. */
void upkeep_step(struct upkeep *upkeep, struct daemon *daemon);

#endif
