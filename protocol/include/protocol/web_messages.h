/*
 * Messages of the admin RPC about the web gateway: the tokens of its HTTP API, the other credentials
 * that a user has created, the reverse proxy in front of it, and its certificates.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_WEB_MESSAGES_H
#define PROTOCOL_WEB_MESSAGES_H

#include "protocol/protocol.h"
#include "protocol/schema/web.h"

#endif
