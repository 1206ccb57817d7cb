/*
 * Where the cloud may differ from the registration in the state: its appliance does not show it, its machine is lost, the
 * cluster was recovered or restored, or an earlier registration was forgotten.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_REGISTRATION_DOUBTS_H
#define SERVER_REGISTRATION_DOUBTS_H

#include "protocol/protocol.h"
#include "store/store.h"

/* Fill in `appliance`, `verified`, `misplaced`, `lost`, `outdated` and `leftovers`, and name a machine that is no node. */
MUST_USE struct status registration_doubts_view(struct store *store, struct arena *arena,
                                                const struct registration_view *registration,
                                                struct rpc_registration *out);

#endif
