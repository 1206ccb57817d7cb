/*
 * Messages of the admin RPC about a host's duties. server/health/host_duties.h has the overview.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_HOST_MESSAGES_H
#define PROTOCOL_HOST_MESSAGES_H

#include "base/codec.h"
#include "protocol/schema/host.h"

#endif
