/*
 * Hashing of passwords.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "password.h"

#include <crypt.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

#include "base/alloc.h"
#include "base/secret.h"
#include "catalogue/access.h"
#include "node/call.h"
#include "node/daemon.h"

#define PREFIX "$y$" /* yescrypt, at the library's own cost. */

struct password_job {
    uv_work_t work;
    struct passwords *passwords;
    struct password_job *next;
    struct call *call;
    password_done done;
    struct secret password; /* With its zero byte. */
    char like[CRYPT_OUTPUT_SIZE];
    struct crypt_data data;
    struct status status;
};

static void run(uv_work_t *work)
{
    struct password_job *job = work->data;
    char setting[CRYPT_GENSALT_OUTPUT_SIZE];
    const char *like = job->like;
    if (like[0] == '\0') {
        like = crypt_gensalt_rn(PREFIX, 0, NULL, 0, setting, sizeof setting);
    }
    /* A failure is NULL or a text that begins with '*', which is no hash. */
    const char *hash =
        like == NULL ? NULL : crypt_r(secret_slice(&job->password).data, like, &job->data);
    job->status =
        hash == NULL || hash[0] == '*' ? fail(STATUS_IO, "the password was not hashed") : OK;
}

static void destroy(struct password_job *job)
{
    struct call *call = job->call;
    secret_release(&job->password);
    secret_wipe(job, sizeof *job);
    free(job);
    call_release(call);
}

static void begin_next(struct passwords *passwords);

static void finish(struct password_job *job)
{
    const struct slice hash = failed(job->status) ? (struct slice){0} : slice_of(job->data.output);
    call_fail_if(job->call, job->done(job->call, job->status, hash));
    destroy(job);
}

static void on_done(uv_work_t *work, int code)
{
    struct password_job *job = work->data;
    struct passwords *passwords = job->passwords;
    if (code != 0) {
        job->status = fail(STATUS_IO, "hash a password: %s", uv_strerror(code));
    }
    passwords->running--;
    finish(job);
    begin_next(passwords);
}

/* Whose call was answered meanwhile, by its deadline, costs nothing more. */
static void begin_next(struct passwords *passwords)
{
    while (passwords->first != NULL && passwords->running < PASSWORD_RUNNING_MAX) {
        struct password_job *job = passwords->first;
        passwords->first = job->next;
        passwords->last = passwords->first == NULL ? NULL : passwords->last;
        passwords->waiting--;
        int rv = job->call->answered
                     ? UV_ECANCELED
                     : uv_queue_work(job->call->daemon->loop, &job->work, run, on_done);
        if (rv == 0) {
            passwords->running++;
        } else {
            job->status = fail(STATUS_IO, "hash a password: %s", uv_strerror(rv));
            finish(job);
        }
    }
}

static struct status make_job(struct call *call, struct slice password, struct slice like,
                              struct password_job **out)
{
    struct password_job *job = alloc_zeroed(1, sizeof *job);
    struct status status = secret_reserve(&job->password, password.size + 1);
    if (failed(status)) {
        free(job);
        return status;
    }
    if (!slice_to_text(like, job->like, sizeof job->like)) {
        secret_release(&job->password);
        free(job);
        return fail(STATUS_INVALID, "the stored hash of a password is too long");
    }
    if (password.size > 0) {
        memcpy(job->password.pages, password.data, password.size);
    }
    job->work.data = job;
    job->call = call;
    *out = job;
    return OK;
}

struct status password_hash(struct passwords *passwords, struct call *call, struct slice password,
                            struct slice like, password_done done)
{
    struct password_job *job = NULL;
    struct status status = passwords->waiting >= PASSWORD_WAITING_MAX
                               ? fail_as(STATUS_BUSY, CODED_PASSWORDS_BUSY())
                           : password.size > PASSWORD_SIZE_MAX
                               ? fail_as(STATUS_INVALID, CODED_PASSWORD_TOO_LONG(PASSWORD_SIZE_MAX))
                               : make_job(call, password, like, &job);
    if (failed(status)) {
        return done(call, status, (struct slice){0});
    }
    job->passwords = passwords;
    job->done = done;
    if (passwords->last != NULL) {
        passwords->last->next = job;
    } else {
        passwords->first = job;
    }
    passwords->last = job;
    passwords->waiting++;
    call_hold(call);
    begin_next(passwords);
    return OK;
}
