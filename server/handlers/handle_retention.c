/*
 * Handlers of retention: how long records are kept.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/clock.h"
#include "handlers.h"
#include "health/forecast.h"
#include "node/call.h"
#include "node/daemon.h"
#include "store/archive.h"

_Static_assert(RPC_RETENTION_DAYS_MAX == RETENTION_DAYS_MAX, "what is accepted can be stored");

/* `trial`, unless NULL, is taken as if it were set. */
static void reply_with_forecast(struct call *call, const struct retention_set *trial)
{
    struct retention_view view;
    struct rpc_retention_kind kinds[RETENTION_CLASS_COUNT];
    struct rpc_retention result;
    struct archive_view archive;
    struct status status = store_retention(call->daemon->store, clock_now_ms(), &view);
    if (failed(status)) {
        call_fail(call, status);
        return;
    }
    if (trial != NULL) {
        retention_view_set(&view, trial);
    }
    forecast_make(&view, forecast_limits_of(call->daemon, &view), kinds, &result);
    result.has_archive = !failed(store_archive(call->daemon->store, &call->arena, &archive));
    result.freshness = daemon_freshness(call->daemon, call->options.stale);
    call_reply(call, &result);
}

void handle_retention_status(struct call *call)
{
    reply_with_forecast(call, NULL);
}

static void on_set(struct call *call, struct apply_outcome outcome)
{
    (void)outcome;
    reply_with_forecast(call, NULL);
}

static struct status read_setting(const struct rpc_retention_set *params, struct retention_set *out)
{
    if (params->forever == (params->days != 0)) {
        return fail(STATUS_INVALID, "give either days, from 1 to %d, or forever",
                    RETENTION_DAYS_MAX);
    }
    for (unsigned i = 0; i < RETENTION_CLASS_COUNT; i++) {
        if (slice_equal(params->kind, slice_of(retention_class_name((enum retention_class)i)))) {
            *out = (struct retention_set){
                .retention_class = i, .days = params->forever ? RETENTION_FOREVER : params->days};
            return OK;
        }
    }
    return fail(STATUS_INVALID, "the kind must be mail, web or blocked");
}

void handle_retention_set(struct call *call)
{
    struct rpc_retention_set params;
    struct command command = {.type = COMMAND_RETENTION_SET};
    if (!call_params(call, &params)) {
        return;
    }
    struct status status = read_setting(&params, &command.body.retention_set);
    if (failed(status)) {
        call_fail_unchanged(call, status);
    } else if (params.trial) {
        reply_with_forecast(call, &command.body.retention_set);
    } else {
        call_propose(call, &command, on_set);
    }
}
