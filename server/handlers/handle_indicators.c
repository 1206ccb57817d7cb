/*
 * The handler of report.indicators. On a worker thread, each indicator becomes the text of a search, and that
 * search is counted. A link also gets the other requests that belong to it.
 *
 * Most indicators of a list are *unknown*: no record has a key of the value, of a link's host, or of an address's domain.
 * The filters of the index tell that, and the archive tells it for a batch in one request. Unknown indicators of one
 * type all get the same numbers and notes, so only the first is searched for.
 *
 * SPDX-License-Identifier: Apache-2.0
 */

#include <sys/param.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/text.h"
#include "catalogue/indicators.h"
#include "handlers.h"
#include "node/call.h"
#include "node/daemon.h"
#include "notes/coverage_needs.h"
#include "notes/search_notes.h"
#include "protocol/answer_gaps.h"
#include "protocol/indicators.h"
#include "protocol/observable_table.h"
#include "reports/affected_links.h"
#include "reports/link_requests.h"
#include "reports/report_archive.h"
#include "reports/report_read.h"
#include "reports/search_count.h"
#include "reports/search_select.h"
#include "search/message_finder.h"
#include "search/reads.h"

/* No entry of the list is begun after so long, so that other reads get their turn. */
#define PART_MS 2000
#define COUNT_READING_MS 500

/* So many archived requests to the host of a link are compared with the link. */
#define HOST_REQUESTS_MAX 20000

/* Indicators of one request to the archive. With their clauses they stay below OpenSearch's limit of 1,024. */
#define BATCH_MAX 100

/* The choices of an observable, and those of an address's domain. */
#define TRACES_MAX (OBSERVABLE_KEYS_MAX + 3)

/* No entry is begun after so many rows, or bytes of them. */
#define ROWS_FULL 1000
#define ROWS_SIZE_FULL (400U << 10)

struct indicator_job {
    struct read_job read; /* First. */
    /* Its text lies in the call. */
    struct rpc_indicator_query query;
    uint64_t end_at_ms;
    struct report report;
    struct rpc_indicator_hits hits;
    size_t rows_size;
    /* A bit for each key by which an indicator was not seen. */
    uint64_t unseen_kinds;
    /* A bit for each key by which one was looked up. */
    uint64_t asked_kinds;
    /* A bit for each key whose needs were all checked. Those of a party to mail leave out the links. */
    uint64_t checked_kinds;
    struct walked_host *walked;
    struct sampled_host *sampled;
    uint64_t key_level;
    /* The values of the present batch that the archive lacks, and how many entries of the batch are left. */
    struct slice unarchived[BATCH_MAX];
    size_t unarchived_count;
    size_t batch_left;
    /* By the kind of its first key: the row of an unknown indicator, or NULL. */
    const struct rpc_indicator_row *unknown[RECORD_KEY_KIND_END];
};

/* ---- Unknown indicators ---- */

/* The keys of all records that could change the indicator's row or notes. None for a file's name, whose notes depend on
 * its spelling. */
static struct search_term traces_of(const struct indicator_job *job,
                                    const struct record_observable *indicator, struct arena *arena)
{
    struct search_term term = {.choices = arena_alloc(arena, TRACES_MAX, sizeof *term.choices)};
    const struct observable_row *row = observable_row_find(indicator->type);
    if (row == NULL || row->form == 0) {
        return term;
    }
    term.count =
        observable_choices(indicator->type, indicator->value, job->key_level, term.choices);
    if (term.count > 0 && row->form == RECORD_KEY_URL) {
        const struct slice host = link_parts_of(indicator->value, arena).host;
        term.choices[term.count++] = (struct search_choice){link_host_key(host), host};
    } else if (term.count > 0 && row->form == RECORD_KEY_SENDER) {
        const struct slice domain = record_address_domain(indicator->value);
        term.choices[term.count++] = (struct search_choice){RECORD_KEY_SENDER_DOMAIN, domain};
        term.choices[term.count++] = (struct search_choice){RECORD_KEY_FROM_DOMAIN, domain};
        term.choices[term.count++] = (struct search_choice){RECORD_KEY_REPLY_TO, domain};
    }
    return term;
}

static bool reaches_archive(const struct indicator_job *job)
{
    return job->query.since_ms < archive_reach_cut_ms(job->report.reach, ARCHIVE_ALL);
}

/* Ask the archive about the next entries of the list. */
static void begin_batch(struct indicator_job *job, struct indicator_list list)
{
    struct arena *arena = &job->report.arena;
    struct search_term terms[BATCH_MAX];
    bool may_have[BATCH_MAX];
    struct indicator_entry entry;
    size_t count = 0;
    for (; count < BATCH_MAX && !failed(indicator_list_next(&list, arena, &entry));
         job->batch_left++) {
        for (size_t i = 0; i < entry.indicators.count && count < BATCH_MAX; i++) {
            job->unarchived[count] = entry.indicators.items[i].value;
            terms[count] = traces_of(job, &entry.indicators.items[i], arena);
            count += terms[count].count > 0;
        }
    }
    report_archive_sift(&job->report, period_through(job->query.since_ms, job->query.until_ms),
                        terms, count, may_have);
    job->unarchived_count = 0;
    for (size_t i = 0; i < count; i++) {
        if (!may_have[i]) {
            job->unarchived[job->unarchived_count++] = job->unarchived[i];
        }
    }
}

/* Before each entry. False after a failure. */
static bool enter_batch(struct indicator_job *job, struct indicator_list list)
{
    if (job->batch_left == 0 && reaches_archive(job)) {
        begin_batch(job, list);
    }
    job->batch_left -= job->batch_left > 0;
    return !failed(job->report.status);
}

/* The kind of its first key, or 0 if it may be known. The cluster is asked about all times, because a note tells of
 * earlier mail that was released in the period. */
static enum record_key_kind kind_if_unknown(const struct indicator_job *job,
                                            const struct record_observable *indicator)
{
    struct arena arena = {0};
    const struct search_plan plan = {
        .terms = {.items = {traces_of(job, indicator, &arena)}, .count = 1}};
    const bool is_unknown =
        plan.terms.items[0].count > 0 &&
        (!reaches_archive(job) ||
         slices_have(job->unarchived, job->unarchived_count, indicator->value)) &&
        !search_select_may_find(job->report.store, &plan);
    const enum record_key_kind kind = is_unknown ? plan.terms.items[0].choices->kind : 0;
    arena_release(&arena);
    return kind;
}

/* ---- One indicator ---- */

struct newest {
    struct message_finder finder;
    uint64_t at_ms;
};

static struct status visit_newest(void *context, const struct message_story *story)
{
    struct newest *newest = context;
    /* A later verdict on a file counts only if no message has that file. */
    newest->finder.is_full = !record_is_file_verdict(&story->whole);
    if (newest->finder.is_full || newest->at_ms == 0) {
        newest->at_ms = story->whole.start_ms;
    }
    return OK;
}

static uint64_t find_newest(struct report *report, const struct search_plan *plan)
{
    struct newest newest = {.finder = {.context = &newest, .visit = visit_newest}};
    /* A row that was counted gets its time, even if the report's is up. */
    newest.finder.end_at_ms = MAX(report->end_at_ms, clock_monotonic_ms() + COUNT_READING_MS);
    (void)affected_walk_briefly(report, plan, &newest.finder);
    return newest.at_ms;
}

static struct slice query_of(struct indicator_job *job, const struct record_observable *indicator)
{
    struct search_choice choices[OBSERVABLE_KEYS_MAX];
    struct buffer text = {0};
    const size_t count =
        observable_choices(indicator->type, indicator->value, job->key_level, choices);
    observable_search_print(choices, count, &text);
    const struct slice query = arena_copy(&job->report.arena, buffer_slice(&text));
    buffer_release(&text);
    return query;
}

static void note_unread(struct indicator_job *job, struct slice text)
{
    struct rpc_indicator_hits *hits = &job->hits;
    hits->unread_count++;
    indicator_unread_add(&hits->unread, text);
}

static bool is_archive_missing(const struct report *report)
{
    return report->reach->missing.until_ms != 0 || failed(report->reach->status);
}

static void count_row(struct indicator_job *job, const struct search_plan *plan,
                      struct rpc_indicator_row *row)
{
    struct report *report = &job->report;
    const struct search_count found = clock_monotonic_ms() < report->end_at_ms
                                          ? search_count(report, plan, COUNT_READING_MS)
                                          : (struct search_count){0};
    row->messages = rpc_count_messages(found.count, found.requests, found.uncounted);
    struct link_requests others = {.archived_max = HOST_REQUESTS_MAX, .walked = &job->walked};
    link_requests_find(report, plan, &others);
    row->requests = found.requests + others.pages;
    row->connections = others.connections;
    row->at_least = !found.is_exact || others.is_partial || is_archive_missing(report);
    if (found.count > 0 && !failed(report->status)) {
        row->last_seen_ms = find_newest(report, plan);
    }
    row->last_seen_ms = MAX(row->last_seen_ms, others.last_page_ms);
}

/* The notes look at the cluster alone, and so does this. */
static bool is_party(const struct report *report, struct search_choice choice)
{
    struct report look = {.store = report->store, .end_at_ms = report->end_at_ms};
    const bool found = coverage_needs_is_party(&look, choice);
    arena_release(&look.arena);
    return found;
}

/* Notes depend on the value: only some files have a scan without its message, for example. But why a hash, a link or a
 * domain may be unseen does not, so that is found out once for each key. */
static void add_notes(struct indicator_job *job, const struct search_plan *plan,
                      const struct rpc_indicator_row *row)
{
    const enum record_key_kind kind = plan->terms.items[0].choices[0].kind;
    const uint64_t bit = key_row_get(kind)->is_mail ? 0 : UINT64_C(1) << (unsigned)kind;
    const bool is_empty =
        row->messages + row->requests == 0 && !row->at_least && (job->unseen_kinds & bit) == 0;
    const uint64_t asked = UINT64_C(1) << (unsigned)kind;
    const bool checks_all = (job->checked_kinds & asked) == 0 &&
                            !is_party(&job->report, plan->terms.items[0].choices[0]);
    const bool is_covered =
        (job->asked_kinds & asked) != 0 && !checks_all && (!is_empty || bit == 0);
    job->asked_kinds |= asked;
    job->checked_kinds |= checks_all ? asked : 0;
    if (is_empty) {
        job->unseen_kinds |= bit;
    }
    search_notes_add_to_report(&job->report,
                               (struct search_answer){.plan = plan,
                                                      .is_empty = is_empty,
                                                      .is_covered = is_covered,
                                                      .follows_links = true,
                                                      .sampled = &job->sampled,
                                                      .freshness = &job->hits.freshness});
}

/* link_requests_find() counts the other forms of a link, and sifts a host once for the whole list. Of the archive it
 * reads only the newest requests, so there the search must look for them, too. */
static void leave_out_other_forms(const struct indicator_job *job, struct search_term *term)
{
    const struct search_choice *last = &term->choices[term->count - 1];
    if (last->kind == RECORD_KEY_URL && slice_begins(last->text, LINK_QUESTION_MARK) &&
        term->count > 1 &&
        job->query.since_ms >= archive_reach_cut_ms(job->report.reach, ARCHIVE_WEB)) {
        term->count--;
    }
}

static void look_up(struct indicator_job *job, const struct record_observable *indicator,
                    struct slice mark)
{
    struct report *report = &job->report;
    struct rpc_indicator_row row = {.type = indicator->type,
                                    .value = indicator->value,
                                    .mark = mark,
                                    .query = query_of(job, indicator)};
    const struct rpc_search search = {.key = slice_of(SEARCH_KEY_QUERY),
                                      .value = row.query,
                                      .since_ms = job->query.since_ms,
                                      .until_ms = job->query.until_ms};
    struct arena arena = {0};
    struct search_plan plan;
    const struct status status = search_plan_of(&search, &arena, &plan);
    if (row.query.size == 0 || status.code == STATUS_INVALID ||
        job->hits.rows.count == INDICATOR_ROWS_MAX) {
        note_unread(job, indicator->value);
    } else if (failed(status)) {
        report->status = status;
    } else {
        const enum record_key_kind kind = kind_if_unknown(job, indicator);
        if (kind != 0 && job->unknown[kind] != NULL) {
            row.at_least = job->unknown[kind]->at_least || is_archive_missing(report);
        } else {
            plan.terms.items[0].implies_reply_to = true;
            leave_out_other_forms(job, &plan.terms.items[0]);
            count_row(job, &plan, &row);
            add_notes(job, &plan, &row);
            job->unknown[kind] = &job->hits.rows.items[job->hits.rows.count];
        }
        job->hits.rows.items[job->hits.rows.count++] = row;
        job->rows_size += row.value.size + row.query.size;
    }
    arena_release(&arena);
}

static void read_list(struct indicator_job *job, struct indicator_list *list)
{
    struct report *report = &job->report;
    const uint64_t pause_at_ms = clock_monotonic_ms() + PART_MS;
    do {
        struct indicator_entry entry;
        if (!enter_batch(job, *list)) {
            return;
        }
        const struct status status = indicator_list_next(list, &report->arena, &entry);
        if (failed(status)) {
            report->status = status.code == STATUS_NOT_FOUND ? OK : status;
            return;
        }
        if (entry.unread.size > 0) {
            note_unread(job, entry.unread);
        }
        for (size_t i = 0; i < entry.indicators.count && !failed(report->status); i++) {
            look_up(job, entry.indicators.items + i, entry.mark);
        }
    } while (!failed(report->status) && job->hits.rows.count < ROWS_FULL &&
             job->rows_size < ROWS_SIZE_FULL && clock_monotonic_ms() < pause_at_ms);
}

/* The first entry has the titles. What earlier calls have read after it is skipped. */
static void read_document(struct indicator_job *job, struct slice table)
{
    struct indicator_list list = {.text = table, .takes_marked = true};
    struct indicator_entry titles;
    const size_t read_size =
        slice_cut(table, (size_t)(job->query.layout / INDICATOR_LAYOUT_STEP)).size;
    job->report.status = indicator_list_next(&list, &job->report.arena, &titles);
    list.text = (struct slice){(const char *)table.data + read_size, table.size - read_size};
    read_list(job, &list);
    if (list.text.size > 0) {
        job->hits.rest = job->query.text;
        job->hits.layout =
            (table.size - list.text.size) * INDICATOR_LAYOUT_STEP + INDICATOR_LAYOUT_DOCUMENT;
    }
}

static void read_query(struct indicator_job *job)
{
    const struct rpc_indicator_query *query = &job->query;
    struct report *report = &job->report;
    struct buffer table = {0};
    if (query->document.size > 0) {
        report->status = indicator_format_convert(query->document, false, clock_now_ms(), &table);
    } else if (query->layout == 0 ||
               query->layout % INDICATOR_LAYOUT_STEP == INDICATOR_LAYOUT_DOCUMENT) {
        report->status = indicator_format_convert(query->text, query->more, clock_now_ms(), &table);
    }
    const struct slice kept = arena_copy(&report->arena, buffer_slice(&table));
    buffer_release(&table);
    if (failed(report->status)) {
        return;
    }
    if (kept.size > 0) {
        read_document(job, kept);
    } else if (query->document.size > 0) {
        report->status = fail_as(STATUS_INVALID, CODED_INDICATORS_DAMAGED_JSON(1));
    } else {
        struct indicator_list list = {query->text, query->more, query->layout, true};
        read_list(job, &list);
        const bool is_midway =
            list.text.size < query->text.size && (list.more || list.text.size > 0);
        job->hits.rest = list.text;
        job->hits.layout = list.layout == 0 && is_midway ? INDICATOR_LAYOUT_LINES : list.layout;
    }
}

static struct status run_job(struct read_job *read)
{
    struct indicator_job *job = (struct indicator_job *)read;
    struct report *report = &job->report;
    arena_release(&report->arena);
    job->unseen_kinds = 0;
    job->asked_kinds = 0;
    job->checked_kinds = 0;
    job->walked = NULL;
    job->sampled = NULL;
    job->key_level = store_key_level(report->store);
    job->unarchived_count = job->batch_left = 0;
    memset(job->unknown, 0, sizeof job->unknown);
    report->end_at_ms = job->end_at_ms;
    report->status = OK;
    job->rows_size = 0;
    job->hits = (struct rpc_indicator_hits){
        .rows.items =
            arena_alloc(&report->arena, INDICATOR_ROWS_MAX, sizeof(struct rpc_indicator_row)),
        .unread.items = arena_alloc(&report->arena, INDICATOR_UNREAD_MAX, sizeof(struct slice)),
    };
    read_query(job);
    return report->status;
}

static struct status on_done(struct read_job *read)
{
    struct indicator_job *job = (struct indicator_job *)read;
    rpc_freshness_merge(&job->hits.freshness, reads_freshness(read));
    return call_reply(read->call, &job->hits);
}

struct status handle_report_indicators(struct call *call, const struct rpc_indicator_query *in)
{
    static const struct read_kind kind = {.run = run_job, .done = on_done, .may_reach = true};
    if (in->until_ms != 0 && in->until_ms < in->since_ms) {
        return fail_as(STATUS_INVALID, CODED_INDICATORS_PERIOD());
    }
    struct indicator_job *job = reads_create(call, &kind, sizeof *job);
    report_read_init(&job->report, &job->read);
    job->query = *in;
    job->end_at_ms = reads_end_at_ms(call);
    return reads_begin(&job->read, OK);
}
