/*
 * Messages of the admin RPC that say more about a search than its rows. The methods stand in
 * method_table.h.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_SEARCH_ANSWERS_H
#define PROTOCOL_SEARCH_ANSWERS_H

#include "protocol/protocol.h"
#include "protocol/schema/search.h"

#endif
