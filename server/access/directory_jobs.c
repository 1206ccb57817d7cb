/*
 * The queue of questions to the directory.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "directory_jobs.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/array.h"
#include "base/log.h"
#include "catalogue/cluster.h"
#include "catalogue/directory.h"
#include "node/daemon.h"

static void destroy(struct directory_job *job)
{
    directory_link_release(&job->link);
    secret_release(&job->own_password);
    secret_release(&job->password);
    arena_wipe(&job->arena); /* A name may be a mistyped password. */
    free(job);
}

/* ---- On the worker ---- */

static struct status try_password(struct directory_job *job)
{
    const struct status status =
        directory_link_bind(&job->link, job->users[0].dn, secret_slice(&job->password));
    job->is_password_right = !failed(status);
    if (status.code == STATUS_UNAUTHORIZED) {
        log_event(LOG_LEVEL_NOTICE, "the directory refused a user",
                  log_text("user", job->users[0].name), log_text("reason", status.message));
    }
    return status.code == STATUS_UNAUTHORIZED ? OK : status;
}

static void run(uv_work_t *work)
{
    struct directory_job *job = work->data;
    const struct directory_place *place = &job->view.place;
    struct status status =
        directory_link_open(&job->link, place, secret_slice(&job->own_password), job->end_at_ms);
    if (!failed(status) && job->checks_place) {
        status = directory_check_place(&job->link, place);
    }
    for (size_t i = 0; i < job->user_count && !failed(status); i++) {
        status = directory_look_up(&job->link, place, &job->users[i]);
    }
    /* So that muster cannot be used to guess at, or lock, the accounts of other people. */
    if (!failed(status) && job->password.size > 0 && job->users[0].role != RPC_ROLE_ANYONE) {
        job->is_respelled = job->users[0].is_respelled;
        status = job->is_respelled ? OK : try_password(job);
    }
    directory_link_close(&job->link);
    job->status = status;
}

/* ---- On the loop ---- */

static void remember(struct directory_jobs *jobs, const struct directory_job *job)
{
    if (job->is_trial || job->view.generation != jobs->generation || jobs->is_stopped) {
        return;
    }
    if (failed(job->status) && !failed(jobs->last)) {
        log_event(LOG_LEVEL_WARNING, "the directory does not answer; only local users can sign in",
                  log_text("error", job->status.message));
    } else if (!failed(job->status) && failed(jobs->last)) {
        log_event(LOG_LEVEL_NOTICE, "the directory answers again",
                  log_slice("url", job->view.place.urls));
    }
    jobs->last = job->status;
    /* A server that accepts the bind and then fails is not tried first again. */
    jobs->server = job->link.server + failed(job->status);
}

static void start_waiting(struct directory_jobs *jobs);

static void on_done(uv_work_t *work, int code)
{
    struct directory_job *job = work->data;
    struct directory_jobs *jobs = job->jobs;
    (void)code; /* Nothing cancels it. */
    for (size_t i = 0; i < DIRECTORY_RUNNING_MAX; i++) {
        jobs->running[i] = jobs->running[i] == job ? NULL : jobs->running[i];
    }
    remember(jobs, job);
    if (jobs->is_stopped) {
        job->status = fail_as(STATUS_BUSY, CODED_DAEMON_STOPPING());
    }
    job->done(job);
    destroy(job);
    start_waiting(jobs);
}

static void start_waiting(struct directory_jobs *jobs)
{
    for (size_t i = 0; i < DIRECTORY_RUNNING_MAX && jobs->waiting != NULL; i++) {
        struct directory_job *job = jobs->waiting;
        if (jobs->running[i] == NULL) {
            jobs->waiting = job->next;
            jobs->running[i] = job;
            (void)uv_queue_work(job->work.loop, &job->work, run, on_done);
        }
    }
}

void directory_jobs_step(struct directory_jobs *jobs, uint64_t now_ms)
{
    jobs->is_stopped |= now_ms == UINT64_MAX;
    for (size_t i = 0; i < DIRECTORY_RUNNING_MAX; i++) {
        if (jobs->running[i] != NULL) {
            directory_link_watch(&jobs->running[i]->link, now_ms);
        }
    }
    for (struct directory_job **link = &jobs->waiting; *link != NULL;) {
        struct directory_job *job = *link;
        if (now_ms < job->end_at_ms) {
            link = &job->next;
            continue;
        }
        *link = job->next;
        job->status = fail_as(STATUS_UNREACHABLE, CODED_DIRECTORY_TIMED_OUT());
        job->done(job);
        destroy(job);
    }
}

static void copy_texts(struct directory_job *job, struct codec_list names)
{
    struct directory_place *place = &job->view.place;
    struct slice *const texts[] = {
        &place->urls,   &place->ca_pem, &place->user,      &place->base,    &place->attribute,
        &place->filter, &place->admins, &place->operators, &place->viewers, &place->helpdesk};
    job->users = arena_alloc(&job->arena, names.count, sizeof *job->users);
    job->user_count = names.count;
    for (size_t i = 0; i < COUNT(texts); i++) {
        *texts[i] = arena_copy(&job->arena, *texts[i]);
    }
    for (size_t i = 0; i < names.count; i++) {
        (void)slice_to_text(((const struct slice *)names.items)[i], job->users[i].name,
                            sizeof job->users[i].name);
    }
}

static struct status take_settings(struct directory_job *job, struct daemon *daemon,
                                   const struct directory_question *question)
{
    const struct seal_purpose purpose = directory_seal_purpose();
    if (question->trial != NULL) {
        job->view.place = *question->trial;
        return question->trial_password.size == 0
                   ? OK
                   : secret_copy(&job->own_password, question->trial_password);
    }
    const struct status status = store_directory(daemon->store, &job->arena, &job->view);
    if (!failed(status) && job->view.place.sealed_password.size > 0 &&
        failed(keyring_open(&daemon->identity.keys, &purpose, job->view.place.sealed_password,
                            &job->own_password))) {
        return fail_as(STATUS_UNREACHABLE, CODED_DIRECTORY_PASSWORD_SEALED());
    }
    return status;
}

static struct status enqueue(struct directory_jobs *jobs, struct directory_job *job)
{
    struct directory_job **end = &jobs->waiting;
    size_t count = 0;
    bool is_running = false;
    for (; *end != NULL; end = &(*end)->next) {
        count++;
    }
    for (size_t i = 0; i < DIRECTORY_RUNNING_MAX; i++) {
        is_running |= jobs->running[i] != NULL;
    }
    if (!job->is_trial && job->view.generation != jobs->generation) {
        jobs->generation = job->view.generation;
        jobs->last = OK;
        jobs->server = 0;
    }
    if (jobs->is_stopped || count >= DIRECTORY_WAITING_MAX) {
        return fail_as(STATUS_BUSY, CODED_DIRECTORY_BUSY());
    }
    if (failed(jobs->last) && is_running && !job->checks_place) {
        return jobs->last;
    }
    job->link.server = job->is_trial ? 0 : jobs->server;
    *end = job;
    start_waiting(jobs);
    return OK;
}

struct status directory_ask(struct directory_jobs *jobs, struct daemon *daemon,
                            const struct directory_question *question)
{
    struct directory_job *job = alloc_zeroed(1, sizeof *job);
    *job = (struct directory_job){
        .context = question->context,
        .work = {.data = job, .loop = daemon->loop},
        .jobs = jobs,
        .end_at_ms = question->end_at_ms,
        .done = question->done,
        .is_trial = question->trial != NULL,
        .checks_place = question->checks_place,
    };
    directory_link_init(&job->link, 0);
    struct status status = take_settings(job, daemon, question);
    if (!failed(status)) {
        copy_texts(job, question->names);
    }
    if (!failed(status) && question->password.size > 0) {
        status = secret_copy(&job->password, question->password);
    }
    status = failed(status) ? status : enqueue(jobs, job);
    if (failed(status)) {
        destroy(job);
    }
    return status;
}
