/*
 * Fuzzing requests to the relay, before a node that the input plays. Each question to the node can be encoded, each
 * answer is JSON, and a caller whom the node refuses gets no data.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <jansson.h>
#include <string.h>

#include "fuzz_input.h"
#include "protocol/methods.h"
#include "protocol/schema/relay.h"
#include "web/web_relay.h"

#define DIGITS "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

struct web_node {
    unsigned answers_left;
    enum status_code then;
};

struct status web_node_call(struct web_node *node, const struct connection_request *request,
                            struct arena *arena, void *result, struct connection_error *error)
{
    struct buffer encoded = {0};
    (void)arena;
    (void)error;
    fuzz_ok(
        codec_encode(rpc_methods[request->method].params, CODEC_NAMES, request->params, &encoded));
    buffer_release(&encoded);
    if (node->answers_left == 0) {
        return fail(node->then, "no");
    }
    if (request->method != RPC_RELAY_ASK) {
        node->answers_left--;
        *(struct rpc_relay_data *)result = (struct rpc_relay_data){.data = slice_of("[{}]")};
        return OK;
    }
    *(struct rpc_relay_answer *)result =
        (struct rpc_relay_answer){.sightings = slice_of("[{\"external_ids\":[\"" DIGITS "\"]}]"),
                                  .more = node->answers_left-- % 2 == 0};
    return OK;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char list[] = "[{\"type\":\"ip\",\"value\":\"1\"},{\"type\":\"url\",\"value\":\"";
    static const char *const paths[] = {"/observe/observables", "/refer/observables",
                                        "/tiles/tile-data"};
    struct fuzz_input input = {.at = data, .left = size};
    unsigned answers = fuzz_u8(&input) % 5U;
    struct web_node node = {answers,
                            (enum status_code)(1U + fuzz_u8(&input) % (STATUS_CODE_COUNT - 1U))};
    unsigned form = fuzz_u8(&input);
    bool framed = form % 2 == 0;
    const char *path = paths[form / 2 % 3];
    const char *head = path == paths[2] ? "{\"tile_id\":\"" : list;
    struct slice rest = fuzz_rest(&input);
    struct buffer body = {0};
    fuzz_must(buffer_try_append(&body, head, strlen(head)) &&
                  buffer_try_append(&body, rest.data, rest.size) &&
                  buffer_try_print(&body, "\"}%s", head == list ? "]" : ""),
              "there is memory");
    const struct web_request request = {
        .verb = "POST",
        .path = path,
        .body = framed ? buffer_slice(&body) : rest,
        .authorization = rest.size == RELAY_AUTHORIZATION_SIZE ? rest : slice_of("Bearer " DIGITS),
    };
    struct web_relay relay;
    struct web_answer answer = {0};
    fuzz_ok(web_relay_init(&relay, &node));
    web_relay_handle(&relay, &request, &answer);
    json_t *said = json_loadb(answer.body.data, answer.body.size, 0, NULL);
    fuzz_must(answer.status == 200 && json_object_size(said) > 0, "the answer is a 200 with JSON");
    fuzz_must(answers > 0 || json_object_get(said, "data") == NULL,
              "no data without the node's yes");
    json_decref(said);
    buffer_release(&answer.body);
    buffer_release(&body);
    web_relay_release(&relay);
    return 0;
}
