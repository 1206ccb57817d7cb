/*
 * The handler that ends the pause after a restore (repair/restore_pause.h).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "handlers.h"
#include "node/call.h"
#include "node/daemon.h"
#include "repair/restore_pause.h"
#include "retention/deleter.h"
#include "store/command.h"

static struct status reply_with_settings(struct call *call, bool was_paused)
{
    struct rpc_resumed result = {.was_paused = was_paused};
    const struct status status =
        restore_pause_settings(call->daemon->store, &call->arena, &result.settings);
    if (failed(status)) {
        return status;
    }
    return call_reply(call, &result);
}

static struct status on_resumed(struct call *call)
{
    deleter_wake(call->daemon->deleter);
    return reply_with_settings(call, true);
}

struct status handle_cluster_resume(struct call *call, const struct rpc_resume *in)
{
    const bool is_paused = store_is_paused(call->daemon->store);
    if (in->trial || !is_paused) {
        return reply_with_settings(call, is_paused);
    }
    return call_propose(call, &(struct command){.type = COMMAND_CLUSTER_RESUME}, on_resumed);
}
