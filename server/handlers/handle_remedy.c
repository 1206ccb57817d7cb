/*
 * Handlers of remedy.*: batches of blocks, releases and deletions.
 *
 *     asked before? ─► its progress
 *     every item valid? ─► all into the state ─► answered; the leader goes on alone (response/remedies.h)
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "action_request.h"
#include "case_view.h"
#include "catalogue/appliance_calls.h"
#include "catalogue/remedies.h"
#include "handlers.h"
#include "node/call.h"
#include "node/daemon.h"
#include "protocol/remedy_batch.h"
#include "response/gateway.h"
#include "response/remedy_form.h"

_Static_assert(REMEDY_ITEMS_MAX == STORE_BATCH_ITEMS_MAX, "a request fits a command");

static struct status check_level(const struct call *call)
{
    return store_takes(call->daemon->store, COMMAND_REMEDIES_ASK)
               ? OK
               : fail_as(STATUS_REFUSED, CODED_REMEDY_BATCH_NEEDS_UPGRADE());
}

/* ---- remedy.progress ---- */

/* With many gateways the outcomes at each may not fit an answer. An action's own error still sums them up. */
static void fit_answer(struct arena *arena, struct codec_list actions)
{
    struct rpc_pivot_answer *all = actions.items;
    size_t outcome_count = 0;
    for (size_t i = 0; i < actions.count; i++) {
        outcome_count += all[i].outcomes.count;
        if (outcome_count > (size_t)REMEDY_ITEMS_MAX * 2 && all[i].outcomes.count > 1) {
            all[i].outcomes.count = 0;
        }
        all[i].reason = slice_of("");
    }
    action_list_shorten(arena, actions);
}

/* `stored` has struct action_view, the oldest first, also of other batches. */
static struct status reply_progress(struct call *call, uint64_t batch, struct codec_list stored)
{
    struct action_view *all = stored.items;
    struct rpc_pivot_answer *shown = arena_alloc(&call->arena, stored.count, sizeof *shown);
    struct rpc_remedy_progress view = {
        .actions.items = shown, .freshness = daemon_freshness(call->daemon, call->options.stale)};
    for (size_t i = 0; i < stored.count; i++) {
        /* Whoever sees it done must not find the message held. */
        if (call->daemon->ops->is_recording(call->daemon, all[i].number)) {
            all[i].state = ACTION_ASKED;
        }
        if (batch != 0 && all[i].batch == batch) {
            shown[view.actions.count++] = action_show(&call->arena, &all[i]);
            view.batch = shown->batch;
            view.waiting += all[i].state == ACTION_ASKED;
            view.done += all[i].state == ACTION_DONE;
            view.failed += all[i].state == ACTION_FAILED;
            view.unknown += all[i].state == ACTION_UNKNOWN;
        }
    }
    fit_answer(&call->arena, view.actions);
    return call_reply(call, &view);
}

static struct status reply_batch(struct call *call, uint64_t batch)
{
    struct action_view *all = arena_alloc(&call->arena, REMEDY_ITEMS_MAX, sizeof *all);
    size_t count = 0;
    for (; count < REMEDY_ITEMS_MAX; count++) {
        const struct status status =
            store_action(call->daemon->store, &call->arena, batch + count, &all[count]);
        if (failed(status) && status.code != STATUS_NOT_FOUND) {
            return status;
        }
        if (failed(status) || all[count].batch != batch) {
            break;
        }
    }
    return count == 0 ? fail_as(STATUS_NOT_FOUND, CODED_REMEDY_BATCH_UNKNOWN())
                      : reply_progress(call, batch, (struct codec_list){all, count});
}

static struct status reply_case(struct call *call, struct slice name)
{
    struct codec_list filed = {0};
    uint64_t id = 0;
    struct status status = action_find_case(call, name, &id);
    if (!failed(status) && id != 0) {
        status = store_case_actions(call->daemon->store, &call->arena, id, &filed);
    }
    if (failed(status)) {
        return status;
    }
    uint64_t batch = 0;
    for (size_t i = filed.count; batch == 0 && i-- > 0;) {
        batch = ((const struct action_view *)filed.items)[i].batch;
    }
    return reply_progress(call, batch, filed);
}

struct status handle_remedy_progress(struct call *call, const struct rpc_remedy_query *in)
{
    uint64_t batch = 0;
    const struct status status = check_level(call);
    if (failed(status)) {
        return status;
    }
    if (in->batch.size == 0) {
        return reply_case(call, in->casebook);
    }
    return failed(case_parse_id(in->batch, &batch))
               ? fail_as(STATUS_NOT_FOUND, CODED_REMEDY_BATCH_UNKNOWN())
               : reply_batch(call, batch);
}

/* ---- remedy.start and remedy.delete ---- */

struct batch_state {
    struct action_request request; /* First. */
    bool may_delete;
    uint64_t casebook;
    struct entries_view entries;
    /* Those with dictionaries, once a block has needed them. */
    struct codec_list gateways;
};

static bool is_a(const struct rpc_remedy_item *item, const char *what)
{
    return slice_equal(item->what, slice_of(what));
}

static struct status read_block(struct call *call, const struct rpc_remedy_item *item,
                                const struct rpc_own_domains *own, struct remedy_ask *out)
{
    struct batch_state *state = call->state;
    struct term term;
    struct status status = term_make(item->type, item->value, &call->arena, &term);
    if (!failed(status)) {
        status = action_check_listing(&term, item->value, own);
    }
    if (!failed(status) && state->gateways.count == 0) {
        status = action_gateways(call, ACTION_ON_DICTIONARIES, slice_of(""), &state->gateways);
    }
    if (failed(status)) {
        return status;
    }
    *out =
        remedy_of_listing(&call->arena, REMEDY_LIST, term.observable.type, term.observable.value);
    out->term_id = remedy_term_id(&call->arena, &term);
    out->appliances = state->gateways;
    return OK;
}

static struct status read_copy(struct call *call, struct rpc_remedy_item *item,
                               struct remedy_ask *out)
{
    const struct batch_state *state = call->state;
    const struct appliance_entry *holder = entry_find(&state->entries, item->search.appliance);
    const struct appliance_entry *gateway = entry_find(&state->entries, item->appliance);
    struct quarantine_query query;
    const struct status status = action_read_search(&item->search, &query);
    if (failed(status)) {
        return status;
    }
    if (query.quarantine.size > 0 && item->mid == 0 && item->sender.size == 0) {
        return fail_as(STATUS_INVALID, CODED_REMEDY_ITEM_UNDESCRIBED());
    }
    const bool is_central = holder != NULL && entry_is_manager(&holder->access);
    *out = (struct remedy_ask){
        .remedy = is_a(item, "delete") ? REMEDY_DELETE : REMEDY_RELEASE,
        .appliances = {&item->search.appliance, 1},
        .quarantine = query.quarantine,
        .mid = item->id,
        .generation = item->generation,
        .gateway_mid = item->mid,
        .gateway_host = is_central ? item->appliance : slice_of(""),
        .serial = gateway != NULL ? gateway->access.serial : item->appliance,
        .search = {query.sender, query.recipient, query.from_ms, query.to_ms},
    };
    remedy_describe_message(&call->arena, item->sender, item->search.quarantine, out);
    return OK;
}

static struct status read_item(struct call *call, struct rpc_remedy_item *item,
                               const struct rpc_own_domains *own, struct remedy_ask *out)
{
    const struct batch_state *state = call->state;
    if (!is_a(item, "block") && !is_a(item, "release") && !is_a(item, "delete")) {
        return fail_as(STATUS_INVALID, CODED_REMEDY_ITEM_KIND());
    }
    if (is_a(item, "delete") && !state->may_delete) {
        return fail_as(STATUS_INVALID, CODED_REMEDY_ITEM_DELETES());
    }
    const struct status status =
        is_a(item, "block") ? read_block(call, item, own, out) : read_copy(call, item, out);
    if (failed(status)) {
        return status;
    }
    out->casebook = state->casebook;
    action_request_fill(call, &out->ask);
    return action_set_expiry(call, item->expires_ms, out);
}

static bool repeats_copy(const struct remedy_ask *all, size_t index)
{
    const struct remedy_ask *own = &all[index];
    for (size_t i = 0; i < index && own->remedy != REMEDY_LIST; i++) {
        if (all[i].mid == own->mid && slice_equal(all[i].ask.module, own->ask.module) &&
            slice_equal(all[i].quarantine, own->quarantine)) {
            return true;
        }
    }
    return false;
}

static struct status on_stored(struct call *call)
{
    remedies_step(call->daemon);
    return action_request_reply(call);
}

static struct status propose_batch(struct call *call, const struct rpc_own_domains *own)
{
    const struct rpc_remedy_batch *in = call->in;
    struct rpc_remedy_item *items = in->items.items;
    struct remedy_ask *all = arena_alloc(&call->arena, in->items.count, sizeof *all);
    for (size_t i = 0; i < in->items.count; i++) {
        struct status status = read_item(call, &items[i], own, &all[i]);
        if (!failed(status) && repeats_copy(all, i)) {
            status = fail_as(STATUS_INVALID, CODED_REMEDY_ITEM_TWICE());
        }
        if (failed(status)) {
            return call_fail_unchanged(
                call, fail_as(status.code, CODED_REMEDY_ITEM_REFUSED(i + 1, &status)));
        }
    }
    const struct status status = remedies_admit(call->daemon);
    if (failed(status)) {
        return call_fail_unchanged(call, status);
    }
    struct command command = {.type = COMMAND_REMEDIES_ASK,
                              .body.remedies_ask.items = {all, in->items.count}};
    return call_propose(call, &command, on_stored);
}

static struct status reply_known(struct call *call, const struct action_view *first)
{
    return first->batch == 0 ? fail_as(STATUS_INVALID, CODED_REMEDY_REQUEST_REUSED())
                             : reply_batch(call, first->batch);
}

static struct status start(struct call *call, const struct rpc_remedy_batch *in, bool may_delete)
{
    struct batch_state *state = call->state = arena_alloc(&call->arena, 1, sizeof *state);
    state->may_delete = may_delete;
    state->request.reply = reply_known;
    struct status status = action_request_begin(call, in->reason, in->request_id);
    if (failed(status) || call->answered) {
        return status;
    }
    status = in->items.count > 0 ? check_level(call)
                                 : fail_as(STATUS_INVALID, CODED_REMEDY_BATCH_EMPTY());
    if (!failed(status)) {
        status = action_find_case(call, in->casebook, &state->casebook);
    }
    if (!failed(status)) {
        status = store_entries(call->daemon->store, &call->arena, &state->entries);
    }
    return failed(status) ? call_fail_unchanged(call, status)
                          : learn_own_domains(call, propose_batch);
}

struct status handle_remedy_start(struct call *call, const struct rpc_remedy_batch *in)
{
    return start(call, in, false);
}

struct status handle_remedy_delete(struct call *call, const struct rpc_remedy_batch *in)
{
    return start(call, in, true);
}
