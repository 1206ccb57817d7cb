/*
 * When the leader looks at new records, and proposing what it found.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "alerter.h"

#include "base/clock.h"
#include "node/daemon.h"
#include "store/command.h"

#define PAUSE_MS 1000U
#define RETRY_MS 10000U

/* An archive that hangs delays the alerts of a look by so much. */
#define ARCHIVE_MS 5000U

/* Without findings the mark follows after so long, or so many records. */
#define MARK_LAG_MS 60000U
#define MARK_LAG_COUNT 100000U

static bool is_current(const struct alerter *alerter, const struct daemon *daemon, uint64_t mark)
{
    return alerter->term == daemon->event.term && alerter->mark == mark;
}

/* The mail of an import that was undone is no part of a burst. */
static void forget_deleted(struct alerter *alerter)
{
    struct export_view export = {0};
    if (failed(store_export(alerter->chore.daemon->store, &alerter->chore.arena, &export)) ||
        alerter->deleted != export.last_sequence - export.retained) {
        account_memory_release(&alerter->accounts);
    }
    alerter->deleted = export.last_sequence - export.retained;
}

static struct status begin_look(struct chore *chore, uint64_t now_ms)
{
    struct alerter *alerter = chore->owner;
    struct daemon *daemon = chore->daemon;
    struct alert_counters counters;
    uint64_t level = 0;
    if (failed(store_alert_counters(daemon->store, &counters)) ||
        failed(store_level(daemon->store, &level))) {
        return OK;
    }
    if (alerter->term != daemon->event.term) {
        account_memory_release(&alerter->accounts);
    }
    if (!is_current(alerter, daemon, counters.mark)) {
        alerter->term = daemon->event.term;
        alerter->mark = alerter->position = counters.mark;
    }
    if (alerter->position == alerter->mark) {
        alerter->mark_at_ms = now_ms + MARK_LAG_MS;
    }
    if (counters.last_sequence == alerter->position && now_ms < alerter->mark_at_ms &&
        counters.review_ms == 0) {
        return OK;
    }
    if (alerter->watches.version != store_watched_version(daemon->store)) {
        alerter->watches.version = store_watched_version(daemon->store);
        alerter->watches.is_read = false;
    }
    forget_deleted(alerter);
    alerter->look = (struct alert_look){.store = daemon->store,
                                        .watches = &alerter->watches,
                                        .accounts = &alerter->accounts,
                                        .now_ms = clock_now_ms(),
                                        .level = level,
                                        .through = alerter->position,
                                        .last = counters.last_sequence};
    if (level >= LOOKALIKE_LEVEL) {
        alerter->look.domains = &alerter->domains;
        const struct status status = domain_look_begin(&alerter->domains, daemon->store,
                                                       alerter->term, &counters, &chore->arena);
        if (failed(status)) {
            return status;
        }
    }
    archive_reach_begin(&alerter->look.reach, daemon, now_ms + ARCHIVE_MS);
    alerter->look.reach.may_wait = true;
    return chore_work(chore);
}

static struct status run_look(struct chore *chore)
{
    struct alerter *alerter = chore->owner;
    struct alert_look *look = &alerter->look;
    if (look->domains == NULL) {
        return alert_look_run(look);
    }
    domain_look_prepare(look->domains);
    const struct status status = alert_look_run(look);
    if (!failed(status) && !look->has_more) {
        domain_look_review(look->domains);
    }
    return failed(status) ? status : look->domains->status;
}

static struct status on_looked(struct chore *chore, struct status status)
{
    struct alerter *alerter = chore->owner;
    struct alert_look *look = &alerter->look;
    if (chore->daemon->event.term != alerter->term) {
        return OK;
    }
    if (failed(status)) {
        return status;
    }
    const uint64_t now_ms = clock_monotonic_ms();
    chore->next_at_ms = look->has_more ? now_ms : now_ms + PAUSE_MS;
    const bool has_news = look->finding_count > 0 || domain_look_has_news(&alerter->domains);
    if (!has_news) {
        alerter->position = look->through;
    }
    if (!has_news && now_ms < alerter->mark_at_ms &&
        look->through - alerter->mark < MARK_LAG_COUNT) {
        return OK;
    }
    struct command command = {.type = COMMAND_ALERTS_RAISE};
    struct alerts_raise *raise = &command.body.alerts_raise;
    *raise = alerter->domains.notes;
    raise->after = alerter->mark;
    raise->through = look->through;
    raise->findings.items = look->findings;
    raise->findings.count = look->finding_count;
    return chore_propose(chore, &command);
}

static struct status on_raised(struct chore *chore, struct status status,
                               struct apply_outcome outcome)
{
    struct alerter *alerter = chore->owner;
    (void)outcome;
    if (!failed(status)) {
        alerter->domains.notes = (struct alerts_raise){0};
    }
    return status;
}

static void release_look(struct chore *chore)
{
    struct alerter *alerter = chore->owner;
    archive_reach_end(&alerter->look.reach);
    arena_release(&alerter->look.arena);
}

static const struct chore_row row = {
    .name = "alerts",
    .needs_leader = true,
    /* The look must also see the alerts of the command before. */
    .needs_flush = true,
    .retry_ms = RETRY_MS,
    .begin = begin_look,
    .work = run_look,
    .on_worked = on_looked,
    .on_answer = on_raised,
    .release = release_look,
};

void alerter_init(struct alerter *alerter, struct chore_runner *runner)
{
    *alerter = (struct alerter){0};
    chore_init(&alerter->chore, &row, alerter, runner);
}

uint64_t alerter_waiting(const struct alerter *alerter, struct daemon *daemon,
                         const struct alert_counters *counters)
{
    const bool knows = daemon_leads(daemon) && is_current(alerter, daemon, counters->mark);
    return counters->last_sequence - (knows ? alerter->position : counters->mark);
}
