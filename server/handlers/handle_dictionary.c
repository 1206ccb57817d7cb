/*
 * Handlers of dictionary.*: muster's dictionaries on the gateways.
 *
 *     a term for the value? ─► not an own domain? ─► a remedy for all gateways (response/remedies.h)
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "action_request.h"
#include "appliance/survey.h"
#include "catalogue/actions.h"
#include "catalogue/appliance_calls.h"
#include "catalogue/requests.h"
#include "handlers.h"
#include "node/call.h"
#include "node/daemon.h"
#include "node/view_text.h"
#include "protocol/own_domains.h"
#include "protocol/remedy.h"
#include "response/gateway.h"
#include "response/remedy_form.h"
#include "response/term.h"
#include "store/block_expiry.h"
#include "store/command.h"
#include "store/remedy_kind.h"

/* ---- dictionary.add and dictionary.remove ---- */

struct change_state {
    struct action_request request; /* First. */
    struct slice given;
    struct term term;
    union codec_texts gateways;
};

/* The call is answered if its request is known already. */
static struct status read_change(struct call *call, const struct rpc_dictionary_change *in)
{
    struct change_state *state = call->state = arena_alloc(&call->arena, 1, sizeof *state);
    struct status status = action_request_begin(call, in->reason, in->request_id);
    if (failed(status) || call->answered) {
        return status;
    }
    status = term_make(in->observable.type, in->observable.value, &call->arena, &state->term);
    if (failed(status)) {
        return call_fail_unchanged(call, status);
    }
    state->given = in->observable.value;
    state->request.casebook = in->casebook;
    return action_gateways(call, ACTION_ON_DICTIONARIES, slice_of(""), &state->gateways);
}

static struct status ask_for_change(struct call *call, enum remedy_kind kind)
{
    const struct change_state *state = call->state;
    const struct record_observable *observable = &state->term.observable;
    const struct rpc_dictionary_change *in = call->in;
    struct remedy_ask remedy =
        remedy_of_listing(&call->arena, kind, observable->type, observable->value);
    remedy.term_id = remedy_term_id(&call->arena, &state->term);
    remedy.appliances = state->gateways;
    const struct status status = action_set_expiry(in->expires_ms, &remedy);
    return failed(status) ? call_fail_unchanged(call, status)
                          : action_request_remedy(call, &remedy);
}

struct status action_check_listing(const struct term *term, struct slice given,
                                   const struct rpc_own_domains *own)
{
    const struct record_observable site = term_site(term);
    const struct rpc_own_domain *domain = own_domain_find(own, &site);
    if (domain != NULL) {
        return fail_as(STATUS_REFUSED, CODED_OWN_DOMAIN(slice_cut(domain->domain, 80)));
    }
    if (site.internal) {
        return fail_as(STATUS_REFUSED, CODED_INTERNAL_ADDRESS());
    }
    if (!term_matches(term, given)) {
        return fail_as(STATUS_INVALID,
                       CODED_TERM_URL_UNMATCHED(slice_cut(term->observable.value, 150)));
    }
    return OK;
}

static struct status list_unless_own(struct call *call, const struct rpc_own_domains *own)
{
    const struct change_state *state = call->state;
    const struct status status = action_check_listing(&state->term, state->given, own);
    if (failed(status)) {
        return call_fail_unchanged(call, status);
    }
    return ask_for_change(call, REMEDY_LIST);
}

struct status handle_dictionary_add(struct call *call, const struct rpc_dictionary_change *in)
{
    const struct status status = read_change(call, in);
    return failed(status) || call->answered ? status : learn_own_domains(call, list_unless_own);
}

struct status handle_dictionary_remove(struct call *call, const struct rpc_dictionary_change *in)
{
    const struct status status = read_change(call, in);
    return failed(status) || call->answered ? status : ask_for_change(call, REMEDY_UNLIST);
}

/* ---- dictionary.show ---- */

/* Of one dictionary, so that it leaves room for the next. */
#define SHOWN_MAX (REMEDY_TERMS_MAX / 2)
/* Of the terms and values in one answer, which must fit a frame. */
#define SHOWN_SIZE_MAX (800U << 10)

/* In the call's arena. */
struct showing {
    struct visit visit; /* First. */
    struct call *call;
    struct arena arena;
    struct rpc_dictionary_terms view;
    size_t size;
    struct rpc_dictionary_term terms[REMEDY_TERMS_MAX];
    struct slice term_ids[REMEDY_TERMS_MAX];
    struct rpc_pivot_fault faults[TERM_DICTIONARY_COUNT];
};

static void show_terms(struct showing *showing, const struct term_dictionary *dictionary,
                       const struct dictionary *found)
{
    const size_t room = REMEDY_TERMS_MAX - showing->view.terms.count;
    const size_t count_max = room < SHOWN_MAX ? room : SHOWN_MAX;
    struct term term;
    showing->view.more |= found->term_count > count_max;
    for (size_t i = 0; i < found->term_count && i < count_max; i++) {
        if (showing->size > SHOWN_SIZE_MAX) {
            showing->view.more = true;
            return;
        }
        struct rpc_dictionary_term *row = &showing->terms[showing->view.terms.count++];
        row->dictionary = slice_of(dictionary->name);
        row->term = slice_cut(found->terms[i], TERM_SIZE_MAX);
        if (term_read(found->terms[i], &showing->arena, &term) && term.dictionary == dictionary) {
            row->type = term.observable.type;
            row->value = term.observable.value;
            showing->term_ids[row - showing->terms] = remedy_term_id(&showing->arena, &term);
        }
        showing->size += row->term.size + row->value.size;
    }
}

/* The machine's own dictionary, if it has one, is the one that its filters use. */
static struct status read_effective(struct showing *showing, const char *name,
                                    struct dictionary *out)
{
    struct visit *visit = &showing->visit;
    struct dictionary_place place = {name, DICTIONARY_OF_MACHINE};
    const struct status status = dictionary_read(visit, place, &showing->arena, out);
    if ((status.code != STATUS_NOT_FOUND && !out->is_machine_unknown) ||
        visit->entry.access.cluster.size == 0) {
        return status;
    }
    place.level = DICTIONARY_OF_CLUSTER;
    return dictionary_read(visit, place, &showing->arena, out);
}

static void run_show(struct visit *visit)
{
    struct showing *showing = (struct showing *)visit;
    const struct status identified = gateway_identify(visit);
    for (size_t i = 0; i < TERM_DICTIONARY_COUNT; i++) {
        const struct term_dictionary *dictionary = &term_dictionaries[i];
        struct dictionary found;
        const struct status status =
            failed(identified) ? identified : read_effective(showing, dictionary->name, &found);
        if (!failed(status)) {
            show_terms(showing, dictionary, &found);
        } else if (status.code != STATUS_NOT_FOUND || !dictionary->is_optional) {
            showing->faults[showing->view.faults.count++] = (struct rpc_pivot_fault){
                slice_of(dictionary->name), view_text(&showing->arena, "%s", status.message),
                coded_of_status(&showing->arena, &status)};
        }
    }
}

/* `actions` has the newest first. An action of a release before 0.5.0 has no term id. */
static void add_reason(struct showing *showing, size_t index, union list_of_action_view actions)
{
    struct rpc_dictionary_term *row = &showing->terms[index];
    for (size_t i = 0; i < actions.count && showing->size <= SHOWN_SIZE_MAX; i++) {
        const struct action_view *action = actions.items + i;
        if (!remedy_row(action->remedy)->adds_term || !slice_equal(action->type, row->type)) {
            continue;
        }
        if (slice_equal(action->term_id, showing->term_ids[index]) ||
            slice_equal(action->value, row->value)) {
            row->at_ms = action->at_ms;
            row->by = action->actor;
            row->reason = action->reason;
            row->case_id = action->casebook;
            showing->size += row->by.size + row->reason.size;
            return;
        }
    }
}

static struct status reply_with_terms(struct showing *showing)
{
    struct call *call = showing->call;
    union list_of_action_view actions;
    struct status status =
        store_actions(call->daemon->store, &showing->arena, 0, STORE_ACTIONS_MAX, &actions);
    if (failed(status)) {
        return status;
    }
    for (size_t i = 0; i < showing->view.terms.count; i++) {
        struct block_expiry expiry = {0};
        status =
            store_block_expiry(call->daemon->store, &showing->arena, showing->term_ids[i], &expiry);
        if (failed(status) && status.code != STATUS_NOT_FOUND) {
            return status;
        }
        showing->terms[i].expires_ms = expiry.expires_ms;
        add_reason(showing, i, actions);
    }
    return call_reply(call, &showing->view);
}

static void on_shown(struct visit *visit)
{
    struct showing *showing = (struct showing *)visit;
    struct call *call = showing->call;
    const bool can_reply = visit->has_run && (!failed(visit->status) || daemon_leads(call->daemon));
    call_fail_if(call, can_reply ? reply_with_terms(showing) : visit->status);
    arena_release(&showing->arena);
    call_release(call);
}

struct status handle_dictionary_show(struct call *call, const struct rpc_name *in)
{
    union codec_texts gateways;
    const struct status status = action_gateways(call, ACTION_ON_DICTIONARIES, in->name, &gateways);
    if (failed(status)) {
        return status;
    }
    if (in->name.size == 0) {
        return fail_as(STATUS_INVALID, CODED_DICTIONARY_NEEDS_APPLIANCE());
    }
    struct showing *showing = arena_alloc(&call->arena, 1, sizeof *showing);
    showing->call = call;
    showing->view.terms.items = showing->terms;
    showing->view.faults.items = showing->faults;
    showing->visit.deadline_ms = survey_deadline_ms(call);
    showing->visit.run = run_show;
    showing->visit.done = on_shown;
    (void)slice_to_text(in->name, showing->visit.name, sizeof showing->visit.name);
    call_hold(call);
    visit_begin(call->daemon, &showing->visit);
    return OK;
}
