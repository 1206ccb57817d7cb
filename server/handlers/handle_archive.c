/*
 * Handlers of archive.*. An archive is tried before it is stored, so a wrong password or CA
 * is reported at once, and the archive in use stays.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdlib.h>

#include "archive/archive_claim.h"
#include "archive/archive_origin.h"
#include "archive/archiver.h"
#include "base/alloc.h"
#include "base/clock.h"
#include "handlers.h"
#include "node/call.h"
#include "node/daemon.h"
#include "node/view_text.h"
#include "protocol/archiving.h"
#include "search/reads.h"

_Static_assert(RPC_ARCHIVE_CA_SIZE_MAX <= STORE_PEM_SIZE_MAX, "the state takes what the RPC does");

/* Empty if there are none. */
static struct slice sum_text(struct call *call, struct archive_sum sum)
{
    char text[ARCHIVE_SUM_TEXT_SIZE];
    return sum.count == 0 ? (struct slice){0}
                          : view_text(&call->arena, "%s", archive_sum_format(sum, text));
}

static void reply_status(struct call *call, struct slice question)
{
    struct archive_view view = {0};
    struct export_view export = {0};
    struct status status = store_archive(call->daemon->store, &call->arena, &view);
    const bool is_enabled = !failed(status);
    status = is_enabled ? store_export(call->daemon->store, &call->arena, &export) : status;
    if (failed(status) && status.code != STATUS_NOT_FOUND) {
        call_fail(call, status);
        return;
    }
    if (!is_enabled) {
        view = (struct archive_view){0};
    }
    const struct archive_sum absent = archive_sum_absent(&view.months);
    /* Records may have been deleted before the archive was enabled. */
    const uint64_t above = export.last_sequence - view.mark;
    const struct rpc_archive answer = {
        .enabled = is_enabled,
        .url = view.place.urls,
        .prefix = view.place.prefix,
        .user = view.place.user,
        .enabled_at_ms = view.enabled_at_ms,
        .mark = view.mark,
        .waiting = above < export.retained ? above : export.retained,
        .archived_at_ms = view.advanced_at_ms,
        .error = view.error,
        .failing_since_ms = view.failing_since_ms,
        .freshness = daemon_freshness(call->daemon, call->options.stale),
        .lost = absent.count,
        .loss = sum_text(call, absent),
        .retention_days = view.retention_days,
        .question = question,
    };
    call_reply(call, &answer);
}

void handle_archive_status(struct call *call)
{
    reply_status(call, (struct slice){0});
}

static void on_disabled(struct call *call, struct apply_outcome outcome)
{
    (void)outcome;
    call_done(call, "disabled; the indices stay in OpenSearch");
}

void handle_archive_disable(struct call *call)
{
    struct archive_view view;
    struct status status = store_archive(call->daemon->store, &call->arena, &view);
    if (status.code == STATUS_NOT_FOUND) {
        call_done(call, "no archive is enabled");
    } else if (failed(status)) {
        call_fail(call, status);
    } else {
        struct command command = {.type = COMMAND_ARCHIVE_DISABLE,
                                  .body.archive_disable = {view.generation}};
        call_propose(call, &command, on_disabled);
    }
}

/* ---- Checking ---- */

/* As long as a search waits for an archive that hangs. */
#define CHECK_MS 4000U

struct trial {
    struct read_job job; /* First. */
    struct archive_link *link;
    struct store *store;
    /* The archive's row when the trial began, and what a census made of its ledger. */
    struct arena arena;
    struct archive_view view;
    struct codec_list months;
    char instance[STORE_ID_SIZE_MAX + 1];
    uint64_t claim;
    struct archive_origin origin;
};

static void destroy_trial(struct trial *trial)
{
    if (trial != NULL) {
        archive_link_destroy(trial->link);
        arena_release(&trial->arena);
        free(trial);
    }
}

/* It does what every search begins with, and every write. */
static void check_archive(struct read_job *job)
{
    struct trial *trial = (struct trial *)job;
    job->status = archive_link_identify(trial->link, trial->instance);
    if (!failed(job->status)) {
        job->status = archive_claim_check(trial->link, trial->view.version_base);
    }
    if (!failed(job->status)) {
        job->status =
            archive_ledger_count(trial->link, &trial->view.months, &trial->arena, &trial->months);
    }
}

static void on_checked(struct read_job *job)
{
    struct trial *trial = (struct trial *)job;
    const struct archive_sum absent = archive_sum_absent(&trial->months);
    if (absent.count != archive_sum_absent(&trial->view.months).count) {
        archive_checker_wake(&job->call->daemon->archiver->checker);
    }
    if (job->call->answered) {
        /* Its deadline passed meanwhile. */
    } else if (failed(job->status)) {
        call_fail(job->call, fail(STATUS_REFUSED, "%.200s", job->status.message));
    } else if (absent.count > 0) {
        call_fail(job->call,
                  fail(STATUS_REFUSED, "it has lost %.*s", SLICE_ARG(sum_text(job->call, absent))));
    } else {
        call_done(job->call, "the archive answers");
    }
    destroy_trial(trial);
}

void handle_archive_check(struct call *call)
{
    struct daemon *daemon = call->daemon;
    struct trial *trial = alloc_try_zeroed(1, sizeof *trial);
    struct status status = trial == NULL
                               ? fail(STATUS_NO_MEMORY, "check the archive")
                               : store_archive(daemon->store, &trial->arena, &trial->view);
    if (!failed(status)) {
        status = archive_link_unseal(&daemon->archiver->shared, &trial->view.place,
                                     &daemon->identity.keys, &trial->link);
    }
    if (failed(status)) {
        destroy_trial(trial);
        call_fail(call, status);
        return;
    }
    archive_link_set_deadline(trial->link, clock_monotonic_ms() + CHECK_MS);
    trial->job = (struct read_job){
        .call = call, .run = check_archive, .done = on_checked, .reach.may_wait = true};
    reads_begin(&trial->job);
}

/* ---- Enabling ---- */

static struct archive_place place_of(const struct rpc_archive_enable *params,
                                     const struct archive_view *view)
{
    const struct slice former =
        view->place.prefix.size > 0 ? view->place.prefix : slice_of("muster");
    return (struct archive_place){
        .urls = params->url,
        .prefix = params->prefix.size > 0 ? params->prefix : former,
        .ca_pem = params->ca,
        .user = params->user,
    };
}

static bool is_same_place(const struct trial *trial)
{
    return slice_equal(trial->view.place.instance, slice_of(trial->instance)) &&
           slice_equal(trial->view.place.prefix, slice_of(archive_link_prefix(trial->link)));
}

static bool is_claimed_by_other(const struct trial *trial)
{
    return trial->claim > trial->view.version_base;
}

static bool is_adoption(const struct trial *trial)
{
    return trial->origin.count > 0 && (!trial->origin.is_own || is_claimed_by_other(trial));
}

/* A claim may have outlived the documents. */
static bool needs_claim(const struct trial *trial)
{
    return is_adoption(trial) || is_claimed_by_other(trial);
}

static void try_archive(struct read_job *job)
{
    struct trial *trial = (struct trial *)job;
    job->status = archive_link_identify(trial->link, trial->instance);
    if (!failed(job->status)) {
        job->status = archive_claim_read(trial->link, &trial->claim);
    }
    if (!failed(job->status) && (!is_same_place(trial) || is_claimed_by_other(trial))) {
        job->status = archive_origin_find(trial->link, trial->store, trial->claim, &trial->origin);
    }
    if (!failed(job->status)) {
        job->status = archive_template_install(trial->link);
    }
}

static void on_enabled(struct call *call, struct apply_outcome outcome)
{
    (void)outcome;
    call->daemon->archiver->shared.silent_until_ms = 0;
    handle_archive_status(call);
}

/* Empty if the administrator need not be asked. */
static struct slice question_of(struct call *call, const struct trial *trial)
{
    char oldest[CLOCK_TEXT_SIZE];
    char newest[CLOCK_TEXT_SIZE];
    const struct archive_place *old = &trial->view.place;
    const char *prefix = archive_link_prefix(trial->link);
    struct slice move = slice_of("");
    if (old->prefix.size > 0 && !is_same_place(trial)) {
        move = view_text(
            &call->arena,
            "The archive moves from %.*s-* to %s-*%s. Searches find only what is there.%s",
            SLICE_ARG(old->prefix), prefix,
            slice_equal(old->instance, slice_of(trial->instance))
                ? ""
                : " in another OpenSearch cluster",
            is_adoption(trial) ? " " : "");
    }
    if (!is_adoption(trial)) {
        return move;
    }
    const struct slice expiry =
        trial->view.retention_days == 0
            ? slice_of("")
            : view_text(&call->arena, " The archive's retention of %llu days then deletes them.",
                        (unsigned long long)trial->view.retention_days);
    return view_text(&call->arena,
                     "%.*s%s-* has %llu messages of %.10s to %.10s from another cluster. "
                     "This one adopts them; the other must not use them any more.%.*s",
                     SLICE_ARG(move), prefix, (unsigned long long)trial->origin.count,
                     clock_format(trial->origin.oldest_ms, oldest),
                     clock_format(trial->origin.newest_ms, newest), SLICE_ARG(expiry));
}

static void store_place(struct call *call, const struct trial *trial)
{
    const struct keyring *keys = &call->daemon->identity.keys;
    struct rpc_archive_enable params;
    struct buffer sealed = {0};
    if (!call_params(call, &params)) {
        return;
    }
    const struct slice question = question_of(call, trial);
    if (needs_claim(trial) && !store_takes(call->daemon->store, COMMAND_ARCHIVE_COUNT)) {
        call_fail_unchanged(call,
                            fail(STATUS_REFUSED,
                                 "the archive has another cluster's documents\n"
                                 "Upgrade all nodes to adopt them, or choose another prefix."));
        return;
    }
    if (question.size > 0 && !params.confirmed) {
        reply_status(call, question);
        return;
    }
    struct status status = call_seal(call, archive_seal_purpose(), params.password, &sealed);
    struct command command = {.type = COMMAND_ARCHIVE_ENABLE,
                              .body.archive_enable = {.place = place_of(&params, &trial->view),
                                                      .key_epoch = keys->epoch}};
    command.body.archive_enable.version_base = needs_claim(trial) ? trial->origin.version_base : 0;
    if (is_adoption(trial)) {
        /* A message with a date in the future must not send all searches to the archive. */
        const uint64_t now_ms = clock_now_ms();
        command.body.archive_enable.adopted_before_ms =
            trial->origin.newest_ms < now_ms ? trial->origin.newest_ms + 1 : now_ms;
    }
    command.body.archive_enable.place.instance = slice_of(trial->instance);
    command.body.archive_enable.place.sealed_password = buffer_slice(&sealed);
    if (failed(status)) {
        call_fail(call, status);
    } else {
        call_propose(call, &command, on_enabled);
    }
    buffer_release(&sealed);
}

static void on_tried(struct read_job *job)
{
    struct trial *trial = (struct trial *)job;
    struct call *call = job->call;
    if (call->answered) {
        /* Its deadline passed meanwhile. */
    } else if (failed(job->status)) {
        call_fail_unchanged(call, fail(STATUS_REFUSED, "the archive cannot be used: %.170s\n%s",
                                       job->status.message, "Check URL, CA, user and password."));
    } else if (call->daemon->phase != DAEMON_RUNNING) {
        call_fail_unchanged(call, fail(STATUS_BUSY, "the node is stopping"));
    } else {
        store_place(call, trial);
    }
    destroy_trial(trial);
}

void handle_archive_enable(struct call *call)
{
    struct rpc_archive_enable params;
    if (!call_params(call, &params)) {
        return;
    }
    if (!store_takes(call->daemon->store, COMMAND_ARCHIVE_ENABLE)) {
        call_refuse(call, REFUSAL_LEVEL);
        return;
    }
    if ((params.user.size == 0) != (params.password.size == 0)) {
        call_fail(call, fail(STATUS_INVALID, "give both a user and a password, or neither"));
        return;
    }
    struct trial *trial = alloc_try_zeroed(1, sizeof *trial);
    if (trial == NULL) {
        call_fail(call, fail(STATUS_NO_MEMORY, "enable the archive"));
        return;
    }
    trial->store = call->daemon->store;
    struct status status = store_archive(trial->store, &trial->arena, &trial->view);
    if (!failed(status) || status.code == STATUS_NOT_FOUND) {
        const struct archive_place place = place_of(&params, &trial->view);
        status = archive_link_create(&call->daemon->archiver->shared, &place, params.password,
                                     &trial->link);
    }
    if (failed(status)) {
        destroy_trial(trial);
        call_fail(call, status);
        return;
    }
    archive_link_set_deadline(trial->link, reads_end_at_ms(call));
    trial->job = (struct read_job){
        .call = call, .run = try_archive, .done = on_tried, .reach.may_wait = true};
    reads_begin(&trial->job);
}

/* ---- Verifying, expiring and forgetting ---- */

/* False after answering. */
static bool read_view(struct call *call, struct archive_view *out)
{
    if (!store_takes(call->daemon->store, COMMAND_ARCHIVE_COUNT)) {
        call_refuse(call, REFUSAL_LEVEL);
        return false;
    }
    const struct status status = store_archive(call->daemon->store, &call->arena, out);
    if (status.code == STATUS_NOT_FOUND) {
        call_fail(call, fail(STATUS_REFUSED, "no archive is enabled"));
    } else if (failed(status)) {
        call_fail(call, status);
    }
    return !failed(status);
}

void handle_archive_verify(struct call *call)
{
    struct archive_checker *checker = &call->daemon->archiver->checker;
    struct rpc_archive_verify params;
    struct archive_view view;
    if (!call_params(call, &params) || !read_view(call, &view)) {
        return;
    }
    if (params.begins || !checker->is_verify_known) {
        archive_checker_verify(checker);
    }
    if (failed(checker->own_trouble.status)) {
        call_fail(call, fail(STATUS_UNREACHABLE,
                             "the archive is not verified: %.150s\nSee `muster archive status`.",
                             checker->own_trouble.status.message));
        return;
    }
    const struct archive_sum absent = archive_sum_absent(&view.months);
    const struct rpc_archive_verified answer = {
        .finished = !checker->is_verify_due && !checker->is_busy &&
                    checker->walk.state == WALK_NONE && checker->repaired.count == 0,
        .compared = checker->is_verify_due ? 0 : checker->walk.record_count,
        .repaired = checker->is_verify_due ? 0 : checker->walk.repaired.count,
        .lost = absent.count,
        .loss = sum_text(call, absent)};
    call_reply(call, &answer);
}

struct retention_change {
    struct archive_expire command;
    struct rpc_archive_expiry answer;
};

static void on_expired(struct call *call, struct apply_outcome outcome)
{
    const struct retention_change *change = call->state;
    (void)outcome;
    archive_checker_wake(&call->daemon->archiver->checker);
    call_reply(call, &change->answer);
}

static void on_retained(struct call *call, struct apply_outcome outcome)
{
    const struct retention_change *change = call->state;
    if (change->command.count == 0) {
        on_expired(call, outcome);
        return;
    }
    struct command command = {.type = COMMAND_ARCHIVE_EXPIRE,
                              .body.archive_expire = change->command};
    call->part_done = true;
    call_propose(call, &command, on_expired);
}

void handle_archive_retention(struct call *call)
{
    struct rpc_archive_retention params;
    struct archive_view view;
    if (!call_params(call, &params) || !read_view(call, &view)) {
        return;
    }
    struct retention_change *change = arena_try_alloc(&call->arena, 1, sizeof *change);
    if (change == NULL) {
        call_fail(call, fail(STATUS_NO_MEMORY, "set the archive's retention"));
        return;
    }
    const uint64_t now_ms = clock_now_ms();
    const struct archive_expiry expiry =
        archive_expiry_plan(call->daemon->store, &view, params.days, now_ms);
    *change = (struct retention_change){expiry.command,
                                        {expiry.sum.count, sum_text(call, expiry.sum), now_ms}};
    call->state = change;
    if (params.days != 0 && !view.is_counted) {
        call_fail(call, fail(STATUS_BUSY, "the archive has not been counted yet\nAsk again."));
    } else if (params.trial) {
        call_reply(call, &change->answer);
    } else if (params.documents != expiry.sum.count) {
        call_fail_unchanged(call, fail(STATUS_REFUSED, "this would delete %llu documents, not %llu",
                                       (unsigned long long)expiry.sum.count,
                                       (unsigned long long)params.documents));
    } else {
        struct command command = {.type = COMMAND_ARCHIVE_RETAIN,
                                  .body.archive_retain = {params.days}};
        call_propose(call, &command, on_retained);
    }
}

static void on_forgotten(struct call *call, struct apply_outcome outcome)
{
    (void)outcome;
    archive_checker_wake(&call->daemon->archiver->checker);
    call_done(call, "forgotten");
}

void handle_archive_forget(struct call *call)
{
    struct rpc_archive_forget params;
    struct archive_view view;
    if (call_params(call, &params) && read_view(call, &view)) {
        struct command command = {.type = COMMAND_ARCHIVE_FORGET,
                                  .body.archive_forget = {params.lost}};
        call_propose(call, &command, on_forgotten);
    }
}
