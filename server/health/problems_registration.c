/*
 * Problems of the registration. Those that a look at another appliance shows are in problems_entries.c.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/text.h"
#include "catalogue/registration.h"
#include "problem_list.h"
#include "registration/registrants.h"
#include "registration/registration_ops.h"

static const char *relay_remedy(const struct rpc_registration *view)
{
    if (slice_is(view->state, REGISTRATION_STATE_FAILED)) {
        return CODE_PHRASE_REGISTER_AGAIN;
    }
    if (slice_is(view->error_code, "module_disabled")) {
        return CODE_PHRASE_ENABLE_MODULE;
    }
    return slice_is(view->error_code, "module_deleted") ? CODE_PHRASE_REGISTER_ANEW
                                                        : CODE_PHRASE_CHECK_RELAY;
}

static const char *retry_remedy(const struct rpc_registration *view)
{
    if (registration_method(view->through)->uses_connector) {
        return CODE_PHRASE_CHECK_CONNECTOR;
    }
    return slice_is(view->state, REGISTRATION_STATE_REGISTERED) ? CODE_PHRASE_RETRIES
                                                                : CODE_PHRASE_RETRIES_OR_FORGET;
}

static void look_at_registration(struct problem_list *list, const struct rpc_registration *view)
{
    if (registration_method(view->through)->is_module && view->error_code.size > 0) {
        add(list, CODE_PROBLEM_RELAY_FAILS,
            VALUES(.advice = relay_remedy(view),
                   .cause = coded_field_join(view->error, view->error_coded),
                   .error_code = view->error_code));
        severe(list);
    } else if (slice_is(view->state, REGISTRATION_STATE_FAILED)) {
        add(list, CODE_PROBLEM_REGISTRATION_FAILED,
            VALUES(.cause = coded_field_join(view->error, view->error_coded),
                   .advice = slice_is(view->error_code, "connector_context")
                                 ? CODE_PHRASE_SAME_TOKEN
                                 : CODE_PHRASE_NEW_TOKEN,
                   .error_code = view->error_code));
        severe(list);
    } else if (view->error.size > 0) {
        const char *code = slice_is(view->state, REGISTRATION_STATE_REGISTERED)
                               ? CODE_PROBLEM_REGISTRATION_UNCHECKED
                               : CODE_PROBLEM_REGISTRATION_STALLS;
        add(list, code,
            VALUES(.state = view->state, .cause = coded_field_join(view->error, view->error_coded),
                   .error_code = view->error_code, .advice = retry_remedy(view)));
    }
}

static void look_at_machine(struct daemon *daemon, struct problem_list *list,
                            const struct rpc_registration *view)
{
    const bool is_movable = registration_method(view->through)->is_movable;
    if (!view->lost || daemon->removed ||
        (is_movable && !slice_is(view->state, REGISTRATION_STATE_REGISTERED))) {
        return;
    }
    topic(list, "machine");
    add(list, CODE_PROBLEM_MACHINE_LOST,
        VALUES(.node = view->machine,
               .advice = is_movable ? CODE_PHRASE_HAND_OVER : CODE_PHRASE_REJOIN,
               .other = slice_of(daemon->config.name),
               .said = slice_of(registration_ops(view->through)->if_stuck)));
}

/* True if the selected API client cannot reach the module of a relay. */
static bool look_at_client(struct daemon *daemon, struct problem_list *list,
                           const struct rpc_registration *view)
{
    struct credential_view client;
    if (slice_is(view->state, REGISTRATION_STATE_DISABLED) ||
        failed(store_credential(daemon->store, list->arena, (struct slice){0}, &client))) {
        return false;
    }
    const bool is_elsewhere = registration_method(view->through)->is_module &&
                              view->tenant.size > 0 && organisation_is_known(client.organisation) &&
                              !slice_equal(client.organisation, view->tenant);
    if (is_elsewhere) {
        topic(list, "organisation");
        add(list, CODE_PROBLEM_MODULE_ELSEWHERE,
            VALUES(.organisation = view->tenant, .name = client.name,
                   .other_organisation = client.organisation,
                   .said = slice_of(registration_ops(view->through)->if_stuck)));
        severe(list);
    } else if (!slice_equal(client.region, view->region)) {
        topic(list, "region");
        add(list, CODE_PROBLEM_REGIONS_DIFFER,
            VALUES(.region = view->region, .name = client.name, .other_region = client.region));
    }
    return is_elsewhere;
}

static void look_at_appliance(struct problem_list *list, const struct rpc_registration *view)
{
    if (slice_is(view->verified, REGISTRATION_PROOF_GONE)) {
        topic_of(list, "registration_gone", view->appliance);
        add(list, CODE_PROBLEM_REGISTRATION_GONE, VALUES(.name = view->appliance));
        severe(list);
    } else if (view->misplaced) {
        topic(list, "registration_misplaced");
        add(list, CODE_PROBLEM_REGISTRATION_MISPLACED, VALUES(.node = view->machine));
    }
}

static void look_at_leftover(struct problem_list *list, const struct rpc_leftover *leftover)
{
    if (registration_method(leftover->through)->is_module) {
        topic_of(list, "leftover", leftover->device_id);
        add(list, CODE_PROBLEM_MODULE_LEFT,
            VALUES(.region = leftover->region, .organisation = leftover->tenant.size > 0
                                                                   ? leftover->tenant
                                                                   : slice_of("unknown")));
    } else {
        list->topic = view_text(list->arena, "leftover:%.*s %.*s", SLICE_ARG(leftover->through),
                                SLICE_ARG(leftover->machine));
        add(list, CODE_PROBLEM_DEVICE_LEFT,
            VALUES(.through = leftover->through, .node = leftover->machine,
                   .region = leftover->region));
    }
}

static void look_at_doubts(struct problem_list *list, const struct rpc_registration *view)
{
    for (size_t i = 0; i < view->leftovers.count; i++) {
        look_at_leftover(list, &view->leftovers.items[i]);
    }
    if (view->outdated && registration_method(view->through)->leaves_leftover &&
        !slice_is(view->state, REGISTRATION_STATE_DISABLED)) {
        topic(list, "registration-outdated");
        add(list, CODE_PROBLEM_REGISTRATION_OUTDATED, NULL);
    }
}

void problems_registration(struct daemon *daemon, struct problem_list *list,
                           const struct rpc_registration *view)
{
    if (daemon->store == NULL) {
        return;
    }
    if (registration_method(view->through)->has_device_key && view->serial.size > 0) {
        /* Whatever else the registration says, the only remedy is to forget it. */
        topic(list, "way");
        add(list, CODE_PROBLEM_SIMULATED_REGISTRATION, NULL);
        look_at_doubts(list, view);
        return;
    }
    look_at_machine(daemon, list, view);
    look_at_appliance(list, view);
    const bool is_elsewhere = look_at_client(daemon, list, view);
    /* In both cases the calls fail for the reason that was just given. */
    if (!is_elsewhere && !(view->lost && registration_method(view->through)->uses_connector)) {
        topic(list, "registration");
        look_at_registration(list, view);
    }
    look_at_doubts(list, view);
}
