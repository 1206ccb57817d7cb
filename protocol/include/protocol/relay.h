/*
 * The messages of relay.*, by which muster-web passes on what the cloud asks the relay.
 *
 * The gateway vouches for nobody: each question carries what the caller presented, and the node judges it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_RELAY_H
#define PROTOCOL_RELAY_H

#include "protocol/protocol.h"
#include "protocol/schema/relay.h"

#endif
