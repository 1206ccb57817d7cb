/*
 * Handler of cloud.check: begins a run of the probe, or shows how far the latest one is.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cloud/cloud_probe.h"
#include "handlers.h"
#include "node/call.h"
#include "node/daemon.h"

static const char *const modes[] = {
    [PROBE_CHECK] = "check", [PROBE_LEAVE] = "leave", [PROBE_CLEAN] = "clean"};

static void show(struct call *call, struct status status)
{
    struct rpc_probe view;
    if (!failed(status)) {
        status = cloud_view_probe(call->daemon->cloud, &call->arena, &view);
    }
    if (failed(status)) {
        call_fail(call, status);
    } else {
        call_reply(call, &view);
    }
}

static void on_audited(struct call *call, struct apply_outcome outcome)
{
    const enum probe_mode *mode = call->state;
    (void)outcome;
    if (!call->answered && asks_leader(call)) {
        show(call, cloud_begin_probe(call->daemon->cloud, *mode, call->daemon->config.portal_url));
    }
}

/* A run writes and deletes in the organisation's account, so the audit log has it first. */
static void begin(struct call *call, struct slice word)
{
    struct command command = {.type = COMMAND_CLOUD_PROBE, .body.cloud_probe.mode = word};
    enum probe_mode *mode = call->state = arena_try_alloc(&call->arena, 1, sizeof *mode);
    if (mode == NULL) {
        call_fail(call, fail(STATUS_NO_MEMORY, "check the cloud"));
        return;
    }
    for (size_t i = 0; i < sizeof modes / sizeof modes[0]; i++) {
        if (slice_equal(word, slice_of(modes[i]))) {
            *mode = (enum probe_mode)i;
            call_propose(call, &command, on_audited);
            return;
        }
    }
    call_fail(call, fail(STATUS_INVALID, "begin: expected check, leave or clean"));
}

void handle_cloud_check(struct call *call)
{
    struct rpc_probe_order order;
    if (!asks_leader(call) || !call_params(call, &order)) {
        return;
    }
    if (order.begin.size > 0) {
        begin(call, order.begin);
    } else {
        show(call, OK);
    }
}
