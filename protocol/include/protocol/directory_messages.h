/*
 * Messages of the admin RPC about the directory: the LDAP servers that users sign in with.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_DIRECTORY_MESSAGES_H
#define PROTOCOL_DIRECTORY_MESSAGES_H

#include "protocol/protocol.h"

#include "base/coded.h"
#include "protocol/schema/directory.h"

#endif
