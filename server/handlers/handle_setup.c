/*
 * Handlers of setup.*: what `muster setup` does alike on all hosts.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "handlers.h"
#include "node/call.h"
#include "node/daemon.h"
#include "protocol/setup_messages.h"
#include "store/setup_view.h"

_Static_assert(RPC_SETUP_TEXT_SIZE_MAX == STORE_SETUP_TEXT_SIZE_MAX, "the state takes the texts");

void handle_setup_show(struct call *call)
{
    struct setup_set row;
    const struct status status = store_setup(call->daemon->store, &call->arena, &row);
    if (failed(status)) {
        call_fail(call, status);
        return;
    }
    const struct rpc_setup_view view = {
        .setup = {row.syslog, row.gateways, row.timezone, row.page, row.notify},
        .freshness = daemon_freshness(call->daemon, call->options.stale),
    };
    call_reply(call, &view);
}

static void on_set(struct call *call, struct apply_outcome outcome)
{
    (void)outcome;
    call_done(call, "Stored. Run `muster setup` on each host to apply it there.");
}

void handle_setup_set(struct call *call)
{
    struct rpc_setup setup;
    if (!call_params(call, &setup)) {
        return;
    }
    struct command command = {
        .type = COMMAND_SETUP_SET,
        .body.setup_set = {setup.syslog, setup.gateways, setup.timezone, setup.page, setup.notify},
    };
    call_propose(call, &command, on_set);
}
