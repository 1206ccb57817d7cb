/*
 * The rounds of the archiver.
 *
 *     idle --records are due--> sending --back from the thread--> proposing --applied--> idle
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

static void on_advanced(void *argument, struct status status, struct apply_outcome outcome)
{
    struct archiver *archiver = argument;
    archiver->is_busy = false;
    if (archiver->shared.is_stopping) {
        drop_link(archiver);
    } else if (!failed(status) && outcome.refusal == REFUSAL_NONE) {
        /* A loss goes unnoticed until the ledger has counted the documents. */
        if (archiver->batch.has_old) {
            archive_checker_wake(&archiver->checker);
        }
        archiver_step(archiver, archiver->daemon);
    }
}

static void plan_next_round(struct archiver *archiver)
{
    const struct archive_batch *batch = &archiver->batch;
    uint64_t pause_ms = batch->through < batch->last_sequence ? 0 : REST_MS;
    archiver->failure_count = batch->through > batch->mark ? 0 : archiver->failure_count;
    if (failed(archiver->status)) {
        uint64_t random;
        random_bytes(&random, sizeof random);
        pause_ms = back_off_ms(&pauses, ++archiver->failure_count, random,
                               batch->link == NULL ? 0 : archive_link_retry_after_s(batch->link));
    }
    if (archiver->status.code == STATUS_BUSY && archiver->halved_count < HALVED_MAX) {
        archiver->halved_count++;
    } else if (!failed(archiver->status) && archiver->halved_count > 0) {
        archiver->halved_count--;
    }
    archiver->next_at_ms = clock_monotonic_ms() + pause_ms;
}

/* A failure is proposed when it begins, and then only if its words change. */
static void end_round(struct archiver *archiver)
{
    struct daemon *daemon = archiver->daemon;
    struct arena arena = {0};
    struct archive_view view = {0};
    const struct archive_batch *batch = &archiver->batch;
    const struct command command = {.type = COMMAND_ARCHIVE_ADVANCE,
                                    .body.archive_advance = {archiver->generation, batch->mark,
                                                             batch->through,
                                                             slice_of(archiver->status.message)}};
    plan_next_round(archiver);
    const bool is_wanted = daemon_leads(daemon) &&
                           !failed(store_archive(daemon->store, &arena, &view)) &&
                           view.generation == archiver->generation;
    const bool is_news = is_wanted && !slice_equal(view.error, command.body.archive_advance.error);
    if (is_news && view.error.size == 0) {
        log_event(LOG_LEVEL_WARNING, "records are not archived, will be tried again",
                  log_text("error", archiver->status.message));
    } else if (is_news && !failed(archiver->status)) {
        log_event(LOG_LEVEL_INFO, "records are archived again", log_u64("mark", batch->through));
    }
    archiver->is_busy = is_wanted && (is_news || batch->through > batch->mark) &&
                        !failed(daemon_propose(daemon, &command, on_advanced, archiver));
    arena_release(&arena);
}

static void on_work(uv_work_t *work)
{
    struct archiver *archiver = work->data;
    archive_link_set_deadline(archiver->link, clock_monotonic_ms() + ROUND_MS_MAX);
    archiver->status = archive_batch_send(&archiver->batch);
}

static void on_worked(uv_work_t *work, int code)
{
    struct archiver *archiver = work->data;
    (void)code; /* The work is never cancelled. */
    archiver->is_busy = false;
    if (archiver->shared.is_stopping) {
        drop_link(archiver);
    } else if (archiver->status.code == STATUS_CORRUPT) {
        daemon_fail(archiver->daemon, archiver->status);
    } else {
        end_round(archiver);
    }
}

static struct status begin_sending(struct archiver *archiver, const struct archive_view *view)
{
    struct daemon *daemon = archiver->daemon;
    uint64_t from_ms[ARCHIVE_SCOPE_COUNT];
    struct status status = store_flush(daemon->store);
    if (!failed(status)) {
        status = archive_version_base(daemon->store, view, &archiver->batch.version_base);
    }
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
    archiver->work.data = archiver;
    int rv = uv_queue_work(daemon->loop, &archiver->work, on_work, on_worked);
    return rv == 0 ? OK : fail(STATUS_IO, "archive records: %s", uv_strerror(rv));
}

static void begin_round(struct archiver *archiver, const struct archive_view *view,
                        struct arena *arena)
{
    struct export_view export;
    struct store *store = archiver->daemon->store;
    if (failed(store_export(store, arena, &export)) ||
        (export.last_sequence == view->mark && view->error.size == 0)) {
        return;
    }
    archiver->shared.is_awaited = false;
    archiver->batch = (struct archive_batch){
        .store = store,
        .claim = view->version_base,
        .mark = view->mark,
        .last_sequence = export.last_sequence,
        .count_max = ARCHIVE_BATCH_MAX >> archiver->halved_count,
        .through = view->mark,
    };
    archiver->is_busy = true;
    const struct status status = begin_sending(archiver, view);
    if (failed(status)) {
        archiver->status = status;
        end_round(archiver);
    }
}

void archiver_step(struct archiver *archiver, struct daemon *daemon)
{
    struct arena arena = {0};
    struct archive_view view = {0};
    const bool is_enabled = !failed(store_archive(daemon->store, &arena, &view));
    const bool is_due = is_enabled && daemon_leads(daemon) && daemon->phase == DAEMON_RUNNING;
    archiver->daemon = daemon;
    archiver->shared.mark = view.mark;
    if (!archiver->is_busy && (!is_due || view.generation != archiver->generation)) {
        drop_link(archiver);
        archiver->generation = view.generation;
        archiver->failure_count = 0;
        archiver->next_at_ms = 0;
    }
    const bool is_urgent = archiver->shared.is_awaited && archiver->failure_count == 0;
    if (!archiver->is_busy && is_due &&
        (is_urgent || clock_monotonic_ms() >= archiver->next_at_ms)) {
        begin_round(archiver, &view, &arena);
    }
    arena_release(&arena);
    if (daemon->phase == DAEMON_RUNNING) {
        archive_checker_step(&archiver->checker, daemon);
        archive_recall_step(&archiver->recall, daemon);
    }
}

void archiver_stop(struct archiver *archiver)
{
    archiver->shared.is_stopping = true;
    if (!archiver->is_busy) {
        drop_link(archiver);
    }
}
