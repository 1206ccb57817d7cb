/*
 * The store's two ends of a state transfer, as consensus calls them. Their context is the daemon.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_MACHINE_PIECES_H
#define SERVER_MACHINE_PIECES_H

#include "consensus/consensus.h"

extern const struct machine_pieces machine_pieces_of_store;

#endif
