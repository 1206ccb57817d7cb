/*
 * Naming the runs of a feed.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <inttypes.h>
#include <stdio.h>

#include "base/random.h"
#include "protocol/import_messages.h"

void rpc_run_make(char out[RPC_RUN_SIZE_MAX + 1])
{
    (void)snprintf(out, RPC_RUN_SIZE_MAX + 1, "%012" PRIx64, random_u64() >> 16U);
}
