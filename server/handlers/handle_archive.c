/*
 * Handlers of archive.*. An archive is tried before it is stored, so a wrong password or CA
 * is reported at once, and the archive in use stays.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdlib.h>

#include "archive/archive_document.h"
#include "archive/archiver.h"
#include "base/alloc.h"
#include "base/clock.h"
#include "handlers.h"
#include "node/call.h"
#include "node/daemon.h"
#include "protocol/archiving.h"
#include "search/reads.h"

_Static_assert(RPC_ARCHIVE_CA_SIZE_MAX <= STORE_PEM_SIZE_MAX, "the state takes what the RPC does");

void handle_archive_status(struct call *call)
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
    };
    call_reply(call, &answer);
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
    char instance[STORE_ID_SIZE_MAX + 1];
};

static void identify_archive(struct read_job *job)
{
    struct trial *trial = (struct trial *)job;
    job->status = archive_link_identify(trial->link, trial->instance);
}

static void on_checked(struct read_job *job)
{
    struct trial *trial = (struct trial *)job;
    if (job->call->answered) {
        /* Its deadline passed meanwhile. */
    } else if (failed(job->status)) {
        call_fail(job->call, fail(STATUS_REFUSED, "%.200s", job->status.message));
    } else {
        call_done(job->call, "the archive answers");
    }
    archive_link_destroy(trial->link);
    free(trial);
}

void handle_archive_check(struct call *call)
{
    struct daemon *daemon = call->daemon;
    struct archive_view view;
    struct trial *trial = alloc_zeroed(1, sizeof *trial);
    struct status status = trial == NULL ? fail(STATUS_NO_MEMORY, "check the archive")
                                         : store_archive(daemon->store, &call->arena, &view);
    if (!failed(status)) {
        status = archive_link_unseal(&daemon->archiver->shared, &view.place, &daemon->identity.keys,
                                     &trial->link);
    }
    if (failed(status)) {
        free(trial);
        call_fail(call, status);
        return;
    }
    archive_link_set_deadline(trial->link, clock_monotonic_ms() + CHECK_MS);
    trial->job = (struct read_job){
        .call = call, .run = identify_archive, .done = on_checked, .reach.may_wait = true};
    reads_begin(&trial->job);
}

/* ---- Enabling ---- */

static struct archive_place place_of(const struct rpc_archive_enable *params)
{
    return (struct archive_place){
        .urls = params->url,
        .prefix = params->prefix.size > 0 ? params->prefix : slice_of("muster"),
        .ca_pem = params->ca,
        .user = params->user,
    };
}

static void try_archive(struct read_job *job)
{
    struct trial *trial = (struct trial *)job;
    identify_archive(job);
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

static void store_place(struct call *call, const char *instance)
{
    const struct keyring *keys = &call->daemon->identity.keys;
    struct rpc_archive_enable params;
    struct buffer sealed = {0};
    if (!call_params(call, &params)) {
        return;
    }
    struct status status = call_seal(call, archive_seal_purpose(), params.password, &sealed);
    struct command command = {.type = COMMAND_ARCHIVE_ENABLE,
                              .body.archive_enable = {place_of(&params), keys->epoch}};
    command.body.archive_enable.place.instance = slice_of(instance);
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
        store_place(call, trial->instance);
    }
    archive_link_destroy(trial->link);
    free(trial);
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
    const struct archive_place place = place_of(&params);
    struct trial *trial = alloc_zeroed(1, sizeof *trial);
    struct status status = trial == NULL
                               ? fail(STATUS_NO_MEMORY, "enable the archive")
                               : archive_link_create(&call->daemon->archiver->shared, &place,
                                                     params.password, &trial->link);
    if (failed(status)) {
        free(trial);
        call_fail(call, status);
        return;
    }
    archive_link_set_deadline(trial->link, reads_end_at_ms(call));
    trial->job = (struct read_job){
        .call = call, .run = try_archive, .done = on_tried, .reach.may_wait = true};
    reads_begin(&trial->job);
}
