/*
 * The feature level that the answers of `muster setup` need.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/setup_messages.h"

#include "base/text.h"

uint64_t rpc_setup_level(const struct rpc_setup *answers)
{
    return slice_has(answers->gateways, "@") ? RPC_SETUP_SENDERS_LEVEL : 0;
}
