/*
 * Handlers of response actions.
 *
 *     asked before? ─► its first answer
 *     offered by the cloud for this observable? ─► into the state, with the reason ─► carried out once ─► answered
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <string.h>

#include "base/random.h"
#include "case_view.h"
#include "cloud/cloud_pivot.h"
#include "handlers.h"
#include "health/views.h"
#include "node/call.h"
#include "node/daemon.h"
#include "protocol/pivot.h"

#define OFFER_GOOD_MS 600000U
#define ACTIONS_DEFAULT 50U

static struct slice state_name(uint64_t state)
{
    static const char *const names[] = {[ACTION_ASKED] = "asked",
                                        [ACTION_DONE] = "done",
                                        [ACTION_FAILED] = "failed",
                                        [ACTION_UNKNOWN] = "unknown"};
    return slice_of(state <= ACTION_UNKNOWN ? names[state] : "unknown");
}

static struct rpc_pivot_answer view_action(struct call *call, const struct action_view *action)
{
    return (struct rpc_pivot_answer){
        .id = view_text(&call->arena, "%llu", (unsigned long long)action->number),
        .state = state_name(action->state),
        .at_ms = action->at_ms,
        .by = action->actor,
        .module = action->module,
        .action = action->action,
        .title = action->title,
        .type = action->type,
        .value = action->value,
        .reason = action->reason,
        .error = action->error,
    };
}

/* ---- pivot.actions ---- */

void handle_pivot_actions(struct call *call)
{
    struct rpc_page params;
    struct codec_list actions;
    if (!call_params(call, &params)) {
        return;
    }
    size_t limit =
        params.limit == 0 || params.limit > PIVOT_ROWS_MAX ? ACTIONS_DEFAULT : (size_t)params.limit;
    struct status status =
        store_actions(call->daemon->store, &call->arena, params.after, limit + 1, &actions);
    struct rpc_pivot_answer *rows =
        failed(status) ? NULL : arena_alloc(&call->arena, actions.count, sizeof *rows);
    if (rows == NULL) {
        call_fail(call, failed(status) ? status : fail(STATUS_NO_MEMORY, "list actions"));
        return;
    }
    size_t count = actions.count > limit ? limit : actions.count;
    for (size_t i = 0; i < count; i++) {
        rows[i] = view_action(call, (const struct action_view *)actions.items + i);
    }
    const struct rpc_pivot_answers view = {
        .actions = {rows, count},
        .more = actions.count > count,
        .freshness = daemon_freshness(call->daemon, call->options.stale),
    };
    call_reply(call, &view);
}

/* ---- pivot.history ---- */

/* Actions are stored with the one form of their value. A case, or a record, may have another. */
static struct slice one_form(struct call *call, struct slice value)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice normal = {0};
    for (unsigned kind = RECORD_KEY_IP; kind <= RECORD_KEY_SHA256 && normal.size == 0; kind++) {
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
    for (size_t i = 0; values != NULL && i < view.observables.count; i++) {
        values[i] = one_form(call, items[i].observable.value);
    }
    *out = (struct codec_list){.items = values, .count = view.observables.count};
    return values != NULL ? OK : fail(STATUS_NO_MEMORY, "list actions");
}

static bool is_listed(const struct codec_list *values, struct slice value)
{
    bool found = false;
    for (size_t i = 0; i < values->count && !found; i++) {
        found = slice_equal(((const struct slice *)values->items)[i], value);
    }
    return found;
}

void handle_pivot_history(struct call *call)
{
    struct rpc_pivot_history params;
    struct codec_list values = {0};
    struct codec_list actions = {0};
    if (!call_params(call, &params)) {
        return;
    }
    struct rpc_pivot_answer *rows = arena_alloc(&call->arena, PIVOT_ROWS_MAX, sizeof *rows);
    struct rpc_pivot_answers view = {
        .actions.items = rows, .freshness = daemon_freshness(call->daemon, call->options.stale)};
    struct status status = rows != NULL ? values_asked(call, &params, &values)
                                        : fail(STATUS_NO_MEMORY, "list actions");
    if (!failed(status)) {
        status = store_actions(call->daemon->store, &call->arena, 0, STORE_ACTIONS_MAX, &actions);
    }
    if (failed(status)) {
        call_fail(call, status);
        return;
    }
    for (size_t i = 0; i < actions.count && !view.more; i++) {
        const struct action_view *action = (const struct action_view *)actions.items + i;
        const bool is_asked = is_listed(&values, action->value);
        view.more = is_asked && view.actions.count == PIVOT_ROWS_MAX;
        if (is_asked && !view.more) {
            rows[view.actions.count++] = view_action(call, action);
        }
    }
    call_reply(call, &view);
}

/* ---- pivot.act ---- */

struct act_state {
    struct rpc_pivot_act params;
    struct record_observable observable;
    uint8_t request_id[PIVOT_REQUEST_SIZE];
    struct rpc_pivot_menu offer;
    struct cloud_ask ask;
    struct cloud_trigger trigger;
};

static struct slice request_of(const struct act_state *state)
{
    return (struct slice){state->request_id, sizeof state->request_id};
}

/* What the state has of the request. False if it has nothing; otherwise the call is answered. */
static bool reply_known(struct call *call)
{
    const struct act_state *state = call->state;
    struct action_view action;
    struct status status =
        store_action_of_request(call->daemon->store, &call->arena, request_of(state), &action);
    if (status.code == STATUS_NOT_FOUND) {
        return false;
    }
    if (failed(status)) {
        call_fail(call, status);
    } else {
        const struct rpc_pivot_answer view = view_action(call, &action);
        call_reply(call, &view);
    }
    return true;
}

static void reply_now(struct call *call)
{
    if (!reply_known(call)) {
        call_fail(call, fail(STATUS_UNKNOWN, "the cluster no longer has a record of this action"));
    }
}

static void on_triggered(struct cloud_trigger *trigger, struct status status)
{
    struct call *call = trigger->argument;
    if (failed(status)) {
        call_fail(call, status);
    } else {
        reply_now(call);
    }
    call_release(call);
}

static void on_asked(struct call *call, struct apply_outcome outcome)
{
    struct act_state *state = call->state;
    if (outcome.value == 0) {
        /* The same request came twice at once: the other one carries it out. */
        reply_now(call);
        return;
    }
    state->trigger =
        (struct cloud_trigger){.number = outcome.value, .done = on_triggered, .argument = call};
    call_hold(call);
    cloud_trigger(call->daemon->cloud, &state->trigger);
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
        status = fail(STATUS_REFUSED, "Cisco XDR offers no such action for this observable\n"
                                      "`muster pivot menu VALUE` lists those that it offers.");
    }
    if (call->answered) { /* Its deadline passed: nobody waits, so nothing is done. */
    } else if (failed(status)) {
        call_fail_unchanged(call, status);
    } else {
        struct command command = {
            .type = COMMAND_ACTION_ASK,
            .body.action_ask = {.request_id = request_of(state),
                                .type = state->observable.type,
                                .value = state->observable.value,
                                .module = offer->module,
                                .action = offer->action,
                                .title = offer->title,
                                .reason = state->params.reason},
        };
        call->options.comment = state->params.reason; /* The audit's line has it. */
        call_propose(call, &command, on_asked);
    }
    call_release(call);
}

static struct status check_act(struct call *call, struct act_state *state)
{
    const struct rpc_pivot_act *params = &state->params;
    struct status status = pivot_normalise(params->observable.type, params->observable.value,
                                           &call->arena, &state->observable);
    if (failed(status)) {
        return status;
    }
    if (params->reason.size == 0) {
        return fail(STATUS_INVALID, "a response action needs a reason, for the audit log");
    }
    if (state->observable.internal) {
        return fail(STATUS_INVALID, "this is an internal address");
    }
    if (params->request_id.size != 0 && params->request_id.size != PIVOT_REQUEST_SIZE) {
        return fail(STATUS_INVALID, "request_id must be %d bytes long", PIVOT_REQUEST_SIZE);
    }
    return OK;
}

void handle_pivot_act(struct call *call)
{
    struct act_state *state = arena_alloc(&call->arena, 1, sizeof *state);
    if (state == NULL) {
        call_fail(call, fail(STATUS_NO_MEMORY, "ask for a response action"));
        return;
    }
    call->state = state;
    if (!call_params(call, &state->params)) {
        return;
    }
    if (strcmp(call->daemon->config.respond_role, "admin") == 0 &&
        call->caller.role < RPC_ROLE_ADMIN) {
        call_fail(
            call,
            fail(STATUS_UNAUTHORIZED,
                 "response actions need the role admin here, as set by the option `respond_role`"));
        return;
    }
    struct status status = check_act(call, state);
    if (failed(status)) {
        call_fail(call, status);
        return;
    }
    if (state->params.request_id.size == 0) {
        random_bytes(state->request_id, sizeof state->request_id);
    } else {
        memcpy(state->request_id, state->params.request_id.data, sizeof state->request_id);
        if (reply_known(call)) {
            return;
        }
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
}
