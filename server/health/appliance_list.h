/*
 * The appliances as users see them: with their names, and whether each is silent.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_APPLIANCE_LIST_H
#define SERVER_APPLIANCE_LIST_H

#include "protocol/appliances.h"
#include "store/store.h"

/* A list of struct rpc_appliance, by serial number. */
MUST_USE struct status appliance_list(struct store *store, struct arena *arena, uint64_t now_ms,
                                      union list_of_rpc_appliance *out);

/* One kind of its logs, or all. */
bool appliance_is_silent(const struct rpc_appliance *appliance);
bool appliance_is_wholly_silent(const struct rpc_appliance *appliance, uint64_t now_ms);

#endif
