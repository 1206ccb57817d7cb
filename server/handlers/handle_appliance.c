/*
 * Handlers of the list of appliances.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/clock.h"
#include "handlers.h"
#include "health/appliance_list.h"
#include "health/arrivals.h"
#include "node/call.h"
#include "node/daemon.h"
#include "store/appliance.h"

void handle_appliance_list(struct call *call)
{
    struct rpc_appliances result = {.freshness =
                                        daemon_freshness(call->daemon, call->options.stale)};
    struct status status =
        appliance_list(call->daemon->store, &call->arena, clock_now_ms(), &result.appliances);
    if (failed(status)) {
        call_fail(call, status);
        return;
    }
    call_reply(call, &result);
}

void handle_appliance_report(struct call *call)
{
    struct rpc_appliance_report params;
    if (!call_params(call, &params)) {
        return;
    }
    const struct rpc_appliance_lines *items = params.appliances.items;
    for (size_t i = 0; i < params.appliances.count; i++) {
        if (items[i].serial.size == 0 || items[i].lines_not_understood > items[i].lines) {
            call_fail_unchanged(call,
                                fail(STATUS_INVALID, "each appliance needs a serial, and "
                                                     "lines_not_understood is at most lines"));
            return;
        }
    }
    arrivals_add_report(call->daemon->arrivals, &params, clock_now_ms());
    if (params.health.source.size > 0) {
        feed_troubles_note(&call->daemon->arrivals->troubles, &params.health, clock_monotonic_ms());
    }
    call_done(call, "The lines are counted.");
}

static void on_forgotten(struct call *call, struct apply_outcome outcome)
{
    (void)outcome;
    call_done(call, "The appliance is forgotten; its records stay. It is listed again if more of "
                    "its log arrives.");
}

void handle_appliance_forget(struct call *call)
{
    struct rpc_appliance_serial params;
    struct appliance_view view;
    if (!call_params(call, &params)) {
        return;
    }
    struct status status =
        store_appliance(call->daemon->store, &call->arena, clock_now_ms(), params.serial, &view);
    if (status.code == STATUS_NOT_FOUND) {
        status = fail(STATUS_NOT_FOUND, "no appliance has this serial number; `muster appliance "
                                        "list` shows them");
    }
    if (failed(status)) {
        call_fail_unchanged(call, status);
        return;
    }
    arrivals_remove(call->daemon->arrivals, params.serial);
    struct command command = {.type = COMMAND_APPLIANCE_FORGET,
                              .body.appliance_forget.serial = params.serial};
    call_propose(call, &command, on_forgotten);
}
