/*
 * Handlers of gaps in logs.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "handlers.h"
#include "node/call.h"

struct status handle_gaps_report(struct call *call, const struct rpc_gap_report *in)
{
    (void)in;
    return call_refuse(call, REFUSAL_LEVEL);
}
