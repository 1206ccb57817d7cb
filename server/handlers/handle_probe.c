/*
 * Handler of cloud.check: begins a run of the probe, or shows how far the latest one is.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/array.h"
#include "catalogue/requests.h"
#include "cloud/cloud_probe.h"
#include "handlers.h"
#include "node/call.h"
#include "node/daemon.h"
#include "store/command.h"

static const char *const modes[] = {
    [PROBE_CHECK] = "check", [PROBE_LEAVE] = "leave", [PROBE_CLEAN] = "clean"};

static struct status show(struct call *call)
{
    struct rpc_probe view;
    cloud_view_probe(call->daemon->cloud, &call->arena, &view);
    return call_reply(call, &view);
}

static struct status on_audited(struct call *call)
{
    const enum probe_mode *mode = call->state;
    if (call->answered) {
        return OK;
    }
    struct status status = check_cloud_leader(call);
    if (!failed(status)) {
        status = cloud_begin_probe(call->daemon->cloud, *mode, call->daemon->config.portal_url);
    }
    return failed(status) ? status : show(call);
}

/* A run writes and deletes in the organisation's account, so the audit log has it first. */
static struct status begin(struct call *call, struct slice word)
{
    struct command command = {.type = COMMAND_CLOUD_PROBE, .body.cloud_probe.mode = word};
    enum probe_mode *mode = call->state = arena_alloc(&call->arena, 1, sizeof *mode);
    for (size_t i = 0; i < COUNT(modes); i++) {
        if (slice_equal(word, slice_of(modes[i]))) {
            *mode = (enum probe_mode)i;
            return call_propose(call, &command, on_audited);
        }
    }
    return fail_as(STATUS_INVALID, CODED_PROBE_BEGIN_INVALID());
}

struct status handle_cloud_check(struct call *call, const struct rpc_probe_order *in)
{
    const struct status status = check_cloud_leader(call);
    if (failed(status)) {
        return status;
    }
    if (in->begin.size > 0) {
        return begin(call, in->begin);
    }
    return show(call);
}
