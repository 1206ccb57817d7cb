/*
 * Messages of the admin RPC about removing delivered mail from mailboxes (docs/guides/microsoft-365.md).
 *
 *     case.plan ─► the tick `remove_delivered` ─► case.confirm ─► removal.progress ─► perhaps removal.undo
 *
 * A caller names no mailbox and no message, only groups of a plan. The leader reads their deliveries from its records.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_MAILBOX_REMOVAL_H
#define PROTOCOL_MAILBOX_REMOVAL_H

#include "base/coded.h"
#include "protocol/protocol.h"
#include "protocol/schema/removal.h"

#endif
