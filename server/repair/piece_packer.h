/*
 * Turning a running store into the bytes of a backup of format 4: stored pieces, and then the lead and the list.
 *
 *     open ──► know ... ──► begin ──► step ... ──► settle ──► step ... ──► close
 *                                     first pass              second pass, lead and list
 *
 * Steps block, and may run on any thread. All else is for the thread that applies, while no step runs.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_PIECE_PACKER_H
#define SERVER_PIECE_PACKER_H

#include "protocol/snapshot.h"
#include "store/piece.h"

struct identity;
struct piece_packer;

enum packer_stage {
    PACKER_NEW,
    PACKER_WALKING,
    PACKER_READING,   /* A read transaction is open: the next step must follow at once. */
    PACKER_UNSETTLED, /* The first pass is over, and piece_packer_settle() is due. */
    PACKER_DONE,
};

/* The store must stay open until the packer is closed. */
MUST_USE struct status piece_packer_open(struct store *store, const struct identity *identity,
                                         struct piece_packer **out);

/* Before the first step: leave out the pieces with these public names. STATUS_INVALID for a part of a name, or too many. */
MUST_USE struct status piece_packer_know(struct piece_packer *packer, struct slice names);

/* From here on, the store takes no state from another member until the packer is closed. */
MUST_USE struct status piece_packer_begin(struct piece_packer *packer);

/* Append at most one stored piece, or at the end the lead and the list. After a failure the packer can only be closed. */
MUST_USE struct status piece_packer_step(struct piece_packer *packer, struct buffer *out);

/* The backup will hold the store's present state. `origin` has the header's node, term and times. */
MUST_USE struct status piece_packer_settle(struct piece_packer *packer,
                                           const struct identity *identity,
                                           const struct snapshot_header *origin);

enum packer_stage piece_packer_stage(const struct piece_packer *packer);
struct piece_progress piece_packer_progress(const struct piece_packer *packer);

/* The bytes of all stored pieces so far. */
uint64_t piece_packer_stored_size(const struct piece_packer *packer);

/* NULL is ignored. */
void piece_packer_close(struct piece_packer *packer);

#endif
