/*
 * Messages of the admin RPC about the connection to Microsoft 365 (docs/guides/microsoft-365.md). None names a host,
 * and none has the key or anything of a mailbox's content.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_M365_MESSAGES_H
#define PROTOCOL_M365_MESSAGES_H

#include "protocol/protocol.h"
#include "protocol/schema/m365.h"

#endif
