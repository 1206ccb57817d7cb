/*
 * A campaign's case, and its blocks among the recent actions.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "contained.h"

#include "case_summary.h"
#include "case_view.h"
#include "catalogue/groups.h"
#include "node/call.h"
#include "node/daemon.h"
#include "node/view_text.h"
#include "store/remedy_kind.h"

_Static_assert(CASE_SUMMARY_MAX <= TRIAGE_SUMMARY_MAX, "an answer has every line");

struct status contained_view(struct call *call, uint64_t id, struct rpc_contained *out)
{
    struct case_view view;
    if (id == 0) {
        return OK;
    }
    const struct status status = store_case(call->daemon->store, &call->arena, id, &view);
    if (failed(status)) {
        return status.code == STATUS_NOT_FOUND ? OK : status;
    }
    *out =
        (struct rpc_contained){.casebook = view_text(&call->arena, "%llu", (unsigned long long)id),
                               .title = case_shown_title(&view),
                               .by = view_actor_name(view.created_by),
                               .at_ms = view.created_ms,
                               .closed = view.closed_ms != 0};
    return case_summary_read(call->daemon->store, &call->arena, id, &out->summary);
}

/* A plan is confirmed within minutes, so its case is among those that were changed last. */
#define RECENT_CASES_MAX 20

static bool is_of_plan(struct store *store, uint64_t id, const struct rpc_wave_plan *plan)
{
    struct arena arena = {0};
    struct case_view view;
    struct slice stored = {0};
    struct rpc_wave wave;
    const bool found = !failed(store_case(store, &arena, id, &view)) &&
                       view.created_ms >= plan->wave.at_ms &&
                       !failed(store_case_wave(store, &arena, id, &stored)) &&
                       !failed(codec_decode(&rpc_wave_codec, CODEC_TAGS, stored, &arena, &wave)) &&
                       slice_equal(wave.search, plan->wave.search);
    arena_release(&arena);
    return found;
}

struct slice contained_find_of_plan(struct call *call, const struct rpc_wave_plan *plan)
{
    const struct case_filter filter = {.count_max = RECENT_CASES_MAX};
    union list_of_case_brief cases = {0};
    bool more;
    if (plan->wave.at_ms == 0 ||
        failed(store_cases(call->daemon->store, &call->arena, &filter, &cases, &more))) {
        return (struct slice){0};
    }
    const struct case_brief *all = cases.items;
    for (size_t i = 0; i < cases.count && all[i].changed_ms >= plan->wave.at_ms; i++) {
        const struct slice name = view_text(&call->arena, "%llu", (unsigned long long)all[i].id);
        /* JSON rounds the plan's time down, so a case that the plan shows may seem to be later. */
        if (!slice_equal(name, plan->contained.casebook) &&
            is_of_plan(call->daemon->store, all[i].id, plan)) {
            return name;
        }
    }
    return (struct slice){0};
}

static bool is_done_at(const struct action_view *action, struct slice gateway)
{
    const struct remedy_outcome *outcomes = action->outcomes.items;
    for (size_t i = 0; i < action->outcomes.count; i++) {
        if (slice_equal(outcomes[i].appliance, gateway)) {
            return outcomes[i].state == ACTION_DONE;
        }
    }
    return false;
}

static const struct action_view *find_first(union list_of_action_view actions,
                                            const struct record_observable *term)
{
    const struct action_view *all = actions.items;
    for (size_t i = 0; i < actions.count; i++) {
        if (remedy_is_listing(all[i].remedy) && slice_equal(all[i].type, term->type) &&
            slice_equal(all[i].value, term->value)) {
            return &all[i];
        }
    }
    return NULL;
}

void contained_mark_block(struct arena *arena, union list_of_action_view actions,
                          union codec_texts gateways, const struct record_observable *term,
                          struct rpc_wave_block *block)
{
    const struct action_view *action = find_first(actions, term);
    if (action == NULL) {
        return;
    }
    if (remedy_row(action->remedy)->removes_term) {
        if (block->suggested && action->expires_ms == 0) {
            block->suggested = false;
            block->reason = coded_make(arena, CODED_UNTICKED_REMOVED());
        }
        return;
    }
    for (size_t i = 0; i < gateways.count; i++) {
        if (!is_done_at(action, gateways.items[i])) {
            return;
        }
    }
    block->suggested = false;
    block->listed_ms = action->at_ms;
    block->reason = coded_make(arena, CODED_UNTICKED_LISTED(action->at_ms));
}
