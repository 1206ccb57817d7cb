/*
 * A round of the reporter: count, send, remember.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "reporter.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/units.h"
#include "cloud/cloud_reports.h"
#include "node/daemon.h"
#include "search_select.h"
#include "store/misdated.h"
#include "store/retention_view.h"

static struct reporter_hour *hour_at(struct reporter *reporter, uint64_t from_ms)
{
    struct reporter_hour *hour = &reporter->hours[from_ms / HOUR_MS % REPORTER_HOURS];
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

static void count_hour(struct reporter *reporter, struct report *report, struct reporter_hour *hour)
{
    const struct period period = {hour->from_ms, hour->from_ms + HOUR_MS};
    const struct search_plan all = search_plan_all(period, RECORD_CLASS_MAIL);
    const struct search_plan incoming = search_plan_all(period, "incoming");
    const struct search_plan outgoing = search_plan_all(period, "outgoing");
    uint64_t before = hour->messages;
    hour->messages = count_mail(report, &all);
    if (hour->messages == 0 || hour->messages != before) {
        return;
    }
    struct ctim_report due = reporter->blank;
    due.from_ms = period.from_ms;
    due.until_ms = period.until_ms;
    due.messages = hour->messages;
    report_step(report, &all, &due.all);
    report_step(report, &incoming, &due.incoming);
    report_step(report, &outgoing, &due.outgoing);
    if (count_mail(report, &all) == due.messages) { /* Nothing came or failed meanwhile. */
        reporter->due[reporter->due_count++] = due;
    }
}

/* The newest first. Hours for which the time does not suffice are left to the next round. */
static struct status count_hours(struct chore *chore)
{
    struct reporter *reporter = chore->owner;
    struct report report = {.store = chore->daemon->store,
                            .end_at_ms = clock_monotonic_ms() + REPORT_MS_MAX};
    uint64_t now = clock_now_ms() / HOUR_MS;
    for (uint64_t age = 1; age <= REPORTER_HOURS && age <= now; age++) {
        struct reporter_hour *hour = hour_at(reporter, (now - age) * HOUR_MS);
        if (!hour->settled && report_goes_on(&report)) {
            count_hour(reporter, &report, hour);
        }
    }
    arena_release(&report.arena);
    return report.status;
}

/* ---- On the loop ---- */

static struct status end_round(struct chore *chore, struct status status)
{
    if (failed(status)) {
        log_event(LOG_LEVEL_NOTICE, "hourly reports were not exported, will be tried again",
                  log_text("error", status.message));
    }
    chore->next_at_ms = clock_monotonic_ms() + chore->daemon->config.export_reports_s * 1000;
    return OK;
}

static struct status on_sent(struct chore *chore, struct status status,
                             struct apply_outcome outcome)
{
    struct reporter *reporter = chore->owner;
    char newest[CLOCK_TEXT_SIZE];
    (void)outcome;
    if (!failed(status)) {
        for (size_t i = 0; i < reporter->due_count; i++) {
            hour_at(reporter, reporter->due[i].from_ms)->settled = true;
        }
        log_event(LOG_LEVEL_INFO, "hourly reports exported", log_u64("count", reporter->due_count),
                  log_text("newest", clock_format(reporter->due[0].from_ms, newest)));
    }
    return end_round(chore, status);
}

/* After the counting, because records are deleted meanwhile, too. */
static struct status skip_incomplete(struct reporter *reporter, struct store *store,
                                     struct arena *arena)
{
    struct retention_view view;
    struct misdated misdated;
    struct status status = store_retention(store, clock_now_ms(), &view);
    if (!failed(status)) {
        status = store_misdated(store, arena, &misdated);
    }
    if (failed(status)) {
        return status;
    }
    size_t kept_count = 0;
    for (size_t i = 0; i < reporter->due_count; i++) {
        char hour[CLOCK_TEXT_SIZE];
        const struct ctim_report due = reporter->due[i];
        if (due.from_ms >= view.classes[RETENTION_MAIL].complete_from_ms &&
            !misdated_meets(&misdated.mail, due.from_ms, due.until_ms - 1)) {
            reporter->due[kept_count++] = due;
            continue;
        }
        hour_at(reporter, due.from_ms)->settled = true;
        log_event(LOG_LEVEL_NOTICE,
                  "hourly report skipped: some of its records may have been deleted",
                  log_text("hour", clock_format(due.from_ms, hour)));
    }
    reporter->due_count = kept_count;
    return OK;
}

/* The hours that were counted before a failure are sent all the same. */
static struct status on_counted(struct chore *chore, struct status status)
{
    struct reporter *reporter = chore->owner;
    struct daemon *daemon = chore->daemon;
    if (reporter->due_count > 0) {
        status = skip_incomplete(reporter, daemon->store, &chore->arena);
    }
    if (failed(status) || reporter->due_count == 0) {
        return end_round(chore, status);
    }
    status = cloud_send_reports(daemon->cloud, reporter->due, reporter->due_count, chore_on_answer,
                                chore);
    if (failed(status)) {
        return end_round(chore, status);
    }
    chore_wait(chore);
    return OK;
}

static struct status describe_cluster(struct store *store, struct arena *arena,
                                      struct ctim_report *out)
{
    struct cluster_view cluster;
    union list_of_member members = {0};
    struct status status = store_cluster(store, arena, &cluster);
    if (!failed(status)) {
        status = store_members(store, arena, &members);
    }
    if (failed(status)) {
        return status;
    }
    const struct member *member = members.items;
    struct slice *serials = arena_alloc(arena, members.count, sizeof *serials);
    *out = (struct ctim_report){.cluster_id = cluster.cluster_id, .serials.items = serials};
    for (size_t i = 0; i < members.count; i++) {
        if (member[i].standing != STANDING_REMOVED && member[i].serial.size > 0) {
            serials[out->serials.count++] = member[i].serial;
        }
    }
    return OK;
}

static struct status begin_round(struct chore *chore, uint64_t now_ms)
{
    struct reporter *reporter = chore->owner;
    struct daemon *daemon = chore->daemon;
    if (daemon->config.export_reports_s == 0) {
        return OK;
    }
    chore->next_at_ms = now_ms + daemon->config.export_reports_s * 1000;
    if (!cloud_takes_reports(daemon->cloud)) {
        log_write(LOG_LEVEL_DEBUG, "hourly reports wait for the export", NULL, 0);
        return OK;
    }
    reporter->due_count = 0;
    struct status status = describe_cluster(daemon->store, &chore->arena, &reporter->blank);
    if (!failed(status)) {
        status = chore_work(chore);
    }
    return failed(status) ? end_round(chore, status) : OK;
}

static const struct chore_row row = {
    .name = "reports",
    .needs_leader = true,
    .needs_flush = true,
    .begin = begin_round,
    .work = count_hours,
    .on_worked = on_counted,
    .on_answer = on_sent,
};

void reporter_init(struct reporter *reporter, struct chore_runner *runner)
{
    *reporter = (struct reporter){0};
    chore_init(&reporter->chore, &row, reporter, runner);
}
