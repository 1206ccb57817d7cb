/*
 * Handlers of registration.*. What goes to the cloud is written down
 * by one command (intent before effect); the registrar carries it out.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>

#include "catalogue/cloud.h"
#include "catalogue/cluster.h"
#include "catalogue/registration.h"
#include "catalogue/requests.h"
#include "handlers.h"
#include "health/views.h"
#include "https/reason.h"
#include "https/region.h"
#include "https/relay_url.h"
#include "node/call.h"
#include "node/daemon.h"
#include "node/names.h"
#include "registration/registrants.h"
#include "registration/registration_ops.h"
#include "store/command.h"

#define REGISTRATION_TOKEN_SIZE_MAX 32 /* The appliances' manual; it says no more about its form. */

/* ---- Which machine, in which mode ---- */

/* What a request says of it, and what it is about. */
struct scope {
    const char *verb; /* Of `muster registration`. */
    struct slice mode;
    struct slice machine;
};

static struct status refuse_mode(struct call *call, const struct scope *scope,
                                 const struct member *machine)
{
    return call_error_as(call, RPC_REFUSED,
                         CODED_MACHINE_MODE_ONLY(scope->mode, machine->name, scope->verb));
}

static struct status refuse_machine(struct call *call, const struct scope *scope,
                                    const struct member *machine)
{
    return call_error_as(call, RPC_REFUSED,
                         CODED_MACHINE_NOT_CONNECTED(machine->name, scope->machine, scope->verb));
}

/* The machine is the node that the caller is connected to, whoever leads. */
static struct status check_scope(struct call *call, const struct scope *scope,
                                 struct member *machine)
{
    struct status status =
        store_member(call->daemon->store, &call->arena, call->caller.node_id, machine);
    if (status.code == STATUS_NOT_FOUND && call->caller.node_id == call->daemon->identity.node_id) {
        /* Its first entry says who it is, and is not applied yet. */
        return fail_as(STATUS_NO_QUORUM, CODED_NODE_STARTING());
    }
    if (failed(status)) {
        return fail_as(STATUS_REFUSED, CODED_NODE_UNLISTED());
    }
    if (scope->mode.size > 0 && !slice_equal(scope->mode, slice_of("machine"))) {
        return refuse_mode(call, scope, machine);
    }
    if (scope->machine.size > 0 && !slice_equal(scope->machine, machine->name)) {
        return refuse_machine(call, scope, machine);
    }
    return OK;
}

/* ---- Status, enabling, disabling ---- */

/* Of the node that the caller is connected to. Empty if that is not listed. */
static struct slice caller_serial(struct call *call)
{
    struct member node;
    return failed(store_member(call->daemon->store, &call->arena, call->caller.node_id, &node))
               ? slice_of("")
               : node.serial;
}

/* Also the answer to what was begun, which goes on by itself. */
static struct status reply_status(struct call *call)
{
    struct rpc_registration view;
    struct registrants appliances = {0};
    struct status status = view_registration(call->daemon, &call->arena, &view);
    if (!failed(status) && registration_method(view.through)->is_recorded) {
        status = registrants_load(call->daemon->store, &call->arena, &appliances);
    }
    if (failed(status)) {
        return status;
    }
    view.appliances = registrants_view(&appliances, caller_serial(call), &call->arena);
    view.freshness = daemon_freshness(call->daemon, call->options.stale);
    return call_reply(call, &view);
}

struct status handle_registration_status(struct call *call, const struct rpc_empty *in)
{
    (void)in;
    return reply_status(call);
}

/* `url` becomes the form that is stored. */
static struct status check_method(struct slice through, enum region region, struct slice *url)
{
    const struct registration_method *method = registration_method_find(through);
    if (method == NULL) {
        return fail_as(STATUS_INVALID, CODED_REGISTRATION_METHOD_INVALID());
    }
    if (method->is_module) {
        return relay_url_check(url);
    }
    return url->size == 0 ? region_check_appliance(region)
                          : fail_as(STATUS_INVALID, CODED_REGISTRATION_URL_UNUSED());
}

struct status handle_registration_enable(struct call *call, const struct rpc_enable *in)
{
    struct member machine;
    enum region region;
    const struct slice through =
        in->through.size > 0 ? in->through : slice_of(registration_methods[THROUGH_APPLIANCE].name);
    struct slice url = in->url;
    struct status status = region_parse(in->region, &region);
    if (!failed(status)) {
        status = check_method(through, region, &url);
    }
    if (failed(status)) {
        return status;
    }
    char verb[32]; /* The command that helps is to be complete. */
    (void)snprintf(verb, sizeof verb, "enable %s", region_name(region));
    const struct scope scope = {verb, in->mode, in->machine};
    status = check_scope(call, &scope, &machine);
    if (failed(status)) {
        return status;
    }
    struct command command = {
        .type = COMMAND_REGISTRATION_CHOOSE,
        .body.registration_choose = {.region = slice_of(region_name(region)),
                                     .through = through,
                                     .url = url},
    };
    return call_change(call, &command, "enabled; %s", registration_ops(through)->next_step);
}

static struct status on_disabled(struct call *call)
{
    struct export_view export;
    if (!failed(store_export(call->daemon->store, &call->arena, &export)) && export.enabled) {
        return call_done(call,
                         "disabled; the export continues until you run `muster export disable`");
    }
    return call_done(call, "disabled");
}

struct status handle_registration_disable(struct call *call, const struct rpc_disable *in)
{
    struct member machine;
    const struct scope scope = {"disable", in->mode, in->machine};
    const struct status status = check_scope(call, &scope, &machine);
    struct command command = {.type = COMMAND_REGISTRATION_DISABLE};
    return failed(status) ? status : call_propose(call, &command, on_disabled);
}

/* ---- Registering ---- */

/* What a paste brings along. */
static bool is_blank(char byte)
{
    return byte == ' ' || (byte >= '\t' && byte <= '\r');
}

static bool is_registration_token(struct slice token)
{
    const char *at = token.data;
    for (size_t i = 0; i < token.size; i++) {
        if (at[i] <= ' ' || at[i] > '~') {
            return false;
        }
    }
    return token.size <= REGISTRATION_TOKEN_SIZE_MAX;
}

/* The token in `params` loses the blanks around it. */
static struct status check_register(struct call *call, struct rpc_register *params,
                                    struct member *machine)
{
    const struct scope scope = {"register", params->mode, params->machine};
    const struct status status = check_scope(call, &scope, machine);
    if (failed(status)) {
        return status;
    }
    params->token = slice_trim(params->token, is_blank);
    if (!is_registration_token(params->token)) {
        return fail_as(STATUS_INVALID, CODED_REGISTRATION_TOKEN_FORM(REGISTRATION_TOKEN_SIZE_MAX));
    }
    return OK;
}

struct status check_registration_register(struct call *call)
{
    const struct status status = call_decode(call);
    if (failed(status)) {
        return status;
    }
    struct rpc_register params = *(const struct rpc_register *)call->in;
    struct member machine;
    return check_register(call, &params, &machine);
}

static struct registration_request *create_request(struct call *call)
{
    struct registration_request *request = arena_alloc(&call->arena, 1, sizeof *request);
    request->reply = reply_status;
    call->state = request;
    return request;
}

struct status handle_registration_register(struct call *call, const struct rpc_register *in)
{
    struct registration_request *request = create_request(call);
    request->params = *in;
    struct status status = check_register(call, &request->params, &request->machine);
    if (!failed(status)) {
        status = store_registration(call->daemon->store, &call->arena, &request->before);
    }
    if (failed(status)) {
        return status;
    }
    if ((in->appliance.size > 0 || in->token.size == 0) &&
        request->before.state == REGISTRATION_DISABLED) {
        return call_refuse(call, REFUSAL_DISABLED);
    }
    const struct registration_method *method = registration_method(request->before.through);
    if (!method->is_recorded) {
        status = in->appliance.size > 0 ? fail_as(STATUS_INVALID, CODED_REGISTRANT_UNUSED())
                                        : registration_check_resumed(call);
    }
    if (!failed(status) && method->needs_token && request->params.token.size == 0) {
        status = fail_as(STATUS_INVALID, CODED_REGISTRATION_TOKEN_MISSING());
    }
    return failed(status) ? status
                          : registration_ops(request->before.through)->begin(call, request);
}

/* ---- Deregistering, forgetting ---- */

/* Any member may end the cluster's registration, for its machine may be the one that is lost; but who
 * names a machine must name the registered one, and be logged in to it. */
static struct status check_registered_machine(struct call *call, const struct scope *scope,
                                              const struct registration_view *present)
{
    struct member machine;
    const struct status status = check_scope(call, scope, &machine);
    if (failed(status) || scope->machine.size == 0) {
        return status;
    }
    const bool is_other = registration_is_of_appliance(present, present->serial)
                              ? !entry_serials_equal(present->serial, machine.serial)
                              : present->node_id != 0 && present->node_id != machine.node_id;
    if (is_other) {
        return fail_as(STATUS_REFUSED, CODED_NOT_REGISTERED_MACHINE(machine.name, scope->verb));
    }
    return status;
}

struct status handle_registration_deregister(struct call *call, const struct rpc_deregister *in)
{
    struct registration_request *request = create_request(call);
    const struct registration_view *present = &request->before;
    const struct scope scope = {in->forget ? "deregister --forget" : "deregister", in->mode,
                                in->machine};
    struct status status = store_registration(call->daemon->store, &call->arena, &request->before);
    if (!failed(status)) {
        status = check_registered_machine(call, &scope, present);
    }
    if (failed(status)) {
        return status;
    }
    if (in->forget) {
        struct command command = {.type = COMMAND_REGISTRATION_FORGET,
                                  .body.registration_forget = {.epoch = present->epoch}};
        return call_propose(call, &command, reply_status);
    }
    request->command = (struct command){.type = COMMAND_DEREGISTRATION_BEGIN,
                                        .body.deregistration_begin = {.epoch = present->epoch}};
    if (present->state != REGISTRATION_REGISTERED && !present->is_gone) {
        return call_propose(call, &request->command, reply_status); /* The state says why not. */
    }
    status =
        registration_method(present->through)->is_recorded ? OK : registration_check_resumed(call);
    return failed(status) ? status : registration_ops(present->through)->end(call, request);
}

/* ---- Confirming ---- */

struct status handle_registration_confirm(struct call *call, const struct rpc_confirm *in)
{
    struct command command = {.type = COMMAND_REGISTRATION_CONFIRM,
                              .body.registration_confirm = {.epoch = in->epoch}};
    return call_change(call, &command, "confirmed");
}

/* ---- Handing over ---- */

struct status handle_registration_hand_over(struct call *call, const struct rpc_name *in)
{
    struct member heir;
    struct registration_view present;
    struct status status = view_member_named(call->daemon, &call->arena, in->name, &heir);
    if (!failed(status)) {
        status = store_registration(call->daemon->store, &call->arena, &present);
    }
    if (failed(status)) {
        return status;
    }
    if (present.state == REGISTRATION_REGISTERED && present.node_id == heir.node_id) {
        return call_done(call, "%.*s is already the registered machine", SLICE_ARG(heir.name));
    }
    status =
        registration_method(present.through)->is_module ? registration_check_resumed(call) : OK;
    if (failed(status)) {
        return status;
    }
    struct command command = {
        .type = COMMAND_REGISTRATION_HAND_OVER,
        .body.registration_hand_over = {.epoch = present.epoch,
                                        .node_id = heir.node_id,
                                        .serial = heir.serial},
    };
    return call_change(
        call, &command,
        "handed over; the registration is unchanged, and the machine that held it may now leave");
}

/* ---- The connector program of this machine ---- */

struct status handle_connector(struct call *call, const struct rpc_connector_question *in)
{
    struct connector_answer answer;
    enum registration_state state;
    char guid[CONNECTOR_GUID_SIZE];
    if (!registration_state_parse(in->state, &state)) {
        return fail_as(STATUS_INVALID, CODED_REGISTRATION_STATE_INVALID());
    }
    cloud_ask_connector(call->daemon->cloud, in->epoch, state, &answer, guid);
    const struct rpc_connector_answer reply = {
        .result = slice_of(connector_result_name(answer.result)),
        .code = slice_of(answer.code),
        .reason = slice_of(answer.reason.message),
        .reason_coded = reason_show(&call->arena, &answer.reason),
        .guid = slice_of(guid),
    };
    return call_reply(call, &reply);
}
