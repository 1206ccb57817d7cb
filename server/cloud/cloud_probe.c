/*
 * The probe, tied to the store and to HTTPS.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cloud_probe.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "catalogue/cloud_calls.h"
#include "catalogue/requests.h"
#include "cloud_state.h"
#include "https/reason.h"

#define TIMEOUT_MS 90000 /* One observe took 62 s (KNOWN). */
#define RESPONSE_SIZE_MAX ((size_t)4 << 20)

struct probe_run {
    struct probe probe;
    struct arena arena; /* Of its facts. */
    enum region region;
    uint64_t account;
    struct probe_request request;
    char url[REGION_URL_SIZE + PROBE_PATH_SIZE];
    uint64_t sent_at_ms; /* Monotonic. */
    struct authorised_call call;
};

void cloud_end_probe(struct cloud *cloud)
{
    struct probe_run *run = cloud->probe;
    if (run != NULL) {
        cloud_stop_timer(cloud, CLOUD_TIMER_PROBE);
        authorised_cancel(&run->call);
        buffer_release(&run->request.body);
        arena_release(&run->arena);
        free(run);
        cloud->probe = NULL;
    }
}

static void take_answer(struct cloud *cloud, const struct probe_answer *answer)
{
    bool pauses = probe_on_answer(&cloud->probe->probe, answer);
    cloud_start_timer(cloud, CLOUD_TIMER_PROBE, pauses ? PROBE_PAUSE_MS : 0);
}

static void on_done(void *context, const struct authorised_outcome *outcome)
{
    struct cloud *cloud = context;
    const struct http_response *response = outcome->response;
    struct visibility_answer quota = {.calls = outcome->sent_count, .quota_remaining = UINT64_MAX};
    struct probe_answer answer = {.took_ms = cloud_monotonic_ms(cloud) - cloud->probe->sent_at_ms};
    if (response == NULL) {
        answer.reason = outcome->unsent->reason.message;
        quota.result = outcome->unsent->result == OAUTH_LIMITED ? VISIBILITY_LIMITED : quota.result;
        quota.retry_after_s = outcome->unsent->retry_after_s;
    } else {
        answer.code = response->code;
        answer.body = response->body;
        answer.reason = response->status.message;
        answer.has_remaining = response->quota_remaining != UINT64_MAX;
        quota.result = response->code == 429 ? VISIBILITY_LIMITED : quota.result;
        quota.retry_after_s = response->retry_after_s;
        quota.quota_remaining = response->quota_remaining;
    }
    quota.reason = reason_of(CODED_CLOUD_QUOTA());
    take_answer(cloud, &answer);
    cloud_note_answer(cloud, &quota);
}

static struct status start_call(struct cloud *cloud, struct probe_run *run)
{
    const struct authorised_target target = {.http = cloud->http,
                                             .oauth = &cloud->oauth,
                                             .region = run->region,
                                             .endpoints = cloud_endpoints(cloud, run->region)};
    const struct authorised_request request = {.method = run->request.method,
                                               .url = run->url,
                                               .body = buffer_slice(&run->request.body),
                                               .timeout_ms = TIMEOUT_MS,
                                               .once = run->request.once,
                                               .response_size_max = RESPONSE_SIZE_MAX};
    struct arena arena = {0};
    struct credential_view client;
    struct status status =
        store_credential(cloud->context.store, &arena, (struct slice){0}, &client);
    if (!failed(status) && cloud_account(&client) != run->account) {
        status = fail_as(STATUS_REFUSED, CODED_PROBE_CLIENT_CHANGED());
    }
    arena_release(&arena);
    if (!failed(status)) {
        status = cloud_open_to_us(cloud);
    }
    (void)snprintf(run->url, sizeof run->url, "%s%s",
                   region_url(run->region, run->request.family, target.endpoints),
                   run->request.path);
    run->sent_at_ms = cloud_monotonic_ms(cloud);
    return failed(status) ? status
                          : authorised_start(&run->call, &target, &request, cloud, on_done);
}

void cloud_continue_probe(struct cloud *cloud)
{
    struct probe_run *run = cloud->probe;
    buffer_release(&run->request.body);
    if (probe_next(&run->probe, &run->request)) {
        struct status status = start_call(cloud, run);
        if (failed(status)) {
            take_answer(cloud, &(struct probe_answer){.reason = status.message});
        }
    }
}

static struct status read_facts(struct cloud *cloud, struct probe_run *run, struct probe_facts *out)
{
    struct store *store = cloud->context.store;
    struct credential_view client;
    struct cluster_view cluster;
    struct registration_view registration;
    struct status status = store_credential(store, &run->arena, (struct slice){0}, &client);
    if (status.code == STATUS_NOT_FOUND) {
        return fail_as(STATUS_NOT_FOUND, CODED_PROBE_CLIENT_MISSING());
    }
    if (!failed(status) && !client.verified) {
        return fail_as(STATUS_REFUSED, CODED_PROBE_CLIENT_REJECTED());
    }
    status = failed(status) ? status : region_parse(client.region, &run->region);
    status = failed(status) ? status : store_cluster(store, &run->arena, &cluster);
    status = failed(status) ? status : store_registration(store, &run->arena, &registration);
    if (failed(status)) {
        return status;
    }
    run->account = cloud_account(&client);
    out->cluster_id = cluster.cluster_id;
    out->scopes = client.scopes;
    if (registration_method(registration.through)->is_module &&
        registration.state == REGISTRATION_REGISTERED) {
        out->relay_id = registration.device_id;
    }
    return cloud_open_to_us(cloud);
}

struct status cloud_begin_probe(struct cloud *cloud, enum probe_mode mode, const char *portal_url)
{
    struct probe_facts facts = {.mode = mode, .now_ms = cloud_now_ms(cloud)};
    if (!cloud->leading) {
        return fail_as(STATUS_NOT_LEADER, CODED_CLOUD_ONLY_LEADER());
    }
    if (cloud->probe != NULL && cloud->probe->probe.phase != PROBE_DONE) {
        return fail_as(STATUS_BUSY, CODED_PROBE_RUNNING());
    }
    cloud_end_probe(cloud);
    struct probe_run *run = cloud->probe = alloc_zeroed(1, sizeof *run);
    struct status status = read_facts(cloud, run, &facts);
    if (failed(status)) {
        cloud_end_probe(cloud);
        return status;
    }
    facts.portal = region_portal(run->region, portal_url);
    probe_init(&run->probe, &facts);
    cloud_start_timer(cloud, CLOUD_TIMER_PROBE, 0);
    return OK;
}

void cloud_view_probe(const struct cloud *cloud, struct arena *arena, struct rpc_probe *out)
{
    const struct probe_run *run = cloud->probe;
    *out = (struct rpc_probe){0};
    if (run == NULL) {
        return;
    }
    out->started_ms = run->probe.facts.now_ms;
    out->version = slice_of(MUSTER_VERSION);
    out->region = slice_of(region_name(run->region));
    probe_view(&run->probe, arena, out);
}
