/*
 * Which node is the registered machine. A registration names a serial number, because a machine that is removed
 * and joins again, or on which a snapshot is restored, is another node.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_REGISTERED_MACHINE_H
#define STORE_REGISTERED_MACHINE_H

#include "db/txn.h"
#include "store/store.h"

/* The node may be a removed one. 0 if no known node has the serial number, or the registration needs none. */
uint64_t registered_machine_id(struct txn *txn, const struct registration_view *registration);

/* Has the cluster reached REGISTRATION_OWNER_LEVEL? */
bool registration_knows_owner(struct txn *txn);

/* Has it reached REGISTRATION_APPLIANCE_LEVEL? */
bool registration_knows_appliances(struct txn *txn);

/* Was the registered appliance last seen without its registration? */
bool registration_is_gone(struct txn *txn, const struct registration_view *registration);

#endif
