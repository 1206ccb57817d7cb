/*
 * Messages of the admin RPC about the access log: who signed in, searched, opened and downloaded.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_ACCESS_MESSAGES_H
#define PROTOCOL_ACCESS_MESSAGES_H

#include "protocol/protocol.h"
#include "protocol/schema/access.h"

#endif
