/*
 * Probing the cluster link by link, and the archive in batches.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "link_history.h"

#include "base/clock.h"
#include "https/json_read.h"
#include "merge/message_inherit.h"
#include "protocol/record_outcome.h"

/* A query of OpenSearch has 1,024 clauses at most. */
#define BATCH_COUNT 250

/* For one question, however long the caller would wait. */
#define ARCHIVE_MS 4000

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

/* The link joins the batch if only the archive can tell. */
static void probe_cluster(const struct link_history *history, struct affected_link *link,
                          struct batch *batch)
{
    struct report *report = history->report;
    struct archive_reach *reach = report->reach;
    if (link->is_probed || link->familiarity != FAMILIARITY_UNKNOWN) {
        return;
    }
    struct search_choice choice = history->choice_of(link->value);
    const struct period memory = memory_of(history, link);
    report->reach = NULL;
    link->history = affected_probe_choices(report, &choice, 1, memory);
    report->reach = reach;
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
        report->end_at_ms += clock_monotonic_ms() - turn.began_ms;
    }
    archive_reach_set_deadline(report->reach, turn.end_at_ms);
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
        const struct period memory = memory_of(history, link);
        if (link->history == FAMILIARITY_NEW && archive_reach_lacks(reach, ARCHIVE_ALL, memory)) {
            /* The answer is not about this period, so what was deleted of it is no gap. */
            const struct rpc_deleted deleted = reach->deleted;
            archive_reach_cover(reach, ARCHIVE_ALL, memory.from_ms, period_last_ms(memory));
            reach->deleted = deleted;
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

struct onset {
    const struct search_terms *terms;
    /* Of the oldest message so far; 0 if that does not match. */
    uint64_t at_ms;
    /* Of the last one that matched, and of what it was split or rewritten from. */
    uint64_t mid;
    uint64_t original;
};

/* Whether it is the original of the last match, or another copy of that. Their results may differ. */
static bool is_same_mail(const struct onset *onset, const struct message_record *record)
{
    const struct message_relation *relations = record->relations.items;
    bool is_same = onset->original != 0 && message_original(record) == onset->original;
    for (size_t i = 0; i < record->relations.count; i++) {
        is_same |= message_relation_is_to_copy(&relations[i]) && relations[i].mid == onset->mid;
    }
    return is_same;
}

static struct status visit_onset(void *context, const struct message_story *story)
{
    struct onset *onset = context;
    if (slice_equal(story->whole.direction, slice_of(RECORD_DIRECTION_WEB))) {
        return OK;
    }
    onset->at_ms = 0;
    if (search_terms_match(onset->terms, &story->whole) || is_same_mail(onset, &story->whole)) {
        onset->at_ms = story->whole.start_ms;
        onset->mid = story->whole.mid;
        onset->original = message_original(&story->whole);
    }
    return OK;
}

/* The time of the oldest message with the URL in the period, if it matches. Otherwise 0. */
static uint64_t find_onset(struct report *report, const struct search_terms *terms,
                           struct search_choice url, struct period period)
{
    struct arena arena = {0};
    struct onset onset = {.terms = terms};
    struct search_plan plan = {.terms = {.items = {{.choices = &url, .count = 1}}, .count = 1},
                               .period = period};
    struct message_finder finder = {
        .revision_max = AFFECTED_LINKS_MAX, .context = &onset, .visit = visit_onset};
    report->status = search_plan_branch(&plan, &arena);
    const bool is_complete = affected_walk(report, &plan, &finder);
    arena_release(&arena);
    return is_complete ? onset.at_ms : 0;
}

static struct search_choice class_choice(struct slice class)
{
    return (struct search_choice){RECORD_KEY_CLASS, class};
}

/* Where the logs begin, everything appears for the first time. */
static bool is_start_of_logs(struct report *report, uint64_t at_ms)
{
    struct affected_link mail = {.value = slice_of(RECORD_CLASS_MAIL), .first_ms = at_ms};
    struct affected_links alone = {.items = &mail, .count = 1};
    const struct link_history history = {
        .report = report, .links = &alone, .choice_of = class_choice};
    return link_history_find(&history, &mail) == FAMILIARITY_NEW;
}

/* Set `archived_ms` of this link, and of as many others as fit the request. */
static void date_links(const struct link_history *history, struct affected_link *link)
{
    struct batch batch = {.links = {link}, .count = 1};
    for (size_t i = 0; i < history->links->count && batch.count < BATCH_COUNT; i++) {
        struct affected_link *other = &history->links->items[i];
        if (other != link && other->archived_ms == 0 && !other->is_judged) {
            batch.links[batch.count++] = other;
        }
    }
    probe_archive(history, &batch);
}

/* As find_onset(), if the URL is not older than the week. The archive is asked about one link only if
 * that first came in this week. */
static uint64_t find_first(const struct link_history *history, const struct search_terms *terms,
                           struct affected_link *url, struct period week)
{
    struct report *report = history->report;
    struct archive_reach *reach = report->reach;
    struct search_choice choice = history->choice_of(url->value);
    report->reach = NULL;
    const bool is_new =
        affected_probe_choices(report, &choice, 1, affected_memory_before(week.from_ms)) ==
        FAMILIARITY_NEW;
    const uint64_t in_cluster_ms = is_new ? find_onset(report, terms, choice, week) : 0;
    report->reach = reach;
    if (is_new && url->archived_ms == 0 &&
        week.from_ms < archive_reach_cut_ms(reach, ARCHIVE_MAIL)) {
        date_links(history, url);
    }
    if (!is_new || (url->archived_ms != 0 && url->archived_ms < week.from_ms)) {
        return 0;
    }
    if (url->archived_ms == 0 || url->archived_ms >= archive_reach_cut_ms(reach, ARCHIVE_MAIL)) {
        return in_cluster_ms;
    }
    /* The answer is not about this week, so what was deleted of it is no gap. */
    const struct rpc_deleted deleted = reach->deleted;
    const struct archive_turn turn = begin_turn(reach);
    const uint64_t at_ms = find_onset(report, terms, choice, week);
    end_turn(report, turn);
    reach->deleted = deleted;
    return at_ms;
}

uint64_t link_history_onset(const struct link_history *history, const struct search_plan *plan,
                            struct affected_link *url)
{
    struct report *report = history->report;
    if (url->first_ms <= AFFECTED_ONSET_MS ||
        url->first_ms - AFFECTED_ONSET_MS >= plan->period.from_ms) {
        return 0;
    }
    const struct period week = {url->first_ms - AFFECTED_ONSET_MS, plan->period.from_ms};
    const uint64_t at_ms = find_first(history, &plan->terms, url, week);
    if (at_ms == 0 && url->archived_ms >= week.from_ms && failed(report->reach->status)) {
        return url->first_ms;
    }
    return at_ms > AFFECTED_LEAD_MS && !is_start_of_logs(report, at_ms) ? at_ms : 0;
}
