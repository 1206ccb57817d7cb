/*
 * What the node and `muster setup` share besides the messages of protocol/schema/setup.schema.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_SETUP_MESSAGES_H
#define PROTOCOL_SETUP_MESSAGES_H

#include "protocol/protocol.h"
#include "protocol/schema/setup.h"

/* Below this level, a tool could take a gateway's addresses for its serial number. */
#define RPC_SETUP_SENDERS_LEVEL 9

/* Begins the serial number that musterd derives for a host that is no appliance. */
#define RPC_SERVER_SERIAL_PREFIX "server-"

/* The feature level that a cluster needs to keep these answers; 0 if any level will do. */
uint64_t rpc_setup_level(const struct rpc_setup *answers);

#endif
