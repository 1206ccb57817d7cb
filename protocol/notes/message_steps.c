/*
 * The steps of a message: its arrival, each delay, hold, rewrite and result, and what users did to it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>

#include "base/text.h"
#include "catalogue/message_actions.h"
#include "protocol/answer_words.h"
#include "protocol/delivery.h"
#include "protocol/record_action.h"
#include "protocol/record_outcome.h"
#include "protocol/record_result.h"
#include "protocol/record_route.h"
#include "protocol/record_tls.h"
#include "protocol/roster.h"

struct steps {
    const struct rpc_record *row;
    struct arena *arena;
    union list_of_rpc_step list;
    /* Those of the row, or their summary. */
    union list_of_message_outcome history;
    union list_of_message_outcome outcomes;
};

/* "451 4.7.1 Greylisted". An answer of another form stays as it was logged. */
static struct slice server_answer(struct slice logged, struct arena *arena)
{
    struct slice code;
    const struct slice text = record_remote_answer(logged, &code);
    if (code.size == 0) {
        return logged;
    }
    char *answer = arena_alloc(arena, logged.size, 1);
    (void)snprintf(answer, logged.size, "%.*s %.*s", SLICE_ARG(code), SLICE_ARG(text));
    return slice_of(answer);
}

/* The list stays in the order of time, and what happened at once in the order of adding. Undated steps are last. */
static void add_step(struct steps *steps, struct rpc_step step)
{
    size_t i = steps->list.count++;
    for (; i > 0 && steps->list.items[i - 1].at_ms - 1 > step.at_ms - 1; i--) {
        steps->list.items[i] = steps->list.items[i - 1];
    }
    steps->list.items[i] = step;
}

static union codec_texts list_texts(struct arena *arena, const struct slice *texts, size_t count)
{
    struct slice *items = arena_alloc(arena, count, sizeof *items);
    for (size_t i = 0; i < count; i++) {
        items[i] = texts[i];
    }
    return (union codec_texts){.items = items, .count = count};
}

static void add_arrival(struct steps *steps)
{
    const struct rpc_record *row = steps->row;
    const struct message_record *record = &row->record;
    const bool has_tls = !slice_is(row->tls_in, MESSAGE_WITHOUT_TLS) &&
                         !slice_is(row->tls_in, RECORD_TLS_NOT_LOGGED);
    struct rpc_step step = {
        .at_ms = record->start_ms,
        .what = slice_of(record->started || record->complete ? "began" : "seen"),
        .who = record->sender,
        .peer = record->sender_ip,
        .tls =
            list_texts(steps->arena, has_tls ? &record->tls : &row->tls_in, row->tls_in.size > 0),
    };
    if (record->sender_ip.size == 0) {
        step.response = record->sender_group;
    } else if (record->sender_host.size > 0) {
        char text[2 * CODEC_TEXTS_SIZE_MAX];
        (void)snprintf(text, sizeof text, "%.*s (%.*s)", SLICE_ARG(record->sender_ip),
                       SLICE_ARG(record->sender_host));
        step.peer = arena_copy(steps->arena, slice_of(text));
    }
    add_step(steps, step);
}

static bool has_step(const struct steps *steps, const struct rpc_step *step)
{
    for (size_t i = 0; i < steps->list.count; i++) {
        const struct rpc_step *other = &steps->list.items[i];
        if (other->at_ms == step->at_ms && slice_equal(other->who, step->who) &&
            slice_equal(other->peer, step->peer) && slice_equal(other->response, step->response)) {
            return true;
        }
    }
    return false;
}

/* A record of an earlier release does not tell which of several protocols a recipient had. */
static union codec_texts list_tls(struct steps *steps, const struct message_outcome *delivery)
{
    const struct slice unknown = slice_of(RECORD_TLS_NOT_LOGGED);
    size_t count = 0;
    const struct slice *protocols = record_tls_protocols(&steps->row->record, delivery, &count);
    return count > 0 ? list_texts(steps->arena, protocols, count)
                     : list_texts(steps->arena, &unknown, 1);
}

static void add_outcome(struct steps *steps, const struct message_outcome *outcome, bool is_last)
{
    const struct message_record *record = &steps->row->record;
    const bool is_undated = record->roster.size > 0 && outcome->at_ms == 0;
    struct rpc_step step = {.at_ms = outcome->at_ms != 0 || is_undated ? outcome->at_ms
                                                                       : record->last_ms,
                            .what = result_outcome_of(record, outcome->disposition),
                            .who = outcome->recipient,
                            .peer = outcome->host,
                            .response = outcome->response};
    if (message_outcome_repeats_action(record, outcome)) {
        return;
    }
    if (message_disposition_is(outcome->disposition, MESSAGE_DELIVERED) && record->mid != 0 &&
        !is_undated) {
        step.tls = list_tls(steps, outcome);
    }
    if (outcome->response.size == 0 ||
        !message_disposition_is(outcome->disposition, MESSAGE_FINISHED)) {
        add_step(steps, step);
        return;
    }
    /* The message ended while this recipient was pending: time and response are those of the delay. */
    step.what = slice_of(message_disposition_name(MESSAGE_PENDING));
    if (!has_step(steps, &step)) {
        add_step(steps, step);
    }
    if (is_last) {
        add_step(steps,
                 (struct rpc_step){.at_ms = record->last_ms,
                                   .what = outcome->disposition,
                                   .who = step.who,
                                   .note = coded_make(steps->arena, CODED_STEP_NO_OUTCOME())});
    }
}

/* Aliases, and the recipients of a record of 0.1.0, which has one outcome for the whole message. */
static void add_recipients(struct steps *steps)
{
    const struct message_record *record = &steps->row->record;
    const union delivery_list deliveries = record_deliveries(record, 0, steps->arena);
    const union codec_texts unexplained =
        record->outcomes.count > 0 ? deliveries.items->possible_aliases : record->recipients;
    struct rpc_step step = {.at_ms = record->start_ms,
                            .what = slice_of("addressed"),
                            .note = coded_make(steps->arena, CODED_STEP_ALIAS())};
    for (size_t i = 0; i < record->aliases.count; i++) {
        step.who = record->aliases.items[i].address;
        add_step(steps, step);
    }
    step.note = coded_make(steps->arena, CODED_STEP_NOT_RECORDED());
    for (size_t i = 0; i < unexplained.count; i++) {
        step.who = unexplained.items[i];
        add_step(steps, step);
    }
    if (record->outcomes.count == 0 && record->recipient_count > record->recipients.count) {
        char more[32];
        (void)snprintf(more, sizeof more, "%llu more",
                       (unsigned long long)(record->recipient_count - record->recipients.count));
        step.who = arena_copy(steps->arena, slice_of(more));
        add_step(steps, step);
    }
}

static bool tells_event(const union list_of_message_outcome *list,
                        const struct quarantine_event *event)
{
    const struct message_outcome *outcomes = list->items;
    for (size_t i = 0; i < list->count; i++) {
        if (outcomes[i].at_ms == event->at_ms &&
            slice_equal(outcomes[i].disposition, event->action) &&
            slice_equal(outcomes[i].response, event->text)) {
            return true;
        }
    }
    return false;
}

static bool confirms_action(const struct message_record *record,
                            const struct quarantine_event *event)
{
    const struct message_action *actions = record->actions.items;
    for (size_t i = 0; i < record->actions.count; i++) {
        if (actions[i].logged_ms == event->at_ms && slice_equal(actions[i].action, event->action)) {
            return true;
        }
    }
    return false;
}

static void add_quarantine_events(struct steps *steps)
{
    const struct message_record *record = &steps->row->record;
    for (size_t i = 0; i < record->quarantine_events.count; i++) {
        const struct quarantine_event *event = &record->quarantine_events.items[i];
        if (!confirms_action(record, event) && !tells_event(&steps->history, event) &&
            !tells_event(&steps->outcomes, event)) {
            add_step(steps, (struct rpc_step){.at_ms = event->at_ms,
                                              .what = event->action,
                                              .response = event->text});
        }
    }
}

/* Once it is logged, an action stands at the gateway's time, so that it comes before the delivery. */
static void add_actions(struct steps *steps)
{
    const struct rpc_record *row = steps->row;
    for (size_t i = 0; i < row->record.actions.count; i++) {
        const struct message_action *action = row->record.actions.items + i;
        const struct coded note = coded_make(
            steps->arena, action->casebook.size > 0
                              ? CODED_STEP_ACTED_IN_CASE(action->quarantine, action->casebook)
                              : CODED_STEP_ACTED(action->quarantine));
        add_step(steps, (struct rpc_step){.at_ms = action->logged_ms != 0 ? action->logged_ms
                                                                          : action->at_ms,
                                          .what = action->action,
                                          .by = slice_cut(action->by, RPC_ACTOR_SIZE_MAX),
                                          .note = note});
    }
    for (size_t i = row->moves.count; i-- > 0;) {
        const struct rpc_case_activity *move = &row->moves.items[i];
        add_step(steps, (struct rpc_step){.at_ms = move->at_ms,
                                          .what = slice_of("moved"),
                                          .by = move->by,
                                          .response = move->reason,
                                          .note = move->summary});
    }
}

/* A message may be rewritten weeks after it began, when it leaves a quarantine. */
static uint64_t time_of(const struct message_record *record,
                        const struct message_relation *relation)
{
    bool ended_it =
        slice_equal(relation->relation, slice_of(RELATION_KIND_REWRITTEN_AS)) &&
        slice_equal(record->overall.disposition, slice_of(message_disposition_name(MESSAGE_SPLIT)));
    return ended_it ? record->overall.at_ms : record->start_ms;
}

static void add_relations(struct steps *steps)
{
    const struct message_record *record = &steps->row->record;
    for (size_t i = 0; i < record->relations.count; i++) {
        const struct message_relation *relation = &record->relations.items[i];
        const uint64_t at_ms = time_of(record, relation);
        /* If only some recipients released it, the copy alone tells when. */
        if (!message_relation_is_to_copy(relation) || at_ms != record->start_ms ||
            !slice_is(relation->reason, MESSAGE_SPAM_RELEASE)) {
            add_step(steps, (struct rpc_step){.at_ms = at_ms,
                                              .what = relation->relation,
                                              .response = relation->reason,
                                              .mid = relation->mid,
                                              .serial = relation->serial});
        }
    }
}

/* ---- Large mailings ---- */

static enum message_disposition disposition_of(const struct message_outcome *outcome)
{
    enum message_disposition disposition = MESSAGE_PENDING;
    (void)message_disposition_parse(outcome->disposition, &disposition);
    return disposition;
}

/* A delay, a bounce, a rejection or a late delivery that is this recipient's own. */
static bool has_news(const struct message_record *record, const struct message_outcome *outcome)
{
    const enum message_disposition own = disposition_of(outcome);
    if (own == MESSAGE_PENDING || own == MESSAGE_FINISHED || own == MESSAGE_BOUNCED ||
        own == MESSAGE_REJECTED) {
        return outcome->response.size > 0 &&
               !slice_equal(outcome->response, record->overall.response);
    }
    return roster_outcome_is_late(record, outcome);
}

static bool has_past(const struct steps *steps, const struct message_outcome *outcome)
{
    bool has = false;
    for (size_t i = 0; !has && i < steps->history.count; i++) {
        has = steps->history.items[i].rid == outcome->rid &&
              slice_equal(steps->history.items[i].recipient, outcome->recipient);
    }
    return has;
}

/* Recipients with one result. The outcome has only what is true of them all. */
struct crowd {
    struct message_outcome outcome;
    size_t count;
};

static void join_crowd(struct crowd *crowd, const struct message_outcome *outcome)
{
    struct message_outcome *all = &crowd->outcome;
    if (crowd->count++ == 0) {
        *all = *outcome;
    } else if (all->at_ms != outcome->at_ms || !slice_equal(all->response, outcome->response) ||
               !slice_equal(all->host, outcome->host)) {
        *all =
            (struct message_outcome){.recipient = all->recipient, .disposition = all->disposition};
    }
}

/* Recipients with news keep their outcomes. Of the others there is one for each result, which counts them. */
static void summarise_outcomes(struct steps *steps)
{
    const struct message_record *record = &steps->row->record;
    struct crowd crowds[MESSAGE_DISPOSITION_COUNT] = {0};
    union list_of_message_outcome *kept = &steps->outcomes;
    const size_t most = (size_t)2 * MESSAGE_OUTCOMES_MAX;
    *kept = (union list_of_message_outcome){
        .items = arena_alloc(steps->arena, most + MESSAGE_DISPOSITION_COUNT, sizeof *kept->items)};
    for (size_t i = 0; i < record->outcomes.count; i++) {
        struct message_outcome one = record->outcomes.items[i];
        if (message_outcome_repeats_action(record, &one)) {
            continue;
        }
        one.at_ms = roster_outcome_is_dated(&one) ? one.at_ms : 0;
        if (kept->count < most && (has_news(record, &one) || has_past(steps, &one))) {
            kept->items[kept->count++] = one;
        } else {
            join_crowd(&crowds[disposition_of(&one)], &one);
        }
    }
    for (struct crowd *crowd = crowds; crowd < crowds + MESSAGE_DISPOSITION_COUNT; crowd++) {
        if (crowd->count > 1) {
            char who[MESSAGE_ADDRESS_SIZE_MAX + 32];
            (void)snprintf(who, sizeof who, "%.*s and %zu more",
                           SLICE_ARG(slice_cut(crowd->outcome.recipient, MESSAGE_ADDRESS_SIZE_MAX)),
                           crowd->count - 1);
            crowd->outcome.recipient = arena_copy(steps->arena, slice_of(who));
        }
        if (crowd->count > 0) {
            kept->items[kept->count++] = crowd->outcome;
        }
    }
}

/* The history has an earlier hold only for some of those who were held, so its step names nobody. */
static void summarise(struct steps *steps)
{
    const union list_of_message_outcome all = steps->row->history;
    union list_of_message_outcome *kept = &steps->history;
    *kept = (union list_of_message_outcome){
        .items = arena_alloc(steps->arena, all.count, sizeof *all.items)};
    for (size_t i = 0; i < all.count; i++) {
        if (has_news(&steps->row->record, &all.items[i])) {
            kept->items[kept->count++] = all.items[i];
        }
    }
    summarise_outcomes(steps);
    for (const struct message_outcome *one = all.items; one < all.items + all.count; one++) {
        const struct quarantine_event event = {
            .at_ms = one->at_ms, .action = one->disposition, .text = one->response};
        if (roster_outcome_is_dated(one) && !tells_event(kept, &event) &&
            !tells_event(&steps->outcomes, &event)) {
            kept->items[kept->count] = *one;
            kept->items[kept->count++].recipient = (struct slice){0};
        }
    }
}

union list_of_rpc_step message_steps(const struct rpc_record *row, struct arena *arena)
{
    const struct message_record *record = &row->record;
    const size_t most = 3 + record->aliases.count + record->recipients.count +
                        record->relations.count + 2 * record->outcomes.count +
                        record->quarantine_events.count + record->actions.count +
                        row->history.count + row->moves.count;
    struct steps steps = {.row = row,
                          .arena = arena,
                          .history = row->history,
                          .outcomes = record->outcomes,
                          .list.items = arena_alloc(arena, most, sizeof(struct rpc_step))};
    if (record->roster.size > 0) {
        summarise(&steps);
    }
    add_arrival(&steps);
    add_quarantine_events(&steps);
    add_actions(&steps);
    add_relations(&steps);
    add_recipients(&steps);
    for (size_t i = 0; i < steps.history.count; i++) {
        add_outcome(&steps, &steps.history.items[i], false);
    }
    for (size_t i = 0; i < steps.outcomes.count; i++) {
        add_outcome(&steps, &steps.outcomes.items[i], true);
    }
    if (record->outcomes.count == 0) { /* A record of 0.1.0, or nobody was to have it. */
        add_step(&steps,
                 (struct rpc_step){.at_ms = record->last_ms,
                                   .what = result_outcome_of(record, message_shown_result(record)),
                                   .response = record->response});
    }
    for (size_t i = 0; i < steps.list.count; i++) {
        steps.list.items[i].response = server_answer(steps.list.items[i].response, arena);
    }
    return steps.list;
}
