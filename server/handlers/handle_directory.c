/*
 * Handlers of directory.*. Settings are tried before they are stored, so a mistake locks nobody out.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "catalogue/directory.h"
#include "catalogue/site.h"
#include "directory_sessions.h"
#include "handlers.h"
#include "node/call.h"
#include "node/daemon.h"
#include "protocol/schema/directory.h"
#include "search/reads.h"
#include "session.h"
#include "store/command.h"

#define ATTRIBUTE_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-"

_Static_assert(RPC_DIRECTORY_CA_SIZE_MAX <= STORE_PEM_SIZE_MAX, "the state takes the RPC's CA");
_Static_assert(RPC_TEXT_SIZE_MAX <= STORE_DIRECTORY_SIZE_MAX, "the state takes the RPC's texts");

static struct directory_jobs *jobs_of(const struct call *call)
{
    return &call->daemon->directory->jobs;
}

struct status handle_directory_status(struct call *call, const struct rpc_empty *in)
{
    (void)in;
    struct directory_view view = {0};
    const struct status status = store_directory(call->daemon->store, &call->arena, &view);
    if (failed(status) && status.code != STATUS_NOT_FOUND) {
        return status;
    }
    const struct directory_place *place = &view.place;
    const bool was_asked = !failed(status) && jobs_of(call)->generation == view.generation;
    const struct rpc_directory answer = {
        .enabled = !failed(status),
        .settings = {.url = place->urls,
                     .user = place->user,
                     .base = place->base,
                     .attribute = place->attribute,
                     .filter = place->filter,
                     .active_directory = place->active_directory,
                     .admins = place->admins,
                     .operators = place->operators,
                     .viewers = place->viewers,
                     .helpdesk = place->helpdesk,
                     .recheck_s = place->recheck_s},
        .error = slice_of(was_asked ? jobs_of(call)->last.message : ""),
        .failure = coded_of_status(&call->arena, was_asked ? &jobs_of(call)->last : &OK),
    };
    return call_reply(call, &answer);
}

/* ---- Checking ---- */

static void on_checked(struct directory_job *job)
{
    struct call *call = job->context;
    const struct directory_user *user = job->users;
    if (failed(job->status)) {
        call_fail(call, fail_as(STATUS_REFUSED, CODED_DIRECTORY_UNUSABLE(&job->status)));
    } else if (job->user_count == 0) {
        call_done(call, "%s can use the directory", call->daemon->config.name);
    } else if (session_is_local_name(call->daemon->store, &call->arena, slice_of(user->name))) {
        call_done(call, "%s is a local user with a password; the directory is not asked",
                  user->name);
    } else if (user->role == RPC_ROLE_ANYONE) {
        call_fail(call,
                  fail_as(STATUS_REFUSED, CODED_DIRECTORY_USER_REFUSED(user->name, user->reason)));
    } else {
        call_done(call, "%s has the role %s: %.*s", user->name, rpc_role_name(user->role),
                  SLICE_ARG(slice_cut(slice_of(user->dn), STATUS_MESSAGE_SIZE / 2)));
    }
    call_release(call);
}

struct status handle_directory_check(struct call *call, const struct rpc_name *in)
{
    struct slice name = in->name;
    const struct directory_question question = {.checks_place = true,
                                                .names = {&name, name.size > 0},
                                                .end_at_ms = reads_end_at_ms(call),
                                                .done = on_checked,
                                                .context = call};
    const struct status status = directory_ask(jobs_of(call), call->daemon, &question);
    if (status.code == STATUS_NOT_FOUND) {
        return fail_as(STATUS_REFUSED, CODED_DIRECTORY_DISABLED());
    }
    if (failed(status)) {
        return status;
    }
    call_hold(call);
    return OK;
}

/* ---- Enabling ---- */

static struct status store_place(struct call *call, const struct directory_job *job)
{
    const struct keyring *keys = &call->daemon->identity.keys;
    struct buffer sealed = {0};
    struct status status =
        call_seal(call, directory_seal_purpose(), secret_slice(&job->own_password), &sealed);
    struct command command = {.type = COMMAND_DIRECTORY_ENABLE,
                              .body.directory_enable = {job->view.place, keys->epoch}};
    command.body.directory_enable.place.sealed_password = buffer_slice(&sealed);
    if (!failed(status)) {
        status = call_change(call, &command,
                             "enabled; keep a local administrator for when the directory is down");
    }
    buffer_release(&sealed);
    return status;
}

static void on_tried(struct directory_job *job)
{
    struct call *call = job->context;
    if (call->answered) {
        /* Its deadline passed meanwhile. */
    } else if (failed(job->status)) {
        call_fail_unchanged(call, fail_as(STATUS_REFUSED, CODED_DIRECTORY_UNUSABLE(&job->status)));
    } else {
        call_fail_if(call, store_place(call, job));
    }
    call_release(call);
}

static struct directory_place place_of(const struct rpc_directory_enable *params)
{
    const struct rpc_directory_settings *settings = &params->settings;
    const char *attribute = settings->active_directory ? "sAMAccountName" : "uid";
    return (struct directory_place){
        .urls = settings->url,
        .ca_pem = params->ca,
        .user = settings->user,
        .base = settings->base,
        .attribute = settings->attribute.size > 0 ? settings->attribute : slice_of(attribute),
        .filter = settings->filter,
        .active_directory = settings->active_directory,
        .admins = settings->admins,
        .operators = settings->operators,
        .viewers = settings->viewers,
        .helpdesk = settings->helpdesk,
        .recheck_s = settings->recheck_s > 0 ? settings->recheck_s : RPC_DIRECTORY_RECHECK_S,
    };
}

static struct status judge_place(const struct directory_place *place, struct slice password)
{
    char text[RPC_TEXT_SIZE_MAX + 1];
    if ((place->user.size == 0) != (password.size == 0)) {
        return fail_as(STATUS_INVALID, CODED_ARCHIVE_LOGIN_INCOMPLETE());
    }
    if (place->base.size == 0) {
        return fail_as(STATUS_INVALID, CODED_DIRECTORY_BASE_NEEDED());
    }
    if (place->admins.size + place->operators.size + place->viewers.size + place->helpdesk.size ==
        0) {
        return fail_as(STATUS_INVALID, CODED_DIRECTORY_GROUP_NEEDED());
    }
    (void)slice_to_text(place->attribute, text, sizeof text);
    if (text[strspn(text, ATTRIBUTE_CHARACTERS)] != '\0') {
        return fail_as(STATUS_INVALID, CODED_DIRECTORY_ATTRIBUTE_INVALID());
    }
    (void)slice_to_text(place->filter, text, sizeof text);
    if (place->filter.size > 0 && (text[0] != '(' || text[place->filter.size - 1] != ')')) {
        return fail_as(STATUS_INVALID, CODED_DIRECTORY_FILTER_INVALID());
    }
    (void)slice_to_text(place->urls, text, sizeof text);
    return directory_urls_check(text);
}

struct status handle_directory_enable(struct call *call, const struct rpc_directory_enable *in)
{
    const struct directory_place place = place_of(in);
    const struct directory_question question = {.trial = &place,
                                                .trial_password = in->password,
                                                .checks_place = true,
                                                .end_at_ms = reads_end_at_ms(call),
                                                .done = on_tried,
                                                .context = call};
    struct status status = judge_place(&place, in->password);
    status = failed(status) ? status : directory_ask(jobs_of(call), call->daemon, &question);
    if (failed(status)) {
        return status;
    }
    call_hold(call);
    return OK;
}

/* ---- Disabling ---- */

struct status handle_directory_disable(struct call *call, const struct rpc_empty *in)
{
    (void)in;
    struct directory_view view;
    const struct status status = store_directory(call->daemon->store, &call->arena, &view);
    if (status.code == STATUS_NOT_FOUND) {
        return call_done(call, "no directory is enabled");
    }
    if (failed(status)) {
        return status;
    }
    struct command command = {.type = COMMAND_DIRECTORY_DISABLE,
                              .body.directory_disable = {view.generation}};
    return call_change(call, &command, "disabled; only local users can sign in");
}
