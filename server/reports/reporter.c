/*
 * A round of the reporter: count, send, remember. The daemon's loop ends only when the counting is back, and the
 * store is closed after that.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "reporter.h"

#include <stdlib.h>
#include <uv.h>

#include "base/alloc.h"
#include "base/clock.h"
#include "base/log.h"
#include "cloud/cloud_reports.h"
#include "node/daemon.h"
#include "search_select.h"
#include "store/misdated.h"
#include "store/retention_view.h"

struct round {
    uv_work_t work;
    struct reporter *reporter;
    struct daemon *daemon;
    struct report report;
    struct ctim_report blank; /* What all reports have in common. */
    struct ctim_report due[REPORTER_HOURS];
    size_t due_count;
};

static struct reporter_hour *hour_at(struct reporter *reporter, uint64_t from_ms)
{
    struct reporter_hour *hour = &reporter->hours[from_ms / REPORT_HOUR_MS % REPORTER_HOURS];
    if (hour->from_ms != from_ms) {
        *hour = (struct reporter_hour){.from_ms = from_ms};
    }
    return hour;
}

/* ---- On the worker thread ---- */

static uint64_t count_mail(struct report *report, const struct search_plan *plan)
{
    struct search_set set;
    search_select(report, plan, &set);
    const uint64_t count = selection_count(&set.selection, set.messages);
    report_selection_end(report, &set.selection);
    return count;
}

static void count_hour(struct round *round, struct reporter_hour *hour)
{
    struct report *report = &round->report;
    const struct period period = {hour->from_ms, hour->from_ms + REPORT_HOUR_MS};
    const struct search_plan all = search_plan_all(period, RECORD_CLASS_MAIL);
    const struct search_plan incoming = search_plan_all(period, "incoming");
    const struct search_plan outgoing = search_plan_all(period, "outgoing");
    uint64_t before = hour->messages;
    hour->messages = count_mail(report, &all);
    if (hour->messages == 0 || hour->messages != before) {
        return;
    }
    struct ctim_report due = round->blank;
    due.from_ms = period.from_ms;
    due.until_ms = period.until_ms;
    due.messages = hour->messages;
    report_step(report, &all, &due.all);
    report_step(report, &incoming, &due.incoming);
    report_step(report, &outgoing, &due.outgoing);
    if (count_mail(report, &all) == due.messages) { /* Nothing came or failed meanwhile. */
        round->due[round->due_count++] = due;
    }
}

/* The newest first. Hours for which the time does not suffice are left to the next round. */
static void count_hours(uv_work_t *work)
{
    struct round *round = work->data;
    uint64_t now = clock_now_ms() / REPORT_HOUR_MS;
    round->report.end_at_ms = clock_monotonic_ms() + REPORT_MS_MAX;
    for (uint64_t age = 1; age <= REPORTER_HOURS && age <= now; age++) {
        struct reporter_hour *hour = hour_at(round->reporter, (now - age) * REPORT_HOUR_MS);
        if (!hour->settled && report_goes_on(&round->report)) {
            count_hour(round, hour);
        }
    }
}

/* ---- On the loop ---- */

static void end_round(struct round *round, struct status status)
{
    if (failed(status)) {
        log_event(LOG_LEVEL_NOTICE, "hourly reports were not exported, will be tried again",
                  log_text("error", status.message));
    }
    round->reporter->busy = false;
    round->reporter->next_at_ms =
        clock_monotonic_ms() + round->daemon->config.export_reports_s * 1000;
    arena_release(&round->report.arena);
    free(round);
}

static void on_sent(void *argument, struct status status)
{
    struct round *round = argument;
    char newest[CLOCK_TEXT_SIZE];
    if (!failed(status)) {
        for (size_t i = 0; i < round->due_count; i++) {
            hour_at(round->reporter, round->due[i].from_ms)->settled = true;
        }
        log_event(LOG_LEVEL_INFO, "hourly reports exported", log_u64("count", round->due_count),
                  log_text("newest", clock_format(round->due[0].from_ms, newest)));
    }
    end_round(round, status);
}

/* After the counting, because records are deleted meanwhile, too. */
static struct status skip_incomplete(struct round *round)
{
    struct report *report = &round->report;
    struct retention_view view;
    struct misdated misdated;
    struct status status = store_retention(report->store, clock_now_ms(), &view);
    if (!failed(status)) {
        status = store_misdated(report->store, &report->arena, &misdated);
    }
    if (failed(status)) {
        return status;
    }
    size_t kept_count = 0;
    for (size_t i = 0; i < round->due_count; i++) {
        char hour[CLOCK_TEXT_SIZE];
        const struct ctim_report due = round->due[i];
        if (due.from_ms >= view.classes[RETENTION_MAIL].complete_from_ms &&
            !misdated_meets(&misdated.mail, due.from_ms, due.until_ms - 1)) {
            round->due[kept_count++] = due;
            continue;
        }
        hour_at(round->reporter, due.from_ms)->settled = true;
        log_event(LOG_LEVEL_NOTICE,
                  "hourly report skipped: some of its records may have been deleted",
                  log_text("hour", clock_format(due.from_ms, hour)));
    }
    round->due_count = kept_count;
    return OK;
}

static void on_counted(uv_work_t *work, int code)
{
    struct round *round = work->data;
    if (code != 0 || round->due_count == 0 || round->daemon->phase != DAEMON_RUNNING) {
        end_round(round, round->report.status);
        return;
    }
    struct status status = skip_incomplete(round);
    if (failed(status) || round->due_count == 0) {
        end_round(round, status);
        return;
    }
    status = cloud_send_reports(round->daemon->cloud, round->due, round->due_count, on_sent, round);
    if (failed(status)) {
        end_round(round, status);
    }
}

static struct status describe_cluster(struct store *store, struct arena *arena,
                                      struct ctim_report *out)
{
    struct cluster_view cluster;
    struct codec_list members = {0};
    struct status status = store_cluster(store, arena, &cluster);
    if (!failed(status)) {
        status = store_members(store, arena, &members);
    }
    if (failed(status)) {
        return status;
    }
    const struct member *member = members.items;
    struct slice *serials = arena_try_alloc(arena, members.count, sizeof *serials);
    if (serials == NULL) {
        return fail(STATUS_NO_MEMORY, "make a report");
    }
    *out = (struct ctim_report){.cluster_id = cluster.cluster_id, .serials.items = serials};
    for (size_t i = 0; i < members.count; i++) {
        if (member[i].standing != STANDING_REMOVED && member[i].serial.size > 0) {
            serials[out->serials.count++] = member[i].serial;
        }
    }
    return OK;
}

static struct status begin_counting(struct round *round)
{
    struct store *store = round->daemon->store;
    struct status status = store_flush(store);
    if (!failed(status)) {
        status = describe_cluster(store, &round->report.arena, &round->blank);
    }
    if (failed(status)) {
        return status;
    }
    round->report.store = store;
    round->work.data = round;
    int rv = uv_queue_work(round->daemon->loop, &round->work, count_hours, on_counted);
    return rv == 0 ? OK : fail(STATUS_IO, "make a report: %s", uv_strerror(rv));
}

void reporter_step(struct reporter *reporter, struct daemon *daemon, uint64_t now_ms)
{
    if (daemon->config.export_reports_s == 0 || reporter->busy || now_ms < reporter->next_at_ms ||
        !daemon_leads(daemon)) {
        return;
    }
    reporter->next_at_ms = now_ms + daemon->config.export_reports_s * 1000;
    if (!cloud_takes_reports(daemon->cloud)) {
        log_write(LOG_LEVEL_DEBUG, "hourly reports wait for the export", NULL, 0);
        return;
    }
    struct round *round = alloc_try_zeroed(1, sizeof *round);
    if (round == NULL) {
        return; /* The next round tries again. */
    }
    round->reporter = reporter;
    round->daemon = daemon;
    reporter->busy = true;
    struct status status = begin_counting(round);
    if (failed(status)) {
        end_round(round, status);
    }
}
