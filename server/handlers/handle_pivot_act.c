/*
 * Handlers of response actions.
 *
 *     asked before? ─► its first answer
 *     not an own domain? ─► offered by the cloud for it? ─► into the state, with the reason ─► carried out once
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <string.h>

#include "action_request.h"
#include "base/array.h"
#include "case_view.h"
#include "catalogue/actions.h"
#include "cloud/cloud_pivot.h"
#include "handlers.h"
#include "node/call.h"
#include "node/daemon.h"
#include "protocol/own_domains.h"
#include "protocol/pivot.h"
#include "store/command.h"

#define OFFER_GOOD_MS 600000U
#define ACTIONS_DEFAULT 50U

/* ---- pivot.actions ---- */

struct status handle_pivot_actions(struct call *call, const struct rpc_page *in)
{
    union list_of_action_view actions;
    size_t limit =
        in->limit == 0 || in->limit > PIVOT_ROWS_MAX ? ACTIONS_DEFAULT : (size_t)in->limit;
    struct status status =
        store_actions(call->daemon->store, &call->arena, in->after, limit + 1, &actions);
    if (failed(status)) {
        return status;
    }
    struct rpc_pivot_answer *rows = arena_alloc(&call->arena, actions.count, sizeof *rows);
    size_t count = actions.count > limit ? limit : actions.count;
    for (size_t i = 0; i < count; i++) {
        rows[i] = action_show(&call->arena, actions.items + i);
    }
    const struct rpc_pivot_answers view = {
        .actions = {.items = rows, .count = count},
        .more = actions.count > count,
        .freshness = daemon_freshness(call->daemon, call->options.stale),
    };
    action_list_shorten(&call->arena, view.actions);
    return call_reply(call, &view);
}

/* ---- pivot.history ---- */

/* Actions are stored with the one form of their value. A case, or a record, may have another. */
static struct slice one_form(struct call *call, struct slice value)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice normal = {0};
    for (unsigned kind = RECORD_KEY_IP; kind <= RECORD_KEY_SENDER && normal.size == 0; kind++) {
        (void)record_key_normalise((enum record_key_kind)kind, value, buffer, &normal);
    }
    normal = arena_copy(&call->arena, normal);
    return normal.size > 0 ? normal : value;
}

/* A list of texts. */
static struct status values_asked(struct call *call, const struct rpc_pivot_history *params,
                                  struct codec_list *out)
{
    struct case_observable alone = {.observable.value = params->value};
    struct case_view view = {.observables = {.items = &alone, .count = 1}};
    uint64_t id = 0;
    struct status status = params->value.size > 0 ? OK : case_find(call, params->casebook, &id);
    if (!failed(status) && id != 0) {
        status = store_case(call->daemon->store, &call->arena, id, &view);
    }
    if (failed(status)) {
        return status;
    }
    const struct case_observable *items = view.observables.items;
    struct slice *values = arena_alloc(&call->arena, view.observables.count, sizeof *values);
    for (size_t i = 0; i < view.observables.count; i++) {
        values[i] = one_form(call, items[i].observable.value);
    }
    *out = (struct codec_list){.items = values, .count = view.observables.count};
    return OK;
}

/* A case cannot hold a sender, so it also has the actions on senders at its domains. */
static bool is_at_listed_domain(const struct codec_list *values, const struct action_view *action)
{
    const char *bytes = action->value.data;
    const bool is_address =
        slice_equal(action->type, slice_of("email")) || slice_equal(action->type, slice_of("from"));
    const char *at =
        is_address && action->value.size > 0 ? memrchr(bytes, '@', action->value.size) : NULL;
    return at != NULL &&
           slices_have(values->items, values->count,
                       (struct slice){at + 1, action->value.size - (size_t)(at + 1 - bytes)});
}

struct status action_history(struct call *call, struct rpc_pivot_history params,
                             struct rpc_pivot_answers *out)
{
    struct codec_list values = {0};
    union list_of_action_view actions = {0};
    struct rpc_pivot_answer *rows = arena_alloc(&call->arena, PIVOT_ROWS_MAX, sizeof *rows);
    struct rpc_pivot_answers view = {
        .actions.items = rows, .freshness = daemon_freshness(call->daemon, call->options.stale)};
    struct status status = values_asked(call, &params, &values);
    if (!failed(status)) {
        status = store_actions(call->daemon->store, &call->arena, 0, STORE_ACTIONS_MAX, &actions);
    }
    for (size_t i = 0; i < actions.count && !view.more && !failed(status); i++) {
        const struct action_view *action = actions.items + i;
        const bool is_asked = slices_have(values.items, values.count, action->value) ||
                              (params.value.size == 0 && is_at_listed_domain(&values, action));
        view.more = is_asked && view.actions.count == PIVOT_ROWS_MAX;
        if (is_asked && !view.more) {
            rows[view.actions.count++] = action_show(&call->arena, action);
        }
    }
    action_list_shorten(&call->arena, view.actions);
    *out = view;
    return status;
}

struct status handle_pivot_history(struct call *call, const struct rpc_pivot_history *in)
{
    struct rpc_pivot_answers view;
    const struct status status = action_history(call, *in, &view);
    if (failed(status)) {
        return status;
    }
    return call_reply(call, &view);
}

/* ---- pivot.act ---- */

struct act_state {
    struct action_request request; /* First. */
    struct rpc_pivot_act params;
    struct record_observable observable;
    struct rpc_pivot_menu offer;
    struct cloud_ask ask;
    struct cloud_trigger trigger;
};

static void on_triggered(struct cloud_trigger *trigger, struct status status)
{
    struct call *call = trigger->argument;
    call_fail_if(call, failed(status) ? status : action_request_reply(call));
    call_release(call);
}

static struct status on_asked(struct call *call)
{
    struct act_state *state = call->state;
    if (call->applied_value == 0) {
        /* The same request came twice at once: the other one carries it out. */
        return action_request_reply(call);
    }
    state->trigger = (struct cloud_trigger){
        .number = call->applied_value, .done = on_triggered, .argument = call};
    call_hold(call);
    cloud_trigger(call->daemon->cloud, &state->trigger);
    return OK;
}

static const struct rpc_pivot_action *find_offer(const struct act_state *state)
{
    const struct rpc_pivot_action *offers = state->offer.actions.items;
    for (size_t i = 0; i < state->offer.actions.count; i++) {
        if (slice_equal(offers[i].module, state->params.module) &&
            slice_equal(offers[i].action, state->params.action)) {
            return &offers[i];
        }
    }
    return NULL;
}

static void on_offer(struct cloud_ask *ask, struct status status)
{
    struct call *call = ask->argument;
    struct act_state *state = call->state;
    const struct rpc_pivot_action *offer = failed(status) ? NULL : find_offer(state);
    if (!failed(status) && offer == NULL) {
        status = fail_as(STATUS_REFUSED, CODED_ACTION_NOT_OFFERED());
    }
    if (call->answered) { /* Its deadline passed: nobody waits, so nothing is done. */
    } else if (offer == NULL) {
        call_fail_unchanged(call, status);
    } else {
        struct command command = {
            .type = COMMAND_ACTION_ASK,
            .body.action_ask = {.type = state->observable.type,
                                .value = state->observable.value,
                                .module = offer->module,
                                .action = offer->action,
                                .title = offer->title},
        };
        action_request_fill(call, &command.body.action_ask);
        call_propose(call, &command, on_asked);
    }
    call_release(call);
}

/* A module's action applies to the whole organisation, and muster cannot undo it. */
static struct status ask_unless_own(struct call *call, const struct rpc_own_domains *own)
{
    struct act_state *state = call->state;
    const struct rpc_own_domain *domain = own_domain_find(own, &state->observable);
    if (domain != NULL) {
        return call_fail_unchanged(
            call,
            fail_as(STATUS_REFUSED, CODED_ACTION_ON_OWN_DOMAIN(slice_cut(domain->domain, 80))));
    }
    state->ask = (struct cloud_ask){.topic = CLOUD_ACTIONS,
                                    .observable = state->observable,
                                    .age_max_ms = OFFER_GOOD_MS,
                                    .arena = &call->arena,
                                    .result = &state->offer,
                                    .done = on_offer,
                                    .argument = call};
    call_hold(call);
    cloud_ask(call->daemon->cloud, &state->ask);
    return OK;
}

struct status handle_pivot_act(struct call *call, const struct rpc_pivot_act *in)
{
    struct act_state *state = call->state = arena_alloc(&call->arena, 1, sizeof *state);
    struct status status = action_request_begin(call, in->reason, in->request_id);
    if (failed(status) || call->answered) {
        return status;
    }
    state->params = *in;
    const struct record_observable *asked = &state->params.observable;
    status = pivot_normalise(asked->type, asked->value, &call->arena, &state->observable);
    if (!failed(status) && state->observable.internal) {
        status = fail_as(STATUS_INVALID, CODED_INTERNAL_ADDRESS());
    }
    return failed(status) ? status : learn_own_domains(call, ask_unless_own);
}
