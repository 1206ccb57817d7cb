/*
 * Messages of the admin RPC about entries: the appliances that muster logs in to.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_ENTRIES_H
#define PROTOCOL_ENTRIES_H

#include "protocol/protocol.h"
#include "protocol/schema/entries.h"

#endif
