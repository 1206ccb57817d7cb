/*
 * Handlers of case.decide and case.confirm (protocol/containment.h).
 *
 *     the decision ─► its items are checked (batch_request.h) ─► the campaign is read ─► case and batch, as one command
 *     ─► the alerts of its reported mail are closed (alert_closing.h)
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "alert_closing.h"
#include "appliance/visit.h"
#include "base/clock.h"
#include "batch_request.h"
#include "campaign/wave_mailboxes.h"
#include "case_view.h"
#include "catalogue/remedies.h"
#include "catalogue/removal.h"
#include "contained.h"
#include "handlers.h"
#include "node/daemon.h"
#include "protocol/containment.h"
#include "protocol/methods.h"
#include "repair/restore_pause.h"
#include "store/command.h"
#include "store/moves.h"

struct confirming {
    struct batch_request items; /* First. */
    struct rpc_wave_query query;
    /* The case that is added to; 0 for a new one. */
    uint64_t casebook;
    /* For a new case: the audit's last line when no other case of the plan was found. */
    uint64_t audit_seen;
    struct contained_mail mail;
    /* The delivered copies that the person has seen and ticked, and those that the leader finds. */
    uint64_t removal_count;
    struct wave_removal removal;
    struct rpc_confirmed answer;
};

struct status handle_case_decide(struct call *call, const struct rpc_plan_choice *in)
{
    struct rpc_decision decision;
    const struct status status =
        containment_decide(&in->plan, &in->choice, clock_now_ms(), &call->arena, &decision);
    return failed(status) ? status : call_reply(call, &decision);
}

bool confirmation_deletes(struct call *call)
{
    struct arena arena = {0};
    struct rpc_confirmation in;
    struct rpc_decision decision;
    /* The handler refuses what fails here, and says why. */
    const bool deletes = !failed(codec_decode(&rpc_confirmation_codec, CODEC_NAMES,
                                              buffer_slice(&call->params), &arena, &in)) &&
                         !failed(containment_decide(&in.plan, &in.choice, 0, &arena, &decision)) &&
                         (decision.deletes || decision.removal_count > 0);
    arena_release(&arena);
    return deletes;
}

static struct status on_alerts_closed(struct call *call)
{
    const struct confirming *state = call->state;
    return call_reply(call, &state->answer);
}

static struct status on_alerts_found(struct call *call)
{
    const struct confirming *state = call->state;
    const struct alert_closing closing = {.alerts = state->answer.alerts,
                                          .verdict = state->query.releases ? ALERT_VERDICT_HARMLESS
                                                                           : ALERT_VERDICT_PHISHING,
                                          .casebook = state->casebook};
    return alert_closing_begin(call, closing, on_alerts_closed);
}

static struct status reply(struct call *call, uint64_t casebook, uint64_t batch)
{
    struct confirming *state = call->state;
    struct rpc_confirmed *answer = &state->answer;
    state->casebook = casebook;
    struct status status = case_view(call, casebook, &answer->casebook);
    if (!failed(status) && batch != 0) {
        status = batch_progress_read(call, batch, &answer->progress);
    }
    if (failed(status)) {
        return status;
    }
    return alert_closing_find_contained(call, &state->mail, &answer->alerts, on_alerts_found);
}

static struct status reply_stored(struct call *call, const struct action_view *first)
{
    return first->batch == 0 || first->casebook == 0
               ? fail_as(STATUS_INVALID, CODED_REMEDY_REQUEST_REUSED())
               : reply(call, first->casebook, first->batch);
}

/* The case is stored by itself if there are no items. */
static struct status on_case_stored(struct call *call)
{
    const struct confirming *state = call->state;
    return reply(call, state->casebook != 0 ? state->casebook : call->applied_value, 0);
}

static struct status on_removal_stored(struct call *call)
{
    return reply(call, call->applied_value, 0);
}

/* The plan is the caller's word, so only its count is used: no more is removed than the person has seen. */
static struct status make_moves(struct call *call, struct moves_ask *out)
{
    struct confirming *state = call->state;
    const struct wave_removal *found = &state->removal;
    struct move_counts counts;
    if (found->found_count > state->removal_count) {
        return fail_as(STATUS_REFUSED,
                       CODED_REMOVAL_PLAN_OUTDATED(found->found_count, state->removal_count));
    }
    if (found->found_count == 0) {
        return OK;
    }
    *out =
        (struct moves_ask){.request_id = {state->items.request.id, sizeof state->items.request.id},
                           .copies = found->copies};
    state->answer.more_delivered = found->found_count - found->copies.count;
    call->options.comment = state->items.in.reason;
    struct status status = removal_check_tenant(call, &out->tenant_id);
    if (!failed(status)) {
        status = store_move_counts(call->daemon->store, 0, &counts);
    }
    if (!failed(status) && counts.total + found->copies.count > STORE_MOVES_MAX) {
        status = fail_as(STATUS_REFUSED, CODED_REMOVAL_FULL(STORE_MOVES_MAX));
    }
    return status;
}

static struct status propose(struct call *call, struct command *filing)
{
    struct confirming *state = call->state;
    struct command command = {.type = COMMAND_CONTAINMENT,
                              .body.containment.batch = state->items.batch};
    if (filing->type == COMMAND_CASE_ADD) {
        command.body.containment.addition = filing->body.case_add;
        state->casebook = filing->body.case_add.casebook;
    } else {
        filing->body.case_contain.audit_seen = state->audit_seen;
        command.body.containment.opening = filing->body.case_contain;
    }
    const struct status status = make_moves(call, &command.body.containment.moves);
    if (failed(status)) {
        return call_fail_unchanged(call, status);
    }
    if (state->items.batch.items.count == 0 && state->removal.copies.count > 0) {
        return call_propose(call, &command, on_removal_stored);
    }
    if (state->items.batch.items.count == 0) {
        return call_propose(call, filing, on_case_stored);
    }
    return batch_request_propose(call, &command);
}

static struct status read_campaign(struct call *call)
{
    struct confirming *state = call->state;
    return wave_read_for_case(call, &state->query, propose, &state->mail,
                              state->removal_count > 0 ? &state->removal : NULL);
}

/* It needs the same role and reason as a batch. */
static struct status begin_removal(struct call *call)
{
    struct confirming *state = call->state;
    struct status status =
        action_request_begin(call, state->items.in.reason, state->items.in.request_id);
    if (failed(status) || call->answered) {
        return status;
    }
    status = restore_pause_check(call->daemon->store, RPC_REMEDY_DELETE);
    return failed(status) ? call_fail_unchanged(call, status) : read_campaign(call);
}

struct status handle_case_confirm(struct call *call, const struct rpc_confirmation *in)
{
    struct rpc_decision decision;
    const struct status status =
        containment_decide(&in->plan, &in->choice, clock_now_ms(), &call->arena, &decision);
    if (failed(status)) {
        return status;
    }
    struct confirming *state = call->state = arena_alloc(&call->arena, 1, sizeof *state);
    state->query = in->query;
    if (in->query.casebook.size == 0) {
        state->query.casebook = contained_find_of_plan(call, &in->plan);
        state->audit_seen = store_audit_last(call->daemon->store);
    }
    /* Mail that has come since the plan stays out of the case. */
    state->query.search.until_ms = in->plan.until_ms;
    state->query.request_id = in->request_id;
    state->query.left = decision.left;
    state->query.has_left = true;
    state->query.groups = decision.group_ids;
    state->query.releases = slice_equal(in->choice.held, slice_of(HELD_CHOICE_RELEASE));
    state->removal_count = decision.removal_count;
    if (decision.items.count + decision.removal_count == 0) {
        return read_campaign(call);
    }
    state->items = (struct batch_request){
        .request.reply = reply_stored,
        .in = {.items = decision.items, .reason = in->reason, .request_id = in->request_id},
        .may_delete = true,
        .checked = read_campaign};
    return decision.items.count > 0 ? batch_request_begin(call) : begin_removal(call);
}
