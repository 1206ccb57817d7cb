/*
 * The leader's question to the machine that is registered through its connector program, when that is another
 * one: see cloud/cloud_connector.c.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "catalogue/cloud_calls.h"
#include "https/reason.h"
#include "life.h"
#include "node/ask.h"
#include "node/ask_method.h"
#include "node/names.h"
#include "protocol/methods.h"
#include "protocol/protocol.h"

static void fail_question(struct life *life, struct status reason)
{
    struct connector_answer answer = {.result = CONNECTOR_FAILED};
    answer.reason = reason_of(CODED_CONNECTOR_MACHINE_SILENT(&reason));
    cloud_on_connector(life->daemon.cloud, &answer, (struct slice){0});
}

static void on_answer(void *context, struct status status, uint64_t error, struct slice result)
{
    struct life *life = context;
    struct rpc_connector_answer said = {0};
    struct arena arena = {0};
    (void)error;
    life->connector_ask = NULL;
    if (!failed(status)) {
        status = codec_decode(&rpc_connector_answer_codec, CODEC_NAMES, result, &arena, &said);
    }
    if (failed(status)) {
        fail_question(life, status);
    } else {
        struct connector_answer answer = {.result = connector_result_parse(said.result)};
        (void)slice_to_text(said.code, answer.code, sizeof answer.code);
        answer.reason = reason_stored(said.reason, said.reason_coded);
        cloud_on_connector(life->daemon.cloud, &answer, said.guid);
    }
    arena_release(&arena);
}

static bool is_the_one(void *context, uint64_t node_id)
{
    const struct life *life = context;
    return node_id == life->connector_node_id;
}

struct status life_ask_connector(void *context, const struct registration_view *intent)
{
    struct daemon *daemon = context;
    struct life *life = life_of(daemon);
    struct ask_question question = {
        .believe = is_the_one, .done = on_answer, .context = life, .addresses.count = 1};
    const struct rpc_connector_question asked = {
        .epoch = intent->epoch,
        .state = slice_of(registration_state_name(intent->state)),
    };
    char address[ADDRESS_SIZE];

    life->connector_node_id = intent->node_id;
    struct status status = daemon_rpc_address(daemon, intent->node_id, address);
    if (!failed(status) &&
        !slice_to_text(slice_of(address), question.addresses.texts[0], ADDRESS_SIZE)) {
        status = fail_as(STATUS_INVALID, CODED_CONNECTOR_ADDRESS_TOO_LONG());
    }
    return failed(status)
               ? status
               : ask_method(daemon, RPC_PEER_CONNECTOR, &asked, &question, &life->connector_ask);
}

void life_cancel_connector(void *context)
{
    struct life *life = life_of(context);
    ask_cancel(life->connector_ask);
    life->connector_ask = NULL;
}
