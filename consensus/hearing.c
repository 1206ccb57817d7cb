/*
 * What a leader has heard of the others, and for how long it has listened.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "hearing.h"

void hearing_turn(struct hearing *hearing, uint64_t term, uint64_t now_ms, uint64_t pause_max_ms)
{
    if (hearing->term != term) {
        *hearing = (struct hearing){.term = term, .began_ms = now_ms, .listening_ms = now_ms};
    } else if (now_ms - hearing->turn_ms > pause_max_ms) {
        hearing->listening_ms = now_ms;
    }
    hearing->turn_ms = now_ms;
}

struct node_peer *hearing_of(struct hearing *hearing, uint64_t id)
{
    struct node_peer *stalest = &hearing->peers[0];
    for (unsigned i = 0; i < CONSENSUS_NODES_MAX; i++) {
        struct node_peer *row = &hearing->peers[i];
        if (row->id == id) {
            return row;
        }
        if (stalest->id != 0 && (row->id == 0 || row->heard_ms < stalest->heard_ms)) {
            stalest = row;
        }
    }
    *stalest = (struct node_peer){.id = id};
    return stalest;
}

const struct node_peer *hearing_find(const struct hearing *hearing, uint64_t term, uint64_t id)
{
    for (unsigned i = 0; hearing->term == term && i < CONSENSUS_NODES_MAX; i++) {
        if (hearing->peers[i].id == id) {
            return &hearing->peers[i];
        }
    }
    return NULL;
}

uint64_t hearing_for_ms(const struct hearing *hearing, uint64_t term, uint64_t now_ms)
{
    return hearing->term == term ? now_ms - hearing->listening_ms : 0;
}
