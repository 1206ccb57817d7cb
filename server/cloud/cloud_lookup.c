/*
 * Asking the cloud whether it lists an appliance.
 *
 * The cloud publishes no list of devices, but its list of modules tells whether the appliance is
 * the machine of another cluster's relay. A lookup begins at the end of the loop's turn.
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

static void answer(struct cloud_lookup *lookup, enum cloud_check check, struct status reason)
{
    cloud_lookup_done done = lookup->done;
    void *argument = lookup->argument;

    *lookup = (struct cloud_lookup){0};
    done(argument, check, reason);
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
        answer(lookup, found ? CLOUD_CHECK_REGISTERED : CLOUD_CHECK_UNREGISTERED, OK);
        return;
    }
    if (!failed(status)) {
        status = list_instances(lookup);
    }
    if (failed(status)) {
        answer(lookup, CLOUD_CHECK_UNREACHABLE, status);
    }
}

static void begin(struct cloud_lookup *lookup)
{
    lookup->begun = true;
    const struct status status = list_instances(lookup);
    if (failed(status)) {
        answer(lookup, CLOUD_CHECK_UNREACHABLE, status);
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
        visibility_cancel(&lookup->page);
        answer(lookup, CLOUD_CHECK_UNREACHABLE, reason);
    }
}

/* ---- What could not begin ---- */

static void answer_deferred(const struct cloud_deferred *deferred)
{
    if (deferred->verified != NULL) {
        deferred->verified(deferred->argument, deferred->status);
    } else {
        deferred->looked_up(deferred->argument, CLOUD_CHECK_UNREACHABLE, deferred->status);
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
