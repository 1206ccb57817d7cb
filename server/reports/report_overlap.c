/*
 * Selecting what the cluster holds of the time before each class is complete.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "report_overlap.h"

#include "catalogue/opensearch.h"
#include "https/json_read.h"
#include "search/search_archive.h"
#include "search_select.h"

/* From so many on, it may be less work to look up only those that fit the search. */
#define FEW_MAX 1000U

/* Looking up more takes seconds, so their period is delegated if the archive has received them. */
#define QUICK_MAX 5000U

/* Documents that are read to find the ends of old messages. */
#define ENDS_MAX 5000U

struct held {
    struct archive_reach *reach;
    uint64_t count;
    /* Of all sequences, to notice a change. */
    uint64_t sum;
    uint64_t last_sequence;
    /* Of uint64_t: the first ARCHIVE_OVERLAP_MAX. */
    struct buffer sequences;
};

/* ---- In the cluster ---- */

static bool add_sequence(void *context, size_t word, uint64_t bit, uint64_t sequence)
{
    struct held *held = context;
    (void)word;
    (void)bit;
    held->sum += sequence;
    if (sequence > held->last_sequence) {
        held->last_sequence = sequence;
    }
    if (++held->count <= ARCHIVE_OVERLAP_MAX) {
        buffer_append(&held->sequences, &sequence, sizeof sequence);
    }
    return true;
}

/* As archive_query_class(). */
static void keep_class(struct selection *selection, uint64_t *set, enum retention_class class)
{
    const uint64_t *requests = report_requests(selection, set);
    const uint64_t *clean = report_class(selection, set, RECORD_DIRECTION_WEB " clean");
    const uint64_t *refused = report_class(selection, set, RECORD_DIRECTION_WEB " refused");
    const uint64_t *dropped = report_disposition(selection, set, MESSAGE_DROPPED);
    for (size_t i = 0; !failed(selection->status) && i < selection->word_count; i++) {
        const uint64_t allowed = (clean[i] | refused[i]) & ~dropped[i];
        const uint64_t classes[RETENTION_CLASS_COUNT] = {[RETENTION_MAIL] = ~requests[i],
                                                         [RETENTION_BLOCKED] =
                                                             requests[i] & ~allowed,
                                                         [RETENTION_WEB] = allowed};
        set[i] &= classes[class];
    }
}

/* Add the plan's messages of a class that start before a time. */
static void select_class(struct held *held, struct search_plan plan, enum retention_class class,
                         uint64_t before_ms)
{
    struct report report = {.store = held->reach->store, .end_at_ms = held->reach->end_at_ms};
    struct search_set set;
    if (plan.period.from_ms >= before_ms || period_is_empty(plan.period) ||
        failed(held->reach->status)) {
        return;
    }
    plan.period = period_before(plan.period, before_ms);
    if (class != RETENTION_MAIL) {
        plan.counted = slice_of(RECORD_DIRECTION_WEB);
    }
    search_select(&report, &plan, &set);
    if (selection_count(&set.selection, set.messages) > 0) {
        keep_class(&set.selection, set.messages, class);
        (void)selection_each(&set.selection, set.messages, held, add_sequence);
    }
    report_selection_end(&report, &set.selection);
    (void)archive_reach_note(held->reach, report.status);
}

static bool is_old_delegated(const struct archive_reach *reach, enum retention_class class)
{
    return reach->delegated[class].from_ms == 0 && reach->delegated[class].until_ms != 0;
}

/* Unless the reach `is_narrow`, even those that do not fit the plan: their documents might. */
static struct held select_old(struct archive_reach *reach, const struct search_plan *plan)
{
    struct held held = {.reach = reach};
    for (enum retention_class class = 0; class < RETENTION_CLASS_COUNT; class ++) {
        if (archive_scope_has(search_archive_scope(plan), class) &&
            !is_old_delegated(reach, class)) {
            select_class(&held, reach->is_narrow ? *plan : search_plan_all(plan->period, ""), class,
                         reach->class_from_ms[class]);
        }
    }
    return held;
}

/* Add the next records from `*at` on to the overlap, and move past them. */
static struct status add_step(const struct held *held, size_t *at)
{
    struct archive_overlap *overlap = &held->reach->overlap;
    struct record_view records[ARCHIVE_OVERLAP_STEP];
    struct codec_list list = {.items = records};
    struct arena arena = {0};
    struct status status = OK;
    uint64_t sequence = 0;
    for (; *at < held->sequences.size && list.count < ARCHIVE_OVERLAP_STEP && !failed(status);
         *at += sizeof sequence) {
        memcpy(&sequence, held->sequences.data + *at, sizeof sequence);
        const struct record_view *record = NULL;
        if (!archive_overlap_has(overlap, sequence)) {
            status = store_find_record(overlap->store, &arena, sequence, &record);
        }
        if (record != NULL) {
            records[list.count++] = *record;
        }
    }
    if (!failed(status)) {
        status = archive_overlap_add(overlap, &list);
    }
    arena_release(&arena);
    return status;
}

/* False if their period is delegated instead. The first step is then a sample, which the archive must match. */
static bool add_held(const struct held *held, enum archive_scope scope)
{
    struct archive_reach *reach = held->reach;
    for (size_t at = 0; at < held->sequences.size && !failed(reach->status);) {
        (void)archive_reach_note(reach, add_step(held, &at));
        const uint64_t mark = reach->shared->mark;
        if (held->count > ARCHIVE_OVERLAP_MAX ||
            (held->count > QUICK_MAX && held->last_sequence <= mark &&
             archive_overlap_awaited_own(&reach->overlap, (struct period){0}) <= mark)) {
            archive_reach_delegate_old(reach, scope);
            return false;
        }
    }
    return true;
}

/* ---- In the archive ---- */

static uint64_t count_documents(struct archive_reach *reach, json_t *query)
{
    json_t *answer = NULL;
    json_t *body = json_pack("{s:i,s:b,s:o}", "size", 0, "track_total_hits", 1, "query", query);
    (void)archive_reach_note(reach, archive_query_send(reach->link, body, &answer));
    const uint64_t count =
        json_number(json_object_get(json_object_get(answer, "hits"), "total"), "value", 0);
    json_decref(answer);
    return count;
}

/* Add what the cluster has of the newest documents of a query. False if there may be more. */
static bool add_documents(struct archive_reach *reach, json_t *query, size_t count_max)
{
    struct record_position after = {0};
    struct codec_list hits = {.count = ARCHIVE_OVERLAP_STEP};
    query = archive_reach_query(reach, query);
    for (size_t count = 0;
         count < count_max && hits.count == ARCHIVE_OVERLAP_STEP && !failed(reach->status);
         count += ARCHIVE_OVERLAP_STEP) {
        struct arena arena = {0};
        (void)archive_reach_note(reach, archive_query_find(reach->link, json_incref(query), after,
                                                           ARCHIVE_OVERLAP_STEP, &arena, &hits));
        if (hits.count > 0) {
            after = ((const struct archive_hit *)hits.items)[hits.count - 1].position;
            (void)archive_reach_note(reach, archive_overlap_add_hits(&reach->overlap, &hits));
        }
        arena_release(&arena);
    }
    json_decref(query);
    return hits.count < ARCHIVE_OVERLAP_STEP;
}

/* ---- Both ---- */

static void add_old(struct archive_reach *reach, const struct search_plan *plan)
{
    reach->is_narrow = false;
    struct held held = select_old(reach, plan);
    if (held.count > FEW_MAX && !failed(reach->status)) {
        const uint64_t count =
            count_documents(reach, archive_reach_query(reach, search_archive_query(plan)));
        reach->is_narrow = count < held.count && count <= QUICK_MAX / 2;
    }
    if (reach->is_narrow) {
        buffer_release(&held.sequences);
        held = select_old(reach, plan);
    }
    const bool is_added = add_held(&held, search_archive_scope(plan));
    reach->held_sum = is_added ? held.sum : 0;
    buffer_release(&held.sequences);
    if (reach->is_narrow && is_added) {
        (void)add_documents(reach, search_archive_query(plan), SIZE_MAX);
    }
}

/* Requests of the class that is kept longer are too many to name, so the archive leaves them out by their class.
 * If it has fewer of them than the cluster, some may pass for the other class. */
static void add_kept_longer(struct archive_reach *reach, struct period period)
{
    const uint64_t *from_ms = reach->class_from_ms;
    const uint64_t before_ms = reach->complete_from_ms[ARCHIVE_WEB];
    const enum retention_class class =
        from_ms[RETENTION_WEB] < before_ms ? RETENTION_WEB : RETENTION_BLOCKED;
    struct held held = {.reach = reach};
    period = period_before(period_from(period, from_ms[class]), before_ms);
    if (period.from_ms == reach->compared.from_ms && period.until_ms == reach->compared.until_ms) {
        return;
    }
    reach->compared = period;
    select_class(&held, search_plan_all(period, ""), class, before_ms);
    if (held.count > 0 && !failed(reach->status)) {
        json_t *clauses = json_pack("[o,o]", archive_query_class(class),
                                    archive_query_period(period.from_ms, period_last_ms(period)));
        if (count_documents(reach, archive_query_all(clauses)) < held.count) {
            (void)add_held(&held, ARCHIVE_WEB);
        }
    }
    buffer_release(&held.sequences);
}

/* No key tells the end of a message whose start the cluster has deleted, so the documents must. */
static void add_ends(struct archive_reach *reach, const struct search_plan *plan)
{
    const uint64_t from_ms = reach->class_from_ms[RETENTION_MAIL];
    if (plan->period.from_ms < from_ms && period_has(plan->period, from_ms)) {
        json_t *clauses = json_pack("[o,o,o,{s:{s:{s:I,s:s}}}]", search_archive_query(plan),
                                    archive_query_not(archive_query_period(from_ms, 0)),
                                    archive_query_class(RETENTION_MAIL), "range", "event.end",
                                    "gte", (json_int_t)from_ms, "format", "epoch_millis");
        if (!add_documents(reach, archive_query_all(clauses), ENDS_MAX)) {
            archive_reach_note_outdated(reach, period_before(plan->period, from_ms),
                                        CODE_OPENSEARCH_OVERLAP);
        }
    }
}

void report_overlap_find(struct report *report, const struct search_plan *plan)
{
    const enum archive_scope scope = search_archive_scope(plan);
    if (scope != ARCHIVE_MAIL) {
        add_kept_longer(report->reach, plan->period);
    }
    add_old(report->reach, plan);
    if (scope != ARCHIVE_WEB) {
        add_ends(report->reach, plan);
    }
    archive_reach_await(report->reach, scope, plan->period);
}

void report_overlap_check(struct report *report, const struct search_plan *plan)
{
    struct archive_reach *reach = report->reach;
    struct held held = select_old(reach, plan);
    if (held.sum != reach->held_sum) {
        reach->has_moved = reach->has_overlap_moved = true;
    }
    buffer_release(&held.sequences);
}
