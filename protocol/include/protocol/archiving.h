/*
 * Messages of the admin RPC about the archive.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_ARCHIVING_H
#define PROTOCOL_ARCHIVING_H

#include "protocol/protocol.h"
#include "protocol/schema/archive.h"

#endif
