/*
 * Messages of the admin RPC about the mailbox for reported mail (docs/guides/mailbox.md). The reports are alerts.
 *
 * New settings always need the password, so that nobody can send the stored one to another server.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_MAILBOX_MESSAGES_H
#define PROTOCOL_MAILBOX_MESSAGES_H

#include "protocol/protocol.h"
#include "protocol/schema/mailbox.h"

#endif
