/*
 * The turns of a check of the mailbox. collector.h has the overview.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "collector.h"

#include "base/clock.h"
#include "base/fault.h"
#include "base/log.h"
#include "base/number.h"
#include "base/units.h"
#include "catalogue/mailbox.h"
#include "node/daemon.h"
#include "store/appliance.h"
#include "store/command.h"

#define REST_MS 30000U
/* A directory locks an account after a few wrong passwords in a short time. */
#define LOGIN_PAUSE_MS 600000U
/* The pause for a busy server that asks for less or names no time, and the longest one that is believed. */
#define BUSY_PAUSE_MS_MIN 60000U
#define BUSY_PAUSE_MS_MAX DAY_MS
#define ARCHIVE_MS 10000U
/* A turn without a command is followed by a wait for the next tick, so it goes on reading for so long. */
#define TURN_MS 1000U
/* In one check. */
#define RECOUNT_MS_MAX 1000U

static void reset_sorter(struct collector *collector)
{
    collector->sorter = (struct report_sorter){
        .report = {.store = collector->chore.daemon->store, .reach = &collector->reach},
        .site = &collector->check.site};
}

/* ---- On the worker thread ---- */

static struct status open_folder(struct collector *collector)
{
    struct mailbox_check *check = &collector->check;
    const struct status status = imap_link_open(&collector->link, &check->unlisted);
    if (failed(status)) {
        return status;
    }
    return waiting_reports_begin(&collector->waiting_reports, collector->chore.daemon->store,
                                 collector->link.validity, check->began_ms);
}

static struct status read_report(struct collector *collector, uint64_t uid)
{
    struct mailbox_check *check = &collector->check;
    struct imap_message message;
    struct status status = imap_link_fetch(&collector->link, uid, &message);
    if (failed(status)) {
        return status.code == STATUS_NOT_FOUND ? OK : status;
    }
    fault_step(FAULT_MAILBOX_FETCHED);
    archive_reach_set_deadline(&collector->reach, clock_monotonic_ms() + ARCHIVE_MS);
    status = report_sorter_sort(&collector->sorter, &message);
    if (collector->sorter.has_command) {
        check->taken_uid = uid;
        check->is_set_aside = false;
        return status;
    }
    arena_release(&collector->sorter.report.arena);
    reset_sorter(collector);
    if (!failed(status)) {
        waiting_reports_put(&collector->waiting_reports, uid, message.arrived_ms);
        check->waiting++;
    }
    return status;
}

/* A message that is moved changes only the positions after its own, and those have been listed. */
static struct status read_next(struct collector *collector)
{
    struct mailbox_check *check = &collector->check;
    while (check->uid_count > 0) {
        const uint64_t uid = check->uids[--check->uid_count];
        if (!waiting_reports_keep(&collector->waiting_reports, uid)) {
            return read_report(collector, uid);
        }
        check->waiting++;
    }
    const uint64_t last = check->unlisted;
    if (last > 0) {
        check->unlisted = number_minus(last, IMAP_WINDOW_MAX);
        return imap_link_list(&collector->link, last, check->uids, &check->uid_count);
    }
    waiting_reports_end(&collector->waiting_reports);
    imap_link_close(&collector->link);
    check->stage = CHECK_RECOUNTING;
    return OK;
}

static struct status recount_next(struct collector *collector)
{
    struct mailbox_check *check = &collector->check;
    const uint64_t began_ms = clock_monotonic_ms();
    if (check->recount_ms > RECOUNT_MS_MAX) {
        check->stage = CHECK_OVER;
        return OK;
    }
    const struct status status = report_sorter_recount(&collector->sorter, &collector->recounted);
    /* The next turn waits for a tick. */
    check->recount_ms += number_max(clock_monotonic_ms() - began_ms, DAEMON_TICK_MS);
    if (collector->recounted == 0) {
        check->stage = CHECK_OVER;
    }
    return status;
}

static struct status work(struct chore *chore)
{
    struct collector *collector = chore->owner;
    struct mailbox_check *check = &collector->check;
    struct status status = OK;
    if (check->stage == CHECK_RECOUNTING) {
        return recount_next(collector);
    }
    if (check->stage == CHECK_OPENING) {
        check->stage = CHECK_READING;
        status = open_folder(collector);
    } else if (check->taken_uid != 0 && report_sorter_has_next(&check->site)) {
        return report_sorter_sort_next(&collector->sorter);
    } else if (check->taken_uid != 0) {
        fault_step(FAULT_MAILBOX_MOVE);
        status = imap_link_move(&collector->link, check->taken_uid, check->is_set_aside);
        fault_step(FAULT_MAILBOX_MOVED);
        check->taken_uid = 0;
    }
    const uint64_t end_at_ms = clock_monotonic_ms() + TURN_MS;
    while (!failed(status) && check->stage == CHECK_READING && check->taken_uid == 0 &&
           clock_monotonic_ms() < end_at_ms) {
        status = read_next(collector);
    }
    return status;
}

/* ---- On the loop ---- */

static void drop_check(struct collector *collector)
{
    imap_link_close(&collector->link);
    secret_release(&collector->link.password);
    arena_release(&collector->check.site.taken.arena);
    arena_release(&collector->check.arena);
    collector->check = (struct mailbox_check){0};
}

static uint64_t pause_after(const struct collector *collector, struct status status)
{
    if (failed_as(status, CODE_MAILBOX_BUSY)) {
        return number_min(number_max(collector->link.backoff_ms, BUSY_PAUSE_MS_MIN),
                          BUSY_PAUSE_MS_MAX);
    }
    return status.code == STATUS_UNAUTHORIZED ? LOGIN_PAUSE_MS : 0;
}

uint64_t collector_paused_until_ms(const struct collector *collector)
{
    const uint64_t left_ms = number_minus(collector->pause_end_ms, clock_monotonic_ms());
    return left_ms > 0 ? clock_now_ms() + left_ms : 0;
}

static void end_check(struct collector *collector, struct status status)
{
    if (!failed(status)) {
        collector->checked_ms = collector->check.began_ms;
        collector->waiting = collector->check.waiting;
    } else if (!failed(collector->failure)) {
        log_event(LOG_LEVEL_WARNING, "reported mail cannot be collected",
                  log_text("error", status.message));
    }
    collector->failure = status;
    const uint64_t now_ms = clock_monotonic_ms();
    collector->pause_end_ms = now_ms + pause_after(collector, status);
    collector->chore.next_at_ms = number_max(now_ms + REST_MS, collector->pause_end_ms);
    drop_check(collector);
}

void collector_release(struct collector *collector)
{
    drop_check(collector);
    imap_link_release(&collector->link);
    waiting_reports_release(&collector->waiting_reports);
}

static void refresh(struct chore *chore, uint64_t now_ms)
{
    struct collector *collector = chore->owner;
    struct daemon *daemon = chore->daemon;
    struct mailbox_view view = {0};
    struct arena arena = {0};
    const bool collects = daemon_leads(daemon) &&
                          !failed(store_mailbox(daemon->store, &arena, &view)) &&
                          view.place.url.size > 0;
    const uint64_t generation = collects ? view.generation : 0;
    arena_release(&arena);
    if (collector->term != daemon->event.term || collector->generation != generation) {
        collector_release(collector);
        collector->term = daemon->event.term;
        collector->generation = generation;
        collector->failure = OK;
        collector->checked_ms = collector->waiting = collector->pause_end_ms = 0;
        collector->is_wanted = true;
    }
    if (collector->is_wanted && now_ms >= collector->pause_end_ms) {
        chore->next_at_ms = now_ms;
    }
}

struct status collector_prepare_link(struct daemon *daemon, const struct mailbox_place *place,
                                     struct imap_link *link)
{
    const struct seal_purpose purpose = mailbox_seal_purpose();
    link->place = *place;
    link->proxy = daemon->config.proxy;
    link->cloud_ca_file = daemon->config.cloud_ca_file;
    link->gate = daemon->write_gate;
    link->is_stopping = &daemon->collector->is_stopping;
    if (failed(keyring_open(&daemon->identity.keys, &purpose, place->sealed_password,
                            &link->password))) {
        return fail_as(STATUS_IO, CODED_MAILBOX_PASSWORD_SEALED());
    }
    return OK;
}

static struct status begin_check(struct collector *collector, struct daemon *daemon)
{
    struct mailbox_check *check = &collector->check;
    struct mailbox_view view;
    collector->is_wanted = false;
    check->stage = CHECK_OPENING;
    check->began_ms = clock_now_ms();
    struct status status = store_mailbox(daemon->store, &check->arena, &view);
    if (!failed(status)) {
        status = store_appliances(daemon->store, &check->arena, check->began_ms,
                                  &check->site.appliances);
    }
    if (!failed(status)) {
        status = domain_listing_begin(daemon->store, &check->arena, &check->site.listing);
    }
    if (failed(status)) {
        return status;
    }
    check->site.login = view.place.user;
    return collector_prepare_link(daemon, &view.place, &collector->link);
}

static struct status begin(struct chore *chore, uint64_t now_ms)
{
    struct collector *collector = chore->owner;
    if (collector->generation == 0) {
        return OK;
    }
    /* A turn may have ended before its command was applied. That report must not be moved. */
    if (!collector->check.is_answered) {
        collector->check.taken_uid = 0;
    }
    collector->check.is_answered = false;
    const struct status status =
        collector->check.stage == CHECK_NONE ? begin_check(collector, chore->daemon) : OK;
    if (failed(status)) {
        end_check(collector, status);
        return status;
    }
    reset_sorter(collector);
    collector->check.audit_seen = store_audit_last(chore->daemon->store);
    collector->reach = (struct archive_reach){0};
    archive_reach_begin(&collector->reach, chore->daemon, now_ms + ARCHIVE_MS);
    collector->reach.may_wait = true;
    return chore_work(chore);
}

static struct status on_worked(struct chore *chore, struct status status)
{
    struct collector *collector = chore->owner;
    if (chore->daemon->event.term != collector->term) {
        return OK;
    }
    if (!failed(status) && collector->sorter.has_command) {
        collector->sorter.take.audit_seen = collector->check.audit_seen;
        const struct command command = {.type = COMMAND_MAILBOX_TAKE,
                                        .body.mailbox_take = collector->sorter.take};
        fault_step(FAULT_MAILBOX_PROPOSE);
        status = chore_propose(chore, &command);
    }
    if (failed(status) || collector->check.stage == CHECK_OVER) {
        end_check(collector, status);
    }
    return OK;
}

static void release_turn(struct chore *chore)
{
    struct collector *collector = chore->owner;
    archive_reach_end(&collector->reach);
    arena_release(&collector->sorter.report.arena);
}

/* The next turn sorts the same email, or counts the same campaign, by the new state. */
static void step_back(struct collector *collector)
{
    if (collector->check.stage == CHECK_RECOUNTING) {
        collector->recounted--;
    } else {
        collector->check.site.taken.next--;
    }
}

static struct status on_answer(struct chore *chore, struct status status,
                               struct apply_outcome outcome)
{
    struct collector *collector = chore->owner;
    if (outcome.refusal == REFUSAL_OVERTAKEN) {
        step_back(collector);
    } else if (failed(status)) {
        end_check(collector, status);
        return OK;
    }
    collector->check.is_answered = true;
    collector->check.is_set_aside |= outcome.value != 0;
    chore_step(chore, clock_monotonic_ms());
    return OK;
}

void collector_init(struct collector *collector, struct chore_runner *runner)
{
    static const struct chore_row row = {.name = "reported mail",
                                         .needs_leader = true,
                                         .needs_resume = true,
                                         .needs_flush = true,
                                         .retry_ms = REST_MS,
                                         .refresh = refresh,
                                         .begin = begin,
                                         .work = work,
                                         .on_worked = on_worked,
                                         .release = release_turn,
                                         .on_answer = on_answer};
    *collector = (struct collector){.link.is_stopping = &collector->is_stopping};
    chore_init(&collector->chore, &row, collector, runner);
}
