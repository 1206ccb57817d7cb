/*
 * Messages of the admin RPC for the day when most members are lost: where a node stands, going on
 * without a quorum, and snapshots. The methods stand in the table of protocol.h.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_RECOVERY_H
#define PROTOCOL_RECOVERY_H

#include "protocol/protocol.h"
#include "protocol/schema/recovery.h"

#endif
