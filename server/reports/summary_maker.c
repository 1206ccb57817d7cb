/*
 * Turns on a worker thread, with a rest as long after each. A turn that is under way when the daemon closes ends
 * first: the loop waits for it, and the store is closed after the loop.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "summary_maker.h"

#include "base/clock.h"
#include "node/daemon.h"
#include "report.h"

#define TURN_MS 1000
#define REST_MS 5000
#define PERIOD_MS (REPORT_HOUR_MS * 24 * 31)

/* So many turns do not suffice only if the cache is too small. It is tried again after an hour. */
#define TURNS_MAX 300U

/* So many new records are left to the first report that wants them. */
#define NEW_RECORDS_MAX 65536U

static const uint64_t *find_counted(struct selection *selection, const char *counted)
{
    const struct index_key key = {.kind = RECORD_KEY_CLASS, .value = slice_of(counted)};
    return selection_messages(selection, &key, 1);
}

static void summarise(struct report *report, struct selection *selection)
{
    const uint64_t *mail = find_counted(selection, RECORD_CLASS_MAIL);
    const uint64_t *threats = report_class(selection, mail, "threat");
    /* Its senders are too few to be proven by the summaries of all mail. */
    const uint64_t *outgoing = find_counted(selection, "outgoing");
    const uint64_t *requests = find_counted(selection, RECORD_DIRECTION_WEB);
    const uint64_t *blocked = report_disposition(selection, requests, MESSAGE_DROPPED);
    const struct top_list lists[] = {
        {threats, RECORD_KEY_SENDER_DOMAIN},
        {threats, RECORD_KEY_SENDER},
        {threats, RECORD_KEY_RECIPIENT},
        {threats, RECORD_KEY_URL},
        {threats, RECORD_KEY_SHA256},
        {threats, RECORD_KEY_THREAT},
        {threats, RECORD_KEY_VERDICT},
        {mail, RECORD_KEY_SENDER_DOMAIN},
        {requests, RECORD_KEY_DOMAIN},
        {requests, RECORD_KEY_USER},
        {blocked, RECORD_KEY_CATEGORY},
        {mail, RECORD_KEY_SENDER},
        {mail, RECORD_KEY_RECIPIENT},
        {mail, RECORD_KEY_URL},
        {mail, RECORD_KEY_DOMAIN},
        {threats, RECORD_KEY_IP},
        {mail, RECORD_KEY_IP},
        {outgoing, RECORD_KEY_SENDER_DOMAIN},
        {outgoing, RECORD_KEY_SENDER},
        {outgoing, RECORD_KEY_IP},
    };
    /* Anew, or a store whose sets take a whole turn would never get further. */
    report->end_at_ms = clock_monotonic_ms() + TURN_MS;
    selection_prepare_top(selection, lists, sizeof lists / sizeof lists[0]);
}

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

static void run(uv_work_t *work)
{
    struct summary_maker *maker = work->data;
    struct report report = {.store = maker->store, .end_at_ms = clock_monotonic_ms() + TURN_MS};
    struct arena arena = {0};
    const struct period month = {find_month(&report, &arena), RECORD_TIME_MAX_MS + 1};
    const struct search_plan mail = search_plan_all(month, RECORD_CLASS_MAIL);
    struct rpc_flow_step unused;
    struct selection selection = report_selection_begin(&report, &arena, month);
    summarise(&report, &selection);
    report_selection_end(&report, &selection);
    /* Counting leaves the excerpts of classes and times that the flow needs. */
    report.end_at_ms = clock_monotonic_ms() + TURN_MS;
    report_step(&report, &mail, &unused);
    maker->status = report.status;
}

static void on_done(uv_work_t *work, int code)
{
    struct summary_maker *maker = work->data;
    (void)code;
    maker->is_working = false;
    maker->turns = maker->status.code == STATUS_BUSY ? maker->turns + 1 : 0;
    const uint64_t rest_ms = maker->turns % TURNS_MAX == 0 ? REPORT_HOUR_MS : TURN_MS;
    maker->next_at_ms = clock_monotonic_ms() + (maker->turns == 0 ? REST_MS : rest_ms);
    if (maker->daemon->phase == DAEMON_RUNNING && maker->status.code == STATUS_CORRUPT) {
        daemon_fail(maker->daemon, wrap(maker->status, "prepare reports"));
    }
}

static bool has_work(struct summary_maker *maker, struct store *store)
{
    struct arena arena = {0};
    struct export_view export = {0};
    const bool is_read = !failed(store_export(store, &arena, &export));
    arena_release(&arena);
    /* The sequence goes back when a backup is restored; the difference is then large. */
    if (!is_read || store_keys_outdated(store) || store_is_reindexing(store) ||
        (maker->status.code != STATUS_BUSY &&
         export.last_sequence - maker->sequence <= NEW_RECORDS_MAX)) {
        return false;
    }
    maker->sequence = export.last_sequence;
    return true;
}

void summary_maker_step(struct summary_maker *maker, struct daemon *daemon, uint64_t now_ms)
{
    if (maker->is_working || now_ms < maker->next_at_ms) {
        return;
    }
    maker->next_at_ms = now_ms + REST_MS;
    if (has_work(maker, daemon->store)) {
        maker->work.data = maker;
        maker->daemon = daemon;
        maker->store = daemon->store;
        maker->is_working = uv_queue_work(daemon->loop, &maker->work, run, on_done) == 0;
    }
}
