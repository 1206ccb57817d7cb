/*
 * The registrar, tied to the store, the relay and the connector program.
 *
 * SPDX-License-Identifier: Apache-2.0
 */

#include "base/fault.h"
#include "cloud_state.h"
#include "store/command.h"

/* The registrar serves the relay and the connector. During the pause after a restore it only
 * watches, which writes nothing. */
static struct status view(void *context, struct arena *arena, struct registration_view *out)
{
    const struct cloud *cloud = context;
    const struct status status = store_registration(cloud->context.store, arena, out);
    if (failed(status)) {
        return status;
    }
    const struct registration_method *method = registration_method(out->through);
    const bool awaits_resume =
        out->state != REGISTRATION_REGISTERED && store_is_paused(cloud->context.store);
    if (awaits_resume || !(method->is_module || method->uses_connector)) {
        out->state = REGISTRATION_DISABLED;
    }
    return OK;
}

static struct status call(void *context, const struct registration_view *intent)
{
    struct cloud *cloud = context;
    struct status status = fault_fires(FAULT_REGISTRAR_CALL)
                               ? fail(STATUS_NO_MEMORY, "ask Cisco XDR")
                               : cloud->context.ops->flush(cloud->context.context);
    if (failed(status)) {
        return status;
    }
    return registration_method(intent->through)->is_module ? cloud_call_relay(cloud, intent)
                                                           : cloud_call_connector(cloud, intent);
}

static void cancel(void *context)
{
    struct cloud *cloud = context;
    cloud_cancel_connector(cloud);
    visibility_cancel(&cloud->relay.call);
}

static void on_proposed(struct cloud *cloud, bool applied)
{
    fault_step(FAULT_REGISTRAR_PROPOSED);
    registrar_on_proposed(&cloud->registrar, applied);
}

static struct status propose(void *context, const struct command *command)
{
    return fault_fires(FAULT_REGISTRAR_PROPOSE) ? fail(STATUS_NO_MEMORY, "propose")
                                                : cloud_propose(context, command, on_proposed);
}

static void start_timer(void *context, uint64_t delay_ms)
{
    cloud_start_timer(context, CLOUD_TIMER_REGISTRATION, delay_ms);
}

static void stop_timer(void *context)
{
    cloud_stop_timer(context, CLOUD_TIMER_REGISTRATION);
}

const struct registrar_ops cloud_registrar_ops = {
    .now_ms = cloud_now_ms,
    .monotonic_ms = cloud_monotonic_ms,
    .random = cloud_random,
    .view = view,
    .call = call,
    .cancel = cancel,
    .propose = propose,
    .start_timer = start_timer,
    .stop_timer = stop_timer,
};
