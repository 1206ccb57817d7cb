/*
 * The rounds of the checker. A census or a walk runs on the thread. Accounting for a repair and letting a month
 * expire need only a proposal. Failures are kept as troubles, which `muster status` shows.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "archive_checker.h"

#include "archive_claim.h"
#include "archiver.h"
#include "base/clock.h"
#include "base/log.h"
#include "node/daemon.h"
#include "store/command.h"

#define CENSUS_EVERY_MS 60000U
#define CENSUS_MS_MAX 60000U
#define RETRY_MS 2000U
#define WALK_COUNT 1000U

/* The audit log gets a line for each repair, so a walk reports only its end and so many messages. */
#define REPORT_COUNT 100000U

/* ---- On the worker thread ---- */

/* The census has counted every record up to the mark, also one that only added to an older document. Should that
 * document be lost and sent again with this record alone, it must not pass for a new one. */
static struct status extend_to_mark(struct archive_check *round, struct arena *arena)
{
    const struct record_query query = {.before_sequence = round->view.mark + 1};
    struct archive_month *lines = round->months.items;
    struct codec_list found = {0};
    uint64_t next = 0;
    const struct status status = store_find(round->proof.store, arena, &query, 1, &found, &next);
    const struct record_view *last = found.items;
    for (size_t i = 0; !failed(status) && found.count > 0 && i < round->months.count; i++) {
        struct archive_month *line = &lines[i];
        if (line->absent_count == 0) {
            line->sequence = last->sequence > line->sequence ? last->sequence : line->sequence;
            line->stored_ms =
                last->stored_at_ms > line->stored_ms ? last->stored_at_ms : line->stored_ms;
        }
    }
    return status;
}

static struct status take_census(struct archive_check *round, struct arena *arena)
{
    struct status status = archive_claim_renew(round->proof.link, round->proof.claim);
    if (!failed(status)) {
        status = archive_ledger_purge(round->proof.link, &round->view.months);
    }
    if (failed(status)) {
        return status;
    }
    status = archive_ledger_count(round->proof.link, &round->view.months, arena, &round->months);
    return failed(status) ? status : extend_to_mark(round, arena);
}

static struct status walk_page(struct archive_check *round, struct arena *arena)
{
    struct archive_walk *walk = &round->walk;
    struct codec_list records = {0};
    const struct status status = store_find(round->proof.store, arena, &walk->query, WALK_COUNT,
                                            &records, &walk->query.before_sequence);
    if (failed(status)) {
        return status;
    }
    walk->record_count += records.count;
    if (walk->query.before_sequence == 0) {
        walk->state = WALK_COUNTING;
    }
    round->proof.sends_vacated = walk->refills;
    return archive_proof_records(&round->proof, &records);
}

static struct status check(struct chore *chore)
{
    struct archive_checker *checker = chore->owner;
    struct archive_check *round = &checker->round;
    const struct status status =
        archive_link_reach(round->proof.link, clock_monotonic_ms() + CENSUS_MS_MAX);
    if (failed(status)) {
        return status;
    }
    return round->is_census ? take_census(round, &chore->arena) : walk_page(round, &chore->arena);
}

/* ---- Ending a round ---- */

static struct status on_applied(struct chore *chore, struct status status,
                                struct apply_outcome outcome)
{
    struct archive_checker *checker = chore->owner;
    (void)outcome;
    if (failed(status)) {
        checker->census_at_ms = 0;
        chore->next_at_ms = clock_monotonic_ms() + RETRY_MS;
    }
    return OK;
}

static void note_outcome(struct archive_checker *checker, struct archive_trouble *trouble,
                         const struct archive_proof *proof, struct status status)
{
    const uint64_t since_ms = failed(trouble->status) ? trouble->since_ms : clock_monotonic_ms();
    if (failed(status) && !failed(trouble->status)) {
        log_event(LOG_LEVEL_WARNING, "the archive is not checked, will be tried again",
                  log_text("error", status.message));
    }
    archive_difference_add(&checker->repaired, proof->repaired);
    *trouble = (struct archive_trouble){status, proof->unrepaired, since_ms, clock_monotonic_ms()};
}

/* A walk that was under way is not restarted: it may be the one that an administrator waits for. */
static void plan_walk(struct archive_checker *checker, struct archive_sum absent)
{
    struct archive_walk *walk = &checker->walk;
    if (walk->state == WALK_PROVING) {
        return;
    }
    if (absent.count <= checker->lost_count || (walk->state == WALK_COUNTING && walk->refills)) {
        checker->lost_count = absent.count;
        walk->state = WALK_NONE;
        return;
    }
    walk->state = WALK_PROVING;
    walk->refills = true;
    walk->query =
        (struct record_query){.since_ms = archive_month_start_ms(absent.first_month),
                              .until_ms = archive_month_start_ms(absent.last_month + 1) - 1};
}

static bool is_same_line(const struct archive_month *one, const struct archive_month *other)
{
    return one->month == other->month && one->is_web == other->is_web &&
           one->count == other->count && one->sequence == other->sequence &&
           one->stored_ms == other->stored_ms && one->absent_count == other->absent_count &&
           one->is_expired == other->is_expired && one->restored_ms == other->restored_ms;
}

static void end_census(struct archive_checker *checker)
{
    const struct archive_check *round = &checker->round;
    const struct archive_view *view = &round->view;
    bool is_same = view->is_counted && view->counted_mark == view->mark &&
                   view->months.count == round->months.count;
    for (size_t i = 0; i < round->months.count && is_same; i++) {
        is_same = is_same_line(&view->months.items[i], &round->months.items[i]);
    }
    checker->has_counted = true;
    /* The deleter no longer tries, so it has nothing left to delete. */
    if (checker->deleter_trouble.last_ms + CENSUS_EVERY_MS < clock_monotonic_ms()) {
        checker->deleter_trouble = (struct archive_trouble){0};
    }
    const struct archive_sum absent = archive_sum_absent(&round->months);
    /* An index that is restored lacks the verdicts that came after its snapshot. */
    if (absent.count < archive_sum_absent(&view->months).count) {
        file_verdicts_reload(checker->chore.daemon->file_verdicts);
    }
    plan_walk(checker, absent);
    if (!is_same) {
        (void)chore_propose(
            &checker->chore,
            &(struct command){.type = COMMAND_ARCHIVE_COUNT,
                              .body.archive_count = {view->generation, view->ledger_version,
                                                     round->months, view->mark}});
    }
}

static struct status end_round(struct chore *chore, struct status status)
{
    struct archive_checker *checker = chore->owner;
    const struct archive_check *round = &checker->round;
    note_outcome(checker, &checker->own_trouble, &round->proof, status);
    if (!failed(status) && !round->is_census) {
        checker->walk = round->walk;
    }
    archive_difference_add(&checker->walk.repaired, round->proof.repaired);
    if (failed(status)) {
        chore->next_at_ms = clock_monotonic_ms() + RETRY_MS;
    }
    if (round->is_census && failed(status)) {
        checker->census_at_ms = 0;
    } else if (round->is_census) {
        end_census(checker);
    }
    return OK;
}

static void release_round(struct chore *chore)
{
    struct archive_checker *checker = chore->owner;
    archive_link_destroy(checker->round.proof.link);
    checker->round = (struct archive_check){0};
}

/* ---- Beginning a round ---- */

static struct status begin_checking(struct archive_checker *checker,
                                    const struct archive_view *view, bool is_census)
{
    struct chore *chore = &checker->chore;
    struct archive_check *round = &checker->round;
    *round = (struct archive_check){.view = *view, .is_census = is_census, .walk = checker->walk};
    const struct status status = archive_proof_init(&round->proof, chore->daemon);
    if (failed(status)) {
        return end_round(chore, status);
    }
    if (is_census) {
        checker->census_at_ms = clock_monotonic_ms() + CENSUS_EVERY_MS;
    }
    return chore_work(chore);
}

struct archive_expiry archive_checker_expiry(const struct archive_checker *checker,
                                             struct store *store, const struct archive_view *view)
{
    struct archive_expiry expiry =
        archive_expiry_plan(store, view, view->retention_days, clock_now_ms());
    /* A clock that is set forward again and again would take one month each time. */
    if (expiry.sum.count > 0 && checker->expired_month != 0 &&
        expiry.sum.last_month != checker->expired_month &&
        clock_monotonic_ms() < checker->expired_at_ms + ARCHIVE_OVERDUE_MS / 2) {
        expiry.waits = true;
    }
    return expiry;
}

/* False if the state has nothing to be told. */
static bool find_news(struct archive_checker *checker, const struct archive_view *view,
                      struct command *out)
{
    const bool is_walking =
        checker->walk.state == WALK_PROVING && !failed(checker->own_trouble.status);
    if (checker->repaired.count >= (is_walking ? REPORT_COUNT : 1)) {
        *out = (struct command){.type = COMMAND_ARCHIVE_REPAIR,
                                .body.archive_repair = {view->generation, checker->repaired}};
        checker->repaired = (struct archive_difference){0};
        return true;
    }
    if (!checker->has_counted) {
        return false;
    }
    checker->has_counted = false;
    const struct archive_expiry expiry =
        archive_checker_expiry(checker, checker->chore.daemon->store, view);
    if (expiry.sum.count == 0 || expiry.waits) {
        return false;
    }
    *out = (struct command){.type = COMMAND_ARCHIVE_EXPIRE, .body.archive_expire = expiry.command};
    checker->expired_month = expiry.sum.last_month;
    checker->expired_at_ms = clock_monotonic_ms();
    checker->census_at_ms = 0;
    return true;
}

static void take_doubt(struct archive_checker *checker)
{
    struct archive_shared *shared = &checker->chore.daemon->archiver->shared;
    const uint64_t before_ms =
        checker->walk.state == WALK_NONE ? atomic_exchange(&shared->doubted_before_ms, 0) : 0;
    if (before_ms != 0) {
        checker->walk = (struct archive_walk){.state = WALK_PROVING, .query.until_ms = before_ms};
    }
}

static struct status begin_round(struct chore *chore, uint64_t now_ms)
{
    struct archive_checker *checker = chore->owner;
    struct archive_view view;
    struct command command;
    if (failed(store_archive(chore->daemon->store, &chore->arena, &view))) {
        return OK;
    }
    if (find_news(checker, &view, &command)) {
        (void)chore_propose(chore, &command);
        return OK;
    }
    if (checker->is_verify_due) {
        checker->is_verify_due = false;
        file_verdicts_reload(chore->daemon->file_verdicts);
        checker->lost_count = 0;
        checker->walk = (struct archive_walk){.state = WALK_PROVING};
    }
    take_doubt(checker);
    const bool is_census = checker->walk.state == WALK_COUNTING || now_ms >= checker->census_at_ms;
    if (!is_census && checker->walk.state == WALK_NONE) {
        return OK;
    }
    return begin_checking(checker, &view, is_census);
}

/* What the checker knows is of one archive and one leadership. */
static void refresh(struct chore *chore, uint64_t now_ms)
{
    struct archive_checker *checker = chore->owner;
    struct daemon *daemon = chore->daemon;
    struct arena arena = {0};
    struct archive_view view = {0};
    const bool is_due =
        daemon_leads(daemon) && !failed(store_archive(daemon->store, &arena, &view));
    (void)now_ms;
    if (!is_due || view.generation != checker->generation) {
        *checker = (struct archive_checker){.chore = *chore,
                                            .generation = is_due ? view.generation : 0,
                                            .expired_month = checker->expired_month,
                                            .expired_at_ms = checker->expired_at_ms};
        chore->next_at_ms = 0;
    }
    arena_release(&arena);
}

static const struct chore_row row = {
    .name = "check",
    .needs_leader = true,
    .needs_resume = true,
    .refresh = refresh,
    .begin = begin_round,
    .work = check,
    .on_worked = end_round,
    .release = release_round,
    .on_answer = on_applied,
};

void archive_checker_init(struct archive_checker *checker, struct chore_runner *runner)
{
    *checker = (struct archive_checker){0};
    chore_init(&checker->chore, &row, checker, runner);
}

void archive_checker_wake(struct archive_checker *checker)
{
    checker->census_at_ms = 0;
}

void archive_checker_verify(struct archive_checker *checker)
{
    checker->is_verify_due = true;
    checker->is_verify_known = true;
    checker->own_trouble = (struct archive_trouble){0};
    checker->chore.next_at_ms = 0;
}

void archive_checker_note(struct archive_checker *checker, const struct archive_proof *proof,
                          struct status status)
{
    note_outcome(checker, &checker->deleter_trouble, proof, status);
    /* Where some documents are gone, others may be. */
    if (proof->repaired.count > 0) {
        archive_checker_wake(checker);
    }
}
