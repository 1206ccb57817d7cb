/*
 * Handler of cloud.check: begins a run of the probe, or shows how far the latest one is.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cloud/cloud_probe.h"
#include "handlers.h"
#include "node/call.h"
#include "node/daemon.h"

static struct status begin(struct daemon *daemon, struct slice word)
{
    static const char *const modes[] = {
        [PROBE_CHECK] = "check", [PROBE_LEAVE] = "leave", [PROBE_CLEAN] = "clean"};
    for (size_t i = 0; i < sizeof modes / sizeof modes[0]; i++) {
        if (slice_equal(word, slice_of(modes[i]))) {
            return cloud_begin_probe(daemon->cloud, (enum probe_mode)i, daemon->config.portal_url);
        }
    }
    return fail(STATUS_INVALID, "begin: expected check, leave or clean");
}

void handle_cloud_check(struct call *call)
{
    struct rpc_probe_order order;
    struct rpc_probe view;
    if (!asks_leader(call) || !call_params(call, &order)) {
        return;
    }
    struct status status = order.begin.size > 0 ? begin(call->daemon, order.begin) : OK;
    if (!failed(status)) {
        status = cloud_view_probe(call->daemon->cloud, &call->arena, &view);
    }
    if (failed(status)) {
        call_fail(call, status);
    } else {
        call_reply(call, &view);
    }
}
