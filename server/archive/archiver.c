/*
 * The rounds of the archiver.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "archiver.h"

#include "archive_reach.h"
#include "base/back_off.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/random.h"
#include "node/daemon.h"
#include "store/command.h"

/* Between rounds that found little to send: each one makes OpenSearch write a segment. */
#define REST_MS 1000
#define ROUND_MS_MAX 60000
#define HALVED_MAX 10U

static const struct back_off pauses = {.min_ms = 250, .max_ms = 30000};

static void drop_link(struct archiver *archiver)
{
    archive_link_destroy(archiver->link);
    archiver->link = NULL;
}

/* ---- Ending a round ---- */

static struct status on_advanced(struct chore *chore, struct status status,
                                 struct apply_outcome outcome)
{
    struct archiver *archiver = chore->owner;
    (void)outcome;
    if (failed(status) || archiver->shared.is_stopping) {
        return OK;
    }
    /* A loss goes unnoticed until the ledger has counted the documents. */
    if (archiver->batch.has_old) {
        archive_checker_wake(&archiver->checker);
    }
    /* A backlog does not wait for the next tick. */
    archiver_share_mark(archiver);
    chore_step(chore, clock_monotonic_ms());
    chore_step(&archiver->checker.chore, clock_monotonic_ms());
    return OK;
}

static void plan_next_round(struct archiver *archiver, struct status status)
{
    const struct archive_batch *batch = &archiver->batch;
    uint64_t pause_ms = batch->through < batch->last_sequence ? 0 : REST_MS;
    archiver->failure_count = batch->through > batch->mark ? 0 : archiver->failure_count;
    if (failed(status)) {
        uint64_t random;
        random_bytes(&random, sizeof random);
        pause_ms = back_off_ms(&pauses, ++archiver->failure_count, random,
                               batch->link == NULL ? 0 : archive_link_retry_after_s(batch->link));
    }
    if (status.code == STATUS_BUSY && archiver->halved_count < HALVED_MAX) {
        archiver->halved_count++;
    } else if (!failed(status) && archiver->halved_count > 0) {
        archiver->halved_count--;
    }
    archiver->chore.next_at_ms = clock_monotonic_ms() + pause_ms;
}

/* A failure is proposed when it begins, and then only if its words change. */
static struct status end_round(struct chore *chore, struct status status)
{
    struct archiver *archiver = chore->owner;
    struct archive_view view = {0};
    const struct archive_batch *batch = &archiver->batch;
    const struct command command = {
        .type = COMMAND_ARCHIVE_ADVANCE,
        .body.archive_advance = {archiver->generation, batch->mark, batch->through,
                                 slice_of(status.message),
                                 coded_of_status(&chore->arena, &status)}};
    plan_next_round(archiver, status);
    if (failed(store_archive(chore->daemon->store, &chore->arena, &view)) ||
        view.generation != archiver->generation) {
        return OK;
    }
    const bool is_news = !slice_equal(view.error, command.body.archive_advance.error);
    if (is_news && view.error.size == 0) {
        log_event(LOG_LEVEL_WARNING, "records are not archived, will be tried again",
                  log_text("error", status.message));
    } else if (is_news && !failed(status)) {
        log_event(LOG_LEVEL_INFO, "records are archived again", log_u64("mark", batch->through));
    }
    if (is_news || batch->through > batch->mark) {
        /* If this fails, the next round begins at the old mark. */
        (void)chore_propose(chore, &command);
    }
    return OK;
}

/* ---- On the worker thread ---- */

static struct status send_batch(struct chore *chore)
{
    struct archiver *archiver = chore->owner;
    archive_link_set_deadline(archiver->link, clock_monotonic_ms() + ROUND_MS_MAX);
    return archive_batch_send(&archiver->batch);
}

/* ---- Beginning a round ---- */

static struct status begin_sending(struct archiver *archiver, const struct archive_view *view)
{
    struct daemon *daemon = archiver->chore.daemon;
    uint64_t from_ms[ARCHIVE_SCOPE_COUNT];
    struct status status = archive_version_base(daemon->store, view, &archiver->batch.version_base);
    if (!failed(status) && archiver->link == NULL) {
        status = archive_link_unseal(&archiver->shared, &view->place, &daemon->identity.keys,
                                     &archiver->link);
    }
    if (failed(status)) {
        return status;
    }
    archiver->batch.link = archiver->link;
    archive_complete_from(daemon->store, view->adopted_before_ms, from_ms);
    archiver->batch.complete_from_ms = from_ms[ARCHIVE_MAIL];
    archiver->batch.web_from_ms = from_ms[ARCHIVE_WEB];
    return chore_work(&archiver->chore);
}

static struct status begin_round(struct chore *chore, uint64_t now_ms)
{
    struct archiver *archiver = chore->owner;
    struct store *store = chore->daemon->store;
    struct archive_view view;
    struct export_view export;
    (void)now_ms;
    if (failed(store_archive(store, &chore->arena, &view)) ||
        failed(store_export(store, &chore->arena, &export)) ||
        (export.last_sequence == view.mark && view.error.size == 0)) {
        return OK;
    }
    archiver->shared.is_awaited = false;
    archiver->batch = (struct archive_batch){
        .store = store,
        .claim = view.version_base,
        .mark = view.mark,
        .last_sequence = export.last_sequence,
        .count_max = ARCHIVE_BATCH_MAX >> archiver->halved_count,
        .through = view.mark,
    };
    const struct status status = begin_sending(archiver, &view);
    return failed(status) ? end_round(chore, status) : OK;
}

/* The link and the failures are of one archive and one leadership. A reader that waits ends the rest after a success. */
static void refresh(struct chore *chore, uint64_t now_ms)
{
    struct archiver *archiver = chore->owner;
    struct arena arena = {0};
    struct archive_view view = {0};
    const bool is_enabled = !failed(store_archive(chore->daemon->store, &arena, &view));
    (void)now_ms;
    if (!is_enabled || !daemon_leads(chore->daemon) || view.generation != archiver->generation) {
        drop_link(archiver);
        archiver->generation = view.generation;
        archiver->failure_count = 0;
        chore->next_at_ms = 0;
    }
    if (archiver->shared.is_awaited && archiver->failure_count == 0) {
        chore->next_at_ms = 0;
    }
    arena_release(&arena);
}

static const struct chore_row row = {
    .name = "archive",
    .needs_leader = true,
    .needs_resume = true,
    .needs_flush = true,
    /* Otherwise the next leader would send again what the archive has confirmed. */
    .finishes_while_stopping = true,
    .refresh = refresh,
    .begin = begin_round,
    .work = send_batch,
    .on_worked = end_round,
    .on_answer = on_advanced,
};

void archiver_init(struct archiver *archiver, struct chore_runner *runner)
{
    *archiver = (struct archiver){.shared.write_gate = runner->daemon->write_gate};
    chore_init(&archiver->chore, &row, archiver, runner);
    archive_checker_init(&archiver->checker, runner);
    archive_recall_init(&archiver->recall, runner);
    archive_gap_init(&archiver->gap_walk, runner);
}

void archiver_share_mark(struct archiver *archiver)
{
    struct arena arena = {0};
    struct archive_view view;
    const struct status status = store_archive(archiver->chore.daemon->store, &arena, &view);
    if (!failed(status) || status.code == STATUS_NOT_FOUND) {
        archiver->shared.mark = view.mark;
    }
    arena_release(&arena);
}

void archiver_stop(struct archiver *archiver)
{
    archiver->shared.is_stopping = true;
}

void archiver_release(struct archiver *archiver)
{
    drop_link(archiver);
}
