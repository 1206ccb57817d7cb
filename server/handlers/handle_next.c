/*
 * Handlers that exist only in the build that poses as the next version, for
 * tests/system/cluster/upgrade_test.py.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "handlers.h"
#include "node/call.h"
#include "store/command.h"

struct status handle_next_probe(struct call *call, const struct rpc_name *in)
{
    struct command command = {
        .type = COMMAND_NEXT_PROBE,
        .body.next_probe = {.text = in->name},
    };
    return call_change(call, &command, "probed");
}
