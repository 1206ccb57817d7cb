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
#include "cloud/device_secrets.h"
#include "cluster/registration_advice.h"
#include "handlers.h"
#include "health/views.h"
#include "https/region.h"
#include "https/relay_url.h"
#include "node/call.h"
#include "node/daemon.h"
#include "node/names.h"
#include "node/view_text.h"

#define REGISTRATION_TOKEN_SIZE_MAX 32 /* The appliances' manual; it says no more about its form. */

/* ---- Which machine, in which mode ---- */

/* What a request says of it, and what it is about. */
struct scope {
    const char *verb; /* Of `muster registration`. */
    struct slice mode;
    struct slice machine;
};

static int shown(struct slice text, size_t size_max)
{
    return (int)(text.size > size_max ? size_max : text.size);
}

static void refuse_mode(struct call *call, const struct scope *scope, const struct member *machine)
{
    char message[RPC_ERROR_SIZE_MAX];
    (void)snprintf(
        message, sizeof message,
        "this command works in machine mode only, not in %.*s mode, and you are connected to %.*s\n"
        "Run on %.*s: muster registration %s --mode machine",
        shown(scope->mode, RPC_WORD_SIZE_MAX), (const char *)scope->mode.data,
        SLICE_ARG(machine->name), SLICE_ARG(machine->name), scope->verb);
    call_error(call, RPC_REFUSED, slice_of(message));
}

static void refuse_machine(struct call *call, const struct scope *scope,
                           const struct member *machine)
{
    char message[RPC_ERROR_SIZE_MAX];
    int size = shown(scope->machine, RPC_NAME_SIZE_MAX);
    const char *wanted = scope->machine.data;
    (void)snprintf(message, sizeof message,
                   "you are connected to %.*s, and in machine mode the command applies only to "
                   "that machine, not to %.*s\n"
                   "Log in to %.*s and run: muster registration %s",
                   SLICE_ARG(machine->name), size, wanted, size, wanted, scope->verb);
    call_error(call, RPC_REFUSED, slice_of(message));
}

/* The machine is the node that the caller is connected to, whoever leads. False if it was answered. */
static bool check_scope(struct call *call, const struct scope *scope, struct member *machine)
{
    struct status status =
        store_member(call->daemon->store, &call->arena, call->caller.node_id, machine);
    if (status.code == STATUS_NOT_FOUND && call->caller.node_id == call->daemon->identity.node_id) {
        /* Its first entry says who it is, and is not applied yet. */
        call_fail(call, fail(STATUS_NO_QUORUM, "this node has just started\nAsk again."));
        return false;
    }
    if (failed(status)) {
        call_fail(call,
                  fail(STATUS_REFUSED, "the node that you are connected to is not known here"));
        return false;
    }
    if (scope->mode.size > 0 && !slice_equal(scope->mode, slice_of("machine"))) {
        refuse_mode(call, scope, machine);
        return false;
    }
    if (scope->machine.size > 0 && !slice_equal(scope->machine, machine->name)) {
        refuse_machine(call, scope, machine);
        return false;
    }
    return true;
}

/* ---- Status, enabling, disabling ---- */

void handle_registration_status(struct call *call)
{
    struct rpc_registration view;
    struct status status = view_registration(call->daemon, &call->arena, &view);
    if (failed(status)) {
        call_fail(call, status);
    } else {
        view.freshness = daemon_freshness(call->daemon, call->options.stale);
        call_reply(call, &view);
    }
}

/* The ways, and what is to be done once one is chosen. */
static const struct {
    const char *name;
    const char *next;
} ways[] = {
    {"", "`muster registration register` takes the token from the portal. Registering this way "
         "also enables the export, unless you run `muster export disable`"},
    {REGISTRATION_THROUGH_APPLIANCE,
     "register the machine in its own interface (Network > Cloud Service "
     "Settings), then run `muster registration register` on it"},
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

static struct status check_way(struct rpc_enable *params)
{
    if (find_next_step(params->through) == NULL) {
        return fail(STATUS_INVALID, "a cluster registers through: relay, appliance or connector");
    }
    if (slice_equal(params->through, slice_of(REGISTRATION_THROUGH_RELAY))) {
        return relay_url_check(&params->url);
    }
    return params->url.size == 0 ? OK : fail(STATUS_INVALID, "only a relay has a URL");
}

static void on_enabled(struct call *call, struct apply_outcome outcome)
{
    struct rpc_enable params;
    (void)outcome;
    if (call_params(call, &params)) {
        call_done(call, "enabled; %s", find_next_step(way_of(call, &params)));
    }
}

void handle_registration_enable(struct call *call)
{
    struct rpc_enable params;
    struct member machine;
    enum region region;
    if (!call_params(call, &params)) {
        return;
    }
    struct status status = region_parse(params.region, &region);
    if (!failed(status)) {
        status = check_way(&params);
    }
    if (!failed(status) && !slice_equal(params.through, slice_of(REGISTRATION_THROUGH_RELAY))) {
        status = region_check_appliance(region);
    }
    if (failed(status)) {
        call_fail(call, status);
        return;
    }
    char verb[32]; /* The command that helps is to be complete. */
    (void)snprintf(verb, sizeof verb, "enable %s", region_name(region));
    const struct scope scope = {verb, params.mode, params.machine};
    if (!check_scope(call, &scope, &machine)) {
        return;
    }
    const struct registration_choose chosen = {.region = slice_of(region_name(region)),
                                               .through = way_of(call, &params),
                                               .url = params.url};
    struct command command = {.type = COMMAND_REGISTRATION_CHOOSE,
                              .body.registration_choose = chosen};
    if (chosen.through.size == 0) {
        command = (struct command){.type = COMMAND_REGISTRATION_ENABLE,
                                   .body.registration_enable = {.region = chosen.region}};
    }
    call_propose(call, &command, on_enabled);
}

static void on_disabled(struct call *call, struct apply_outcome outcome)
{
    (void)outcome;
    struct export_view export;
    if (!failed(store_export(call->daemon->store, &call->arena, &export)) && export.enabled) {
        call_done(call, "disabled; the export continues until you run `muster export disable`");
    } else {
        call_done(call, "disabled");
    }
}

void handle_registration_disable(struct call *call)
{
    struct rpc_disable params;
    struct member machine;
    if (!call_params(call, &params)) {
        return;
    }
    const struct scope scope = {"disable", params.mode, params.machine};
    if (check_scope(call, &scope, &machine)) {
        struct command command = {.type = COMMAND_REGISTRATION_DISABLE};
        call_propose(call, &command, on_disabled);
    }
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

static bool check_register(struct call *call, struct rpc_register *params, struct member *machine)
{
    if (!call_params(call, params)) {
        return false;
    }
    const struct scope scope = {"register", params->mode, params->machine};
    if (!check_scope(call, &scope, machine)) {
        return false;
    }
    params->token = slice_trim(params->token, is_blank);
    if (!is_registration_token(params->token)) {
        call_fail(call, fail_as("registration_token_form", STATUS_INVALID,
                                "a registration token has up to %d printable characters and no "
                                "spaces; get one from the portal and paste all of it",
                                REGISTRATION_TOKEN_SIZE_MAX));
        return false;
    }
    return true;
}

bool check_registration_register(struct call *call)
{
    struct rpc_register params;
    struct member machine;
    return check_register(call, &params, &machine);
}

/* What was begun goes on by itself: the answer is the state as it is now. */
static void on_begun(struct call *call, struct apply_outcome outcome)
{
    (void)outcome;
    handle_registration_status(call);
}

/* The command waits in the call's arena while the appliances are looked at. */
static void on_surveyed(struct call *call)
{
    call_propose(call, call->state, on_begun);
}

static void propose_after_survey(struct call *call, const struct command *command,
                                 struct slice serial)
{
    struct command *kept = arena_try_alloc(&call->arena, 1, sizeof *kept);
    if (kept == NULL) {
        call_fail_unchanged(call, fail(STATUS_NO_MEMORY, "look at the appliances"));
        return;
    }
    *kept = *command;
    call->state = kept;
    survey_before(call, serial, on_surveyed);
}

/* A connector program has keys of its own; a relay has neither keys nor a token. */
static void propose_begin(struct call *call, const struct rpc_register *params,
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
    const struct slice token = arena_try_copy(&call->arena, buffer_slice(&sealed_token));
    if (!failed(status) && token.size != sealed_token.size) {
        status = fail(STATUS_NO_MEMORY, "keep the registration token");
    }
    if (failed(status)) {
        call_fail(call, status);
    } else {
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
        if (keyless) {
            propose_after_survey(call, &command, slice_of(""));
        } else {
            call_propose(call, &command, on_begun);
        }
    }
    device_secrets_release(&secrets);
    buffer_release(&sealed_token);
}

/* The appliance did it itself; the cluster remembers which one, so that there is no second. */
static void record_appliance(struct call *call, const struct rpc_register *params,
                             const struct member *machine, uint64_t epoch)
{
    if (params->token.size > 0) {
        call_fail(call, fail(STATUS_REFUSED,
                             "here the appliance registers itself\nEnter the token in its own "
                             "interface, then run `muster registration register` without one."));
        return;
    }
    struct command command = {
        .type = COMMAND_REGISTRATION_RECORD,
        .body.registration_record = {.node_id = machine->node_id,
                                     .serial = machine->serial,
                                     .epoch = epoch},
    };
    propose_after_survey(call, &command, slice_of(""));
}

static void begin_relay(struct call *call, const struct rpc_register *params,
                        const struct member *machine, const struct registration_view *present)
{
    struct status status =
        params->token.size > 0
            ? fail(STATUS_REFUSED, "a relay needs no token\nRun the command without one.")
            : cloud_may_relay(call->daemon->cloud, present);
    if (failed(status)) {
        call_named_error(call, RPC_REFUSED, slice_of(status.message), rpc_failure_of(&status));
    } else {
        propose_begin(call, params, machine, present->epoch + 1, true);
    }
}

void handle_registration_register(struct call *call)
{
    struct rpc_register params;
    struct member machine;
    struct registration_view present;
    if (!check_register(call, &params, &machine)) {
        return;
    }
    struct status status = store_registration(call->daemon->store, &call->arena, &present);
    if (failed(status)) {
        call_fail(call, status);
        return;
    }
    bool connector = registration_is_through(&present, REGISTRATION_THROUGH_CONNECTOR);
    if (registration_is_through(&present, REGISTRATION_THROUGH_RELAY)) {
        begin_relay(call, &params, &machine, &present);
    } else if (registration_is_through(&present, REGISTRATION_THROUGH_APPLIANCE)) {
        record_appliance(call, &params, &machine, present.epoch + 1);
    } else if (params.token.size == 0) {
        call_fail(call, fail_as("registration_token_missing", STATUS_INVALID,
                                "a registration token is needed; fetch one from the "
                                "portal"));
    } else if (!connector && !speaks_exchange(call)) {
        call_fail(call,
                  fail_as("method_missing", STATUS_REFUSED,
                          "muster cannot register a device at the vendor's cloud itself; the "
                          "token was not sent\nRun `muster registration enable REGION --through "
                          "appliance` and follow what it says."));
    } else {
        propose_begin(call, &params, &machine, present.epoch + 1, connector);
    }
}

/* ---- Deregistering, forgetting ---- */

/* Any member may end the cluster's registration, for its machine may be the one that is lost; but who
 * names a machine must name the registered one, and be logged in to it. */
static bool check_registered_machine(struct call *call, const struct scope *scope,
                                     const struct registration_view *present)
{
    struct member machine;
    if (!check_scope(call, scope, &machine)) {
        return false;
    }
    if (scope->machine.size > 0 && present->node_id != 0 && present->node_id != machine.node_id) {
        call_fail(call,
                  fail_as("not_registered_machine", STATUS_REFUSED,
                          "the cluster is registered in machine mode as a machine other than %.*s\n"
                          "Leave the machine out: muster registration %s",
                          SLICE_ARG(machine.name), scope->verb));
        return false;
    }
    return true;
}

/* True if the call was answered: nobody could carry the deregistration out. */
static bool refuse_hopeless(struct call *call, const struct registration_view *present)
{
    struct rpc_registration view;
    struct status status = OK;
    if (present->state != REGISTRATION_REGISTERED) {
        return false;
    }
    if (registration_is_through(present, REGISTRATION_THROUGH_RELAY)) {
        status = cloud_may_relay(call->daemon->cloud, present);
    } else if (registration_is_through(present, REGISTRATION_THROUGH_CONNECTOR) &&
               !failed(view_registration(call->daemon, &call->arena, &view)) && view.lost) {
        status = fail_as("registered_machine_lost", STATUS_REFUSED,
                         "the registered machine %.*s is not a member", SLICE_ARG(view.machine));
    }
    if (!failed(status) || status.code == STATUS_BUSY) {
        return false;
    }
    call_named_error(call, RPC_REFUSED,
                     view_text(&call->arena, "%.*s; nothing was deregistered\n%s",
                               (int)strcspn(status.message, "\n"), status.message,
                               registration_advice_stuck(present->through)),
                     rpc_failure_of(&status));
    return true;
}

void handle_registration_deregister(struct call *call)
{
    struct rpc_deregister params;
    struct registration_view present;
    if (!call_params(call, &params)) {
        return;
    }
    struct status status = store_registration(call->daemon->store, &call->arena, &present);
    if (failed(status)) {
        call_fail(call, status);
        return;
    }
    const struct scope scope = {params.forget ? "deregister --forget" : "deregister", params.mode,
                                params.machine};
    if (!check_registered_machine(call, &scope, &present)) {
        return;
    }
    if (!params.forget && present.state == REGISTRATION_REGISTERED && present.through.size == 0 &&
        !speaks_exchange(call)) {
        call_fail(call, fail(STATUS_REFUSED, "without sse_url there is no cloud to ask\nRun "
                                             "`muster registration deregister --forget`."));
        return;
    }
    if (!params.forget && refuse_hopeless(call, &present)) {
        return;
    }
    struct command command = {
        .type = COMMAND_DEREGISTRATION_BEGIN,
        .body.deregistration_begin = {.epoch = present.epoch},
    };
    if (params.forget) {
        command = (struct command){
            .type = COMMAND_REGISTRATION_FORGET,
            .body.registration_forget = {.epoch = present.epoch},
        };
    } else if (present.state == REGISTRATION_REGISTERED &&
               registration_is_through(&present, REGISTRATION_THROUGH_APPLIANCE)) {
        propose_after_survey(call, &command, present.serial);
        return;
    }
    call_propose(call, &command, on_begun);
}

/* ---- Confirming ---- */

static void on_confirmed(struct call *call, struct apply_outcome outcome)
{
    (void)outcome;
    call_done(call, "confirmed");
}

void handle_registration_confirm(struct call *call)
{
    struct rpc_confirm params;
    if (call_params(call, &params)) {
        struct command command = {.type = COMMAND_REGISTRATION_CONFIRM,
                                  .body.registration_confirm = {.epoch = params.epoch}};
        call_propose(call, &command, on_confirmed);
    }
}

/* ---- Handing over ---- */

static void on_handed_over(struct call *call, struct apply_outcome outcome)
{
    (void)outcome;
    call_done(
        call,
        "handed over; the registration is unchanged, and the machine that held it may now leave");
}

void handle_registration_hand_over(struct call *call)
{
    struct rpc_name params;
    struct member heir;
    struct registration_view present;
    if (!call_params(call, &params)) {
        return;
    }
    struct status status = view_member_named(call->daemon, &call->arena, params.name, &heir);
    if (!failed(status)) {
        status = store_registration(call->daemon->store, &call->arena, &present);
    }
    if (failed(status)) {
        call_fail(call, status);
    } else if (present.state == REGISTRATION_REGISTERED && present.node_id == heir.node_id) {
        call_done(call, "%.*s is already the registered machine", SLICE_ARG(heir.name));
    } else {
        struct command command = {
            .type = COMMAND_REGISTRATION_HAND_OVER,
            .body.registration_hand_over = {.epoch = present.epoch,
                                            .node_id = heir.node_id,
                                            .serial = heir.serial},
        };
        call_propose(call, &command, on_handed_over);
    }
}

/* ---- The connector program of this machine ---- */

void handle_connector(struct call *call)
{
    struct rpc_connector_question question;
    struct connector_answer answer;
    enum registration_state state;
    char guid[CONNECTOR_GUID_SIZE];
    if (!call_params(call, &question)) {
        return;
    }
    if (!registration_state_parse(question.state, &state)) {
        call_fail(call, fail(STATUS_INVALID, "unknown registration state"));
        return;
    }
    cloud_ask_connector(call->daemon->cloud, question.epoch, state, &answer, guid);
    const struct rpc_connector_answer reply = {
        .result = slice_of(connector_result_name(answer.result)),
        .code = slice_of(answer.code),
        .reason = slice_of(answer.reason),
        .guid = slice_of(guid),
    };
    call_reply(call, &reply);
}
