/*
 * Aggregations for counts, the flow of mail and top lists, and reading their buckets.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "report_archive.h"

#include <stdio.h>

#include "base/clock.h"
#include "https/json_read.h"
#include "search/search_archive.h"

#define TEXT_SIZE 64
#define DAY_MS (24 * REPORT_HOUR_MS)

/* Of the documents that must be read to be counted: so many in one request, and in all. */
#define READ_COUNT 500
#define READ_COUNT_MAX 20000

/* Reading may take so many times as long as in the cluster. */
#define READ_SLOWNESS 4

/* Values that each shard ranks. If the rest could matter, OpenSearch says so. */
#define SHARD_VALUES 5000

/* ---- Asking ---- */

/* The cut, if the archive is to count what lies before it; otherwise 0. */
static uint64_t begin(struct report *report, enum archive_scope scope,
                      const struct record_query *window)
{
    const uint64_t cut_ms = archive_reach_cut_ms(report->reach, scope);
    archive_reach_cover(report->reach, scope, window->since_ms, window->until_ms);
    if (failed(report->status) || window->since_ms >= cut_ms) {
        return 0;
    }
    const uint64_t began_ms = clock_monotonic_ms();
    const struct archive_link *link = archive_reach_link(report->reach, window);
    report->status = archive_reach_check(report->reach);
    report->end_at_ms += clock_monotonic_ms() - began_ms;
    return link != NULL ? cut_ms : 0;
}

static uint64_t end(const struct report *report, uint64_t cut_ms)
{
    return failed(report->reach->status) ? 0 : cut_ms;
}

/* The answer, for json_decref(); NULL if the archive has failed. Without an index, it has no
 * aggregations, and all numbers read as 0. */
static json_t *aggregate(struct report *report, json_t *query, json_t *aggregations)
{
    json_t *answer = NULL;
    json_t *body = json_pack("{s:i,s:b,s:o,s:o}", "size", 0, "track_total_hits", 1, "query", query,
                             "aggs", aggregations);
    struct archive_link *link = archive_reach_link(report->reach, NULL);
    if (link == NULL) {
        json_decref(body);
    } else {
        /* The report's time limit is for the cluster's part. */
        const uint64_t began_ms = clock_monotonic_ms();
        (void)archive_reach_note(report->reach, archive_query_send(link, body, &answer));
        report->end_at_ms += clock_monotonic_ms() - began_ms;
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

/* Aggregations that count the web requests of a bucket as "requests". */
static json_t *requests_among(void)
{
    return json_pack("{s:o}", "requests", filter(class_key(RECORD_DIRECTION_WEB)));
}

static uint64_t count_in(const json_t *parent, const char *name)
{
    return json_number(json_object_get(parent, name), "doc_count", 0);
}

static uint64_t at_most(uint64_t count, uint64_t bound)
{
    return count < bound ? count : bound;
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

/* ---- Searches ---- */

static struct status count_hit(const struct search_plan *plan, const struct archive_hit *hit,
                               struct arena *arena, struct search_count *count)
{
    struct message_story story;
    const struct status status = archive_hit_story(hit, arena, &story);
    if (!failed(status) && search_terms_match(&plan->terms, &story.whole)) {
        search_count_add(count, &story.whole);
    }
    return status;
}

/* Add the doubtful messages that match, those of one request at least. False if the time runs out. */
static bool count_doubtful(struct report *report, const struct search_plan *plan,
                           uint64_t end_at_ms, struct search_count *count)
{
    struct record_position after = {0};
    struct codec_list found = {.count = READ_COUNT};
    struct status status = OK;
    while (!failed(status) && found.count == READ_COUNT &&
           (after.sequence == 0 || clock_monotonic_ms() < end_at_ms)) {
        struct arena arena = {0};
        json_t *query = both(search_archive_query(plan), search_archive_doubts(plan));
        status = archive_query_find(report->reach->link, query, after, READ_COUNT, &arena, &found);
        const struct archive_hit *hits = found.items;
        for (size_t i = 0; i < found.count && !failed(status); i++) {
            status = count_hit(plan, &hits[i], &arena, count);
            after = hits[i].position;
        }
        arena_release(&arena);
    }
    return status.code != STATUS_TIMEOUT && archive_reach_note(report->reach, status) &&
           found.count < READ_COUNT;
}

/* The cluster counts the end of a message as one of its own if it has deleted the start. */
static struct status discount_end(struct store *store, const struct search_plan *plan,
                                  uint64_t cut_ms, const struct archive_hit *hit,
                                  struct arena *arena, struct search_count *count)
{
    struct message_story whole;
    struct codec_list list = {0};
    struct status status = archive_hit_story(hit, arena, &whole);
    if (!failed(status) && search_terms_match(&plan->terms, &whole.whole)) {
        const struct story_query query = {
            .kind = whole.newest.kind, .serial = whole.newest.serial, .id = whole.newest.id};
        status = message_stories(store, arena, &query, &list);
    }
    const struct message_story *stories = list.items;
    for (size_t i = 0; !failed(status) && i < list.count && count->count > count->requests; i++) {
        const uint64_t start_ms = stories[i].whole.start_ms;
        count->count -= start_ms >= cut_ms && start_ms <= whole.whole.last_ms &&
                        (plan->window.until_ms == 0 || start_ms <= plan->window.until_ms) &&
                        search_terms_match(&plan->terms, &stories[i].whole);
    }
    return status;
}

static void discount_ends(struct report *report, const struct search_plan *plan,
                          const struct search_plan *before, uint64_t cut_ms,
                          struct search_count *count)
{
    struct arena arena = {0};
    struct codec_list found = {0};
    json_t *ends = json_pack("{s:{s:{s:I,s:s}}}", "range", "event.end", "gte", (json_int_t)cut_ms,
                             "format", "epoch_millis");
    json_t *query = both(both(search_archive_query(before), class_key(RECORD_CLASS_MAIL)), ends);
    (void)archive_reach_note(report->reach, archive_query_find(report->reach->link, query,
                                                               (struct record_position){0},
                                                               READ_COUNT, &arena, &found));
    for (size_t i = 0; i < found.count && !failed(report->status); i++) {
        report->status = discount_end(report->store, plan, cut_ms,
                                      (const struct archive_hit *)found.items + i, &arena, count);
    }
    arena_release(&arena);
}

uint64_t report_archive_count(struct report *report, const struct search_plan *whole,
                              uint64_t reading_ms, struct search_count *out)
{
    const uint64_t cut_ms = begin(report, search_archive_scope(&whole->terms), &whole->window);
    if (cut_ms == 0) {
        return 0;
    }
    struct search_plan before = *whole;
    const struct search_plan *plan = &before;
    const bool crosses = whole->window.until_ms == 0 || whole->window.until_ms >= cut_ms;
    if (crosses) {
        before.window.until_ms = cut_ms - 1;
    }
    json_t *answer = aggregate(
        report, search_archive_query(plan),
        json_pack("{s:o,s:{s:o,s:o}}", "requests", filter(class_key(RECORD_DIRECTION_WEB)),
                  "doubtful", "filter", search_archive_doubts(plan), "aggs", requests_among()));
    const uint64_t doubtful = count_in(results_of(answer), "doubtful");
    const uint64_t requests = count_in(results_of(answer), "requests");
    const uint64_t doubtful_requests =
        count_in(json_object_get(results_of(answer), "doubtful"), "requests");
    const uint64_t total =
        json_number(json_object_get(json_object_get(answer, "hits"), "total"), "value", 0);
    json_decref(answer);
    out->count = total > doubtful ? total - doubtful : 0;
    out->requests = at_most(requests - at_most(doubtful_requests, requests), out->count);
    const uint64_t end_at_ms =
        doubtful > READ_COUNT_MAX ? 0 : clock_monotonic_ms() + READ_SLOWNESS * reading_ms;
    const uint64_t began_ms = clock_monotonic_ms();
    out->is_exact = doubtful == 0 || count_doubtful(report, plan, end_at_ms, out);
    if (crosses && out->is_exact && out->count > out->requests) {
        discount_ends(report, whole, plan, cut_ms, out);
    }
    report->end_at_ms += clock_monotonic_ms() - began_ms;
    return end(report, cut_ms);
}

/* ---- Scopes of reports ---- */

static bool is_web(const struct report_scope *scope)
{
    return slice_equal(scope->direction, slice_of(RECORD_DIRECTION_WEB));
}

static enum archive_scope archive_scope_of(const struct report_scope *scope)
{
    return is_web(scope) ? ARCHIVE_WEB : ARCHIVE_MAIL;
}

/* As begin(), and the scope then ends at the cut. */
static uint64_t begin_scope(struct report *report, struct report_scope *scope)
{
    /* The period's last time cannot be 0, which means no bound. */
    const struct record_query window = {.since_ms = scope->from_ms,
                                        .until_ms = scope->until_ms - (scope->until_ms > 1)};
    const uint64_t cut_ms = begin(report, archive_scope_of(scope), &window);
    scope->until_ms = at_most(scope->until_ms, cut_ms);
    return cut_ms;
}

static json_t *of_class(const char *class)
{
    return archive_query_term("muster.class", slice_of(class));
}

static json_t *of_disposition(enum message_disposition disposition)
{
    return archive_query_key(RECORD_KEY_DISPOSITION,
                             slice_of(message_disposition_name(disposition)));
}

static json_t *of_direction(const struct report_scope *scope)
{
    return scope->direction.size > 0 ? archive_query_key(RECORD_KEY_CLASS, scope->direction)
                                     : class_key(RECORD_CLASS_MAIL);
}

/* The scope's period and appliance, and `also`. */
static json_t *within(const struct report_scope *scope, json_t *also)
{
    json_t *all = json_pack(
        "[o,o]", archive_query_period(scope->from_ms, scope->until_ms - (scope->until_ms > 1)),
        also);
    if (scope->serial.size > 0) {
        all = archive_query_add(all, archive_query_term(ARCHIVE_FIELD_SERIAL, scope->serial));
    }
    return archive_query_all(all);
}

/* ---- The flow ---- */

static json_t *flow_aggregations(const struct report_scope *scope, uint64_t step_ms)
{
    json_t *classes =
        json_pack("{s:o,s:o,s:o,s:o,s:o,s:o}", "clean", filter(of_class("clean")), "graymail",
                  filter(of_class("graymail")), "spam", filter(of_class("spam")), "refused",
                  filter(of_class("refused")), "threat", filter(of_class("threat")), "delivered",
                  filter(both(of_class("threat"), of_disposition(MESSAGE_DELIVERED))));
    json_t *inner =
        json_pack("{s:{s:o,s:o},s:{s:{s:s,s:i,s:{s:s}}}}", "steps", "date_histogram",
                  histogram(scope->from_ms, step_ms), "aggs", classes, "serials", "terms", "field",
                  ARCHIVE_FIELD_SERIAL, "size", REPORT_SERIALS_MAX, "order", "_key", "asc");
    json_t *unknown = json_pack("{s:{s:[o,o,o]}}", "bool", "must_not", class_key("incoming"),
                                class_key("outgoing"), class_key(RECORD_DIRECTION_WEB));
    return json_pack("{s:{s:o,s:o},s:o}", "scope", "filter", of_direction(scope), "aggs", inner,
                     "unknown", filter(unknown));
}

static void read_steps(const json_t *buckets, uint64_t step_ms, struct rpc_flow *out)
{
    struct rpc_flow_step *steps = out->steps.items;
    for (size_t i = 0; i < json_array_size(buckets); i++) {
        const json_t *bucket = json_array_get(buckets, i);
        const uint64_t index = (json_number(bucket, "key", UINT64_MAX) - steps[0].at_ms) / step_ms;
        if (index < out->steps.count) {
            steps[index].clean = count_in(bucket, "clean");
            steps[index].graymail = count_in(bucket, "graymail");
            steps[index].spam = count_in(bucket, "spam");
            steps[index].refused = count_in(bucket, "refused");
            steps[index].threat = count_in(bucket, "threat");
            steps[index].threat_delivered = count_in(bucket, "delivered");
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
        if (row < RPC_MEMBERS_MAX && serial.data != NULL && messages <= left) {
            out->appliances.count += row == out->appliances.count;
            rows[row].serial = serial;
            rows[row].messages = messages;
            left -= messages;
        }
    }
    out->other_appliances = left;
}

uint64_t report_archive_flow(struct report *report, const struct rpc_flow_query *asked,
                             uint64_t step_ms, struct rpc_flow *out)
{
    struct report_scope scope = {asked->serial, asked->direction, asked->from_ms, asked->until_ms};
    const uint64_t cut_ms = begin_scope(report, &scope);
    if (cut_ms == 0) {
        return 0;
    }
    const char *kind = is_web(&scope) ? RECORD_DIRECTION_WEB : RECORD_CLASS_MAIL;
    json_t *oldest =
        aggregate(report, class_key(kind),
                  json_pack("{s:o,s:{s:o,s:{s:o}}}", "first", extreme_time("min"), "clean",
                            "filter", class_key("clean"), "aggs", "first", extreme_time("min")));
    json_t *answer =
        aggregate(report, within(&scope, class_key(kind)), flow_aggregations(&scope, step_ms));
    const json_t *found = json_object_get(results_of(answer), "scope");
    if (answer != NULL) {
        read_steps(buckets_in(found, "steps"), step_ms, out);
        out->unknown_direction = count_in(results_of(answer), "unknown");
        out->oldest_ms = time_in(results_of(oldest), "first");
        out->begins_ms = time_in(json_object_get(results_of(oldest), "clean"), "first");
    }
    if (answer != NULL && asked->serial.size == 0) {
        read_appliances(found, &report->arena, out);
    }
    json_decref(oldest);
    json_decref(answer);
    return end(report, cut_ms);
}

/* ---- Top lists ---- */

struct ranking {
    struct report *report;
    struct report_scope scope;
    enum record_key_kind kind;
    char field[ARCHIVE_FIELD_SIZE];
    struct rpc_top *out;
};

/* Add the values that the archive ranks highest. Returns a count that no other value exceeds, or 0
 * if the first `limit` of them are surely in their order. */
static uint64_t rank(struct ranking *ranking, struct slice by, size_t limit)
{
    struct rpc_top *out = ranking->out;
    struct rpc_top_value *rows = out->values.items;
    json_t *query = of_direction(&ranking->scope);
    if (slice_equal(by, slice_of("threats"))) {
        query = both(query, of_class("threat"));
    } else if (slice_equal(by, slice_of("blocked"))) {
        query = both(query, of_disposition(MESSAGE_DROPPED));
    }
    json_t *answer =
        aggregate(ranking->report, within(&ranking->scope, query),
                  json_pack("{s:{s:{s:s,s:i,s:i,s:[s]}}}", "values", "terms", "field",
                            ranking->field, "size", (int)(limit + REPORT_SPARE_ROWS), "shard_size",
                            SHARD_VALUES, "exclude", RECORD_KEY_OVERFLOW));
    const json_t *values = json_object_get(results_of(answer), "values");
    const json_t *buckets = json_object_get(values, "buckets");
    const uint64_t error =
        json_number(values, "doc_count_error_upper_bound", values == NULL ? 0 : UINT32_MAX);
    const size_t count =
        at_most(json_array_size(buckets), error == 0 ? limit : limit + REPORT_SPARE_ROWS);
    const uint64_t last = json_number(json_array_get(buckets, count - 1), "doc_count", 0);
    for (size_t i = 0; i < count; i++) {
        const struct slice value = json_text(json_array_get(buckets, i), "key");
        rows[i].value = arena_copy(&ranking->report->arena, slice_cut(value, RECORD_KEY_SIZE_MAX));
        if (rows[i].value.data == NULL) {
            ranking->report->status = fail(STATUS_NO_MEMORY, "make a report");
            break;
        }
        out->values.count++;
    }
    json_decref(answer);
    return error == 0 ? 0 : last + error;
}

static json_t *column_aggregations(const struct ranking *ranking)
{
    json_t *columns =
        json_pack("{s:o,s:o,s:o,s:o}", "threats", filter(of_class("threat")), "delivered",
                  filter(both(of_class("threat"), of_disposition(MESSAGE_DELIVERED))), "blocked",
                  filter(both(class_key(RECORD_DIRECTION_WEB), of_disposition(MESSAGE_DROPPED))),
                  "last", extreme_time("max"));
    if (report_top_has_labels(ranking->kind) &&
        json_object_set_new(columns, "newest",
                            json_pack("{s:o}", "top_hits", archive_query_newest(1))) != 0) {
        json_decref(columns);
        return NULL;
    }
    return columns;
}

static void read_row(const struct ranking *ranking, const json_t *bucket, struct rpc_top_value *row)
{
    struct arena arena = {0};
    struct codec_list hits;
    struct message_story story;
    row->messages = json_number(bucket, "doc_count", 0);
    row->threats = count_in(bucket, "threats");
    row->delivered = count_in(bucket, "delivered");
    row->blocked = count_in(bucket, "blocked");
    row->last_seen_ms = time_in(bucket, "last");
    if (!failed(archive_query_read_hits(json_object_get(bucket, "newest"), &arena, &hits)) &&
        hits.count > 0 && !failed(archive_hit_story(hits.items, &arena, &story))) {
        row->label = arena_copy(&ranking->report->arena,
                                report_top_label(&story.whole, ranking->kind, row->value));
    }
    arena_release(&arena);
}

/* Counted by filters, so the numbers are exact even if the choice of values is not. */
static void fill_rows(const struct ranking *ranking)
{
    struct rpc_top_value *rows = ranking->out->values.items;
    const size_t count = ranking->out->values.count;
    json_t *values = json_array();
    for (size_t i = 0; i < count; i++) {
        values = archive_query_add(values, archive_query_key(ranking->kind, rows[i].value));
    }
    json_t *answer =
        aggregate(ranking->report,
                  within(&ranking->scope, both(of_direction(&ranking->scope),
                                               archive_query_any(json_incref(values)))),
                  json_pack("{s:{s:{s:o},s:o}}", "rows", "filters", "filters", values, "aggs",
                            column_aggregations(ranking)));
    for (size_t i = 0; i < count; i++) {
        read_row(ranking, json_array_get(buckets_in(results_of(answer), "rows"), i), &rows[i]);
    }
    json_decref(answer);
}

static struct ranking ranking_of(struct report *report, const struct rpc_top_query *asked,
                                 struct rpc_top *out)
{
    struct ranking ranking = {
        .report = report,
        .scope = {asked->serial, asked->direction, asked->from_ms, asked->until_ms},
        .out = out};
    /* The handler has checked the kind. */
    (void)record_key_kind_parse(asked->kind, &ranking.kind);
    archive_document_key_field(ranking.kind, ranking.field);
    return ranking;
}

uint64_t report_archive_rank(struct report *report, const struct rpc_top_query *asked, size_t limit,
                             struct rpc_top *out, uint64_t *bound)
{
    struct ranking ranking = ranking_of(report, asked, out);
    struct report_scope before = ranking.scope;
    const uint64_t cut_ms = begin_scope(report, &before);
    if (cut_ms == 0) {
        return 0;
    }
    *bound = rank(&ranking, asked->by, limit);
    /* A loss before the cut is named in the answer. One after it may have spoilt the choice. */
    if (asked->until_ms > cut_ms &&
        archive_reach_absent(report->reach, archive_scope_of(&before), cut_ms, asked->until_ms - 1)
                .count > 0) {
        *bound = UINT64_MAX;
    }
    return end(report, cut_ms);
}

uint64_t report_archive_rows(struct report *report, const struct rpc_top_query *asked,
                             uint64_t cut_ms, struct rpc_top *out)
{
    struct ranking ranking = ranking_of(report, asked, out);
    ranking.scope.until_ms = at_most(ranking.scope.until_ms, cut_ms);
    if (out->values.count > 0) {
        fill_rows(&ranking);
    }
    return end(report, cut_ms);
}

/* ---- Totals ---- */

static void read_total(const json_t *bucket, uint64_t from_ms, struct rpc_case_observable *total)
{
    struct rpc_case_day *counts = total->days.items;
    const json_t *days = buckets_in(json_object_get(bucket, "recent"), "days");
    total->messages = json_number(bucket, "doc_count", 0);
    total->requests = at_most(count_in(bucket, "requests"), total->messages);
    total->last_seen_ms = time_in(bucket, "last");
    total->days.count = RPC_CASE_DAYS;
    for (size_t i = 0; i < json_array_size(days); i++) {
        const json_t *day = json_array_get(days, i);
        const uint64_t index = (json_number(day, "key", UINT64_MAX) - from_ms) / DAY_MS;
        if (index < RPC_CASE_DAYS) {
            counts[index].messages = json_number(day, "doc_count", 0);
            counts[index].requests = at_most(count_in(day, "requests"), counts[index].messages);
        }
    }
}

uint64_t report_archive_totals(struct report *report, uint64_t now_ms, struct archive_total *totals,
                               size_t count)
{
    const uint64_t from_ms = now_ms - RPC_CASE_DAYS * DAY_MS + 1;
    const uint64_t cut_ms = begin(report, ARCHIVE_ALL, &(struct record_query){0});
    if (cut_ms == 0 || archive_reach_absent(report->reach, ARCHIVE_ALL, 0, cut_ms - 1).count > 0) {
        return 0;
    }
    json_t *keys = json_array();
    for (size_t i = 0; i < count; i++) {
        keys = archive_query_add(keys, archive_query_key(totals[i].key.kind, totals[i].key.value));
    }
    json_t *columns =
        json_pack("{s:o,s:o,s:{s:o,s:{s:{s:o,s:o}}}}", "last", extreme_time("max"), "requests",
                  filter(class_key(RECORD_DIRECTION_WEB)), "recent", "filter",
                  archive_query_period(from_ms, now_ms), "aggs", "days", "date_histogram",
                  histogram(from_ms, DAY_MS), "aggs", requests_among());
    json_t *answer = aggregate(
        report, both(archive_query_any(json_incref(keys)), archive_query_period(0, cut_ms - 1)),
        json_pack("{s:{s:{s:o},s:o}}", "totals", "filters", "filters", keys, "aggs", columns));
    for (size_t i = 0; answer != NULL && i < count; i++) {
        read_total(json_array_get(buckets_in(results_of(answer), "totals"), i), from_ms,
                   totals[i].observable);
    }
    json_decref(answer);
    return end(report, cut_ms);
}
