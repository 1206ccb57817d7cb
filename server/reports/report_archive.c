/*
 * Aggregations for counts, the flow of mail and top lists, and reading their buckets.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "report_archive.h"

#include <stdio.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/number.h"
#include "base/text.h"
#include "base/units.h"
#include "https/json_read.h"
#include "protocol/delivery.h"
#include "protocol/report_keys.h"
#include "report_overlap.h"
#include "search/message_copies.h"
#include "search/search_archive.h"
#include "search_select.h"

#define TEXT_SIZE 64

/* Of the documents that must be read to be counted: so many in one request, and in all. */
#define READ_COUNT 500
#define READ_COUNT_MAX 20000

/* Reading may take so many times as long as in the cluster. */
#define READ_SLOWNESS 4

/* For the doubtful documents of a case. */
#define TOTALS_READING_MS 2000

/* Values that each shard ranks. If the rest could matter, OpenSearch says so. */
#define SHARD_VALUES 5000

/* ---- Asking ---- */

/* The cut, if the archive is to count what lies before it; otherwise 0. */
static uint64_t begin(struct report *report, const struct search_plan *plan)
{
    const enum archive_scope scope = search_archive_scope(plan);
    const struct record_query window = search_plan_query(plan, NULL);
    const uint64_t cut_ms = archive_reach_cut_ms(report->reach, scope);
    archive_reach_cover(report->reach, scope, window.since_ms, window.until_ms);
    if (failed(report->status) || window.since_ms >= cut_ms) {
        return 0;
    }
    const uint64_t began_ms = clock_monotonic_ms();
    const struct archive_link *link = archive_reach_link(report->reach);
    report->status = archive_reach_check(report->reach);
    if (link != NULL) {
        search_archive_note_unkeyed(report->reach, plan, NULL);
        report_overlap_find(report, plan);
    }
    report_exclude_archive_time(report, began_ms);
    return link != NULL && !failed(report->reach->status) ? cut_ms : 0;
}

static uint64_t end(const struct report *report, uint64_t cut_ms)
{
    return failed(report->reach->status) ? 0 : cut_ms;
}

static struct search_plan plan_before(const struct search_plan *plan, uint64_t cut_ms)
{
    struct search_plan before = *plan;
    before.period = period_before(plan->period, cut_ms);
    return before;
}

/* The answer, for json_decref(); NULL if the archive has failed. Without an index, it has no
 * aggregations, and all numbers read as 0. */
static json_t *aggregate(struct report *report, json_t *query, json_t *aggregations)
{
    json_t *answer = NULL;
    json_t *body = json_pack("{s:i,s:b,s:o,s:o}", "size", 0, "track_total_hits", 1, "query",
                             archive_reach_query(report->reach, query), "aggs", aggregations);
    struct archive_link *link = failed(report->status) ? NULL : archive_reach_link(report->reach);
    if (link == NULL) {
        json_decref(body);
    } else {
        const uint64_t began_ms = clock_monotonic_ms();
        (void)archive_reach_note(report->reach, archive_query_send(link, body, &answer));
        report_exclude_archive_time(report, began_ms);
    }
    return answer;
}

static const json_t *results_of(const json_t *answer)
{
    return json_object_get(answer, "aggregations");
}

static json_t *filter(json_t *query)
{
    return json_pack("{s:o}", "filter", query);
}

static json_t *both(json_t *one, json_t *other)
{
    return archive_query_all(json_pack("[o,o]", one, other));
}

static json_t *class_key(const char *class)
{
    return archive_query_key(RECORD_KEY_CLASS, slice_of(class));
}

static json_t *uncounted_mail(void)
{
    return json_pack("{s:{s:[o,o]}}", "bool", "must_not", class_key(RECORD_CLASS_MAIL),
                     class_key(RECORD_DIRECTION_WEB));
}

/* Aggregations for the parts of a bucket that struct search_count names. */
static json_t *parts_among(void)
{
    return json_pack("{s:o,s:o}", "requests", filter(class_key(RECORD_DIRECTION_WEB)), "uncounted",
                     filter(uncounted_mail()));
}

static uint64_t count_in(const json_t *parent, const char *name)
{
    return json_number(json_object_get(parent, name), "doc_count", 0);
}

static const json_t *buckets_in(const json_t *parent, const char *name)
{
    return json_object_get(json_object_get(parent, name), "buckets");
}

/* `which` is "min" or "max". */
static json_t *extreme_time(const char *which)
{
    return json_pack("{s:{s:s}}", which, "field", "@timestamp");
}

static uint64_t time_in(const json_t *parent, const char *name)
{
    const double at_ms = json_number_value(json_object_get(json_object_get(parent, name), "value"));
    return at_ms > 0 && at_ms <= (double)RECORD_TIME_MAX_MS ? (uint64_t)at_ms : 0;
}

/* Buckets of `step_ms`, of which one begins at `from_ms`; only those with messages. */
static json_t *histogram(uint64_t from_ms, uint64_t step_ms)
{
    char interval[TEXT_SIZE];
    char offset[TEXT_SIZE];
    (void)snprintf(interval, sizeof interval, "%llums", (unsigned long long)step_ms);
    (void)snprintf(offset, sizeof offset, "+%llums", (unsigned long long)(from_ms % step_ms));
    return json_pack("{s:s,s:s,s:s,s:i}", "field", "@timestamp", "fixed_interval", interval,
                     "offset", offset, "min_doc_count", 1);
}

/* ---- Documents that their keys do not decide ---- */

struct doubts {
    const struct search_plan *plan;
    /* Monotonic. One request is made in any case. */
    uint64_t end_at_ms;
    /* For each that matches the plan, or for all if it has `tallied`. False when memory runs out. */
    bool (*visit)(void *context, const struct archive_hit *hit,
                  const struct message_record *message);
    void *context;
};

static struct status visit_doubtful(const struct report *report, const struct doubts *doubts,
                                    const struct archive_hit *hit, struct arena *arena)
{
    const struct search_plan *plan = doubts->plan;
    struct message_story story;
    bool is_repeated = false;
    struct status status = archive_hit_story(hit, arena, &story);
    if (failed(status) ||
        (plan->tallied == NULL && !search_terms_match(&plan->terms, &story.whole))) {
        return status;
    }
    if (plan->counted.size > 0 && plan->tallied == NULL &&
        !search_results_count(&plan->terms, &story.whole)) {
        return OK;
    }
    status = message_copies_repeat(report->store, report->reach, plan, &story, &is_repeated);
    if (!failed(status) && !is_repeated && !doubts->visit(doubts->context, hit, &story.whole)) {
        return fail(STATUS_NO_MEMORY, "read documents");
    }
    return status;
}

/* Read the plan's documents that fit `among`, which is taken over. False if there are too many, the time runs out, or
 * the archive fails. */
static bool read_among(struct report *report, struct doubts doubts, json_t *among)
{
    const uint64_t began_ms = clock_monotonic_ms();
    struct record_position after = {0};
    struct codec_list found = {.count = READ_COUNT};
    struct status status = OK;
    for (size_t read = 0; !failed(status) && found.count == READ_COUNT && read <= READ_COUNT_MAX &&
                          (read == 0 || clock_monotonic_ms() < doubts.end_at_ms);
         read += READ_COUNT) {
        struct arena arena = {0};
        json_t *query = both(search_archive_query(doubts.plan), json_incref(among));
        status = archive_query_find(report->reach->link, archive_reach_query(report->reach, query),
                                    after, READ_COUNT, &arena, &found);
        const struct archive_hit *hits = found.items;
        for (size_t i = 0; i < found.count && !failed(status); i++) {
            status = visit_doubtful(report, &doubts, &hits[i], &arena);
            after = hits[i].position;
        }
        arena_release(&arena);
    }
    json_decref(among);
    report_exclude_archive_time(report, began_ms);
    return status.code != STATUS_TIMEOUT && archive_reach_note(report->reach, status) &&
           found.count < READ_COUNT;
}

static bool read_doubtful(struct report *report, struct doubts doubts)
{
    return read_among(report, doubts, search_archive_doubts(doubts.plan));
}

static bool add_id(void *ids, const struct archive_hit *hit, const struct message_record *message)
{
    (void)message;
    return json_array_append_new(ids, json_stringn(hit->id.data, hit->id.size)) == 0;
}

/* The documents of a query, and those with these ids. */
static json_t *or_ids(json_t *query, json_t *ids)
{
    return archive_query_any(json_pack("[o,{s:{s:o}}]", query, "ids", "values", ids));
}

struct kept_ids {
    const struct search_plan *plan;
    struct message_filter filter;
    json_t *ids;
};

static bool add_kept_id(void *context, const struct archive_hit *hit,
                        const struct message_record *message)
{
    const struct kept_ids *kept = context;
    if (kept->filter.keeps != NULL &&
        !kept->filter.keeps(kept->filter.context, kept->plan, message)) {
        return true;
    }
    return add_id(kept->ids, hit, message);
}

/* The documents of `query`, but of the `doubtful` only those that match the plan and are kept. Takes over both. If they
 * cannot be told, the report or the archive fails. */
static json_t *decide_doubtful(struct report *report, const struct search_plan *plan, json_t *query,
                               json_t *doubtful, struct message_filter keeping)
{
    struct kept_ids kept = {plan, keeping, json_array()};
    const struct doubts doubts = {plan, clock_monotonic_ms() + REPORT_MS_MAX, add_kept_id, &kept};
    if (!failed(report->status) && !failed(report->reach->status) &&
        !read_among(report, doubts, json_incref(doubtful)) && !failed(report->reach->status)) {
        report->status = search_select_refuse();
    }
    return or_ids(both(query, archive_query_not(doubtful)), kept.ids);
}

/* A query for exactly the plan's messages. `tally` may be NULL unless the plan has `tallied`. */
static json_t *select_exactly(struct report *report, const struct search_plan *plan,
                              struct row_tally *tally)
{
    if (plan->terms.count == 0) {
        return search_archive_query(plan);
    }
    return decide_doubtful(report, plan, search_archive_query(plan), search_archive_doubts(plan),
                           plan->tallied != NULL ? row_tally_filter(tally)
                                                 : (struct message_filter){0});
}

/* ---- Searches ---- */

struct counting {
    const struct search_terms *terms;
    struct search_count *count;
};

static bool add_to_count(void *context, const struct archive_hit *hit,
                         const struct message_record *message)
{
    const struct counting *counting = context;
    struct search_count *count = counting->count;
    (void)hit;
    count->count++;
    count->requests += record_form_of(message)->kind == RECORD_WEB;
    count->uncounted +=
        !record_is_counted(message) || !search_results_count(counting->terms, message);
    return true;
}

static uint64_t count_sure(const json_t *answer, const char *part)
{
    const uint64_t all = count_in(results_of(answer), part);
    return all - number_min(count_in(json_object_get(results_of(answer), "doubtful"), part), all);
}

uint64_t report_archive_count(struct report *report, const struct search_plan *whole,
                              uint64_t reading_ms, struct search_count *out)
{
    const uint64_t cut_ms = begin(report, whole);
    if (cut_ms == 0) {
        return 0;
    }
    const struct search_plan before = plan_before(whole, cut_ms);
    const struct search_plan *plan = &before;
    json_t *answer =
        aggregate(report, search_archive_query(plan),
                  json_pack("{s:o,s:o,s:{s:o,s:o}}", "uncounted", filter(uncounted_mail()),
                            "requests", filter(class_key(RECORD_DIRECTION_WEB)), "doubtful",
                            "filter", search_archive_doubts(plan), "aggs", parts_among()));
    const uint64_t doubtful = count_in(results_of(answer), "doubtful");
    const uint64_t total =
        json_number(json_object_get(json_object_get(answer, "hits"), "total"), "value", 0);
    out->count = total > doubtful ? total - doubtful : 0;
    out->requests = number_min(count_sure(answer, "requests"), out->count);
    out->uncounted = number_min(count_sure(answer, "uncounted"), out->count - out->requests);
    json_decref(answer);
    const uint64_t end_at_ms =
        doubtful > READ_COUNT_MAX ? 0 : clock_monotonic_ms() + READ_SLOWNESS * reading_ms;
    struct counting counting = {&plan->terms, out};
    out->is_exact =
        doubtful == 0 ||
        read_doubtful(report, (struct doubts){plan, end_at_ms, add_to_count, &counting});
    return end(report, cut_ms);
}

/* ---- The flow ---- */

static json_t *of_class(const char *class)
{
    return archive_query_term("muster.class", slice_of(class));
}

static json_t *of_disposition(enum message_disposition disposition)
{
    return archive_query_key(RECORD_KEY_DISPOSITION,
                             slice_of(message_disposition_name(disposition)));
}

static json_t *without_delivery(json_t *query, const char *term)
{
    return both(query, archive_query_not(archive_query_key(RECORD_KEY_DELIVERY, slice_of(term))));
}

/* A query for the delivered threats, disarmed or not, as search_select_delivered() decides them. */
static json_t *select_delivered(struct report *report, const struct search_plan *plan,
                                struct message_filter keeping)
{
    json_t *delivered = both(of_class("threat"), of_disposition(MESSAGE_DELIVERED));
    if (keeping.keeps == NULL) {
        return delivered;
    }
    json_t *partial = both(json_incref(delivered), of_disposition(MESSAGE_PARTIAL));
    return decide_doubtful(report, plan, delivered, partial, keeping);
}

/* Earlier releases have archived generated mail and stopped mail as clean. */
static json_t *class_filters(void)
{
    static const char *const classes[] = {"unclear", "graymail", "spam", "refused", "threat"};
    json_t *ended = archive_query_any(
        json_pack("[o,o]", of_disposition(MESSAGE_DROPPED), of_disposition(MESSAGE_QUARANTINED)));
    json_t *older = both(both(of_class("clean"), class_key(RECORD_CLASS_MAIL)),
                         both(ended, archive_query_not(of_disposition(MESSAGE_PARTIAL))));
    json_t *stopped = archive_query_any(json_pack("[o,o]", of_class(RECORD_CLASS_STOPPED), older));
    json_t *clean = both(of_class("clean"), archive_query_not(json_incref(stopped)));
    json_t *all = json_pack(
        "{s:o,s:o,s:o}", "stopped", filter(stopped), "clean",
        filter(without_delivery(clean, DELIVERY_TERM_GENERATED)), "generated",
        filter(archive_query_key(RECORD_KEY_DELIVERY, slice_of(DELIVERY_TERM_GENERATED))));
    for (size_t i = 0; all != NULL && i < COUNT(classes); i++) {
        json_t *one = filter(without_delivery(of_class(classes[i]), DELIVERY_TERM_GENERATED));
        if (json_object_set_new(all, classes[i], one) != 0) {
            json_decref(all);
            all = NULL;
        }
    }
    return all;
}

static json_t *flow_aggregations(struct slice direction, uint64_t from_ms, uint64_t step_ms,
                                 json_t *delivered)
{
    char passed[ARCHIVE_FIELD_SIZE];
    archive_document_key_field(RECORD_KEY_SERIAL, passed);
    json_t *harmful = without_delivery(json_incref(delivered), DELIVERY_TERM_DISARMED);
    json_t *classes =
        json_pack("{s:o,s:o}", "delivered", filter(delivered), "harmful", filter(harmful));
    if (json_object_update_new(classes, class_filters()) != 0) {
        json_decref(classes);
        classes = NULL;
    }
    json_t *inner = json_pack("{s:{s:o,s:o},s:{s:{s:s,s:i,s:{s:s}}}}", "steps", "date_histogram",
                              histogram(from_ms, step_ms), "aggs", classes, "serials", "terms",
                              "field", passed, "size", REPORT_SERIALS_MAX, "order", "_key", "asc");
    json_t *unknown = json_pack("{s:{s:[o,o,o]}}", "bool", "must_not", class_key("incoming"),
                                class_key("outgoing"), class_key(RECORD_DIRECTION_WEB));
    json_t *scope = slice_is(direction, RECORD_CLASS_MAIL)
                        ? json_pack("{s:{}}", "match_all")
                        : archive_query_key(RECORD_KEY_CLASS, direction);
    return json_pack("{s:{s:o,s:o},s:o}", "scope", "filter", scope, "aggs", inner, "unknown",
                     filter(without_delivery(unknown, DELIVERY_TERM_GENERATED)));
}

static void read_steps(const json_t *buckets, uint64_t step_ms, struct rpc_flow *out)
{
    struct rpc_flow_step *steps = out->steps.items;
    for (size_t i = 0; i < json_array_size(buckets); i++) {
        const json_t *bucket = json_array_get(buckets, i);
        const uint64_t index = (json_number(bucket, "key", UINT64_MAX) - steps[0].at_ms) / step_ms;
        if (index < out->steps.count) {
            steps[index].clean = count_in(bucket, "clean");
            steps[index].unclear = count_in(bucket, "unclear");
            steps[index].graymail = count_in(bucket, "graymail");
            steps[index].spam = count_in(bucket, "spam");
            steps[index].stopped = count_in(bucket, "stopped");
            steps[index].generated = count_in(bucket, "generated");
            steps[index].refused = count_in(bucket, "refused") + steps[index].stopped;
            steps[index].threat = count_in(bucket, "threat");
            steps[index].threat_delivered = count_in(bucket, "harmful");
            steps[index].threat_disarmed =
                count_in(bucket, "delivered") - steps[index].threat_delivered;
        }
    }
}

static void read_appliances(const json_t *scope, struct arena *arena, struct rpc_flow *out)
{
    const json_t *buckets = buckets_in(scope, "serials");
    struct rpc_flow_appliance *rows = out->appliances.items;
    uint64_t left = json_number(scope, "doc_count", 0);
    for (size_t i = 0; i < json_array_size(buckets); i++) {
        const json_t *bucket = json_array_get(buckets, i);
        const struct slice serial =
            arena_copy(arena, slice_cut(json_text(bucket, "key"), RECORD_SERIAL_SIZE_MAX));
        const uint64_t messages = json_number(bucket, "doc_count", 0);
        size_t row = 0;
        while (row < out->appliances.count && !slice_equal(rows[row].serial, serial)) {
            row++;
        }
        if (row < RPC_MEMBERS_MAX) {
            out->appliances.count += row == out->appliances.count;
            rows[row].serial = serial;
            rows[row].messages = messages;
            left -= messages < left ? messages : left;
        }
    }
    out->other_appliances = left;
}

uint64_t report_archive_flow(struct report *report, const struct search_plan *plan,
                             struct slice direction, uint64_t step_ms, struct rpc_flow *out)
{
    const uint64_t cut_ms = begin(report, plan);
    if (cut_ms == 0) {
        return 0;
    }
    const struct search_plan before = plan_before(plan, cut_ms);
    const uint64_t from_ms = out->steps.items->at_ms;
    json_t *oldest =
        aggregate(report, archive_query_key(RECORD_KEY_CLASS, plan->counted),
                  json_pack("{s:o,s:{s:o,s:{s:o}}}", "first", extreme_time("min"), "clean",
                            "filter", class_key("clean"), "aggs", "first", extreme_time("min")));
    json_t *delivered = select_delivered(report, &before, search_select_delivery_filter(plan));
    json_t *messages = select_exactly(report, &before, NULL);
    json_t *answer =
        aggregate(report, messages, flow_aggregations(direction, from_ms, step_ms, delivered));
    const json_t *found = json_object_get(results_of(answer), "scope");
    if (answer != NULL) {
        read_steps(buckets_in(found, "steps"), step_ms, out);
        out->unknown_direction = count_in(results_of(answer), "unknown");
        out->oldest_ms = time_in(results_of(oldest), "first");
        out->begins_ms = time_in(json_object_get(results_of(oldest), "clean"), "first");
    }
    if (answer != NULL && plan->serial.size == 0) {
        read_appliances(found, &report->arena, out);
    }
    json_decref(oldest);
    json_decref(answer);
    return end(report, cut_ms);
}

/* ---- People: the clauses for the sets of ranked_people.c ---- */

static json_t *with_rejected_address(void)
{
    return both(of_disposition(MESSAGE_REJECTED),
                archive_query_key(RECORD_KEY_REASON, slice_of(REPORT_REASON_OF_ADDRESS)));
}

static json_t *with_only_rejected_addresses(void)
{
    struct slice reasons[SEARCH_RESULT_VALUES_MAX];
    const size_t count = search_results_values(RECORD_KEY_REASON, reasons);
    json_t *others = json_array();
    for (size_t i = 0; i < count; i++) {
        if (!slice_is(reasons[i], REPORT_REASON_OF_ADDRESS)) {
            others = archive_query_add(others, archive_query_key(RECORD_KEY_REASON, reasons[i]));
        }
    }
    return both(both(with_rejected_address(), class_key("refused")),
                archive_query_not(archive_query_any(others)));
}

/* Originals are always read, so their keys for rejected addresses are not used. */
static json_t *with_rejected_keys(void)
{
    return both(archive_query_key(REPORT_KEY_KIND, slice_of(REPORT_KEY_REJECTED_KNOWN)),
                archive_query_not(of_disposition(MESSAGE_SPLIT)));
}

/* The documents that a row counts by their keys. */
static json_t *of_row(const struct archive_ranking *ranking, struct slice value)
{
    json_t *keyed = archive_query_key(ranking->asked.key->kind, value);
    if (!ranking->people->omits_rejected) {
        return keyed;
    }
    const struct slice rejected = report_key_of_rejected(value, &ranking->report->arena);
    return both(keyed, archive_query_not(both(with_rejected_keys(),
                                              archive_query_key(REPORT_KEY_KIND, rejected))));
}

struct uncounting {
    const struct ranked_people *people;
    struct rpc_top *top;
};

/* Take the message out of the rows that of_row() has counted it for, although it does not count for them. */
static bool uncount(void *context, const struct archive_hit *hit,
                    const struct message_record *message)
{
    const struct uncounting *uncounting = context;
    struct rpc_top_value *rows = uncounting->top->values.items;
    struct arena arena = {0};
    struct record_key_list keys;
    (void)hit;
    record_keys(message, &arena, &keys);
    for (size_t i = 0; i < uncounting->top->values.count; i++) {
        bool has_key = false;
        for (size_t k = 0; !has_key && k < keys.count; k++) {
            has_key = keys.items[k].kind == RECORD_KEY_RECIPIENT &&
                      slice_equal(keys.items[k].value, rows[i].value);
        }
        if (has_key && rows[i].messages > 0 &&
            !ranked_people_count(uncounting->people, message, rows[i].value)) {
            rows[i].messages--;
            rows[i].threats -= record_is_threat(message) && rows[i].threats > 0;
        }
    }
    arena_release(&arena);
    return true;
}

/* Read the documents of `query`, which is taken over, whose keys do not tell for whom they count. */
static void read_people(struct archive_ranking *ranking, json_t *query, struct rpc_top *out)
{
    json_t *unread = json_pack("[o]", of_disposition(MESSAGE_SPLIT));
    if (ranking->people->omits_rejected) {
        unread = archive_query_add(
            unread, both(with_rejected_address(), archive_query_not(with_rejected_keys())));
    }
    struct uncounting uncounting = {ranking->people, out};
    const struct doubts doubts = {ranking->plan, clock_monotonic_ms() + REPORT_MS_MAX, uncount,
                                  &uncounting};
    ranking->people->is_partial |=
        !read_among(ranking->report, doubts, both(query, archive_query_any(unread)));
}

/* ---- Top lists ---- */

static json_t *sum_of_bytes(void)
{
    return json_pack("{s:{s:s}}", "sum", "field", ARCHIVE_FIELD_WEB_BYTES);
}

/* OpenSearch gives a sum as a real number, which is exact below 2^53. */
static uint64_t bytes_in(const json_t *bucket)
{
    const double sum =
        json_number_value(json_object_get(json_object_get(bucket, "bytes"), "value"));
    return sum > 0 && sum < (double)INT64_MAX ? (uint64_t)sum : 0;
}

static uint64_t rank_in(const json_t *bucket, enum report_order by)
{
    return by == REPORT_BY_BYTES ? bytes_in(bucket) : json_number(bucket, "doc_count", 0);
}

static json_t *ranking_aggregation(const struct report_ranking *asked, size_t count_max)
{
    char field[ARCHIVE_FIELD_SIZE];
    archive_document_key_field(asked->key->kind, field);
    const bool is_all = asked->key->ranked == NULL;
    const bool sums = asked->by == REPORT_BY_BYTES;
    return json_pack(
        "{s:{s:{s:s,s:i,s:i,s:o,s:o*},s:o*}}", "values", "terms", "field", field, "size",
        (int)count_max, "shard_size", SHARD_VALUES, is_all ? "exclude" : "include",
        is_all ? json_pack("[s]", RECORD_KEY_OVERFLOW) : json_string(asked->key->ranked), "order",
        sums ? json_pack("{s:s}", "bytes", "desc") : NULL, "aggs",
        sums ? json_pack("{s:o}", "bytes", sum_of_bytes()) : NULL);
}

struct ranked_values report_archive_rank(struct archive_ranking *ranking, size_t count_max)
{
    struct arena *arena = &ranking->report->arena;
    json_t *query = json_incref(ranking->query);
    if (ranking->asked.by == REPORT_BY_THREATS) {
        query = both(query, of_class("threat"));
    } else if (ranking->asked.by == REPORT_BY_BLOCKED) {
        query = both(query, of_disposition(MESSAGE_DROPPED));
    }
    json_t *answer =
        aggregate(ranking->report, query, ranking_aggregation(&ranking->asked, count_max));
    const json_t *values = json_object_get(results_of(answer), "values");
    const json_t *buckets = json_object_get(values, "buckets");
    /* The error is given as -1 if it is unknown, as it is for sums of which a shard has left some out. */
    const uint64_t error =
        json_number(values, "doc_count_error_upper_bound", values == NULL ? 0 : RECORD_NUMBER_MAX);
    const size_t count = number_min(json_array_size(buckets), count_max);
    struct ranked_values out = {
        .items = arena_alloc(arena, count, sizeof *out.items), .error = error, .bound = error};
    for (; out.count < count; out.count++) {
        const json_t *bucket = json_array_get(buckets, out.count);
        const struct slice value =
            arena_copy(arena, slice_cut(json_text(bucket, "key"), RECORD_KEY_SIZE_MAX));
        out.items[out.count] =
            (struct top_value){.value = value, .count = rank_in(bucket, ranking->asked.by)};
    }
    out.bound += rank_in(json_array_get(buckets, count_max - 1), ranking->asked.by);
    json_decref(answer);
    ranking->cut_ms = end(ranking->report, ranking->cut_ms);
    return out;
}

static json_t *column_aggregations(struct report_ranking asked, json_t *delivered)
{
    json_t *columns = json_pack(
        "{s:o,s:o,s:o,s:o,s:o*}", "threats", filter(of_class("threat")), "delivered",
        filter(without_delivery(delivered, DELIVERY_TERM_DISARMED)), "blocked",
        filter(both(class_key(RECORD_DIRECTION_WEB), of_disposition(MESSAGE_DROPPED))), "last",
        extreme_time("max"), "bytes", asked.by == REPORT_BY_BYTES ? sum_of_bytes() : NULL);
    if (asked.key->has_labels &&
        json_object_set_new(columns, "newest",
                            json_pack("{s:o}", "top_hits", archive_query_newest(1))) != 0) {
        json_decref(columns);
        return NULL;
    }
    return columns;
}

static void read_row(const struct archive_ranking *ranking, const json_t *bucket,
                     struct rpc_top_value *row)
{
    struct arena arena = {0};
    struct codec_list hits;
    struct message_story story;
    row->messages = json_number(bucket, "doc_count", 0);
    row->threats = count_in(bucket, "threats");
    row->delivered = count_in(bucket, "delivered");
    row->blocked = count_in(bucket, "blocked");
    row->bytes = bytes_in(bucket);
    row->last_seen_ms = time_in(bucket, "last");
    if (!failed(archive_query_read_hits(json_object_get(bucket, "newest"), &arena, &hits)) &&
        hits.count > 0 && !failed(archive_hit_story(hits.items, &arena, &story))) {
        row->label =
            arena_copy(&ranking->report->arena,
                       report_top_label(&story.whole, ranking->asked.key->kind, row->value));
    }
    arena_release(&arena);
}

void report_archive_rank_begin(struct archive_ranking *ranking)
{
    struct report *report = ranking->report;
    const uint64_t cut_ms = begin(report, ranking->plan);
    if (cut_ms == 0) {
        return;
    }
    search_archive_note_unkeyed(report->reach, ranking->plan, ranking->asked.key);
    ranking->query = select_exactly(report, ranking->plan, ranking->tally);
    if (ranking->people->omits_rejected) {
        ranking->query = both(ranking->query, archive_query_not(with_only_rejected_addresses()));
    }
    ranking->delivered =
        select_delivered(report, ranking->plan,
                         ranking->tally != NULL ? row_tally_delivery_filter(ranking->tally)
                                                : (struct message_filter){0});
    ranking->cut_ms = end(report, cut_ms);
}

/* Counted by filters, so the numbers are exact even if the choice of values is not. */
void report_archive_rows(struct archive_ranking *ranking, struct rpc_top *out)
{
    const struct key_row *key = ranking->asked.key;
    struct rpc_top_value *rows = out->values.items;
    if (out->values.count == 0) {
        return;
    }
    json_t *values = json_array();
    json_t *filters = json_array();
    for (size_t i = 0; i < out->values.count; i++) {
        values = archive_query_add(values, archive_query_key(key->kind, rows[i].value));
        filters = archive_query_add(filters, of_row(ranking, rows[i].value));
    }
    json_t *query =
        archive_query_all(json_pack("[O,o]", ranking->query, archive_query_any(values)));
    json_t *answer =
        aggregate(ranking->report, json_incref(query),
                  json_pack("{s:{s:{s:o},s:o}}", "rows", "filters", "filters", filters, "aggs",
                            column_aggregations(ranking->asked, json_incref(ranking->delivered))));
    for (size_t i = 0; i < out->values.count; i++) {
        read_row(ranking, json_array_get(buckets_in(results_of(answer), "rows"), i), &rows[i]);
    }
    if (answer != NULL && ranking->people->omits_copied) {
        read_people(ranking, json_incref(query), out);
    }
    json_decref(query);
    json_decref(answer);
    ranking->cut_ms = end(ranking->report, ranking->cut_ms);
}

void report_archive_rank_release(struct archive_ranking *ranking)
{
    json_decref(ranking->query);
    json_decref(ranking->delivered);
    ranking->query = ranking->delivered = NULL;
}

/* ---- Totals ---- */

static void read_total(const json_t *bucket, uint64_t from_ms, struct rpc_case_observable *total)
{
    struct rpc_case_day *counts = total->days.items;
    const json_t *days = buckets_in(json_object_get(bucket, "recent"), "days");
    total->messages = json_number(bucket, "doc_count", 0);
    total->requests = number_min(count_in(bucket, "requests"), total->messages);
    total->uncounted = number_min(count_in(bucket, "uncounted"), total->messages - total->requests);
    total->last_seen_ms = time_in(bucket, "last");
    total->days.count = RPC_CASE_DAYS;
    for (size_t i = 0; i < json_array_size(days); i++) {
        const json_t *day = json_array_get(days, i);
        const uint64_t index = (json_number(day, "key", UINT64_MAX) - from_ms) / DAY_MS;
        if (index < RPC_CASE_DAYS) {
            counts[index].messages = json_number(day, "doc_count", 0);
            counts[index].requests = number_min(count_in(day, "requests"), counts[index].messages);
            counts[index].uncounted = number_min(count_in(day, "uncounted"),
                                                 counts[index].messages - counts[index].requests);
        }
    }
}

/* For each choice of a term, the ids of the doubtful documents that match it. */
struct totals {
    const struct search_term *term;
    json_t *ids;
};

static bool add_to_totals(void *context, const struct archive_hit *hit,
                          const struct message_record *message)
{
    const struct totals *totals = context;
    bool done = true;
    for (size_t i = 0; i < totals->term->count && done; i++) {
        const struct search_choice *choice = &totals->term->choices[i];
        if (record_key_may_be_missing(choice->kind) &&
            record_answers(message, choice->kind, choice->text)) {
            done = add_id(json_array_get(totals->ids, i), hit, message);
        }
    }
    return done;
}

/* An array with a query for each observable. NULL unless all are exact. */
static json_t *select_each(struct report *report, const struct search_plan *plan,
                           struct rpc_case_observable *const *observables)
{
    struct totals totals = {.term = plan->terms.items, .ids = json_array()};
    for (size_t i = 0; i < totals.term->count; i++) {
        totals.ids = archive_query_add(totals.ids, json_array());
    }
    const struct doubts doubts = {plan, clock_monotonic_ms() + TOTALS_READING_MS, add_to_totals,
                                  &totals};
    json_t *queries = read_doubtful(report, doubts) ? json_array() : NULL;
    for (size_t i = 0; queries != NULL && i < totals.term->count;) {
        const struct rpc_case_observable *observable = observables[i];
        json_t *choices = json_array();
        for (; i < totals.term->count && observables[i] == observable; i++) {
            json_t *ids = json_array_get(totals.ids, i);
            json_t *keys = search_archive_keys(&totals.term->choices[i]);
            choices = archive_query_add(
                choices, json_array_size(ids) == 0 ? keys : or_ids(keys, json_incref(ids)));
        }
        queries = archive_query_add(queries, archive_query_any(choices));
    }
    json_decref(totals.ids);
    return queries;
}

uint64_t report_archive_totals(struct report *report, const struct search_plan *whole,
                               uint64_t days_from_ms,
                               struct rpc_case_observable *const *observables)
{
    const struct search_term *term = whole->terms.items;
    const uint64_t cut_ms = begin(report, whole);
    if (cut_ms == 0 || archive_reach_absent(report->reach, ARCHIVE_ALL, 0, cut_ms - 1).count > 0) {
        return 0;
    }
    const struct search_plan plan = plan_before(whole, cut_ms);
    json_t *queries = select_each(report, &plan, observables);
    if (queries == NULL) {
        return 0;
    }
    json_t *columns =
        json_pack("{s:o,s:o,s:o,s:{s:o,s:{s:{s:o,s:o}}}}", "last", extreme_time("max"), "uncounted",
                  filter(uncounted_mail()), "requests", filter(class_key(RECORD_DIRECTION_WEB)),
                  "recent", "filter", archive_query_period(days_from_ms, 0), "aggs", "days",
                  "date_histogram", histogram(days_from_ms, DAY_MS), "aggs", parts_among());
    json_t *answer = aggregate(
        report, search_archive_query(&plan),
        json_pack("{s:{s:{s:o},s:o}}", "totals", "filters", "filters", queries, "aggs", columns));
    for (size_t i = 0, bucket = 0; answer != NULL && i < term->count; i++) {
        if (i == 0 || observables[i] != observables[i - 1]) {
            read_total(json_array_get(buckets_in(results_of(answer), "totals"), bucket++),
                       days_from_ms, observables[i]);
        }
    }
    json_decref(answer);
    return end(report, cut_ms);
}
