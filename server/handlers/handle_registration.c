/*
 * Handlers of registration.*. What goes to the cloud is written down
 * by one command (intent before effect); the registrar carries it out.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <string.h>

#include "appliance/survey.h"
#include "base/secret.h"
#include "catalogue/cloud.h"
#include "catalogue/cluster.h"
#include "catalogue/refusals.h"
#include "catalogue/registration.h"
#include "catalogue/requests.h"
#include "cloud/device_secrets.h"
#include "handlers.h"
#include "health/views.h"
#include "https/reason.h"
#include "https/region.h"
#include "https/relay_url.h"
#include "node/call.h"
#include "node/daemon.h"
#include "node/names.h"
#include "node/view_text.h"
#include "registration/registrants.h"
#include "registration/registration_advice.h"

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
    if (!failed(status) && slice_equal(view.through, slice_of(REGISTRATION_THROUGH_APPLIANCE))) {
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

/* The ways, and what is to be done once one is chosen. */
static const struct {
    const char *name;
    const char *next;
} ways[] = {
    {"", "`muster registration register` takes the token from the portal. Registering this way "
         "also enables the export, unless you run `muster export disable`"},
    {REGISTRATION_THROUGH_APPLIANCE,
     "register the appliance in its own interface (Network > Cloud Service "
     "Settings), then run `muster registration register`"},
    {REGISTRATION_THROUGH_CONNECTOR,
     "start the connector program on the machine that is to be registered, then "
     "run `muster registration register` there, which takes the token from the portal"},
    {REGISTRATION_THROUGH_RELAY,
     "start muster-web with --relay-listen, then run `muster registration register`"},
};

/* NULL: there is no such way. */
static const char *find_next_step(struct slice way)
{
    for (size_t i = 0; i < sizeof ways / sizeof ways[0]; i++) {
        if (slice_equal(way, slice_of(ways[i].name))) {
            return ways[i].next;
        }
    }
    return NULL;
}

/* Muster's own contract for devices, which no vendor speaks: only where a URL was set for it. */
static bool speaks_exchange(const struct call *call)
{
    return call->daemon->config.sse_url[0] != '\0';
}

static struct slice way_of(const struct call *call, const struct rpc_enable *params)
{
    return params->through.size > 0 || speaks_exchange(call)
               ? params->through
               : slice_of(REGISTRATION_THROUGH_APPLIANCE);
}

/* `url` becomes the form that is stored. */
static struct status check_way(struct slice through, struct slice *url)
{
    if (find_next_step(through) == NULL) {
        return fail_as(STATUS_INVALID, CODED_REGISTRATION_METHOD_INVALID());
    }
    if (slice_equal(through, slice_of(REGISTRATION_THROUGH_RELAY))) {
        return relay_url_check(url);
    }
    return url->size == 0 ? OK : fail_as(STATUS_INVALID, CODED_REGISTRATION_URL_UNUSED());
}

struct status handle_registration_enable(struct call *call, const struct rpc_enable *in)
{
    struct member machine;
    enum region region;
    struct slice url = in->url;
    struct status status = region_parse(in->region, &region);
    if (!failed(status)) {
        status = check_way(in->through, &url);
    }
    if (!failed(status) && !slice_equal(in->through, slice_of(REGISTRATION_THROUGH_RELAY))) {
        status = region_check_appliance(region);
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
    const struct registration_choose chosen = {
        .region = slice_of(region_name(region)), .through = way_of(call, in), .url = url};
    struct command command = {.type = COMMAND_REGISTRATION_CHOOSE,
                              .body.registration_choose = chosen};
    if (chosen.through.size == 0) {
        command = (struct command){.type = COMMAND_REGISTRATION_ENABLE,
                                   .body.registration_enable = {.region = chosen.region}};
    }
    return call_change(call, &command, "enabled; %s", find_next_step(chosen.through));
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

/* The command waits in the call's arena while the appliances are looked at. */
static void on_surveyed(struct call *call)
{
    call_propose(call, call->state, reply_status);
}

static struct status propose_after_survey(struct call *call, const struct command *command,
                                          struct slice serial)
{
    struct command *kept = arena_alloc(&call->arena, 1, sizeof *kept);
    *kept = *command;
    call->state = kept;
    survey_before(call, serial, on_surveyed);
    return OK;
}

/* A connector program has keys of its own; a relay has neither keys nor a token. */
static struct status propose_begin(struct call *call, const struct rpc_register *params,
                                   const struct member *machine, uint64_t epoch, bool keyless)
{
    const struct identity *identity = &call->daemon->identity;
    struct device_secrets secrets = {0};
    struct buffer sealed_token = {0};
    const struct device_sealer sealer = {.keys = &identity->keys, .registration_epoch = epoch};
    struct status status = keyless ? OK : device_secrets_make(&sealer, machine->name, &secrets);
    if (!failed(status) && params->token.size > 0) {
        status = device_seal(&sealer, "registration_token", params->token, &sealed_token);
    }
    const struct slice token = arena_copy(&call->arena, buffer_slice(&sealed_token));
    if (!failed(status)) {
        struct command command = {
            .type = COMMAND_REGISTRATION_BEGIN,
            .body.registration_begin = {.mode = slice_of("machine"),
                                        .node_id = machine->node_id,
                                        .serial = machine->serial,
                                        .sealed_token = token,
                                        .sealed_key = buffer_slice(&secrets.sealed_key),
                                        .csr = buffer_slice(&secrets.csr),
                                        .epoch = epoch,
                                        .key_epoch = identity->keys.epoch},
        };
        status = keyless ? propose_after_survey(call, &command, slice_of(""))
                         : call_propose(call, &command, reply_status);
    }
    device_secrets_release(&secrets);
    buffer_release(&sealed_token);
    return status;
}

/* Without `chosen`, or a level that can store it, the caller's node is recorded. That stays open to correction. */
static struct status propose_record(struct call *call, const struct registrant *chosen,
                                    uint64_t epoch, bool corrects)
{
    const struct rpc_register *in = call->in;
    const bool is_named = in->appliance.size > 0;
    struct registration_record record = {
        .node_id = call->caller.node_id, .serial = caller_serial(call), .epoch = epoch};
    const bool is_own = chosen != NULL && slice_equal(chosen->serial, record.serial);
    if (!registrants_can_be_named(call->daemon->store)) {
        if (is_named && (!is_own || corrects)) {
            return call_refuse(call, REFUSAL_LEVEL);
        }
    } else if (chosen != NULL && (is_named || !is_own || !chosen->is_presumed)) {
        record = (struct registration_record){
            .name = chosen->name, .serial = chosen->serial, .epoch = epoch, .corrects = corrects};
    }
    struct command command = {.type = COMMAND_REGISTRATION_RECORD,
                              .body.registration_record = record};
    return call_propose(call, &command, reply_status);
}

/* The appliance did it itself; the cluster remembers which one, so that there is no second. The call's state is the
 * registration as it was before the appliances were looked at. */
static struct status record_appliance(struct call *call)
{
    const struct rpc_register *in = call->in;
    const struct registration_view *before = call->state;
    const struct registrant *chosen = NULL;
    struct registration_view present = {0};
    struct registrants all = {0};
    struct status status = store_registration(call->daemon->store, &call->arena, &present);
    if (!failed(status)) {
        status = registrants_load(call->daemon->store, &call->arena, &all);
    }
    if (failed(status)) {
        return status;
    }
    const bool corrects = registrants_is_misplaced(&all, &present);
    if (in->appliance.size > 0 || registrants_can_be_named(call->daemon->store)) {
        status = registrants_choose(&all, in->appliance, caller_serial(call), &chosen);
    }
    const bool is_chosen = !failed(status) && chosen != NULL;
    if (is_chosen && before->is_gone && registration_is_of_appliance(&present, chosen->serial)) {
        return reply_status(call); /* The look has brought the registration back. */
    }
    if (!failed(status)) {
        return propose_record(call, chosen, present.epoch + 1, corrects);
    }
    const bool is_second = present.state == REGISTRATION_REGISTERED && !corrects;
    return is_second ? call_refuse(call, REFUSAL_REGISTRATION_EXISTS) : status;
}

static void on_appliances_seen(struct call *call)
{
    call_fail_if(call, record_appliance(call));
}

/* For what needs a change in the cloud or at a connector program, which a restored copy must not make. */
static struct status check_resumed(const struct call *call)
{
    return store_is_paused(call->daemon->store) ? fail_as(STATUS_REFUSED, CODED_REFUSAL_PAUSED())
                                                : OK;
}

static struct status begin_relay(struct call *call, const struct rpc_register *params,
                                 const struct member *machine,
                                 const struct registration_view *present)
{
    struct status status = params->token.size > 0
                               ? fail_as(STATUS_REFUSED, CODED_REGISTRATION_TOKEN_UNUSED())
                               : cloud_may_relay(call->daemon->cloud, present);
    if (failed(status)) {
        return call_named_error(call, RPC_REFUSED, slice_of(status.message),
                                coded_failure_of_status(&status));
    }
    return propose_begin(call, params, machine, present->epoch + 1, true);
}

struct status handle_registration_register(struct call *call, const struct rpc_register *in)
{
    struct rpc_register params = *in;
    struct member machine;
    struct registration_view present;
    struct status status = check_register(call, &params, &machine);
    if (!failed(status)) {
        status = store_registration(call->daemon->store, &call->arena, &present);
    }
    if (failed(status)) {
        return status;
    }
    if (params.appliance.size > 0 && present.state == REGISTRATION_DISABLED) {
        return call_refuse(call, REFUSAL_DISABLED);
    }
    if (registration_is_through(&present, REGISTRATION_THROUGH_APPLIANCE)) {
        if (params.token.size > 0) {
            return fail_as(STATUS_REFUSED, CODED_REGISTRATION_BY_APPLIANCE());
        }
        struct registration_view *before = arena_alloc(&call->arena, 1, sizeof *before);
        *before = present;
        call->state = before;
        survey_before(call, slice_of(""), on_appliances_seen);
        return OK;
    }
    status = params.appliance.size > 0 ? fail_as(STATUS_INVALID, CODED_REGISTRANT_UNUSED())
                                       : check_resumed(call);
    if (failed(status)) {
        return status;
    }
    bool connector = registration_is_through(&present, REGISTRATION_THROUGH_CONNECTOR);
    if (registration_is_through(&present, REGISTRATION_THROUGH_RELAY)) {
        return begin_relay(call, &params, &machine, &present);
    }
    if (params.token.size == 0) {
        return fail_as(STATUS_INVALID, CODED_REGISTRATION_TOKEN_MISSING());
    }
    if (!connector && !speaks_exchange(call)) {
        return fail_as(STATUS_REFUSED, CODED_METHOD_MISSING());
    }
    return propose_begin(call, &params, &machine, present.epoch + 1, connector);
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

/* Fails if nobody could carry the deregistration out. */
static struct status check_deregistration(struct call *call,
                                          const struct registration_view *present)
{
    struct rpc_registration view;
    if (present->state != REGISTRATION_REGISTERED ||
        registration_is_through(present, REGISTRATION_THROUGH_APPLIANCE)) {
        return OK;
    }
    struct status status = check_resumed(call);
    if (failed(status)) {
        return status;
    }
    if (present->through.size == 0 && !speaks_exchange(call)) {
        return fail_as(STATUS_REFUSED, CODED_REGISTRATION_WITHOUT_CLOUD());
    }
    if (registration_is_through(present, REGISTRATION_THROUGH_RELAY)) {
        status = cloud_may_relay(call->daemon->cloud, present);
    } else if (registration_is_through(present, REGISTRATION_THROUGH_CONNECTOR) &&
               !failed(view_registration(call->daemon, &call->arena, &view)) && view.lost) {
        status = fail_as(STATUS_REFUSED, CODED_REGISTERED_MACHINE_LOST(view.machine));
    }
    if (!failed(status) || status.code == STATUS_BUSY) {
        return OK;
    }
    return call_named_error(call, RPC_REFUSED,
                            view_text(&call->arena, "%.*s; nothing was deregistered\n%s",
                                      (int)strcspn(status.message, "\n"), status.message,
                                      registration_advice_stuck(present->through)),
                            coded_failure_of_status(&status));
}

struct status handle_registration_deregister(struct call *call, const struct rpc_deregister *in)
{
    struct registration_view present;
    struct status status = store_registration(call->daemon->store, &call->arena, &present);
    if (failed(status)) {
        return status;
    }
    const struct scope scope = {in->forget ? "deregister --forget" : "deregister", in->mode,
                                in->machine};
    status = check_registered_machine(call, &scope, &present);
    if (!failed(status) && !in->forget) {
        status = check_deregistration(call, &present);
    }
    if (failed(status)) {
        return status;
    }
    struct command command = {
        .type = COMMAND_DEREGISTRATION_BEGIN,
        .body.deregistration_begin = {.epoch = present.epoch},
    };
    if (in->forget) {
        command = (struct command){
            .type = COMMAND_REGISTRATION_FORGET,
            .body.registration_forget = {.epoch = present.epoch},
        };
    } else if (present.serial.size > 0 &&
               registration_is_through(&present, REGISTRATION_THROUGH_APPLIANCE)) {
        return propose_after_survey(call, &command, present.serial);
    }
    return call_propose(call, &command, reply_status);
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
        registration_is_through(&present, REGISTRATION_THROUGH_RELAY) ? check_resumed(call) : OK;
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
