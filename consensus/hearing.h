/*
 * What a leader has heard of the others, and for how long it has listened. The simulation runs it too.
 *
 * Both begin with its term: whatever an earlier leader knew is gone with it, and a member that has not
 * answered yet is not a silent one. How long it has listened begins anew as well when its process was
 * held up, for what was said meanwhile comes in one by one: it takes a while until all are heard again.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef HEARING_H
#define HEARING_H

#include <stdbool.h>
#include <stdint.h>

#include "consensus/consensus.h"

/* What a leader knows of another node, in its present term. */
struct node_peer {
    uint64_t id; /* 0: free. */
    uint64_t heard_ms;
    bool heard;
    uint64_t round; /* The highest that it echoed. */
    /* What it had applied when it was last sent a part of the backlog; 0 if it never was, or got the state instead. */
    uint64_t backlog_index;
};

/* Zeroed: nothing was heard in any term. */
struct hearing {
    struct node_peer peers[CONSENSUS_NODES_MAX];
    uint64_t term;
    uint64_t began_ms;     /* Leading, in this term. */
    uint64_t listening_ms; /* Since then, without a break. */
    uint64_t turn_ms;      /* The last one. */
};

/* A leader's turn: a term begins if it is another one. More than `pause_max_ms` since the last turn is
 * a break. */
void hearing_turn(struct hearing *hearing, uint64_t term, uint64_t now_ms, uint64_t pause_max_ms);

/* The row of a node, made if need be. Members come and go within a term, so when no row is free the node that
 * was heard longest ago gives way. */
struct node_peer *hearing_of(struct hearing *hearing, uint64_t id);

/* NULL: never heard in this term. */
const struct node_peer *hearing_find(const struct hearing *hearing, uint64_t term, uint64_t id);

/* For how long this leader has listened without a break. */
uint64_t hearing_for_ms(const struct hearing *hearing, uint64_t term, uint64_t now_ms);

#endif
