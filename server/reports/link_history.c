/*
 * Probing the cluster link by link, and the archive in batches.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "link_history.h"

#include "base/clock.h"
#include "https/json_read.h"
#include "protocol/record_outcome.h"

/* A query of OpenSearch has 1,024 clauses at most. */
#define BATCH_COUNT 250

/* For one question, however long the caller would wait. */
#define ARCHIVE_MS 4000

/* How closely the first record of a link is dated. */
#define ONSET_PRECISION_MS 1000

struct batch {
    struct affected_link *links[BATCH_COUNT];
    size_t count;
};

static struct period memory_of(const struct link_history *history, const struct affected_link *link)
{
    const uint64_t at_ms =
        link->first_ms > AFFECTED_LEAD_MS ? link->first_ms - AFFECTED_LEAD_MS : 0;
    return history->memory.until_ms != 0 ? history->memory : affected_memory_before(at_ms);
}

static enum familiarity find_in_cluster(const struct link_history *history,
                                        const struct affected_link *link, struct period period)
{
    struct report *report = history->report;
    struct archive_reach *reach = report->reach;
    struct search_choice choice = history->choice_of(link->value);
    report->reach = NULL;
    const enum familiarity found = affected_probe_choices(report, &choice, 1, period);
    report->reach = reach;
    return found;
}

/* The link joins the batch if only the archive can tell. */
static void probe_cluster(const struct link_history *history, struct affected_link *link,
                          struct batch *batch)
{
    const struct archive_reach *reach = history->report->reach;
    if (link->is_probed || link->familiarity != FAMILIARITY_UNKNOWN) {
        return;
    }
    const struct period memory = memory_of(history, link);
    link->history = find_in_cluster(history, link, memory);
    link->is_probed = true;
    if (link->history == FAMILIARITY_NEW && reach != NULL &&
        memory.from_ms < reach->complete_from_ms[ARCHIVE_ALL]) {
        batch->links[batch->count++] = link;
    }
}

static json_t *make_request(const struct link_history *history, const struct batch *batch)
{
    json_t *keys = json_array();
    json_t *filters = json_array();
    for (size_t i = 0; i < batch->count; i++) {
        const struct search_choice choice = history->choice_of(batch->links[i]->value);
        const struct period memory = memory_of(history, batch->links[i]);
        json_t *key = search_archive_keys(&choice);
        json_t *period = archive_query_period(memory.from_ms, period_last_ms(memory));
        filters = archive_query_add(filters, archive_query_all(json_pack("[O,o]", key, period)));
        keys = archive_query_add(keys, key);
    }
    return json_pack("{s:i,s:o,s:{s:{s:{s:o},s:{s:{s:{s:s}}}}}}", "size", 0, "query",
                     archive_query_any(keys), "aggs", "links", "filters", "filters", filters,
                     "aggs", "oldest", "min", "field", "@timestamp");
}

static struct status ask_archive(const struct link_history *history, const struct batch *batch,
                                 struct archive_link *archive)
{
    json_t *answer = NULL;
    struct status status = archive_query_send(archive, make_request(history, batch), &answer);
    const json_t *links = json_object_get(json_object_get(answer, "aggregations"), "links");
    const json_t *buckets = json_object_get(links, "buckets");
    /* Without any index, the answer has no aggregations. */
    if (links != NULL && json_array_size(buckets) != batch->count) {
        status = fail(STATUS_IO, "OpenSearch did not answer for each link");
    }
    for (size_t i = 0; !failed(status) && i < batch->count; i++) {
        const json_t *bucket = json_array_get(buckets, i);
        const double oldest_ms =
            json_number_value(json_object_get(json_object_get(bucket, "oldest"), "value"));
        batch->links[i]->archived_ms = oldest_ms > 0 && oldest_ms <= (double)RECORD_TIME_MAX_MS
                                           ? (uint64_t)oldest_ms
                                           : UINT64_MAX;
        if (json_number(bucket, "doc_count", 0) > 0) {
            batch->links[i]->history = FAMILIARITY_KNOWN;
        }
    }
    json_decref(answer);
    return status;
}

/* One question to the archive, which gets ARCHIVE_MS. */
struct archive_turn {
    uint64_t began_ms;
    uint64_t end_at_ms;
};

static struct archive_turn begin_turn(struct archive_reach *reach)
{
    const struct archive_turn turn = {clock_monotonic_ms(), reach->end_at_ms};
    const uint64_t limit_ms = turn.began_ms + ARCHIVE_MS;
    archive_reach_set_deadline(reach, limit_ms < turn.end_at_ms ? limit_ms : turn.end_at_ms);
    return turn;
}

static void end_turn(struct report *report, struct archive_turn turn)
{
    if (failed(report->reach->status)) {
        report_exclude_archive_time(report, turn.began_ms);
    }
    archive_reach_set_deadline(report->reach, turn.end_at_ms);
}

/* If the archive may lack records of the period, the answer will say so. */
static bool note_gap(struct archive_reach *reach, enum archive_scope scope, struct period period)
{
    if (!archive_reach_lacks(reach, scope, period)) {
        return false;
    }
    /* The answer is not about this period, so what was deleted of it is no gap. */
    const struct rpc_deleted deleted = reach->deleted;
    archive_reach_cover(reach, scope, period.from_ms, period_last_ms(period));
    reach->deleted = deleted;
    return true;
}

static void probe_archive(const struct link_history *history, const struct batch *batch)
{
    struct report *report = history->report;
    struct archive_reach *reach = report->reach;
    const struct archive_turn turn = begin_turn(reach);
    struct archive_link *archive = archive_reach_link(reach);
    if (archive != NULL) {
        (void)archive_reach_note(reach, ask_archive(history, batch, archive));
    }
    end_turn(report, turn);
    if (!failed(report->status)) {
        report->status = archive_reach_check(reach);
    }
    for (size_t i = 0; i < batch->count; i++) {
        struct affected_link *link = batch->links[i];
        if (link->history == FAMILIARITY_NEW &&
            note_gap(reach, ARCHIVE_ALL, memory_of(history, link))) {
            link->history = FAMILIARITY_UNKNOWN;
        }
    }
}

enum familiarity link_history_find(const struct link_history *history, struct affected_link *link)
{
    const struct affected_links *links = history->links;
    struct batch batch;
    batch.count = 0;
    probe_cluster(history, link, &batch);
    if (batch.count > 0) {
        for (size_t i = 0; i < links->count && batch.count < BATCH_COUNT; i++) {
            probe_cluster(history, &links->items[i], &batch);
        }
        probe_archive(history, &batch);
    }
    return link->history;
}

/* ---- A campaign that began before the period ---- */

static struct search_choice class_choice(struct slice class)
{
    return (struct search_choice){RECORD_KEY_CLASS, class};
}

static enum familiarity find_earlier_mail(struct report *report, uint64_t at_ms)
{
    struct affected_link mail = {.value = slice_of(RECORD_CLASS_MAIL), .first_ms = at_ms};
    struct affected_links alone = {.items = &mail, .count = 1};
    const struct link_history history = {
        .report = report, .links = &alone, .choice_of = class_choice};
    return link_history_find(&history, &mail);
}

/* Where the logs begin, everything appears for the first time. */
static bool is_start_of_logs(const struct link_history *history, struct period week, uint64_t at_ms)
{
    enum familiarity *before_week = &history->links->mail_before_week;
    if (*before_week == FAMILIARITY_UNKNOWN) {
        *before_week = find_earlier_mail(history->report, week.from_ms);
    }
    return *before_week == FAMILIARITY_NEW &&
           find_earlier_mail(history->report, at_ms) == FAMILIARITY_NEW;
}

/* Set `archived_ms` of this link, and of as many others as fit the request. */
static void date_links(const struct link_history *history, struct affected_link *link)
{
    struct batch batch = {.links = {link}, .count = 1};
    for (size_t i = 0; i < history->links->count && batch.count < BATCH_COUNT; i++) {
        struct affected_link *other = &history->links->items[i];
        if (other != link && other->archived_ms == 0 && !other->is_traced) {
            batch.links[batch.count++] = other;
        }
    }
    probe_archive(history, &batch);
}

/* The time of the link's oldest archived record; UINT64_MAX if none is known. The archive is asked only if it is
 * needed for the period. */
static uint64_t find_archived_ms(const struct link_history *history, struct affected_link *link,
                                 enum archive_scope scope, struct period period)
{
    if (link->archived_ms == 0 &&
        period.from_ms < archive_reach_cut_ms(history->report->reach, scope)) {
        date_links(history, link);
    }
    return link->archived_ms != 0 ? link->archived_ms : UINT64_MAX;
}

/* The time of the link's first record, if that is in the week. Otherwise 0. The index gives the newest
 * first, so the week is bisected. */
static uint64_t find_onset(const struct link_history *history, struct affected_link *link,
                           struct period week)
{
    struct archive_reach *reach = history->report->reach;
    if (find_in_cluster(history, link, affected_memory_before(week.from_ms)) == FAMILIARITY_KNOWN) {
        return 0;
    }
    const uint64_t archived_ms = find_archived_ms(history, link, ARCHIVE_MAIL, week);
    if (archived_ms < week.from_ms) {
        return 0;
    }
    link->is_doubtful = note_gap(reach, ARCHIVE_MAIL, week);
    struct period rest = period_before(week, archived_ms);
    if (find_in_cluster(history, link, rest) == FAMILIARITY_NEW) {
        return archived_ms < week.until_ms ? archived_ms : 0;
    }
    while (rest.until_ms - rest.from_ms > ONSET_PRECISION_MS) {
        const struct period half = {rest.from_ms, (rest.from_ms + rest.until_ms) / 2};
        const bool is_later = find_in_cluster(history, link, half) == FAMILIARITY_NEW;
        rest = is_later ? (struct period){half.until_ms, rest.until_ms} : half;
    }
    return rest.from_ms;
}

struct match_walk {
    const struct search_terms *terms;
    struct message_finder finder;
};

static struct status stop_at_match(void *context, const struct message_story *story)
{
    struct match_walk *walk = context;
    walk->finder.is_full = search_terms_match(walk->terms, &story->whole);
    return OK;
}

/* False only if surely no mail of the period has the link and matches the search's terms. */
static bool may_have_match(const struct link_history *history, struct affected_link *link,
                           struct period period)
{
    struct report *report = history->report;
    struct archive_reach *reach = report->reach;
    struct search_choice choice = history->choice_of(link->value);
    struct search_choice web = class_choice(slice_of(RECORD_DIRECTION_WEB));
    struct search_plan plan = {.terms = {.items = {{.choices = &choice, .count = 1},
                                                   {.choices = &web, .count = 1, .excludes = true}},
                                         .count = 2},
                               .period = period};
    struct match_walk walk = {.terms = &history->search->terms,
                              .finder = {.context = &walk, .visit = stop_at_match}};
    bool has_ended = false;
    if (period.from_ms < archive_reach_cut_ms(reach, ARCHIVE_MAIL)) {
        const struct rpc_deleted deleted = reach->deleted;
        const struct archive_turn turn = begin_turn(reach);
        has_ended = affected_walk(report, &plan, &walk.finder);
        end_turn(report, turn);
        reach->deleted = deleted;
    } else {
        report->reach = NULL;
        has_ended = affected_walk(report, &plan, &walk.finder);
        report->reach = reach;
    }
    has_ended = has_ended && !note_gap(reach, ARCHIVE_MAIL, period);
    link->is_doubtful |= !has_ended && !walk.finder.is_full;
    return walk.finder.is_full || !has_ended;
}

static enum familiarity trace_to_onset(const struct link_history *history,
                                       struct affected_link *link)
{
    const uint64_t from_ms = history->search->period.from_ms;
    if (from_ms <= AFFECTED_ONSET_MS + AFFECTED_LEAD_MS) {
        return FAMILIARITY_KNOWN;
    }
    const struct period week = {from_ms - AFFECTED_ONSET_MS, from_ms};
    const uint64_t onset_ms = find_onset(history, link, week);
    const struct period first_day = {onset_ms, onset_ms + AFFECTED_LEAD_MS + ONSET_PRECISION_MS};
    if (onset_ms == 0 || is_start_of_logs(history, week, onset_ms) ||
        !may_have_match(history, link, first_day)) {
        return FAMILIARITY_KNOWN;
    }
    const struct period memory = memory_of(history, link);
    if (find_archived_ms(history, link, ARCHIVE_ALL, memory) < onset_ms - AFFECTED_LEAD_MS) {
        return FAMILIARITY_KNOWN;
    }
    return note_gap(history->report->reach, ARCHIVE_ALL, memory) ? FAMILIARITY_UNKNOWN
                                                                 : FAMILIARITY_NEW;
}

enum familiarity link_history_trace(const struct link_history *history, struct affected_link *link)
{
    if (link_history_find(history, link) == FAMILIARITY_KNOWN && !link->is_traced) {
        link->history = trace_to_onset(history, link);
    }
    link->is_traced = true;
    return link->history;
}
