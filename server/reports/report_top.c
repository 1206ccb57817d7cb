/*
 * Who sends or gets the most: candidates come from a sample of the records, and are then counted.
 *
 * The sample is the newest records, and if there are more, some of each part of the time asked for: what
 * stands out in all of them stands out among some thousand. Of fewer records nothing is missed.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdlib.h>

#include "report.h"

#define SAMPLE_MAX ((size_t)2000) /* Records; some 50 ms. */
#define SAMPLE_PARTS ((size_t)20)
#define VALUES_MAX ((size_t)20000) /* A record can have 100 recipients. */
#define LIMIT_DEFAULT 10
#define CANDIDATES_MAX(limit) (2 * (limit) + 10) /* The sample's order is not quite the true one. */

struct sample {
    struct report *report;
    enum record_key_kind kind;
    struct slice *values;
    size_t count;
};

struct candidate {
    struct slice value;
    uint64_t seen; /* In the sample; later, in all records. */
};

/* ---- The sample ---- */

static struct status take_record(struct sample *sample, const struct record_view *view,
                                 struct arena *arena)
{
    struct message_record record;
    struct record_key_list keys = {0};
    struct status status =
        codec_decode(&message_record_codec, CODEC_SHORT, view->body, arena, &record);
    if (!failed(status)) {
        status = record_keys(&record, arena, &keys);
    }
    for (size_t i = 0; i < keys.count && sample->count < VALUES_MAX && !failed(status); i++) {
        if (keys.items[i].kind == sample->kind) {
            struct slice value = arena_copy(&sample->report->arena, keys.items[i].value);
            sample->values[sample->count++] = value;
            status = value.data == NULL ? fail(STATUS_NO_MEMORY, "make a report") : OK;
        }
    }
    return status;
}

/* The newest `wanted` records. True if that was all. */
static bool take_newest(struct sample *sample, struct record_query query, size_t wanted)
{
    struct status *status = &sample->report->status;
    bool more = true;
    while (more && wanted > 0 && report_goes_on(sample->report)) {
        struct arena arena = {0};
        struct codec_list found = {0};
        *status = store_find(sample->report->store, &arena, &query, wanted, &found,
                             &query.before_sequence);
        const struct record_view *views = found.items;
        for (size_t i = 0; i < found.count && !failed(*status); i++) {
            *status = take_record(sample, &views[i], &arena);
        }
        arena_release(&arena);
        wanted -= found.count;
        more = query.before_sequence != 0;
    }
    return !more;
}

static void take_sample(struct sample *sample, const struct record_query *query)
{
    uint64_t span_ms = (query->until_ms - query->since_ms) / SAMPLE_PARTS + 1;
    bool all = take_newest(sample, *query, SAMPLE_MAX);
    for (size_t i = 0; i < SAMPLE_PARTS && !all; i++) {
        struct record_query part = *query;
        part.since_ms = query->since_ms + i * span_ms;
        part.until_ms = part.since_ms + span_ms - 1;
        (void)take_newest(sample, part, SAMPLE_MAX / SAMPLE_PARTS);
    }
}

/* ---- Candidates ---- */

static int compare_values(const void *left, const void *right)
{
    return slice_compare(*(const struct slice *)left, *(const struct slice *)right);
}

static int compare_seen(const void *left, const void *right)
{
    const struct candidate *l = left;
    const struct candidate *r = right;
    return l->seen != r->seen ? (l->seen < r->seen ? 1 : -1) : slice_compare(l->value, r->value);
}

/* The most seen first. */
static struct codec_list find_candidates(struct sample *sample)
{
    struct candidate *candidates =
        arena_alloc(&sample->report->arena, sample->count, sizeof *candidates);
    size_t count = 0;
    if (candidates == NULL) {
        sample->report->status = fail(STATUS_NO_MEMORY, "make a report");
        return (struct codec_list){0};
    }
    if (sample->count > 0) {
        qsort(sample->values, sample->count, sizeof *sample->values, compare_values);
    }
    for (size_t i = 0; i < sample->count; i++) {
        if (count == 0 || !slice_equal(candidates[count - 1].value, sample->values[i])) {
            candidates[count++].value = sample->values[i];
        }
        candidates[count - 1].seen++;
    }
    if (count > 0) {
        qsort(candidates, count, sizeof *candidates, compare_seen);
    }
    return (struct codec_list){.items = candidates, .count = count};
}

/* ---- Their numbers ---- */

static struct slice name_of_file(struct report *report, struct slice body, struct slice sha256)
{
    struct arena arena = {0};
    struct message_record record;
    struct slice name = {0};
    if (!failed(codec_decode(&message_record_codec, CODEC_SHORT, body, &arena, &record))) {
        const struct message_attachment *attachments = record.attachments.items;
        for (size_t i = 0; i < record.attachments.count && name.size == 0; i++) {
            name = slice_equal(attachments[i].sha256, sha256) ? attachments[i].name : name;
        }
    }
    name = name.size == 0 ? name : arena_copy(&report->arena, name);
    arena_release(&arena);
    return name;
}

/* When it was seen last, and as what. Records are found in the order of their arrival, and a log can arrive late:
 * each find narrows the search to what is newer still. */
static void look_at_newest(struct report *report, const struct record_query *query,
                           enum record_key_kind kind, struct rpc_top_value *out)
{
    struct record_query newer = *query;
    bool more = true;
    while (more && report_goes_on(report)) {
        struct arena arena = {0};
        struct codec_list found = {0};
        uint64_t next = 0;
        report->status = store_find(report->store, &arena, &newer, 1, &found, &next);
        if (!failed(report->status) && found.count > 0) {
            const struct record_view *view = found.items;
            bool unnamed = kind == RECORD_KEY_SHA256 && out->label.size == 0;
            out->label = unnamed ? name_of_file(report, view->body, out->value) : out->label;
            out->last_seen_ms = view->observed_at_ms;
            newer.since_ms = view->observed_at_ms + 1;
        }
        arena_release(&arena);
        newer.before_sequence = next;
        more = next != 0;
    }
}

/* What is counted of each value. */
enum tally { TALLY_MESSAGES, TALLY_THREATS, TALLY_DELIVERED, TALLY_BLOCKED };

struct ranking {
    struct report *report;
    struct report_scope scope;
    enum record_key_kind kind;
    enum tally by;
    struct search_memo *memo; /* Of the keys that all values are counted with. */
};

/* Without a value: of all values. */
static struct record_query query_of(const struct ranking *ranking, enum tally tally,
                                    struct slice value)
{
    bool threats = tally == TALLY_THREATS || tally == TALLY_DELIVERED;
    struct record_query query =
        report_query(ranking->report, &ranking->scope, threats ? "threat" : NULL);
    query.memo = ranking->memo;
    if (value.size > 0) {
        report_add_key(&query, ranking->kind, value);
    }
    if (tally == TALLY_DELIVERED || tally == TALLY_BLOCKED) {
        report_add_key(&query, RECORD_KEY_DISPOSITION,
                       slice_of(tally == TALLY_BLOCKED ? "dropped" : "delivered"));
    }
    return query;
}

static uint64_t count_of(const struct ranking *ranking, enum tally tally,
                         const struct candidate *ranked)
{
    const struct record_query query = query_of(ranking, tally, ranked->value);
    return tally == ranking->by ? ranked->seen : report_count(ranking->report, &query);
}

static void fill_value(const struct ranking *ranking, const struct candidate *ranked,
                       struct rpc_top_value *out)
{
    const struct record_query messages = query_of(ranking, TALLY_MESSAGES, ranked->value);
    bool is_web = slice_equal(ranking->scope.direction, slice_of(RECORD_DIRECTION_WEB));
    out->value = ranked->value;
    out->messages = count_of(ranking, TALLY_MESSAGES, ranked);
    out->threats = count_of(ranking, TALLY_THREATS, ranked);
    out->delivered = out->threats > 0 ? count_of(ranking, TALLY_DELIVERED, ranked) : 0;
    out->blocked = is_web ? count_of(ranking, TALLY_BLOCKED, ranked) : 0;
    look_at_newest(ranking->report, &messages, ranking->kind, out);
}

/* Sort by the one number that decides: the others, which cost more, are counted only for those who are shown.
 * Returns how many are among the first `limit`, or tie with the last of them. */
static size_t rank(const struct ranking *ranking, struct codec_list found, size_t limit)
{
    struct candidate *candidates = found.items;
    size_t count = found.count < CANDIDATES_MAX(limit) ? found.count : CANDIDATES_MAX(limit);
    for (size_t i = 0; i < count; i++) {
        const struct record_query query = query_of(ranking, ranking->by, candidates[i].value);
        candidates[i].seen = report_count(ranking->report, &query);
    }
    if (count > 0) {
        qsort(candidates, count, sizeof *candidates, compare_seen);
    }
    while (count > 0 &&
           (candidates[count - 1].seen == 0 ||
            (count > limit && candidates[count - 1].seen < candidates[limit - 1].seen))) {
        count--;
    }
    return count;
}

static int compare_rows(const void *left, const void *right, void *context)
{
    const struct ranking *ranking = context;
    const struct rpc_top_value *l = left;
    const struct rpc_top_value *r = right;
    if (ranking->by == TALLY_THREATS && l->threats != r->threats) {
        return l->threats < r->threats ? 1 : -1;
    }
    if (ranking->by == TALLY_BLOCKED && l->blocked != r->blocked) {
        return l->blocked < r->blocked ? 1 : -1;
    }
    return l->messages != r->messages ? (l->messages < r->messages ? 1 : -1)
                                      : slice_compare(l->value, r->value);
}

void report_top(struct report *report, const struct rpc_top_query *asked, struct rpc_top *out)
{
    struct search_memo memo = {.arena = &report->arena,
                               .kinds = 1U << RECORD_KEY_CLASS | 1U << RECORD_KEY_SERIAL |
                                        1U << RECORD_KEY_DISPOSITION};
    struct ranking ranking = {
        .memo = &memo,
        .report = report,
        .scope = {.serial = asked->serial,
                  .direction = asked->direction,
                  .from_ms = asked->from_ms,
                  .until_ms = asked->until_ms},
        .by = slice_equal(asked->by, slice_of("threats"))   ? TALLY_THREATS
              : slice_equal(asked->by, slice_of("blocked")) ? TALLY_BLOCKED
                                                            : TALLY_MESSAGES,
    };
    (void)record_key_kind_parse(asked->kind, &ranking.kind); /* It was checked. */
    size_t limit = asked->limit == 0 ? LIMIT_DEFAULT : (size_t)asked->limit;
    const struct record_query query = query_of(&ranking, ranking.by, (struct slice){0});
    struct rpc_top_value *values =
        arena_alloc(&report->arena, CANDIDATES_MAX(limit), sizeof *values);
    struct sample sample = {.report = report,
                            .kind = ranking.kind,
                            .values =
                                arena_alloc(&report->arena, VALUES_MAX, sizeof *sample.values)};
    if (sample.values == NULL || values == NULL) {
        report->status = fail(STATUS_NO_MEMORY, "make a report");
        return;
    }
    take_sample(&sample, &query);
    struct codec_list found = find_candidates(&sample);
    const struct candidate *candidates = found.items;
    size_t ranked = rank(&ranking, found, limit);
    size_t count = 0;
    while (count < ranked && !failed(report->status)) {
        fill_value(&ranking, &candidates[count], &values[count]);
        count += !failed(report->status);
    }
    if (report->status.code == STATUS_BUSY && count >= LIMIT_DEFAULT) {
        report->status = OK; /* The top of a long list, with exact numbers, is better than none. */
    }
    qsort_r(values, count, sizeof *values, compare_rows, &ranking);
    out->values = (struct codec_list){.items = values, .count = count < limit ? count : limit};
}
