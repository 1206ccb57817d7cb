/*
 * The store's two ends of a state transfer, as consensus calls them. Their context is the daemon.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_MACHINE_PIECES_H
#define SERVER_MACHINE_PIECES_H

#include "consensus/consensus.h"

struct daemon;

extern const struct machine_pieces machine_pieces_of_store;

/* Whether this node is receiving a state, or much of the log. */
bool machine_pieces_is_fetching(const struct daemon *daemon);

#endif
