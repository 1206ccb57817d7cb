/*
 * Asking the cloud whether it lists an appliance.
 *
 *     asked for ──► next turn of the loop ──► with a token? ──no──► wait for one
 *                                                 │ yes                 │
 *                                                 └──► list by serial ◄─┘ ──► answered
 *
 * The real cloud publishes no list of devices. There, the list of modules tells whether the appliance is the machine
 * of another cluster's relay.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdlib.h>

#include "base/alloc.h"
#include "catalogue/cloud_calls.h"
#include "catalogue/requests.h"
#include "cloud_state.h"
#include "https/reason.h"

#define PAGE_TIMEOUT_MS 5000 /* A join waits for it. */

static void answer(struct cloud_lookup *lookup, enum cloud_check check, struct slice device_id,
                   struct status reason)
{
    cloud_lookup_done done = lookup->done;
    void *argument = lookup->argument;

    if (lookup->token != NULL) {
        oauth_give_back(lookup->token);
    }
    *lookup = (struct cloud_lookup){0};
    done(argument, check, device_id, reason);
}

static void on_list(struct exchange_call *call, const struct exchange_answer *list)
{
    struct cloud_lookup *lookup = call->context;

    if (list->result != EXCHANGE_DONE) {
        answer(lookup, CLOUD_CHECK_UNREACHABLE, slice_of(""), list->reason);
    } else if (!list->listed) {
        answer(lookup, CLOUD_CHECK_UNREGISTERED, slice_of(""), OK);
    } else {
        answer(lookup, CLOUD_CHECK_REGISTERED, list->device_id, OK);
    }
}

static void on_token(struct oauth_waiter *waiter, const struct oauth_answer *token);

static struct status list_devices(struct cloud_lookup *lookup)
{
    struct cloud *cloud = lookup->cloud;
    struct exchange_target target = {
        .http = cloud->http,
        .region = lookup->region,
        .endpoints = cloud_endpoints(cloud, lookup->region),
    };

    lookup->token = oauth_take(&cloud->oauth);
    if (lookup->token == NULL) {
        lookup->waiting = true;
        lookup->waiter.context = lookup;
        return oauth_wait(&cloud->oauth, &lookup->waiter, on_token);
    }
    lookup->waiting = false;
    lookup->call.context = lookup;
    target.bearer = lookup->token->line.pages;
    return exchange_ask(&lookup->call, &target, EXCHANGE_LIST, slice_of(lookup->serial), on_list);
}

static void on_token(struct oauth_waiter *waiter, const struct oauth_answer *token)
{
    struct cloud_lookup *lookup = waiter->context;

    lookup->waiting = false;
    if (token->result != OAUTH_GRANTED) {
        answer(lookup, CLOUD_CHECK_UNREACHABLE, slice_of(""), token->reason);
        return;
    }
    struct status status = list_devices(lookup);
    if (failed(status)) {
        answer(lookup, CLOUD_CHECK_UNREACHABLE, slice_of(""), status);
    }
}

static void on_page(struct visibility_call *call, const struct visibility_answer *page);

static struct status list_instances(struct cloud_lookup *lookup)
{
    char path[INSTANCE_PATH_SIZE];
    const struct visibility_request request = {
        .method = "GET", .path = path, .timeout_ms = PAGE_TIMEOUT_MS};

    instance_search_path(&lookup->search, path);
    lookup->page.context = lookup;
    return cloud_start_call(lookup->cloud, &lookup->page, "integration/module-instance:read",
                            &request, on_page);
}

static struct status read_page(struct cloud_lookup *lookup, const json_t *page)
{
    struct arena arena = {0};
    struct cluster_view cluster;

    struct status status = store_cluster(lookup->cloud->context.store, &arena, &cluster);
    if (!failed(status)) {
        const struct instance_filter filter = {.cluster_id = cluster.cluster_id,
                                               .serial = slice_of(lookup->serial)};
        status = instance_search_read(&lookup->search, &filter, page);
    }
    arena_release(&arena);
    return status;
}

static void on_page(struct visibility_call *call, const struct visibility_answer *page)
{
    struct cloud_lookup *lookup = call->context;

    cloud_note_answer(lookup->cloud, page);
    struct status status = cloud_status_of(page);
    if (!failed(status)) {
        status = read_page(lookup, page->body);
    }
    bool found = lookup->search.found[0] != '\0';
    if (found || lookup->search.ended) {
        answer(lookup, found ? CLOUD_CHECK_REGISTERED : CLOUD_CHECK_UNREGISTERED, slice_of(""), OK);
        return;
    }
    if (!failed(status)) {
        status = list_instances(lookup);
    }
    if (failed(status)) {
        answer(lookup, CLOUD_CHECK_UNREACHABLE, slice_of(""), status);
    }
}

static bool looks_for_devices(const struct cloud *cloud)
{
    struct arena arena = {0};
    struct registration_view registration;

    bool relay = !failed(store_registration(cloud->context.store, &arena, &registration)) &&
                 registration_method(registration.through)->is_module;
    arena_release(&arena);
    return !relay && cloud_speaks_exchange(cloud);
}

/* The credentials' own region: their token is good nowhere else. */
static struct status choose_region(struct cloud *cloud, enum region *out)
{
    struct arena arena = {0};
    struct credential_view credential;

    struct status status =
        store_credential(cloud->context.store, &arena, (struct slice){0}, &credential);
    if (!failed(status)) {
        status = region_parse(credential.region, out);
    }
    arena_release(&arena);
    if (status.code == STATUS_NOT_FOUND) {
        return fail_as(STATUS_UNREACHABLE, CODED_CLOUD_NO_CLIENT());
    }
    return status;
}

static void begin(struct cloud_lookup *lookup)
{
    struct status status = lookup->cloud->leading
                               ? choose_region(lookup->cloud, &lookup->region)
                               : fail_as(STATUS_NOT_LEADER, CODED_CLOUD_ONLY_LEADER());

    lookup->begun = true;
    if (!failed(status)) {
        status = looks_for_devices(lookup->cloud) ? list_devices(lookup) : list_instances(lookup);
    }
    if (failed(status)) {
        answer(lookup, CLOUD_CHECK_UNREACHABLE, slice_of(""), status);
    }
}

void cloud_begin_lookups(struct cloud *cloud)
{
    for (size_t i = 0; i < CLOUD_LOOKUPS_MAX; i++) {
        if (cloud->lookups[i].taken && !cloud->lookups[i].begun) {
            begin(&cloud->lookups[i]);
        }
    }
}

void cloud_end_lookups(struct cloud *cloud, struct status reason)
{
    for (size_t i = 0; i < CLOUD_LOOKUPS_MAX; i++) {
        struct cloud_lookup *lookup = &cloud->lookups[i];
        if (!lookup->taken) {
            continue;
        }
        if (lookup->waiting) {
            oauth_leave(&cloud->oauth, &lookup->waiter);
        }
        exchange_cancel(&lookup->call);
        visibility_cancel(&lookup->page);
        answer(lookup, CLOUD_CHECK_UNREACHABLE, slice_of(""), reason);
    }
}

/* ---- What could not begin ---- */

static void answer_deferred(const struct cloud_deferred *deferred)
{
    if (deferred->verified != NULL) {
        deferred->verified(deferred->argument, deferred->status);
    } else {
        deferred->looked_up(deferred->argument, CLOUD_CHECK_UNREACHABLE, slice_of(""),
                            deferred->status);
    }
}

void cloud_defer(struct cloud *cloud, struct cloud_deferred answer)
{
    struct cloud_deferred *deferred = alloc_bytes(sizeof *deferred);

    *deferred = answer;
    deferred->next = cloud->deferred;
    cloud->deferred = deferred;
    cloud_on_applied(cloud);
}

void cloud_answer_deferred(struct cloud *cloud)
{
    while (cloud->deferred != NULL) {
        struct cloud_deferred *deferred = cloud->deferred;
        cloud->deferred = deferred->next;
        answer_deferred(deferred);
        free(deferred);
    }
}

/* ---- Questions ---- */

static struct status ask(struct cloud *cloud, struct slice serial, cloud_lookup_done done,
                         void *argument)
{
    size_t i = 0;

    while (i < CLOUD_LOOKUPS_MAX && cloud->lookups[i].taken) {
        i++;
    }
    if (i == CLOUD_LOOKUPS_MAX) {
        return fail_as(STATUS_BUSY, CODED_LOOKUPS_TOO_MANY());
    }
    struct cloud_lookup *lookup = &cloud->lookups[i];
    if (!slice_to_text(serial, lookup->serial, sizeof lookup->serial)) {
        return fail_as(STATUS_INVALID, CODED_LOOKUP_SERIAL_INVALID());
    }
    lookup->taken = true;
    lookup->cloud = cloud;
    lookup->done = done;
    lookup->argument = argument;
    cloud_on_applied(cloud); /* Begun at the end of this turn. */
    return OK;
}

void cloud_lookup(struct cloud *cloud, struct slice serial, cloud_lookup_done done, void *argument)
{
    struct status status = ask(cloud, serial, done, argument);

    if (failed(status)) {
        cloud_defer(cloud, (struct cloud_deferred){
                               .looked_up = done, .argument = argument, .status = status});
    }
}
