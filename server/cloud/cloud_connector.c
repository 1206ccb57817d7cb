/*
 * Registering through the vendor's connector program. Two sides, which may be the same node:
 *
 *     the leader                                   the machine that is to be registered
 *     registrar ── "what of registration 7?" ────► does what its own copy of the state intends:
 *         ▲                                          registering     look, create, activate
 *         └───── working, done, refused, failed ───  registered      look
 *                                                    deregistering   look, delete, wait, reset
 *
 * The leader asks until it is no longer "working", and proposes what came of it. The machine believes its
 * own copy of the state, not who asks, so whoever leads next may ask the same again. The token does not
 * travel: the machine has it, sealed.
 *
 * A context holds the region and the device's id, and cannot be read or changed. So one that was made for a
 * refused token is deleted again. An earlier one may be another program's: it stays, and a registration with it
 * is not confirmed. One whose creation got no clear answer cannot be told from an earlier one.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <openssl/sha.h>
#include <stdio.h>
#include <string.h>

#include "base/array.h"
#include "base/hex.h"
#include "catalogue/cloud_calls.h"
#include "cloud_state.h"
#include "https/reason.h"
#include "store/seal.h"

#define RESET_DELAY_MS 5000 /* As published code does between deregistering and the reset. */
#define STEPS_MAX 3

/* By the state of the registration. */
static const struct {
    size_t count;
    enum connector_step steps[STEPS_MAX];
} plans[] = {
    [REGISTRATION_REGISTERING] = {3, {CONNECTOR_LOOK, CONNECTOR_CREATE, CONNECTOR_ACTIVATE}},
    [REGISTRATION_REGISTERED] = {1, {CONNECTOR_LOOK}},
    [REGISTRATION_DEREGISTERING] = {3, {CONNECTOR_LOOK, CONNECTOR_DELETE, CONNECTOR_RESET}},
};

static size_t plan_size(uint64_t state)
{
    return state < COUNT(plans) ? plans[state].count : 0;
}

/* ---- The machine's side ---- */

static void end(struct connector *connector, const struct connector_answer *answer)
{
    connector->answer = *answer;
    connector->at = plan_size(connector->state);
}

/* The same for each attempt at this registration. A name-based UUID in form. */
static void make_guid(const struct registration_view *intent, struct slice cluster_id,
                      char out[CONNECTOR_GUID_SIZE])
{
    char name[STORE_ID_SIZE_MAX + STORE_SERIAL_SIZE_MAX + 32];
    uint8_t digest[SHA256_DIGEST_LENGTH];
    char hex[2 * 16 + 1];

    int size = snprintf(name, sizeof name, "%.*s/%.*s/%llu", SLICE_ARG(cluster_id),
                        SLICE_ARG(intent->serial), (unsigned long long)intent->epoch);
    (void)SHA256((const uint8_t *)name, (size_t)size, digest);
    digest[6] = (uint8_t)((digest[6] & 0x0FU) | 0x50U);
    digest[8] = (uint8_t)((digest[8] & 0x3FU) | 0x80U);
    hex_encode((struct slice){digest, 16}, hex);
    (void)snprintf(out, CONNECTOR_GUID_SIZE, "%.8s-%.4s-%.4s-%.4s-%.12s", hex, hex + 8, hex + 12,
                   hex + 16, hex + 20);
}

/* The numeric host of "host:port" or "[v6]:port"; empty for a name. */
static struct slice address_of(struct slice peer_address)
{
    const char *bytes = peer_address.data;
    const char *colon = peer_address.size > 0 ? memrchr(bytes, ':', peer_address.size) : NULL;
    struct slice host = {bytes, colon != NULL ? (size_t)(colon - bytes) : 0};

    if (host.size > 2 && bytes[0] == '[' && bytes[host.size - 1] == ']') {
        return (struct slice){bytes + 1, host.size - 2};
    }
    for (size_t i = 0; i < host.size; i++) {
        if (strchr("0123456789.", bytes[i]) == NULL) {
            return (struct slice){0};
        }
    }
    return host;
}

static void on_step(struct connector_call *call, const struct connector_answer *answer);

static struct status create(struct cloud *cloud, struct arena *arena,
                            const struct registration_view *intent)
{
    struct connector *connector = &cloud->connector;
    struct member member;
    enum region region;
    struct status status = store_member(cloud->context.store, arena, intent->node_id, &member);
    if (!failed(status)) {
        status = region_parse(intent->region, &region);
    }
    if (failed(status)) {
        return status;
    }
    /* Published code always sends an address, by default this one. */
    const struct slice ip = address_of(member.peer_address);
    const struct connector_client client = {
        .guid = connector->guid,
        .name = member.name,
        .ip = ip.size > 0 ? ip : slice_of("127.0.0.1"),
        .exchange_host = region_url(region, FAMILY_EXCHANGE, NULL) + strlen("https://"),
    };
    return connector_start(&connector->call, cloud->http, cloud->context.connector_url,
                           CONNECTOR_CREATE, &client, on_step);
}

static struct status activate(struct cloud *cloud, const struct registration_view *intent)
{
    struct connector *connector = &cloud->connector;
    struct secret token = {0};
    struct seal_purpose purpose = seal_purpose_of(slice_of("registration_token"), intent->epoch);
    struct status status =
        keyring_open(cloud->context.keys, &purpose, intent->sealed_token, &token);
    if (!failed(status)) {
        status = connector_start(
            &connector->call, cloud->http, cloud->context.connector_url, CONNECTOR_ACTIVATE,
            &(struct connector_client){.token = secret_slice(&token)}, on_step);
    }
    secret_release(&token);
    return status;
}

/* False: the state intends something else by now. */
static bool read_intent(struct cloud *cloud, struct arena *arena, uint64_t epoch, uint64_t state,
                        struct registration_view *out)
{
    return !failed(store_registration(cloud->context.store, arena, out)) && out->epoch == epoch &&
           out->state == state && out->node_id == cloud->context.node_id &&
           registration_method(out->through)->uses_connector;
}

static void begin_step(struct cloud *cloud)
{
    struct connector *connector = &cloud->connector;
    enum connector_step step = plans[connector->state].steps[connector->at];
    struct arena arena = {0};
    struct registration_view intent;
    struct status status = fail_as(STATUS_REFUSED, CODED_REGISTRATION_ABANDONED());

    connector->call.context = cloud;
    if (read_intent(cloud, &arena, connector->epoch, connector->state, &intent)) {
        if (step == CONNECTOR_CREATE) {
            status = create(cloud, &arena, &intent);
        } else if (step == CONNECTOR_ACTIVATE) {
            status = activate(cloud, &intent);
        } else {
            status = connector_start(&connector->call, cloud->http, cloud->context.connector_url,
                                     step, NULL, on_step);
        }
    }
    arena_release(&arena);
    if (failed(status)) {
        struct connector_answer answer = {.result = CONNECTOR_FAILED};
        answer.reason = status;
        end(connector, &answer);
    }
}

/* If the context stayed, the next registration finds an earlier one. */
static void on_context_deleted(struct connector_call *call, const struct connector_answer *answer)
{
    struct cloud *cloud = call->context;

    (void)answer;
    end(&cloud->connector, &cloud->connector.refusal);
}

static void on_activation(struct cloud *cloud, struct connector_answer answer)
{
    struct connector *connector = &cloud->connector;
    const bool is_own = connector->context_epoch == connector->epoch;

    if (answer.result == CONNECTOR_REFUSED && is_own) {
        connector->refusal = answer;
        if (!failed(connector_start(&connector->call, cloud->http, cloud->context.connector_url,
                                    CONNECTOR_DELETE, NULL, on_context_deleted))) {
            return;
        }
    } else if (answer.result == CONNECTOR_REFUSED) {
        const struct connector_answer refusal = answer;
        (void)snprintf(answer.code, sizeof answer.code, "connector_earlier");
        answer.reason = reason_of(CODED_CONNECTOR_EARLIER_CONTEXT(&refusal.reason));
    } else if (answer.result == CONNECTOR_DONE && !is_own) {
        answer.result = CONNECTOR_ALREADY;
    }
    end(connector, &answer);
}

static void on_step(struct connector_call *call, const struct connector_answer *answer)
{
    struct cloud *cloud = call->context;
    struct connector *connector = &cloud->connector;
    enum connector_step step = plans[connector->state].steps[connector->at];

    if (step == CONNECTOR_ACTIVATE) {
        on_activation(cloud, *answer);
        return;
    }
    if (step == CONNECTOR_CREATE && answer->result == CONNECTOR_DONE) {
        connector->context_epoch = connector->epoch;
    }
    if (answer->result == CONNECTOR_REFUSED || answer->result == CONNECTOR_FAILED ||
        connector->at + 1 == plan_size(connector->state)) {
        end(connector, answer);
        return;
    }
    connector->at++;
    if (step == CONNECTOR_DELETE) {
        uint64_t delay_ms = cloud->context.connector_reset_ms;
        cloud_start_timer(cloud, CLOUD_TIMER_CONNECTOR, delay_ms != 0 ? delay_ms : RESET_DELAY_MS);
    } else {
        begin_step(cloud);
    }
}

void cloud_continue_connector(struct cloud *cloud)
{
    begin_step(cloud);
}

void cloud_end_connector(struct cloud *cloud)
{
    connector_cancel(&cloud->connector.call);
}

static void begin_plan(struct cloud *cloud, const struct registration_view *intent,
                       struct slice cluster_id)
{
    cloud->connector.epoch = intent->epoch;
    cloud->connector.state = intent->state;
    cloud->connector.at = 0;
    cloud->connector.answer = (struct connector_answer){.result = CONNECTOR_WORKING};
    make_guid(intent, cluster_id, cloud->connector.guid);
    begin_step(cloud);
}

/* What was registered is told again when it is asked again; everything else is tried anew. */
static void take_answer(struct connector *connector, struct connector_answer *out)
{
    bool registered = connector->state == REGISTRATION_REGISTERING &&
                      (connector->answer.result == CONNECTOR_DONE ||
                       connector->answer.result == CONNECTOR_ALREADY);
    *out = connector->answer;
    if (!registered && connector->answer.result != CONNECTOR_WORKING) {
        connector->epoch = 0;
    }
}

void cloud_ask_connector(struct cloud *cloud, uint64_t epoch, uint64_t state,
                         struct connector_answer *out, char guid[CONNECTOR_GUID_SIZE])
{
    struct connector *connector = &cloud->connector;
    struct arena arena = {0};
    struct registration_view intent;
    struct cluster_view cluster;

    /* Also as long as this node has not heard of it, or an earlier request goes on. */
    *out = (struct connector_answer){.result = CONNECTOR_WORKING};
    bool heard = plan_size(state) > 0 && read_intent(cloud, &arena, epoch, state, &intent) &&
                 !failed(store_cluster(cloud->context.store, &arena, &cluster));
    bool busy = connector->epoch != 0 && connector->answer.result == CONNECTOR_WORKING;
    if (heard && connector->epoch == epoch && connector->state == state) {
        take_answer(connector, out);
    } else if (heard && !busy) {
        begin_plan(cloud, &intent, cluster.cluster_id);
    }
    (void)snprintf(guid, CONNECTOR_GUID_SIZE, "%s", connector->guid);
    arena_release(&arena);
}

/* ---- The leader's side ---- */

static enum exchange_result result_of(enum exchange_kind kind, enum connector_result result)
{
    switch (result) {
    case CONNECTOR_WORKING: return EXCHANGE_IN_PROGRESS;
    case CONNECTOR_DONE:
    case CONNECTOR_ALREADY:
        return kind == EXCHANGE_REGISTER ? EXCHANGE_REGISTERED
               : kind == EXCHANGE_DELETE ? EXCHANGE_GONE
                                         : EXCHANGE_DONE;
    case CONNECTOR_REFUSED: return EXCHANGE_REFUSED;
    case CONNECTOR_FAILED:
    case CONNECTOR_RESULT_COUNT: break;
    }
    return EXCHANGE_FAILED;
}

void cloud_on_connector(struct cloud *cloud, const struct connector_answer *answer,
                        struct slice guid)
{
    if (cloud->registrar.state != REGISTRAR_CALLING) {
        return; /* It is no longer the leader. */
    }
    struct exchange_answer translated = {
        .result = result_of(cloud->registrar.calling, answer->result),
        .device_id = guid,
        .unconfirmed = answer->result == CONNECTOR_ALREADY,
    };
    (void)snprintf(translated.code, sizeof translated.code, "%s", answer->code);
    translated.reason = answer->reason;
    registrar_on_answer(&cloud->registrar, &translated);
}

static bool is_member(struct cloud *cloud, uint64_t node_id)
{
    struct arena arena = {0};
    struct member member;
    bool is_present = !failed(store_member(cloud->context.store, &arena, node_id, &member)) &&
                      member.standing != STANDING_REMOVED;
    arena_release(&arena);
    return is_present;
}

struct status cloud_call_connector(struct cloud *cloud, const struct registration_view *intent)
{
    if (!is_member(cloud, intent->node_id)) {
        return fail_as(STATUS_UNREACHABLE, CODED_CONNECTOR_MACHINE_GONE());
    }
    if (intent->node_id != cloud->context.node_id) {
        return cloud->context.ops->ask_connector(cloud->context.context, intent);
    }
    cloud->connector_due = true; /* Answered at the end of this turn. */
    cloud_look_later(cloud);
    return OK;
}

void cloud_cancel_connector(struct cloud *cloud)
{
    cloud->connector_due = false;
    if (cloud->context.ops->cancel_connector != NULL) {
        cloud->context.ops->cancel_connector(cloud->context.context);
    }
}

void cloud_answer_connector(struct cloud *cloud)
{
    struct connector_answer answer;
    char guid[CONNECTOR_GUID_SIZE];

    while (cloud->connector_due) {
        cloud->connector_due = false;
        cloud_ask_connector(cloud, cloud->registrar.epoch, cloud->registrar.intent, &answer, guid);
        cloud_on_connector(cloud, &answer, slice_of(guid));
    }
}
