/*
 * Handlers of report.* and records.explain: each is worked out on a worker thread.
 *
 * SPDX-License-Identifier: Apache-2.0
 */

#include "base/clock.h"
#include "base/text.h"
#include "base/units.h"
#include "cases/case_view.h"
#include "catalogue/message_parts.h"
#include "catalogue/requests.h"
#include "catalogue/search_notes.h"
#include "handlers.h"
#include "node/call.h"
#include "node/daemon.h"
#include "notes/search_notes.h"
#include "protocol/answer_gaps.h"
#include "protocol/logged_fact.h"
#include "protocol/methods.h"
#include "protocol/note_list.h"
#include "protocol/observable_table.h"
#include "reports/affected_pages.h"
#include "reports/affected_people.h"
#include "reports/held_mail.h"
#include "reports/report.h"
#include "reports/report_read.h"
#include "reports/report_share.h"
#include "reports/report_subjects.h"
#include "reports/search_count.h"
#include "reports/search_offers.h"
#include "search/reads.h"
#include "search/search_classes.h"

/* A count that must read records gives up soon. */
#define COUNT_READING_MS 500

union view {
    struct rpc_count count;
    struct rpc_flow flow;
    struct rpc_top top;
    struct rpc_explanation explanation;
    struct rpc_affected affected;
    struct rpc_held held;
};

/* A report under way. */
struct job {
    struct read_job read; /* First. */
    struct report report;
    void (*run)(struct job *job);
    struct search_plan plan;
    struct report_steps steps;     /* Of a flow. */
    struct report_ranking ranking; /* Of a top list. */
    union view view;
    /* The view before the first run. */
    union view blank;
    struct rpc_freshness *freshness; /* In `view`. */
    /* The run has shown that the plan finds nothing. */
    bool is_empty;
    /* For struct search_answer. */
    uint64_t needs;
    /* Of report.affected. */
    struct kept_report *kept;
};

/* ---- Beginning and ending ---- */

static struct status run_job(struct read_job *read)
{
    struct job *job = (struct job *)read;
    job->report.end_at_ms = clock_monotonic_ms() + REPORT_MS_MAX;
    job->report.status = OK;
    job->report.archived_copies = 0;
    job->view = job->blank;
    if (job->kept != NULL && job->kept->answer != NULL) {
        job->view.affected = *(const struct rpc_affected *)job->kept->answer;
        job->view.affected.lists =
            affected_people_list(&job->report, &job->kept->tally, read->call->in);
        return job->report.status;
    }
    job->run(job);
    const bool is_affected = read->call->row == &rpc_methods[RPC_REPORT_AFFECTED];
    const bool is_flow = read->call->row == &rpc_methods[RPC_REPORT_FLOW];
    search_notes_add_to_report(
        &job->report, (struct search_answer){.plan = &job->plan,
                                             .ranked = job->ranking.key,
                                             .ranks_threats = job->ranking.by == REPORT_BY_THREATS,
                                             .is_empty = job->is_empty,
                                             .counts_by_class = is_flow,
                                             .follows_links = is_affected,
                                             .needs = job->needs,
                                             .freshness = job->freshness});
    if (job->ranking.key != NULL && job->freshness->recipients_cut) {
        job->view.top.exact = false;
    }
    return job->report.status;
}

static struct status on_done(struct read_job *read)
{
    struct job *job = (struct job *)read;
    rpc_freshness_merge(job->freshness, reads_freshness(read));
    if (job->ranking.key != NULL &&
        (job->freshness->reindexing || job->freshness->missing.until_ms != 0)) {
        report_share_withdraw(&job->view.top);
    }
    const struct status status = call_reply(read->call, &job->view);
    if (job->kept != NULL) {
        affected_pages_keep(read->call->daemon->pages, job->kept, &rpc_affected_codec,
                            &job->view.affected, job->view.affected.lists);
        job->kept = NULL;
    }
    return status;
}

static void release_job(struct read_job *read)
{
    affected_pages_destroy(((struct job *)read)->kept);
}

static struct job *create_job(struct call *call, void (*run)(struct job *job))
{
    static const struct read_kind kind = {
        .run = run_job, .done = on_done, .release = release_job, .may_reach = true};
    struct job *job = reads_create(call, &kind, sizeof *job);
    report_read_init(&job->report, &job->read);
    job->run = run;
    return job;
}

/* Let a thread work, unless `status` says that it cannot. */
static struct status start_job(struct job *job, struct status status)
{
    job->blank = job->view;
    return reads_begin(&job->read, status);
}

/* A top list without rows may still have messages, none of which has a value of its key. */
static bool finds_nothing(struct job *job)
{
    if (job->plan.terms.count == 0 || failed(job->report.status)) {
        return false;
    }
    const struct search_count found = search_count(&job->report, &job->plan, COUNT_READING_MS);
    return found.is_exact && found.count == 0;
}

static void note_copies(struct job *job)
{
    if (job->report.archived_copies > 0 && !failed(job->read.reach.status)) {
        const struct coded_draft *what = CODED_PART_WHICH_COPIES(job->report.archived_copies);
        note_list_add(&job->freshness->notes, &job->report.arena, CODED_PART_NOT_LOGGED(what));
    }
}

/* ---- report.count ---- */

static void run_count(struct job *job)
{
    const struct search_count found = search_count(&job->report, &job->plan, COUNT_READING_MS);
    job->view.count.count = found.is_exact ? found.count : UINT64_MAX;
    job->view.count.requests = found.is_exact ? found.requests : 0;
    job->view.count.uncounted = found.is_exact ? found.uncounted : 0;
    job->is_empty = job->view.count.count == 0;
    note_copies(job);
}

struct status handle_report_count(struct call *call, const struct rpc_search *in)
{
    struct job *job = create_job(call, run_count);
    job->freshness = &job->view.count.freshness;
    return start_job(job, search_plan_of(in, &job->report.arena, &job->plan));
}

/* ---- records.explain ---- */

static void run_explain(struct job *job)
{
    search_explain(&job->report, job->read.call->in, &job->view.explanation);
}

struct status handle_records_explain(struct call *call, const struct rpc_search *in)
{
    struct job *job = create_job(call, run_explain);
    job->freshness = &job->view.explanation.freshness;
    return start_job(job,
                     slice_equal(in->key, slice_of(SEARCH_KEY_QUERY))
                         ? search_plan_of(in, &job->report.arena, &job->plan)
                         : fail_as(STATUS_INVALID, CODED_REPORT_KEY_INVALID(SEARCH_KEY_QUERY)));
}

/* ---- report.affected and report.held ---- */

/* Add a term for any one of the case's observables. */
static struct status add_case(struct job *job, struct slice name)
{
    struct arena *arena = &job->report.arena;
    struct search_terms *terms = &job->plan.terms;
    struct case_view view;
    uint64_t id = 0;
    struct status status = case_parse_id(name, &id);
    status = failed(status) ? status : store_case(job->read.store, arena, id, &view);
    if (failed(status)) {
        return status;
    }
    const struct case_observable *items = view.observables.items;
    struct search_term term = {
        .choices =
            arena_alloc(arena, OBSERVABLE_KEYS_MAX * view.observables.count, sizeof *term.choices),
        .implies_reply_to = true};
    const uint64_t key_level = store_key_level(job->read.store);
    for (size_t i = 0; i < view.observables.count; i++) {
        const struct observable *one = &items[i].observable;
        term.count +=
            observable_choices(one->type, one->value, key_level, &term.choices[term.count]);
    }
    if (term.count == 0 || terms->count == SEARCH_TERMS_MAX) {
        return fail_as(STATUS_INVALID, term.count == 0 ? CODED_REPORT_CASE_UNSEARCHABLE()
                                                       : CODED_REPORT_CRITERIA_TOO_MANY());
    }
    terms->items[terms->count++] = term;
    return OK;
}

static struct status check_list(struct slice name)
{
    bool is_known = name.size == 0;
    for (unsigned list = 0; list < AFFECTED_LIST_COUNT; list++) {
        is_known =
            is_known || slice_equal(name, slice_of(affected_list_name((enum affected_list)list)));
    }
    return is_known ? OK : fail_as(STATUS_INVALID, CODED_REPORT_LIST_INVALID());
}

static void run_affected(struct job *job)
{
    struct rpc_affected *affected = &job->view.affected;
    affected_tally_release(&job->kept->tally);
    const bool lacks_links =
        affected_people(&job->report, &job->plan, job->read.call->in, &job->kept->tally, affected);
    job->needs = lacks_links ? LOGGED(LINKS) : 0;
    job->is_empty = !affected->limited && affected->messages + affected->requests == 0;
}

struct status handle_report_affected(struct call *call, const struct rpc_affected_query *in)
{
    struct job *job = create_job(call, run_affected);
    job->freshness = &job->view.affected.freshness;
    struct rpc_affected_query question = *in;
    question.list = question.after = (struct slice){0};
    job->kept = affected_pages_take(call->daemon->pages, &rpc_affected_query_codec, &question,
                                    in->list, in->after);
    struct status status = check_list(in->list);
    if (!failed(status)) {
        status = search_plan_of(&in->search, &job->report.arena, &job->plan);
    }
    if (!failed(status) && in->case_id.size > 0) {
        status = add_case(job, in->case_id);
    }
    return start_job(job, status);
}

static void run_held(struct job *job)
{
    /* Mail that no report counts can be held, too. But the notes are not about web requests. */
    job->plan.counted = (struct slice){0};
    held_mail(&job->report, &job->plan, &job->view.held);
    job->plan.counted = slice_of(RECORD_CLASS_MAIL);
}

struct status handle_report_held(struct call *call, const struct rpc_search *in)
{
    struct job *job = create_job(call, run_held);
    job->freshness = &job->view.held.freshness;
    return start_job(job, search_plan_of(in, &job->report.arena, &job->plan));
}

/* ---- report.flow and report.top ---- */

/* Narrow the plan of a search to the messages that a report counts. It borrows the texts. */
static struct status narrow_plan(struct job *job, struct period period, struct slice serial,
                                 struct slice direction)
{
    struct search_plan *plan = &job->plan;
    if (period.from_ms >= period.until_ms) {
        return fail_as(STATUS_INVALID, CODED_REPORT_PERIOD_REVERSED());
    }
    if (serial.size > 0 && plan->serial.size > 0 && !slice_equal(serial, plan->serial)) {
        return fail_as(STATUS_INVALID, CODED_REPORT_APPLIANCES_DIFFER());
    }
    if (serial.size > 0) {
        plan->serial = serial;
    }
    plan->period = period_both(plan->period, period);
    search_plan_count(plan, direction.size > 0 ? direction : slice_of(RECORD_CLASS_MAIL));
    search_plan_show_requests(plan); /* The direction decides. */
    if (search_plan_is_web(plan)) {
        search_classes_make_web(&plan->terms, &job->report.arena);
    }
    return OK;
}

static void run_flow(struct job *job)
{
    report_flow(&job->report, &job->plan, job->steps, &job->view.flow);
    const struct rpc_flow_step *steps = job->view.flow.steps.items;
    uint64_t count = 0;
    for (size_t i = 0; i < job->view.flow.steps.count; i++) {
        count += rpc_flow_step_total(&steps[i]);
    }
    job->is_empty = count == 0;
    note_copies(job);
}

/* The members, as the state has them now, in a list that has space for other appliances. */
static struct status list_appliances(struct job *job)
{
    struct arena *arena = &job->report.arena;
    union list_of_member members = {0};
    struct status status = store_members(job->read.store, arena, &members);
    const struct member *member = members.items;
    struct rpc_flow_appliance *rows = arena_alloc(arena, RPC_MEMBERS_MAX, sizeof *rows);
    size_t count = 0;
    for (size_t i = 0; i < members.count && !failed(status); i++) {
        if (member[i].standing != STANDING_REMOVED && count < RPC_MEMBERS_MAX) {
            rows[count++] =
                (struct rpc_flow_appliance){.serial = member[i].serial, .name = member[i].name};
        }
    }
    job->view.flow.appliances = (union list_of_rpc_flow_appliance){.items = rows, .count = count};
    return status;
}

static struct status plan_flow(struct job *job, const struct rpc_flow_query *asked)
{
    const bool is_daily = slice_equal(asked->step, slice_of(FLOW_INTERVAL_DAY));
    job->steps =
        (struct report_steps){{asked->from_ms, asked->until_ms}, is_daily ? DAY_MS : HOUR_MS};
    struct status status = search_plan_of(&asked->search, &job->report.arena, &job->plan);
    if (!failed(status)) {
        status = narrow_plan(job, job->steps.period, asked->serial, asked->direction);
    }
    if (failed(status)) {
        return status;
    }
    if (asked->until_ms - asked->from_ms > RPC_FLOW_STEPS_MAX * job->steps.step_ms) {
        return fail_as(STATUS_INVALID, CODED_REPORT_STEPS_TOO_MANY(RPC_FLOW_STEPS_MAX));
    }
    if (asked->step.size > 0 && !is_daily &&
        !slice_equal(asked->step, slice_of(FLOW_INTERVAL_HOUR))) {
        return fail_as(STATUS_INVALID, CODED_REPORT_STEP_INVALID());
    }
    return job->plan.serial.size == 0 ? list_appliances(job) : OK;
}

struct status handle_report_flow(struct call *call, const struct rpc_flow_query *in)
{
    struct job *job = create_job(call, run_flow);
    job->freshness = &job->view.flow.freshness;
    job->view.flow.searched = rpc_search_narrows(&in->search);
    return start_job(job, plan_flow(job, in));
}

static struct status read_order(const struct rpc_top_query *asked, enum report_order *out)
{
    if (asked->by.size == 0 || slice_equal(asked->by, slice_of(TOP_ORDER_MESSAGES))) {
        *out = REPORT_BY_MESSAGES;
    } else if (slice_equal(asked->by, slice_of(TOP_ORDER_THREATS))) {
        *out = REPORT_BY_THREATS;
    } else if (slice_equal(asked->by, slice_of(TOP_ORDER_BLOCKED)) &&
               slice_equal(asked->direction, slice_of(RECORD_DIRECTION_WEB))) {
        *out = REPORT_BY_BLOCKED;
    } else if (slice_equal(asked->by, slice_of(TOP_ORDER_BYTES)) &&
               slice_equal(asked->direction, slice_of(RECORD_DIRECTION_WEB))) {
        *out = REPORT_BY_BYTES;
    } else {
        return fail_as(STATUS_INVALID, CODED_REPORT_ORDER_INVALID());
    }
    return OK;
}

static struct status plan_top(struct job *job, const struct rpc_top_query *asked)
{
    job->ranking = (struct report_ranking){.key = key_row_find_ranked(asked->kind),
                                           .limit = (size_t)asked->limit};
    if (slice_equal(asked->kind, slice_of(SEARCH_KEY_ADDRESS))) {
        return fail_as(STATUS_INVALID, CODED_REPORT_ADDRESS_AMBIGUOUS());
    }
    if (job->ranking.key == NULL) {
        return key_row_find_in_text(asked->kind) != NULL
                   ? fail_as(STATUS_INVALID, CODED_REPORT_KEY_UNRANKED())
                   : search_key_refuse(asked->kind, KEY_PAIR_NAMES,
                                       "`muster report top --help` lists the keys.");
    }
    struct status status = read_order(asked, &job->ranking.by);
    if (!failed(status)) {
        status = search_plan_of(&asked->search, &job->report.arena, &job->plan);
    }
    if (failed(status)) {
        return status;
    }
    status = narrow_plan(job, (struct period){asked->from_ms, asked->until_ms}, asked->serial,
                         asked->direction);
    /* A list of results or classes has a row for them. */
    job->plan.hides_logins &= !job->ranking.key->is_outcome;
    return status;
}

/* A list ends where an answer is full. */
static void fit_top(struct rpc_top *top, struct arena *arena)
{
    const size_t names_size = 160; /* A row without its value and label, at most. */
    size_t left = (size_t)RPC_FRAME_SIZE_MAX / 16 * 15;
    size_t count = 0;
    for (; count < top->values.count && count < RPC_TOP_MAX; count++) {
        const struct rpc_top_value *row = &top->values.items[count];
        const size_t size = names_size + row->value.size + row->label.size;
        if (size > left) {
            break;
        }
        left -= size;
    }
    if (count < top->values.count) {
        top->values.count = count;
        note_list_add(&top->freshness.notes, arena, CODED_TOP_CUT(count));
    }
}

static void run_top(struct job *job)
{
    struct report_ranking asked = job->ranking;
    asked.limit += asked.limit == RPC_TOP_MAX; /* One more row tells whether the list is cut. */
    report_top(&job->report, &job->plan, asked, &job->view.top);
    fit_top(&job->view.top, &job->report.arena);
    report_share_add(&job->report, &job->plan, job->ranking.key, &job->view.top);
    note_copies(job);
    job->is_empty = job->view.top.values.count == 0 && finds_nothing(job);
}

static void run_subjects(struct job *job)
{
    report_subjects(&job->report, &job->plan, job->ranking, &job->view.top);
    job->is_empty = job->view.top.values.count == 0 && finds_nothing(job);
}

struct status handle_report_top(struct call *call, const struct rpc_top_query *in)
{
    const bool ranks_subjects =
        slice_is_caseless(in->kind, key_row_get(RECORD_KEY_WORD)->text_name) &&
        !slice_is(in->direction, RECORD_DIRECTION_WEB);
    struct job *job = create_job(call, ranks_subjects ? run_subjects : run_top);
    job->freshness = &job->view.top.freshness;
    job->view.top.searched = rpc_search_narrows(&in->search);
    return start_job(job, plan_top(job, in));
}
