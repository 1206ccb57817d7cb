/*
 * Registering as a relay. Each call of the registrar is one round of steps, which makes the cloud agree with the state:
 *
 *     registering     LIST ─┬─ one of ours ─► WRITE
 *                           └─ none ─► READ_TYPE ─► (LIST_TYPES ─► (MAKE_TYPE)) ─► MAKE
 *     registered      READ ─► ((READ_OWN_TYPE ─► (WRITE_TYPE)) ─► WRITE) ─► LIST ⇄ PRUNE ─► CHECK
 *       and paused    READ
 *     deregistering   LIST ⇄ PRUNE ─► DELETE
 *
 * The cloud makes a second instance when it is asked twice, and may list a new one late. So a round that follows a
 * lost answer or another leader looks first, and every later one prunes: the instance that the state names stays,
 * others with the cluster's reference go. Instances without that reference are never touched.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "catalogue/cloud.h"
#include "catalogue/cloud_calls.h"
#include "cloud_state.h"
#include "https/reason.h"
#include "https/scopes.h"

#define TIMEOUT_MS 60000     /* A health check waits for the relay. */
#define PRUNED_MAX 8         /* In one round: a list may go on showing what was deleted. */
#define SECRET_DIGITS_MIN 16 /* More in a row than a UUID has. */

static const struct {
    const char *method;
    const char *path; /* If it ends with a slash, an id follows. */
} steps[] = {
    [RELAY_LIST] = {"GET", INSTANCE_PATH},
    [RELAY_READ_TYPE] = {"GET", INSTANCE_TYPE_PATH "/" INSTANCE_GENERIC_TYPE},
    [RELAY_LIST_TYPES] = {"GET", INSTANCE_TYPE_PATH "?query=muster"},
    [RELAY_MAKE_TYPE] = {"POST", INSTANCE_TYPE_PATH},
    [RELAY_MAKE] = {"POST", INSTANCE_PATH},
    [RELAY_READ] = {"GET", INSTANCE_PATH "/"},
    [RELAY_READ_OWN_TYPE] = {"GET", INSTANCE_TYPE_PATH "/"},
    [RELAY_WRITE_TYPE] = {"PATCH", INSTANCE_TYPE_PATH "/"},
    [RELAY_WRITE] = {"PATCH", INSTANCE_PATH "/"},
    [RELAY_PRUNE] = {"DELETE", INSTANCE_PATH "/"},
    [RELAY_CHECK] = {"POST", "/iroh/iroh-enrich/health/"},
    [RELAY_DELETE] = {"DELETE", INSTANCE_PATH "/"},
};

/* The state, read anew for each step. */
struct round {
    struct cloud *cloud;
    struct relay *relay;
    struct arena arena;
    struct cluster_view cluster;
    struct registration_view intent;
};

/* Another organisation's client is told that the module does not exist, and would take it for deleted. */
static struct status check_organisation(struct cloud *cloud, struct slice tenant)
{
    struct arena arena = {0};
    struct credential_view client;
    struct status status =
        store_credential(cloud->context.store, &arena, (struct slice){0}, &client);

    if (!failed(status) && client.verified_at_ms == 0) {
        status = fail_as(STATUS_BUSY, CODED_CREDENTIAL_UNTESTED());
    } else if (!failed(status) && organisation_is_known(client.organisation) &&
               !slice_equal(client.organisation, tenant)) {
        status = fail_as(STATUS_REFUSED, CODED_RELAY_ORGANISATION(tenant, client.organisation));
    }
    arena_release(&arena);
    return status;
}

struct status cloud_may_relay(struct cloud *cloud, const struct registration_view *registration)
{
    enum region of_client = REGION_AMERICAS;
    struct status status = cloud_check_client(cloud, SCOPE_RELAY, &of_client);

    if (failed(status)) {
        return status;
    }
    if (!slice_equal(registration->region, slice_of(region_name(of_client)))) {
        return fail_as(STATUS_REFUSED,
                       CODED_RELAY_REGION(region_name(of_client), registration->region));
    }
    return registration->tenant.size > 0 ? check_organisation(cloud, registration->tenant) : OK;
}

static struct status read_round(struct cloud *cloud, struct round *out)
{
    *out = (struct round){.cloud = cloud, .relay = &cloud->relay};
    struct status status = store_registration(cloud->context.store, &out->arena, &out->intent);
    if (failed(status)) {
        return status;
    }
    if (out->intent.epoch != cloud->registrar.epoch ||
        out->intent.state != cloud->registrar.intent) {
        return fail_as(STATUS_REFUSED, CODED_REGISTRATION_ABANDONED());
    }
    status = store_cluster(cloud->context.store, &out->arena, &out->cluster);
    return failed(status) ? status : cloud_may_relay(cloud, &out->intent);
}

/* ---- Asking ---- */

static bool makes(enum relay_step step)
{
    return step == RELAY_MAKE || step == RELAY_MAKE_TYPE;
}

static bool updates_type(enum relay_step step)
{
    return step == RELAY_READ_OWN_TYPE || step == RELAY_WRITE_TYPE;
}

static void on_answer(struct visibility_call *call, const struct visibility_answer *answer);

static struct status start(struct round *round, enum relay_step step)
{
    struct relay *relay = round->relay;
    const char *id = step == RELAY_PRUNE  ? relay->search.found
                     : updates_type(step) ? relay->type_id
                                          : relay->id;
    char path[INSTANCE_PATH_SIZE];
    struct buffer body = {0};
    struct status status = OK;

    if (step == RELAY_LIST) {
        instance_search_path(&relay->search, path);
    } else {
        bool takes_id = strrchr(steps[step].path, '/')[1] == '\0';
        (void)snprintf(path, sizeof path, "%s%s", steps[step].path, takes_id ? id : "");
    }
    if (step == RELAY_MAKE || step == RELAY_WRITE) {
        status = instance_write(round->cloud->context.keys, &round->cluster, &round->intent,
                                step == RELAY_MAKE ? id : NULL, relay->omits_tiles, &body);
        relay->written_epoch = 0;
        relay->written_edition = round->intent.edition;
    }
    const struct visibility_request request = {
        .method = steps[step].method,
        .path = path,
        .body = step == RELAY_MAKE_TYPE || step == RELAY_WRITE_TYPE ? slice_of(instance_own_type)
                                                                    : buffer_slice(&body),
        .timeout_ms = TIMEOUT_MS,
        .once = makes(step),
    };
    relay->step = step;
    relay->call.context = round->cloud;
    if (!failed(status)) {
        status = cloud_start_call(round->cloud, &relay->call, SCOPE_RELAY, &request, on_answer);
    }
    secret_wipe_buffer(&body);
    return status;
}

/* ---- The end of a round. The registrar may begin the next from within ---- */

/* The cloud's words may repeat what it was sent. A reason's values are parts of its message, so they are cut too. */
static void cut_secret(char *reason)
{
    for (char *at = reason; *at != '\0'; at++) {
        if (strspn(at, "0123456789abcdef") >= SECRET_DIGITS_MIN) {
            secret_wipe(at, strlen(at));
            return;
        }
    }
}

static void end(struct round *round, enum exchange_result result, const char *code,
                struct status reason)
{
    struct exchange_answer answer = {
        .result = result,
        .device_id = slice_of(round->relay->id),
        .retry_after_s = makes(round->relay->step) ? REGISTRAR_LISTED_AFTER_S : 0,
    };
    (void)snprintf(answer.code, sizeof answer.code, "%s", code);
    answer.reason = reason;
    cut_secret(answer.reason.message);
    registrar_on_answer(&round->cloud->registrar, &answer);
}

static void go_on(struct round *round, enum relay_step step)
{
    struct status status = start(round, step);
    if (failed(status)) {
        end(round, EXCHANGE_FAILED, "", status);
    }
}

/* ---- Answers ---- */

static void end_disabled(struct round *round)
{
    end(round, EXCHANGE_REFUSED, "module_disabled", reason_of(CODED_RELAY_MODULE_OFF()));
}

static void on_listed(struct round *round)
{
    struct relay *relay = round->relay;
    bool found = relay->search.found[0] != '\0';

    if (round->intent.state == REGISTRATION_REGISTERING) {
        memcpy(relay->id, relay->search.found, sizeof relay->id);
        relay->omits_tiles = false;
        go_on(round, found ? RELAY_WRITE : RELAY_READ_TYPE);
    } else if (found && relay->pruned++ == PRUNED_MAX) {
        end(round, EXCHANGE_FAILED, "", reason_of(CODED_RELAY_SECOND_MODULE()));
    } else if (found) {
        go_on(round, RELAY_PRUNE);
    } else if (relay->disabled) {
        end_disabled(round);
    } else {
        go_on(round, round->intent.state == REGISTRATION_REGISTERED ? RELAY_CHECK : RELAY_DELETE);
    }
}

static void on_page(struct round *round, const json_t *page)
{
    const struct instance_filter filter = {.cluster_id = round->cluster.cluster_id,
                                           .except = round->intent.device_id};
    struct status status = instance_search_read(&round->relay->search, &filter, page);

    if (failed(status)) {
        end(round, EXCHANGE_FAILED, "", status);
    } else if (round->relay->search.ended) {
        on_listed(round);
    } else {
        go_on(round, RELAY_LIST);
    }
}

static void on_written(struct round *round)
{
    round->relay->written_epoch = round->intent.epoch;
    if (round->relay->omits_tiles) {
        log_write(LOG_LEVEL_WARNING, "Cisco XDR refuses the relay's tiles; the module has none",
                  NULL, 0);
    }
    if (round->intent.state == REGISTRATION_REGISTERING) {
        end(round, EXCHANGE_REGISTERED, "", OK);
    } else {
        go_on(round, RELAY_LIST);
    }
}

static void on_id(struct round *round, const json_t *body)
{
    if (!instance_read_id(body, round->relay->id)) {
        end(round, EXCHANGE_FAILED, "", reason_of(CODED_CLOUD_NO_MODULE()));
    } else if (round->relay->step == RELAY_MAKE) {
        on_written(round);
    } else {
        go_on(round, RELAY_MAKE);
    }
}

/* Whether the cloud shows the secret is not published, so it is never compared. */
static void on_read(struct round *round, const json_t *instance)
{
    struct relay *relay = round->relay;
    bool current =
        relay->written_epoch == round->intent.epoch &&
        relay->written_edition == round->intent.edition &&
        (relay->omits_tiles || !instance_lacks_apis(json_object_get(instance, "settings")));

    relay->omits_tiles = relay->omits_tiles && current;
    relay->disabled = json_is_false(json_object_get(instance, "enabled"));
    if (round->cluster.is_paused && relay->disabled) {
        end_disabled(round);
    } else if (round->cluster.is_paused) {
        end(round, EXCHANGE_DONE, "", OK);
    } else if (!current && instance_read_other_type(instance, relay->type_id)) {
        go_on(round, RELAY_READ_OWN_TYPE);
    } else {
        go_on(round, current ? RELAY_LIST : RELAY_WRITE);
    }
}

/* A type that an older release made offers fewer routes. */
static void on_type_read(struct round *round, const json_t *type)
{
    bool outdated =
        instance_is_own_type(type) && instance_lacks_apis(json_object_get(type, "properties"));

    go_on(round, outdated ? RELAY_WRITE_TYPE : RELAY_WRITE);
}

static void on_checked(struct round *round, const json_t *body)
{
    struct status reason;

    if (instance_is_unwell(body, &reason)) {
        round->relay->written_epoch = 0; /* Somebody may have changed its settings. */
        end(round, EXCHANGE_REFUSED, "relay_unreachable", reason);
    } else {
        end(round, EXCHANGE_DONE, "", OK);
    }
}

static void on_done(struct round *round, const json_t *body)
{
    struct relay *relay = round->relay;

    switch (relay->step) {
    case RELAY_LIST: on_page(round, body); break;
    case RELAY_LIST_TYPES:
        go_on(round, instance_find_own_type(body, relay->id) ? RELAY_MAKE : RELAY_MAKE_TYPE);
        break;
    case RELAY_READ_TYPE:
    case RELAY_MAKE_TYPE:
    case RELAY_MAKE: on_id(round, body); break;
    case RELAY_READ: on_read(round, body); break;
    case RELAY_READ_OWN_TYPE: on_type_read(round, body); break;
    case RELAY_WRITE_TYPE: go_on(round, RELAY_WRITE); break;
    case RELAY_WRITE: on_written(round); break;
    case RELAY_PRUNE:
        relay->search = (struct instance_search){0};
        go_on(round, RELAY_LIST);
        break;
    case RELAY_CHECK: on_checked(round, body); break;
    case RELAY_DELETE: end(round, EXCHANGE_GONE, "", OK); break;
    }
}

static bool may_be_for_tiles(const struct relay *relay, const struct visibility_answer *answer)
{
    return (relay->step == RELAY_MAKE || relay->step == RELAY_WRITE) && answer->code == 400 &&
           !relay->omits_tiles;
}

static void on_failed(struct round *round, const struct visibility_answer *answer)
{
    enum relay_step step = round->relay->step;
    bool absent = answer->is_absent;

    if (absent && (step == RELAY_PRUNE || step == RELAY_DELETE)) {
        on_done(round, NULL);
    } else if (updates_type(step)) {
        go_on(round, RELAY_WRITE); /* The secret matters more than the routes. */
    } else if (absent && step == RELAY_READ_TYPE) {
        go_on(round, RELAY_LIST_TYPES);
    } else if (absent && step == RELAY_READ) {
        end(round, EXCHANGE_REFUSED, "module_deleted", reason_of(CODED_RELAY_MODULE_GONE()));
    } else if (may_be_for_tiles(round->relay, answer)) {
        round->relay->omits_tiles = true;
        go_on(round, step);
    } else if (makes(step) && answer->result == VISIBILITY_FORBIDDEN) {
        end(round, EXCHANGE_REFUSED, "module_forbidden", reason_of(CODED_RELAY_MODULE_SCOPE()));
    } else if (makes(step) && (answer->code == 400 || answer->code == 403)) {
        end(round, EXCHANGE_REFUSED, "module_refused", answer->reason);
    } else {
        end(round, EXCHANGE_FAILED, "", answer->reason);
    }
}

static void on_answer(struct visibility_call *call, const struct visibility_answer *answer)
{
    struct round round;

    cloud_note_answer(call->context, answer);
    struct status status = read_round(call->context, &round);
    if (failed(status)) {
        end(&round, EXCHANGE_FAILED, "", status);
    } else if (answer->result == VISIBILITY_ANSWERED) {
        on_done(&round, answer->body);
    } else {
        on_failed(&round, answer);
    }
    arena_release(&round.arena);
}

struct status cloud_call_relay(struct cloud *cloud, const struct registration_view *intent)
{
    struct relay *relay = &cloud->relay;
    struct round round;

    relay->search = (struct instance_search){0};
    relay->pruned = 0;
    relay->disabled = false;
    (void)slice_to_text(intent->device_id, relay->id, sizeof relay->id);
    struct status status = read_round(cloud, &round);
    if (!failed(status)) {
        status = start(&round, intent->state == REGISTRATION_REGISTERED ? RELAY_READ : RELAY_LIST);
    }
    arena_release(&round.arena);
    return status;
}
