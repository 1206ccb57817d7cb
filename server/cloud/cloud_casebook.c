/*
 * The casebook's keeper, tied to the store and to HTTPS; and what people ask the cloud about casebooks.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "casebook_json.h"
#include "catalogue/cloud.h"
#include "catalogue/cloud_calls.h"
#include "catalogue/refusals.h"
#include "cloud_state.h"
#include "https/reason.h"
#include "https/scopes.h"
#include "store/command.h"

/* ---- Requests ---- */

static struct status ask_ctia(struct cloud *cloud, struct ctia_call *call,
                              const struct ctia_request *request, ctia_done done)
{
    struct authorised_target target;
    struct status status = cloud_aim_ctia(cloud, &target);
    if (failed(status)) {
        return status;
    }
    return ctia_ask(call, &target, request, done);
}

/* Every answer says something about the quota and the credentials that the other callers must know, too. */
static void note_answer(struct cloud *cloud, const struct ctia_answer *answer)
{
    cloud_count_call(cloud);
    if (answer->quota_limit != 0) {
        cloud->quota_limit = answer->quota_limit;
    }
    if (answer->result == CTIA_LIMITED) {
        unsigned delay_s = answer->retry_after_s > 0 ? answer->retry_after_s : HTTP_LIMITED_S;
        cloud_propose_pause(cloud, cloud_now_ms(cloud) + (uint64_t)delay_s * 1000, answer->reason);
    } else if (answer->result == CTIA_CREDENTIALS) {
        cloud_credentials_refused(cloud, answer->reason);
    }
}

/* ---- The keeper's world ---- */

static struct status gate_of_client(struct cloud *cloud, struct arena *arena,
                                    struct casebook_gate *out)
{
    struct credential_view credential;
    struct status status =
        store_credential(cloud->context.store, arena, (struct slice){0}, &credential);
    if (status.code == STATUS_NOT_FOUND) {
        out->reason = fail_as(STATUS_REFUSED, CODED_CLOUD_CLIENT_MISSING());
        return OK;
    }
    if (failed(status)) {
        return status;
    }
    if (credential.verified_at_ms == 0) {
        out->reason = fail_as(STATUS_BUSY, CODED_CREDENTIAL_UNTESTED());
    } else if (!credential.verified) {
        const struct status refusal = reason_stored(credential.error, credential.error_coded);
        out->reason = fail_as(STATUS_REFUSED, CODED_CASEBOOK_CLIENT_REFUSED(&refusal));
    } else if (!scopes_cover(credential.scopes, slice_of("casebook:write")) &&
               !scopes_cover(credential.scopes, slice_of("private-intel/casebook:write"))) {
        out->reason = fail_as(STATUS_REFUSED, CODED_CREDENTIAL_SCOPE("casebook"));
    }
    return OK;
}

static struct status read_gate(struct cloud *cloud, struct arena *arena, struct casebook_gate *out)
{
    struct export_view export;
    struct status status = store_export(cloud->context.store, arena, &export);
    if (failed(status)) {
        return status;
    }
    if (export.consent == CONSENT_REFUSED) {
        out->reason = fail_as(STATUS_REFUSED, CODED_CASEBOOK_NO_CONSENT());
        return OK;
    }
    if (store_is_paused(cloud->context.store)) {
        out->reason = fail_as(STATUS_REFUSED, CODED_REFUSAL_PAUSED());
        return OK;
    }
    status = gate_of_client(cloud, arena, out);
    if (!failed(status) && !failed(out->reason)) {
        struct status open = cloud_open_to_us(cloud);
        if (failed(open)) {
            out->reason = open;
            out->until_ms = export.cloud_pause_until_ms;
        }
    }
    return status;
}

static struct status gate(void *context, struct casebook_gate *out)
{
    struct arena arena = {0};
    struct status status = read_gate(context, &arena, out);
    arena_release(&arena);
    return status;
}

static struct status next(void *context, uint64_t after, uint64_t *id)
{
    const struct cloud *cloud = context;
    struct arena arena = {0};
    struct status status = store_case_due(cloud->context.store, &arena, after, id);
    arena_release(&arena);
    return status;
}

/* What leaves must be committed here first: effects follow committed state only. */
static struct status load(void *context, uint64_t id, struct arena *arena, struct case_work *out,
                          struct slice *cluster_id)
{
    struct cloud *cloud = context;
    struct cluster_view cluster;
    struct status status = cloud->context.ops->flush(cloud->context.context);
    if (!failed(status)) {
        status = store_cluster(cloud->context.store, arena, &cluster);
    }
    if (!failed(status)) {
        *cluster_id = cluster.cluster_id;
        status = store_case_work(cloud->context.store, arena, id, out);
    }
    return status;
}

static void on_answer(struct ctia_call *call, const struct ctia_answer *answer)
{
    struct cloud *cloud = call->context;
    note_answer(cloud, answer);
    casebook_on_answer(&cloud->casebook, answer);
}

static struct status ask(void *context, const struct ctia_request *request)
{
    struct cloud *cloud = context;
    cloud->casebook_call.context = cloud;
    return ask_ctia(cloud, &cloud->casebook_call, request, on_answer);
}

static void cancel(void *context)
{
    struct cloud *cloud = context;
    ctia_cancel(&cloud->casebook_call);
}

static void on_proposed(struct cloud *cloud, bool applied)
{
    casebook_on_proposed(&cloud->casebook, applied);
}

static struct status propose(void *context, const struct command *command)
{
    return cloud_propose(context, command, on_proposed);
}

static void start_timer(void *context, uint64_t delay_ms)
{
    cloud_start_timer(context, CLOUD_TIMER_CASEBOOK, delay_ms);
}

static void stop_timer(void *context)
{
    cloud_stop_timer(context, CLOUD_TIMER_CASEBOOK);
}

const struct casebook_ops cloud_casebook_ops = {
    .now_ms = cloud_now_ms,
    .monotonic_ms = cloud_monotonic_ms,
    .random = cloud_random,
    .gate = gate,
    .next = next,
    .load = load,
    .ask = ask,
    .cancel = cancel,
    .propose = propose,
    .start_timer = start_timer,
    .stop_timer = stop_timer,
};

/* ---- What people ask ---- */

void cloud_case_refresh(struct cloud *cloud, uint64_t id, cloud_verify_done done, void *argument)
{
    if (cloud->leading) {
        casebook_click(&cloud->casebook, id, done, argument);
    } else {
        done(argument, fail_as(STATUS_NOT_LEADER, CODED_CLOUD_ONLY_LEADER()));
    }
}

struct status cloud_case_explain(const struct cloud *cloud)
{
    return cloud->casebook.error;
}

/* A question of somebody's, on its way. */
struct cloud_question {
    struct cloud_question *next;
    struct cloud *cloud;
    struct ctia_call call;
    cloud_answered done;
    void *argument;
};

static void end_question(struct cloud_question *question, struct status status, struct slice body)
{
    struct cloud_question **at = &question->cloud->questions;
    while (*at != question) {
        at = &(*at)->next;
    }
    *at = question->next;
    question->done(question->argument, status, body);
    free(question);
}

static void on_question_answered(struct ctia_call *call, const struct ctia_answer *answer)
{
    struct cloud_question *question = call->context;
    note_answer(question->cloud, answer);
    struct status status = OK;
    if (answer->result == CTIA_MISROUTED) {
        status = fail_as(STATUS_NOT_FOUND, CODED_CASEBOOK_NOT_FOUND());
    } else if (answer->lacks_scope) {
        status = fail_as(STATUS_REFUSED, CODED_CASEBOOK_FORBIDDEN());
    } else if (answer->result == CTIA_FORBIDDEN) {
        status = reason_as(STATUS_REFUSED, answer->reason);
    } else if (answer->result != CTIA_TAKEN) {
        status = fail_as(STATUS_UNREACHABLE, CODED_CASEBOOK_NO_ANSWER(&answer->reason));
    }
    end_question(question, status, answer->body);
}

void cloud_ask_casebooks(struct cloud *cloud, const char *path, cloud_answered done, void *argument)
{
    const struct ctia_request request = {
        .method = "GET", .path = path, .timeout_ms = CASEBOOK_TIMEOUT_MS};
    struct casebook_gate closed = {0};
    struct cloud_question *question = NULL;
    struct status status = cloud->leading ? gate(cloud, &closed)
                                          : fail_as(STATUS_NOT_LEADER, CODED_CLOUD_ONLY_LEADER());
    if (!failed(status)) {
        status = closed.reason;
    }
    if (!failed(status)) {
        question = alloc_zeroed(1, sizeof *question);
    }
    if (failed(status)) {
        done(argument, status, (struct slice){0});
        return;
    }
    *question = (struct cloud_question){
        .next = cloud->questions, .cloud = cloud, .done = done, .argument = argument};
    question->call.context = question;
    cloud->questions = question;
    status = ask_ctia(cloud, &question->call, &request, on_question_answered);
    if (failed(status)) {
        end_question(question, status, (struct slice){0});
    }
}

void cloud_end_questions(struct cloud *cloud, struct status reason)
{
    while (cloud->questions != NULL) {
        ctia_cancel(&cloud->questions->call);
        end_question(cloud->questions, reason_as(STATUS_UNREACHABLE, reason), (struct slice){0});
    }
}
