/*
 * Turns on a worker thread, one after another until nothing is left.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "summary_maker.h"

#include "base/clock.h"
#include "base/units.h"
#include "node/daemon.h"
#include "protocol/value_question.h"
#include "ranked_values.h"
#include "report.h"
#include "store/command.h"

#define TURN_MS 1000
#define REST_MS 5000
#define PERIOD_MS (HOUR_MS * 24 * 31)

/* So many turns do not suffice only if the cache is too small. It is tried again after an hour. */
#define TURNS_MAX 300U

/* A turn is due whenever the sequence passes a multiple of this, which is the size of a segment. The records after it
 * are left to the first report that wants them. */
#define NEW_RECORDS_MAX 16384U

/* Records a second. While more arrive, as in an import, the processor is left to storing them. */
#define IMPORT_RATE_MIN 2000U

/* Segments of one turn. */
#define SAVED_AT_ONCE 8U

/* What the files may take, of the bytes of their records. */
#define SAVED_PERCENT 10U

/* The files that a deletion has removed are made again after so long. */
#define REMAKE_MS (10 * MINUTE_MS)

_Static_assert(RECORD_KEY_KIND_END + SELECTION_NUMBER_COUNT <= SAVED_KIND_END,
               "each kind has a bit");

static const uint64_t *find_counted(struct selection *selection, const char *counted)
{
    const struct index_key key = {.kind = RECORD_KEY_CLASS, .value = slice_of(counted)};
    return selection_messages(selection, &key, 1);
}

/* The senders of outgoing mail are too few to be proven by the summaries of all mail. */
enum { SET_MAIL, SET_THREATS, SET_OUTGOING, SET_REQUESTS, SET_BLOCKED, SET_COUNT };

static struct saved_lists find_sets(struct selection *selection)
{
    struct saved_lists lists = {.set_count = SET_COUNT,
                                .tested_kinds = VALUE_QUESTION_KINDS,
                                .overlapping_kinds = 1U << RECORD_KEY_DOMAIN |
                                                     1U << RECORD_KEY_PARENT_DOMAIN |
                                                     1U << RECORD_KEY_SENDER_DOMAIN};
    lists.sets[SET_MAIL] = find_counted(selection, RECORD_CLASS_MAIL);
    lists.sets[SET_THREATS] = report_class(selection, lists.sets[SET_MAIL], "threat");
    lists.sets[SET_OUTGOING] = find_counted(selection, "outgoing");
    uint64_t *requests = report_class(selection, find_counted(selection, RECORD_DIRECTION_WEB),
                                      RECORD_DIRECTION_WEB);
    selection_subtract(selection, requests, report_class(selection, requests, SEARCH_CLASS_LOGINS));
    lists.sets[SET_REQUESTS] = requests;
    lists.sets[SET_BLOCKED] =
        report_disposition(selection, lists.sets[SET_REQUESTS], MESSAGE_DROPPED);
    return lists;
}

/* ---- On disk: every key, for all times ---- */

static void save_lists(struct selection *selection, uint64_t thousand_size_max)
{
    struct saved_lists lists = find_sets(selection);
    lists.thousand_size_max = thousand_size_max;
    for (size_t i = 0; i < KEY_ROW_COUNT && !failed(selection->status); i++) {
        const struct key_row *key = &key_rows[i];
        lists.kinds |= key->is_unranked ? 0 : UINT64_C(1) << key->kind;
        lists.filters[key->kind] = ranked_values_compile(key);
    }
    selection_save(selection, lists);
    for (size_t kind = 0; kind < SAVED_KIND_END; kind++) {
        ranked_values_release(lists.filters[kind]);
    }
}

/* STATUS_BUSY if there may be more to save. */
static struct status save(const struct summary_maker *maker, struct store *store)
{
    struct report report = {.store = store, .end_at_ms = clock_monotonic_ms() + TURN_MS};
    struct arena arena = {0};
    struct selection selection = report_selection_begin(&report, &arena, (struct period){0});
    const struct sequence_range due = selection_sweep(&selection, SAVED_AT_ONCE);
    const uint64_t thousand_size_max = 1000 * maker->record_size * SAVED_PERCENT / 100;
    /* It is 0 if the size could not be read, and what is left out of a file does not return. */
    const bool knows_room = maker->record_size > 0;
    if (knows_room) {
        selection_shrink_files(&selection, thousand_size_max);
    }
    if (knows_room && due.last != 0 && maker->summarises && maker->may_save) {
        selection.segments_within = due;
        selection_begin(&selection);
        save_lists(&selection, thousand_size_max);
        report.status = failed(selection.status) ? OK : fail(STATUS_BUSY, "there is more to save");
    }
    report_selection_end(&report, &selection);
    return report.status;
}

/* ---- In memory: what the flow of the last month needs ---- */

/* The month ends with the newest record, since old logs may have been fed. */
static uint64_t find_month(struct report *report, struct arena *arena)
{
    const struct record_query query = {.until_ms = clock_now_ms()};
    struct codec_list found = {0};
    struct record_position next = {0};
    report->status = store_find_newest(report->store, arena, &query, 1, &found, &next);
    const struct record_view *newest = found.items;
    const uint64_t until_ms =
        !failed(report->status) && found.count > 0 ? newest->observed_at_ms : query.until_ms;
    return until_ms > PERIOD_MS ? until_ms - PERIOD_MS : 0;
}

static struct status prepare_month(struct store *store)
{
    struct report report = {.store = store, .end_at_ms = clock_monotonic_ms() + TURN_MS};
    struct arena arena = {0};
    const struct period month = {find_month(&report, &arena), RECORD_TIME_MAX_MS + 1};
    const struct search_plan mail = search_plan_all(month, RECORD_CLASS_MAIL);
    struct rpc_flow_step unused;
    arena_release(&arena);
    /* Counting leaves the excerpts of classes and times that the flow needs. */
    report_step(&report, &mail, &unused);
    return report.status;
}

/* ---- Turns ---- */

/* Reports need no files, so a disk that takes none is no reason to stop. */
static struct status make_summaries(struct chore *chore)
{
    const struct summary_maker *maker = chore->owner;
    struct status status = save(maker, chore->daemon->store);
    if (maker->summarises && status.code != STATUS_BUSY && status.code != STATUS_CORRUPT) {
        status = prepare_month(chore->daemon->store);
    }
    return failed(status) ? wrap(status, "prepare reports") : OK;
}

static struct status on_made(struct chore *chore, struct status status)
{
    struct summary_maker *maker = chore->owner;
    const uint64_t now_ms = clock_monotonic_ms();
    maker->is_unfinished = status.code == STATUS_BUSY;
    maker->turns = maker->is_unfinished ? maker->turns + 1 : 0;
    chore->next_at_ms = now_ms + (maker->is_unfinished ? 0 : REST_MS);
    if (maker->turns == TURNS_MAX) {
        maker->turns = 0;
        maker->paused_until_ms = now_ms + HOUR_MS;
    }
    return OK;
}

/* True if the records take fewer bytes than before, as after compression, which leaves less room for the files. */
static bool measure_records(struct summary_maker *maker, struct store *store)
{
    const uint64_t before = maker->used_by_records;
    struct store_size size;
    store_size(store, &size);
    maker->record_size = size.used_by_records / (size.record_count + 1);
    maker->used_by_records = size.used_by_records;
    return size.used_by_records < before;
}

static bool are_summaries_due(const struct summary_maker *maker, uint64_t last_sequence,
                              uint64_t now_ms)
{
    return now_ms >= maker->paused_until_ms && last_sequence > NEW_RECORDS_MAX &&
           ((maker->remake_at_ms != 0 && now_ms >= maker->remake_at_ms) ||
            last_sequence / NEW_RECORDS_MAX != maker->sequence / NEW_RECORDS_MAX);
}

static bool has_work(struct summary_maker *maker, struct daemon *daemon, uint64_t now_ms)
{
    struct store *store = daemon->store;
    struct arena arena = {0};
    struct export_view export = {0};
    const bool is_read = !failed(store_export(store, &arena, &export));
    arena_release(&arena);
    if (!is_read) {
        return false;
    }
    const uint64_t deleted = export.last_sequence - export.retained;
    const bool has_deleted = deleted != maker->deleted;
    maker->deleted = deleted;
    if (has_deleted && maker->remake_at_ms == 0) {
        maker->remake_at_ms = now_ms + REMAKE_MS;
    }
    const bool is_importing =
        maker->looked_at_ms != 0 && export.last_sequence - maker->looked_sequence >
                                        (now_ms - maker->looked_at_ms) * IMPORT_RATE_MIN / 1000;
    maker->looked_at_ms = now_ms;
    maker->looked_sequence = export.last_sequence;
    const bool has_keys = !store_keys_outdated(store) && !store_is_reindexing(store);
    if (maker->is_unfinished || !has_keys) {
        maker->remake_at_ms = now_ms;
    }
    maker->summarises = !is_importing && has_keys &&
                        are_summaries_due(maker, export.last_sequence, now_ms) &&
                        !failed(store_flush(store));
    if (maker->summarises) {
        maker->sequence = export.last_sequence;
        maker->remake_at_ms = 0;
    }
    maker->may_save = disk_watch_state(&daemon->disk) == DISK_OK;
    const bool has_less_room =
        measure_records(maker, store) && export.last_sequence > NEW_RECORDS_MAX;
    return maker->summarises || has_deleted || has_less_room;
}

static struct status begin(struct chore *chore, uint64_t now_ms)
{
    return has_work(chore->owner, chore->daemon, now_ms) ? chore_work(chore) : OK;
}

static const struct chore_row row = {
    .name = "summaries",
    /* The sweep sees only the deletions that were flushed. */
    .needs_flush = true,
    .interval_ms = REST_MS,
    .begin = begin,
    .work = make_summaries,
    .on_worked = on_made,
};

void summary_maker_init(struct summary_maker *maker, struct chore_runner *runner)
{
    *maker = (struct summary_maker){0};
    chore_init(&maker->chore, &row, maker, runner);
}
