/*
 * Registering and deregistering by each method. The table is at the end.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "registration_ops.h"

#include <string.h>

#include "appliance/survey.h"
#include "base/array.h"
#include "catalogue/cloud.h"
#include "catalogue/refusals.h"
#include "node/daemon.h"
#include "node/names.h"
#include "node/view_text.h"
#include "registrants.h"
#include "registration_doubts.h"

struct status registration_check_resumed(const struct call *call)
{
    return store_is_paused(call->daemon->store) ? fail_as(STATUS_REFUSED, CODED_REFUSAL_PAUSED())
                                                : OK;
}

static void on_surveyed(struct call *call)
{
    struct registration_request *request = call->state;
    call_propose(call, &request->command, request->reply);
}

/* ---- Appliances, which register themselves ---- */

/* Without `chosen`, the caller's node is recorded. That stays open to correction. */
static struct status propose_record(struct call *call, const struct registrant *chosen,
                                    uint64_t epoch, bool corrects)
{
    const struct registration_request *request = call->state;
    const bool is_named = request->params.appliance.size > 0;
    struct registration_record record = {
        .node_id = request->machine.node_id, .serial = request->machine.serial, .epoch = epoch};
    const bool is_own = chosen != NULL && slice_equal(chosen->serial, record.serial);
    if (chosen != NULL && (is_named || !is_own || !chosen->is_presumed)) {
        record = (struct registration_record){
            .name = chosen->name, .serial = chosen->serial, .epoch = epoch, .corrects = corrects};
    }
    struct command command = {.type = COMMAND_REGISTRATION_RECORD,
                              .body.registration_record = record};
    return call_propose(call, &command, request->reply);
}

static struct status record_appliance(struct call *call)
{
    const struct registration_request *request = call->state;
    const struct slice typed = request->params.appliance;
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
    status = registrants_choose(&all, typed, request->machine.serial, &chosen);
    if (failed(status)) {
        const bool is_second = present.state == REGISTRATION_REGISTERED && !corrects;
        return is_second ? call_refuse(call, REFUSAL_REGISTRATION_EXISTS) : status;
    }
    if (chosen != NULL && request->before.is_gone &&
        registration_is_of_appliance(&present, chosen->serial)) {
        return request->reply(call); /* The look has brought the registration back. */
    }
    return propose_record(call, chosen, present.epoch + 1, corrects);
}

static void on_appliances_seen(struct call *call)
{
    call_fail_if(call, record_appliance(call));
}

static struct status begin_appliance(struct call *call, struct registration_request *request)
{
    if (request->params.token.size > 0) {
        return fail_as(STATUS_REFUSED, CODED_REGISTRATION_BY_APPLIANCE());
    }
    survey_before(call, slice_of(""), on_appliances_seen);
    return OK;
}

static struct status end_appliance(struct call *call, struct registration_request *request)
{
    survey_before(call, request->before.serial, on_surveyed);
    return OK;
}

/* ---- The methods that the registrar carries out ---- */

static struct status propose_begin(struct call *call, struct registration_request *request)
{
    const uint64_t epoch = request->before.epoch + 1;
    struct buffer token = {0};
    const struct status status =
        call_seal(call, seal_purpose_of(slice_of("registration_token"), epoch),
                  request->params.token, &token);
    request->command = (struct command){
        .type = COMMAND_REGISTRATION_BEGIN,
        .body.registration_begin = {.mode = slice_of(STORED_MODE_MACHINE),
                                    .node_id = request->machine.node_id,
                                    .serial = request->machine.serial,
                                    .sealed_token = arena_copy(&call->arena, buffer_slice(&token)),
                                    .epoch = epoch,
                                    .key_epoch = call->daemon->identity.keys.epoch},
    };
    buffer_release(&token);
    if (!failed(status)) {
        survey_before(call, slice_of(""), on_surveyed);
    }
    return status;
}

/* `obstacle` says why nobody could carry the deregistration out, or is OK. */
static struct status propose_end(struct call *call, struct registration_request *request,
                                 struct status obstacle)
{
    if (!failed(obstacle) || obstacle.code == STATUS_BUSY) {
        return call_propose(call, &request->command, request->reply);
    }
    return call_named_error(call, RPC_REFUSED,
                            view_text(&call->arena, "%.*s; nothing was deregistered\n%s",
                                      (int)strcspn(obstacle.message, "\n"), obstacle.message,
                                      registration_ops(request->before.through)->if_stuck),
                            coded_failure_of_status(&obstacle));
}

static struct status end_connector(struct call *call, struct registration_request *request)
{
    struct rpc_registration view = {
        .machine = daemon_name_of(call->daemon, &call->arena, request->before.node_id)};
    const bool is_lost = !failed(registration_doubts_view(call->daemon->store, &call->arena,
                                                          &request->before, &view)) &&
                         view.lost;
    return propose_end(
        call, request,
        is_lost ? fail_as(STATUS_REFUSED, CODED_REGISTERED_MACHINE_LOST(view.machine)) : OK);
}

static struct status begin_relay(struct call *call, struct registration_request *request)
{
    struct status status = request->params.token.size > 0
                               ? fail_as(STATUS_REFUSED, CODED_REGISTRATION_TOKEN_UNUSED())
                               : cloud_may_relay(call->daemon->cloud, &request->before);
    if (failed(status)) {
        return call_named_error(call, RPC_REFUSED, slice_of(status.message),
                                coded_failure_of_status(&status));
    }
    return propose_begin(call, request);
}

static struct status end_relay(struct call *call, struct registration_request *request)
{
    return propose_end(call, request, cloud_may_relay(call->daemon->cloud, &request->before));
}

/* ---- The test protocol, whose registrations can only be forgotten ---- */

static struct status begin_test(struct call *call, struct registration_request *request)
{
    (void)call;
    (void)request;
    return fail_as(STATUS_REFUSED, CODED_METHOD_MISSING());
}

static struct status end_test(struct call *call, struct registration_request *request)
{
    (void)call;
    (void)request;
    return fail_as(STATUS_REFUSED, CODED_REGISTRATION_WITHOUT_CLOUD());
}

#define REJOIN "Let it join again: `muster cluster join`. " REGISTRATION_IF_LOST

static const struct registration_ops rows[] = {
    [THROUGH_APPLIANCE] = {begin_appliance, end_appliance,
                           "register the appliance in its own interface (Network > Cloud Service "
                           "Settings), then run `muster registration register --appliance SERIAL`",
                           REJOIN},
    [THROUGH_CONNECTOR] =
        {propose_begin, end_connector,
         "start the connector program on the machine that is to be registered, then run `muster "
         "registration register` there, which takes the token from the portal",
         REJOIN},
    [THROUGH_RELAY] =
        {begin_relay, end_relay,
         "start muster-web with --relay-listen, then run `muster registration register`",
         "Select an API client of the module's organisation, with the scope Integration: `muster "
         "credentials select NAME`. Or delete the module in the Cisco XDR portal, and run `muster "
         "registration deregister --forget`."},
    [THROUGH_TEST_PROTOCOL] = {begin_test, end_test, "", ""},
};
_Static_assert(COUNT(rows) == REGISTRATION_METHOD_COUNT, "each method has a row");

const struct registration_ops *registration_ops(struct slice through)
{
    return &rows[registration_method(through)->id];
}
