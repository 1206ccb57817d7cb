/*
 * Handlers of the list of appliances.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/clock.h"
#include "catalogue/requests.h"
#include "catalogue/site.h"
#include "handlers.h"
#include "health/appliance_list.h"
#include "health/arrivals.h"
#include "node/call.h"
#include "node/daemon.h"
#include "store/appliance.h"
#include "store/command.h"

struct status handle_appliance_list(struct call *call, const struct rpc_empty *in)
{
    (void)in;
    struct rpc_appliances result = {.freshness =
                                        daemon_freshness(call->daemon, call->options.stale)};
    struct status status =
        appliance_list(call->daemon->store, &call->arena, clock_now_ms(), &result.appliances);
    if (failed(status)) {
        return status;
    }
    return call_reply(call, &result);
}

struct status handle_appliance_report(struct call *call, const struct rpc_appliance_report *in)
{
    const struct rpc_appliance_lines *items = in->appliances.items;
    for (size_t i = 0; i < in->appliances.count; i++) {
        if (items[i].serial.size == 0 || items[i].lines_not_understood > items[i].lines) {
            return call_fail_unchanged(call,
                                       fail_as(STATUS_INVALID, CODED_APPLIANCE_REPORT_INVALID()));
        }
    }
    arrivals_add_report(call->daemon->arrivals, in, clock_now_ms());
    if (in->health.source.size > 0) {
        feed_troubles_note(&call->daemon->arrivals->troubles, &in->health, clock_monotonic_ms());
    }
    return call_done(call, "The lines are counted.");
}

struct status handle_appliance_forget(struct call *call, const struct rpc_appliance_serial *in)
{
    struct appliance_view view;
    struct status status =
        store_appliance(call->daemon->store, &call->arena, clock_now_ms(), in->serial, &view);
    if (status.code == STATUS_NOT_FOUND) {
        status = fail_as(STATUS_NOT_FOUND, CODED_APPLIANCE_SERIAL_UNKNOWN());
    }
    if (failed(status)) {
        return call_fail_unchanged(call, status);
    }
    arrivals_remove(call->daemon->arrivals, in->serial);
    struct command command = {.type = COMMAND_APPLIANCE_FORGET,
                              .body.appliance_forget.serial = in->serial};
    return call_change(
        call, &command,
        "The appliance is forgotten; its records stay. It is listed again if more of "
        "its log arrives.");
}
