/*
 * Handlers of archive.*. An archive is tried before it is stored, so a wrong password or CA
 * is reported at once, and the archive in use stays.
 *
 * SPDX-License-Identifier: Apache-2.0
 */

#include "archive/archive_claim.h"
#include "archive/archive_origin.h"
#include "archive/archive_template.h"
#include "archive/archiver.h"
#include "base/clock.h"
#include "catalogue/link.h"
#include "catalogue/refusals.h"
#include "catalogue/requests.h"
#include "catalogue/site.h"
#include "handlers.h"
#include "node/call.h"
#include "node/daemon.h"
#include "node/view_text.h"
#include "protocol/schema/archive.h"
#include "search/reads.h"
#include "store/command.h"

_Static_assert(RPC_ARCHIVE_CA_SIZE_MAX <= STORE_PEM_SIZE_MAX, "the state takes what the RPC does");

/* Empty if there are none. */
static struct slice sum_text(struct call *call, struct archive_sum sum)
{
    char text[ARCHIVE_SUM_TEXT_SIZE];
    return sum.count == 0 ? (struct slice){0}
                          : view_text(&call->arena, "%s", archive_sum_format(sum, text));
}

static struct status reply_status(struct call *call, struct slice question)
{
    struct archive_view view = {0};
    struct export_view export = {0};
    struct status status = store_archive(call->daemon->store, &call->arena, &view);
    const bool is_enabled = !failed(status);
    status = is_enabled ? store_export(call->daemon->store, &call->arena, &export) : status;
    if (failed(status) && status.code != STATUS_NOT_FOUND) {
        return status;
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
        .error_coded = view.error_coded,
        .failing_since_ms = view.failing_since_ms,
        .freshness = daemon_freshness(call->daemon, call->options.stale),
        .lost = absent.count,
        .loss = sum_text(call, absent),
        .retention_days = view.retention_days,
        .question = question,
        .unfetched = view.gap.lacking.count,
        .unfetched_since_ms = view.gap.lacking.oldest_ms,
    };
    return call_reply(call, &answer);
}

struct status handle_archive_status(struct call *call, const struct rpc_empty *in)
{
    (void)in;
    return reply_status(call, (struct slice){0});
}

struct status handle_archive_disable(struct call *call, const struct rpc_empty *in)
{
    (void)in;
    struct archive_view view;
    struct status status = store_archive(call->daemon->store, &call->arena, &view);
    if (status.code == STATUS_NOT_FOUND) {
        return call_done(call, "no archive is enabled");
    }
    if (failed(status)) {
        return status;
    }
    struct command command = {.type = COMMAND_ARCHIVE_DISABLE,
                              .body.archive_disable = {view.generation}};
    return call_change(call, &command, "disabled; the indices stay in OpenSearch");
}

/* ---- Checking ---- */

/* As long as a search waits for an archive that hangs. */
#define CHECK_MS 4000U

struct trial {
    struct read_job job; /* First. */
    struct archive_link *link;
    /* The archive's row when the trial began, and what a census made of its ledger. */
    struct archive_view view;
    union list_of_archive_month months;
    char instance[STORE_ID_SIZE_MAX + 1];
    uint64_t claim;
    struct archive_origin origin;
};

static void release_trial(struct read_job *job)
{
    archive_link_destroy(((struct trial *)job)->link);
}

/* It does what every search begins with, and every write. */
static struct status check_archive(struct read_job *job)
{
    struct trial *trial = (struct trial *)job;
    struct status status = archive_link_identify(trial->link, trial->instance);
    if (!failed(status)) {
        status = archive_claim_check(trial->link, trial->view.version_base);
    }
    if (!failed(status)) {
        status = archive_ledger_count(trial->link, &trial->view.months, job->arena, &trial->months);
    }
    return status;
}

static struct status on_checked(struct read_job *job)
{
    struct trial *trial = (struct trial *)job;
    const struct archive_sum absent = archive_sum_absent(&trial->months);
    if (absent.count != archive_sum_absent(&trial->view.months).count) {
        archive_checker_wake(&job->call->daemon->archiver->checker);
    }
    if (failed(job->status)) {
        struct status refusal = job->status;
        refusal.code = STATUS_REFUSED;
        return refusal;
    }
    if (absent.count > 0) {
        return fail_as(STATUS_REFUSED, CODED_ARCHIVE_HAS_LOST(sum_text(job->call, absent)));
    }
    return call_done(job->call, "the archive answers");
}

struct status handle_archive_check(struct call *call, const struct rpc_empty *in)
{
    (void)in;
    static const struct read_kind kind = {.run = check_archive,
                                          .done = on_checked,
                                          .release = release_trial,
                                          .asks_archive = true,
                                          .is_always_done = true};
    struct daemon *daemon = call->daemon;
    struct trial *trial = reads_create(call, &kind, sizeof *trial);
    struct status status = store_archive(daemon->store, trial->job.arena, &trial->view);
    if (!failed(status)) {
        status = archive_link_unseal(&daemon->archiver->shared, &trial->view.place,
                                     &daemon->identity.keys, &trial->link);
    }
    if (!failed(status)) {
        archive_link_set_deadline(trial->link, clock_monotonic_ms() + CHECK_MS);
    }
    return reads_begin(&trial->job, status);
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

static struct status try_archive(struct read_job *job)
{
    struct trial *trial = (struct trial *)job;
    struct status status = archive_link_identify(trial->link, trial->instance);
    if (!failed(status)) {
        status = archive_claim_read(trial->link, &trial->claim);
    }
    if (!failed(status) && (!is_same_place(trial) || is_claimed_by_other(trial))) {
        status = archive_origin_find(trial->link, job->store, trial->claim, &trial->origin);
    }
    /* During the pause after a restore, the template is left to the archiver. */
    if (failed(status) || store_is_paused(job->store)) {
        return status;
    }
    status = archive_template_install(trial->link);
    return failed(status) ? status : archive_template_simulate(trial->link);
}

static struct status on_enabled(struct call *call)
{
    call->daemon->archiver->shared.silent_until_ms = 0;
    return reply_status(call, (struct slice){0});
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

static struct status store_place(struct call *call, const struct trial *trial)
{
    const struct keyring *keys = &call->daemon->identity.keys;
    const struct rpc_archive_enable *in = call->in;
    struct buffer sealed = {0};
    const struct slice question = question_of(call, trial);
    if (question.size > 0 && !in->confirmed) {
        return reply_status(call, question);
    }
    struct status status = call_seal(call, archive_seal_purpose(), in->password, &sealed);
    struct command command = {
        .type = COMMAND_ARCHIVE_ENABLE,
        .body.archive_enable = {.place = place_of(in, &trial->view), .key_epoch = keys->epoch}};
    command.body.archive_enable.version_base = needs_claim(trial) ? trial->origin.version_base : 0;
    if (is_adoption(trial)) {
        /* A message with a date in the future must not send all searches to the archive. */
        const uint64_t now_ms = clock_now_ms();
        command.body.archive_enable.adopted_before_ms =
            trial->origin.newest_ms < now_ms ? trial->origin.newest_ms + 1 : now_ms;
    }
    command.body.archive_enable.place.instance = slice_of(trial->instance);
    command.body.archive_enable.place.sealed_password = buffer_slice(&sealed);
    if (!failed(status)) {
        status = call_propose(call, &command, on_enabled);
    }
    buffer_release(&sealed);
    return status;
}

static struct status on_tried(struct read_job *job)
{
    struct call *call = job->call;
    if (call->answered) {
        return OK; /* Its deadline passed meanwhile. */
    }
    if (failed(job->status)) {
        return call_fail_unchanged(
            call, fail_as(STATUS_REFUSED, CODED_ARCHIVE_TRIAL_FAILED(&job->status)));
    }
    if (call->daemon->phase != DAEMON_RUNNING) {
        return call_fail_unchanged(call, fail_as(STATUS_BUSY, CODED_LINK_NODE_STOPPING()));
    }
    return store_place(call, (struct trial *)job);
}

struct status handle_archive_enable(struct call *call, const struct rpc_archive_enable *in)
{
    if ((in->user.size == 0) != (in->password.size == 0)) {
        return fail_as(STATUS_INVALID, CODED_ARCHIVE_LOGIN_INCOMPLETE());
    }
    static const struct read_kind kind = {.run = try_archive,
                                          .done = on_tried,
                                          .release = release_trial,
                                          .asks_archive = true,
                                          .is_always_done = true};
    struct trial *trial = reads_create(call, &kind, sizeof *trial);
    struct status status = store_archive(call->daemon->store, trial->job.arena, &trial->view);
    if (!failed(status) || status.code == STATUS_NOT_FOUND) {
        const struct archive_place place = place_of(in, &trial->view);
        status = archive_link_create(&call->daemon->archiver->shared, &place, in->password,
                                     &trial->link);
    }
    if (!failed(status)) {
        archive_link_set_deadline(trial->link, reads_end_at_ms(call));
    }
    return reads_begin(&trial->job, status);
}

/* ---- Verifying, expiring and forgetting ---- */

static struct status read_view(struct call *call, struct archive_view *out)
{
    const struct status status = store_archive(call->daemon->store, &call->arena, out);
    return status.code == STATUS_NOT_FOUND ? fail_as(STATUS_REFUSED, CODED_ARCHIVE_NOT_ENABLED())
                                           : status;
}

struct status handle_archive_verify(struct call *call, const struct rpc_archive_verify *in)
{
    struct archive_checker *checker = &call->daemon->archiver->checker;
    struct archive_view view = {0};
    const struct status status = read_view(call, &view);
    if (failed(status)) {
        return status;
    }
    if (in->begins || !checker->is_verify_known) {
        archive_checker_verify(checker);
    }
    if (failed(checker->own_trouble.status)) {
        return fail_as(STATUS_UNREACHABLE,
                       CODED_ARCHIVE_NOT_VERIFIED(&checker->own_trouble.status));
    }
    const struct archive_sum absent = archive_sum_absent(&view.months);
    const struct rpc_archive_verified answer = {
        .finished = !checker->is_verify_due && chore_is_idle(&checker->chore) &&
                    checker->walk.state == WALK_NONE && checker->repaired.count == 0,
        .compared = checker->is_verify_due ? 0 : checker->walk.record_count,
        .repaired = checker->is_verify_due ? 0 : checker->walk.repaired.count,
        .lost = absent.count,
        .loss = sum_text(call, absent)};
    return call_reply(call, &answer);
}

struct retention_change {
    struct archive_expire command;
    struct rpc_archive_expiry answer;
};

static struct status on_expired(struct call *call)
{
    const struct retention_change *change = call->state;
    archive_checker_wake(&call->daemon->archiver->checker);
    return call_reply(call, &change->answer);
}

/* The retention is stored by now, so the call cannot begin anew. */
static struct status expire_again(struct call *call)
{
    const struct retention_change *change = call->state;
    struct archive_view view = {0};
    const struct status status = read_view(call, &view);
    if (failed(status)) {
        return status;
    }
    const struct archive_expiry expiry =
        archive_expiry_plan(call->daemon->store, &view, view.retention_days, clock_now_ms());
    if (expiry.sum.count != change->command.count) {
        return fail_as(STATUS_REFUSED,
                       CODED_ARCHIVE_EXPIRY_DIFFERS(expiry.sum.count, change->command.count));
    }
    struct command command = {.type = COMMAND_ARCHIVE_EXPIRE,
                              .body.archive_expire = expiry.command};
    return call_propose(call, &command, on_expired);
}

static struct status on_retained(struct call *call)
{
    const struct retention_change *change = call->state;
    if (change->command.count == 0) {
        return on_expired(call);
    }
    struct command command = {.type = COMMAND_ARCHIVE_EXPIRE,
                              .body.archive_expire = change->command};
    call->overtaken = expire_again;
    return call_propose(call, &command, on_expired);
}

struct status handle_archive_retention(struct call *call, const struct rpc_archive_retention *in)
{
    struct archive_view view = {0};
    const struct status status = read_view(call, &view);
    if (failed(status)) {
        return status;
    }
    struct retention_change *change = arena_alloc(&call->arena, 1, sizeof *change);
    const uint64_t now_ms = clock_now_ms();
    const struct archive_expiry expiry =
        archive_expiry_plan(call->daemon->store, &view, in->days, now_ms);
    *change = (struct retention_change){expiry.command,
                                        {expiry.sum.count, sum_text(call, expiry.sum), now_ms,
                                         sum_text(call, expiry.past_both),
                                         sum_text(call, expiry.past_archive)}};
    call->state = change;
    if (in->days != 0 && !view.is_counted) {
        return fail_as(STATUS_BUSY, CODED_ARCHIVE_UNCOUNTED());
    }
    if (in->trial) {
        return call_reply(call, &change->answer);
    }
    if (in->documents != expiry.sum.count) {
        return call_fail_unchanged(
            call,
            fail_as(STATUS_REFUSED, CODED_ARCHIVE_EXPIRY_DIFFERS(expiry.sum.count, in->documents)));
    }
    struct command command = {.type = COMMAND_ARCHIVE_RETAIN, .body.archive_retain = {in->days}};
    return call_propose(call, &command, on_retained);
}

static struct status on_forgotten(struct call *call)
{
    archive_checker_wake(&call->daemon->archiver->checker);
    return call_done(call, "forgotten");
}

struct status handle_archive_forget(struct call *call, const struct rpc_archive_forget *in)
{
    struct archive_view view;
    const struct status status = read_view(call, &view);
    if (failed(status)) {
        return status;
    }
    const uint64_t lost = archive_sum_absent(&view.months).count;
    if (in->lost != lost) {
        return call_fail_unchanged(
            call, fail_as(STATUS_REFUSED, CODED_REFUSAL_LOSS_DIFFERS(lost, in->lost)));
    }
    struct command command = {.type = COMMAND_ARCHIVE_FORGET, .body.archive_forget = {lost}};
    return call_propose(call, &command, on_forgotten);
}
