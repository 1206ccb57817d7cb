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
#include "email_copies.h"
#include "https/json_read.h"
#include "protocol/delivery.h"
#include "protocol/record_email.h"
#include "protocol/report_keys.h"
#include "report_overlap.h"
#include "search/message_copies.h"
#include "search/search_archive.h"
#include "search_select.h"

#define TEXT_SIZE 64

/* Of the documents that must be read to be counted: so many in one request, and in all. */
#define READ_COUNT 500
#define READ_COUNT_MAX 20000

/* So many copies take ten requests to read. If there are more, each counts, and the report says so. */
#define COPIES_COUNT_MAX 5000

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

static json_t *every_document(void)
{
    return json_pack("{s:{}}", "match_all");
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

/* Takes over both. `ids` may be NULL. */
static json_t *without_ids(json_t *query, json_t *ids)
{
    return ids == NULL
               ? query
               : both(query, archive_query_not(json_pack("{s:{s:o}}", "ids", "values", ids)));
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

/* ---- Copies: OpenSearch counts documents, so those that share an email are read (email_copies.h) ---- */

static json_t *copy_key(void)
{
    return archive_query_key(REPORT_KEY_KIND, slice_of(MESSAGE_COPY_KEY));
}

/* Read the `count` copies of `among`, which is taken over, or else tell the report that they count. */
static void read_counted_copies(struct report *report, struct doubts doubts, json_t *among,
                                uint64_t count)
{
    if (count > COPIES_COUNT_MAX ||
        (count > 0 && !read_among(report, doubts, json_incref(among)))) {
        report->archived_copies = number_max(report->archived_copies, count);
    }
    json_decref(among);
}

/* As read_among(), for the copies in `among`. */
static void read_copies(struct report *report, struct doubts doubts, json_t *among)
{
    json_t *copies = both(among, copy_key());
    json_t *answer = NULL;
    if (!search_plan_is_web(doubts.plan)) {
        answer = aggregate(report, search_archive_query(doubts.plan),
                           json_pack("{s:o}", "copies", filter(json_incref(copies))));
    }
    read_counted_copies(report, doubts, copies, count_in(results_of(answer), "copies"));
    json_decref(answer);
}

/* The object `seen` has the emails that have been counted for each row. Add the message's, or return true if it is
 * there. */
static bool is_further_copy(json_t *seen, struct slice row, const struct message_record *message)
{
    struct arena arena = {0};
    struct buffer name = {0};
    const struct slice email = message_email_key(message, &arena);
    buffer_print(&name, "%.*s %.*s", SLICE_ARG(email), SLICE_ARG(row));
    const char *text = (const char *)name.data;
    const bool is_seen = email.size > 0 && json_object_getn(seen, text, name.size) != NULL;
    (void)json_object_setn_new_nocheck(seen, text, name.size, json_true());
    buffer_release(&name);
    arena_release(&arena);
    return is_seen;
}

/* ---- Searches ---- */

struct counting {
    const struct search_terms *terms;
    struct search_count *count;
    /* For is_further_copy(). */
    json_t *seen;
};

static bool uncount_further_copy(void *context, const struct archive_hit *hit,
                                 const struct message_record *message)
{
    const struct counting *counting = context;
    (void)hit;
    counting->count->uncounted += search_results_count(counting->terms, message) &&
                                  is_further_copy(counting->seen, slice_of(""), message);
    return true;
}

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
    json_t *answer = aggregate(
        report, search_archive_query(plan),
        json_pack("{s:o,s:o,s:o,s:{s:o,s:o}}", "copies", filter(copy_key()), "uncounted",
                  filter(uncounted_mail()), "requests", filter(class_key(RECORD_DIRECTION_WEB)),
                  "doubtful", "filter", search_archive_doubts(plan), "aggs", parts_among()));
    const uint64_t doubtful = count_in(results_of(answer), "doubtful");
    const uint64_t copies = count_in(results_of(answer), "copies");
    const uint64_t total =
        json_number(json_object_get(json_object_get(answer, "hits"), "total"), "value", 0);
    out->count = total > doubtful ? total - doubtful : 0;
    out->requests = number_min(count_sure(answer, "requests"), out->count);
    out->uncounted = number_min(count_sure(answer, "uncounted"), out->count - out->requests);
    json_decref(answer);
    const uint64_t end_at_ms =
        doubtful > READ_COUNT_MAX ? 0 : clock_monotonic_ms() + READ_SLOWNESS * reading_ms;
    struct counting counting = {&plan->terms, out, json_object()};
    out->is_exact =
        doubtful == 0 ||
        read_doubtful(report, (struct doubts){plan, end_at_ms, add_to_count, &counting});
    if (out->is_exact) {
        const struct doubts doubts = {plan, clock_monotonic_ms() + REPORT_MS_MAX,
                                      uncount_further_copy, &counting};
        read_counted_copies(report, doubts, copy_key(), copies);
        out->uncounted = number_min(out->uncounted, out->count - out->requests);
    }
    json_decref(counting.seen);
    return end(report, cut_ms);
}

/* The overlap is not left out: a document that is deleted from the cluster meanwhile must still be found. */
void report_archive_sift(struct report *report, struct period period,
                         const struct search_term *terms, size_t count, bool *may_have)
{
    char name[TEXT_SIZE];
    struct search_plan plan = {.period = period, .terms.count = 1};
    struct buffer choices = {0};
    json_t *filters = json_object();
    json_t *answer = NULL;
    for (size_t i = 0; i < count; i++) {
        plan.terms.items[0] = terms[i];
        (void)snprintf(name, sizeof name, "%zu", i);
        (void)json_object_set_new(filters, name, filter(search_archive_query(&plan)));
        buffer_append(&choices, terms[i].choices, terms[i].count * sizeof *terms[i].choices);
    }
    plan.terms.items[0] = (struct search_term){
        .choices = (void *)choices.data, .count = choices.size / sizeof(struct search_choice)};
    const bool reaches =
        count > 0 &&
        period.from_ms < archive_reach_cut_ms(report->reach, search_archive_scope(&plan));
    struct archive_link *link = reaches ? archive_reach_link(report->reach) : NULL;
    report->status = archive_reach_check(report->reach);
    if (link != NULL && json_object_size(filters) == count) {
        const uint64_t began_ms = clock_monotonic_ms();
        json_t *body = json_pack("{s:i,s:o,s:O}", "size", 0, "query", search_archive_query(&plan),
                                 "aggs", filters);
        (void)archive_reach_note(report->reach, archive_query_send(link, body, &answer));
        report_exclude_archive_time(report, began_ms);
    }
    for (size_t i = 0; i < count; i++) {
        (void)snprintf(name, sizeof name, "%zu", i);
        may_have[i] = reaches && (answer == NULL || count_in(results_of(answer), name) > 0);
    }
    json_decref(answer);
    json_decref(filters);
    buffer_release(&choices);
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

/* A query for the delivered threats, disarmed or not, as search_select_delivered() decides them. It takes over `tallied`,
 * which may be NULL: the ids of the documents to leave out. */
static json_t *select_delivered(struct report *report, const struct search_plan *plan,
                                struct message_filter keeping, json_t *tallied)
{
    json_t *delivered =
        without_ids(both(of_class("threat"), of_disposition(MESSAGE_DELIVERED)), tallied);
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

/* What a flow leaves out so that it counts emails. */
struct folding {
    struct slice direction;
    /* By email, the severity and the id of its worst copy so far. */
    json_t *worst;
    /* The ids of the other copies. */
    json_t *ids;
    /* An email counts once for each gateway. These are the further copies by serial number, and under "" of all. */
    json_t *further;
    json_t *seen;
};

static void fold_at_gateway(const struct folding *folding, struct slice serial,
                            const struct message_record *message)
{
    if (is_further_copy(folding->seen, serial, message)) {
        const json_t *count = json_object_getn(folding->further, serial.data, serial.size);
        (void)json_object_setn_new_nocheck(folding->further, serial.data, serial.size,
                                           json_integer(json_integer_value(count) + 1));
    }
}

static uint64_t further_at(const struct folding *folding, struct slice serial)
{
    return (uint64_t)json_integer_value(
        json_object_getn(folding->further, serial.data, serial.size));
}

static bool fold_copy(void *context, const struct archive_hit *hit,
                      const struct message_record *message)
{
    const struct folding *folding = context;
    struct arena arena = {0};
    struct record_key_list keys = {0};
    if (record_answers(message, RECORD_KEY_CLASS, folding->direction)) {
        fold_at_gateway(folding, slice_of(""), message);
        record_keys(message, &arena, &keys);
    }
    for (size_t i = 0; i < keys.count; i++) {
        if (keys.items[i].kind == RECORD_KEY_SERIAL) {
            fold_at_gateway(folding, keys.items[i].value, message);
        }
    }
    const struct slice email = message_email_key(message, &arena);
    const json_int_t severity = email_copies_severity(message);
    const json_t *worst = json_object_getn(folding->worst, email.data, email.size);
    bool done = true;
    if (worst != NULL && json_integer_value(json_array_get(worst, 0)) >= severity) {
        done = add_id(folding->ids, hit, message);
    } else if (email.size > 0) {
        done = (worst == NULL || json_array_append(folding->ids, json_array_get(worst, 1)) == 0) &&
               json_object_setn_new(folding->worst, email.data, email.size,
                                    json_pack("[I,s%]", severity, hit->id.data, hit->id.size)) == 0;
    }
    arena_release(&arena);
    return done;
}

static json_t *flow_aggregations(const struct folding *folding, uint64_t from_ms, uint64_t step_ms,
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
    json_t *emails = without_ids(every_document(), json_incref(folding->ids));
    json_t *inner = json_pack("{s:{s:O,s:{s:{s:o,s:o}}},s:{s:{s:s,s:i,s:{s:s}}}}", "emails",
                              "filter", emails, "aggs", "steps", "date_histogram",
                              histogram(from_ms, step_ms), "aggs", classes, "serials", "terms",
                              "field", passed, "size", REPORT_SERIALS_MAX, "order", "_key", "asc");
    json_t *unknown = json_pack("{s:{s:[o,o,o]}}", "bool", "must_not", class_key("incoming"),
                                class_key("outgoing"), class_key(RECORD_DIRECTION_WEB));
    json_t *scope = slice_is(folding->direction, RECORD_CLASS_MAIL)
                        ? every_document()
                        : archive_query_key(RECORD_KEY_CLASS, folding->direction);
    return json_pack("{s:{s:o,s:o},s:o}", "scope", "filter", scope, "aggs", inner, "unknown",
                     filter(without_delivery(both(unknown, emails), DELIVERY_TERM_GENERATED)));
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

static void read_appliances(const json_t *scope, const struct folding *folding, struct arena *arena,
                            struct rpc_flow *out)
{
    const json_t *buckets = buckets_in(scope, "serials");
    struct rpc_flow_appliance *rows = out->appliances.items;
    uint64_t left = json_number(scope, "doc_count", 0);
    left -= number_min(further_at(folding, slice_of("")), left);
    for (size_t i = 0; i < json_array_size(buckets); i++) {
        const json_t *bucket = json_array_get(buckets, i);
        const struct slice serial =
            arena_copy(arena, slice_cut(json_text(bucket, "key"), RECORD_SERIAL_SIZE_MAX));
        const uint64_t copies = json_number(bucket, "doc_count", 0);
        const uint64_t messages = copies - number_min(further_at(folding, serial), copies);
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
    json_t *delivered =
        select_delivered(report, &before, search_select_delivery_filter(plan), NULL);
    json_t *messages = select_exactly(report, &before, NULL);
    struct folding folding = {direction, json_object(), json_array(), json_object(), json_object()};
    const struct doubts doubts = {&before, clock_monotonic_ms() + REPORT_MS_MAX, fold_copy,
                                  &folding};
    read_copies(report, doubts, every_document());
    json_t *answer =
        aggregate(report, messages, flow_aggregations(&folding, from_ms, step_ms, delivered));
    const json_t *found = json_object_get(results_of(answer), "scope");
    if (answer != NULL) {
        read_steps(buckets_in(json_object_get(found, "emails"), "steps"), step_ms, out);
        out->unknown_direction = count_in(results_of(answer), "unknown");
        out->oldest_ms = time_in(results_of(oldest), "first");
        out->begins_ms = time_in(json_object_get(results_of(oldest), "clean"), "first");
    }
    if (answer != NULL && plan->serial.size == 0) {
        read_appliances(found, &folding, &report->arena, out);
    }
    json_decref(folding.worst);
    json_decref(folding.ids);
    json_decref(folding.further);
    json_decref(folding.seen);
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

static json_t *with_harmless(const struct archive_ranking *ranking, struct slice value)
{
    const struct record_key key = {.kind = ranking->asked.key->kind, .value = value};
    return archive_query_key(REPORT_KEY_KIND, report_key_of_harmless(key, &ranking->report->arena));
}

static bool has_harmless(const struct archive_ranking *ranking)
{
    return ranking->tally != NULL && ranking->tally->rule.has_harmless;
}

/* The documents that a row counts by their keys. */
static json_t *of_row(const struct archive_ranking *ranking, struct slice value)
{
    json_t *keyed = archive_query_key(ranking->asked.key->kind, value);
    if (has_harmless(ranking) && ranking->tally->rule.wants_threat) {
        return both(keyed, archive_query_not(with_harmless(ranking, value)));
    }
    if (!ranking->people->omits_rejected) {
        return keyed;
    }
    const struct slice rejected = report_key_of_rejected(value, &ranking->report->arena);
    return both(keyed, archive_query_not(both(with_rejected_keys(),
                                              archive_query_key(REPORT_KEY_KIND, rejected))));
}

struct uncounting {
    const struct archive_ranking *ranking;
    struct rpc_top *top;
    /* If this is set, the further copies of emails are taken out, and else the mail that is not a person's. */
    json_t *seen;
};

static bool is_uncounted(const struct uncounting *uncounting, const struct message_record *message,
                         struct slice value)
{
    struct arena arena = {0};
    const union codec_texts omitted =
        ranked_people_omitted(uncounting->ranking->people, message, &arena);
    const bool counts = !slices_have(omitted.items, omitted.count, value);
    arena_release(&arena);
    return uncounting->seen == NULL ? !counts
                                    : counts && is_further_copy(uncounting->seen, value, message);
}

/* Take the message out of the rows that of_row() has counted it for, although it does not count for them. */
static bool uncount(void *context, const struct archive_hit *hit,
                    const struct message_record *message)
{
    const struct uncounting *uncounting = context;
    struct rpc_top_value *rows = uncounting->top->values.items;
    struct arena arena = {0};
    struct record_part whole = {0};
    (void)hit;
    record_keys(message, &arena, &whole.keys);
    for (size_t i = 0; i < uncounting->top->values.count; i++) {
        const struct record_key key = {.kind = uncounting->ranking->asked.key->kind,
                                       .value = rows[i].value};
        if (record_part_has(&whole, key) && rows[i].messages > 0 &&
            is_uncounted(uncounting, message, key.value)) {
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
    struct uncounting uncounting = {ranking, out, NULL};
    const struct doubts doubts = {ranking->plan, clock_monotonic_ms() + REPORT_MS_MAX, uncount,
                                  &uncounting};
    ranking->people->is_partial |=
        !read_among(ranking->report, doubts, both(query, archive_query_any(unread)));
}

/* Without a tally, the copies in `query`, which is taken over, are still among the rows' messages. */
static void uncount_copies(struct archive_ranking *ranking, json_t *query, struct rpc_top *out)
{
    struct uncounting uncounting = {ranking, out, json_object()};
    const struct doubts doubts = {ranking->plan, clock_monotonic_ms() + REPORT_MS_MAX, uncount,
                                  &uncounting};
    read_copies(ranking->report, doubts, query);
    json_decref(uncounting.seen);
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

struct tallying {
    struct row_tally *tally;
    json_t *ids;
};

static bool add_to_tally(void *context, const struct archive_hit *hit,
                         const struct message_record *message)
{
    const struct tallying *tallying = context;
    row_tally_add(tallying->tally, message);
    return add_id(tallying->ids, hit, message);
}

static json_t *with_any_value(enum record_key_kind kind)
{
    char field[ARCHIVE_FIELD_SIZE];
    archive_document_key_field(kind, field);
    return json_pack("{s:{s:s}}", "exists", "field", field);
}

/* As find_marked() in row_tally.c. The documents of earlier releases never get marks. */
static json_t *with_marks(const struct row_tally *tally, enum record_key_kind kind)
{
    json_t *older = both(search_archive_before_parts(), with_any_value(kind));
    json_t *any =
        json_pack("[o]", tally->rule.read_parts != 0 ? older : both(older, of_class("threat")));
    for (size_t i = 0; i < tally->mark_count; i++) {
        any = archive_query_add(any, archive_query_key(REPORT_KEY_KIND, slice_of(tally->marks[i])));
    }
    return archive_query_any(any);
}

/* Tally the copies and the marked documents of the ranking's query. Returns their ids, or NULL without a tally. */
static json_t *tally_marked(struct archive_ranking *ranking)
{
    struct row_tally *tally = ranking->tally;
    if (tally == NULL || failed(ranking->report->status) ||
        failed(ranking->report->reach->status)) {
        return NULL;
    }
    struct tallying tallying = {tally, json_array()};
    const struct doubts doubts = {ranking->plan, clock_monotonic_ms() + REPORT_MS_MAX, add_to_tally,
                                  &tallying};
    const enum record_key_kind kind = ranking->asked.key->kind;
    read_copies(ranking->report, doubts, both(json_incref(ranking->query), with_any_value(kind)));
    if (tally->mark_count > 0) {
        json_t *marked = both(json_incref(ranking->query), with_marks(tally, kind));
        tally->is_partial |=
            !read_among(ranking->report, doubts, without_ids(marked, json_copy(tallying.ids)));
    }
    return tallying.ids;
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
    json_t *tallied = tally_marked(ranking);
    ranking->query = without_ids(ranking->query, json_incref(tallied));
    ranking->delivered =
        select_delivered(report, ranking->plan,
                         ranking->tally != NULL ? row_tally_delivery_filter(ranking->tally)
                                                : (struct message_filter){0},
                         tallied);
    ranking->cut_ms = end(report, cut_ms);
}

/* Take the threats in which a row's value is harmless out of its threats. `query` is taken over. */
static void uncount_harmless(struct archive_ranking *ranking, json_t *query, struct rpc_top *out)
{
    struct rpc_top_value *rows = out->values.items;
    json_t *filters = json_array();
    for (size_t i = 0; i < out->values.count; i++) {
        filters = archive_query_add(
            filters, both(of_row(ranking, rows[i].value), with_harmless(ranking, rows[i].value)));
    }
    json_t *delivered = without_delivery(json_incref(ranking->delivered), DELIVERY_TERM_DISARMED);
    json_t *answer = aggregate(ranking->report, both(query, of_class("threat")),
                               json_pack("{s:{s:{s:o},s:{s:o}}}", "rows", "filters", "filters",
                                         filters, "aggs", "delivered", filter(delivered)));
    for (size_t i = 0; i < out->values.count; i++) {
        const json_t *bucket = json_array_get(buckets_in(results_of(answer), "rows"), i);
        rows[i].threats -= number_min(json_number(bucket, "doc_count", 0), rows[i].threats);
        rows[i].delivered -= number_min(count_in(bucket, "delivered"), rows[i].delivered);
    }
    json_decref(answer);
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
    if (answer != NULL && has_harmless(ranking) && !ranking->tally->rule.wants_threat) {
        uncount_harmless(ranking, json_incref(query), out);
    }
    if (answer != NULL && ranking->tally == NULL) {
        uncount_copies(ranking, json_incref(query), out);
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

struct total_copies {
    const struct search_term *term;
    struct rpc_case_observable *const *observables;
    uint64_t days_from_ms;
    json_t *seen;
};

static void uncount_in_total(const struct total_copies *copies, struct rpc_case_observable *total,
                             const struct message_record *message)
{
    const uint64_t day = (message_arrival_ms(message) - copies->days_from_ms) / DAY_MS;
    if (total->uncounted + total->requests < total->messages) {
        total->uncounted++;
        if (day < RPC_CASE_DAYS) {
            total->days.items[day].uncounted++;
        }
    }
}

/* An observable's row is named by the index of its first choice. */
static bool uncount_in_totals(void *context, const struct archive_hit *hit,
                              const struct message_record *message)
{
    const struct total_copies *copies = context;
    const struct search_term *term = copies->term;
    (void)hit;
    for (size_t first = 0, end = 0; first < term->count; first = end) {
        char row[TEXT_SIZE];
        bool matches = false;
        for (; end < term->count && copies->observables[end] == copies->observables[first]; end++) {
            matches |= record_answers(message, term->choices[end].kind, term->choices[end].text);
        }
        (void)snprintf(row, sizeof row, "%zu", first);
        if (matches && is_further_copy(copies->seen, slice_of(row), message)) {
            uncount_in_total(copies, copies->observables[first], message);
        }
    }
    return true;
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
    if (answer != NULL) {
        struct total_copies copies = {term, observables, days_from_ms, json_object()};
        const struct doubts doubts = {&plan, clock_monotonic_ms() + TOTALS_READING_MS,
                                      uncount_in_totals, &copies};
        read_copies(report, doubts, every_document());
        json_decref(copies.seen);
    }
    json_decref(answer);
    return end(report, cut_ms);
}
