/*
 * Messages of the admin RPC about the cluster key: which it is, how far a rotation is, and rotating it.
 * The key itself is never among them. The methods stand in the table of protocol.h.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_CLUSTER_KEY_H
#define PROTOCOL_CLUSTER_KEY_H

#include "protocol/protocol.h"
#include "protocol/schema/cluster_key.h"

#endif
