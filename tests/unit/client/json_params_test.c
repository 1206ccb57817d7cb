/*
 * JSON as params: each kind of field, what is refused, and that a refusal does not repeat what was sent.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "client/json_params.h"

#include <string.h>

#include "client/json_view.h"
#include "message_values.h"
#include "protocol/methods.h"
#include "protocol/protocol.h"
#include "scratch.h"

static void test_kinds(void **state)
{
    static const char text[] = "{\"key\":\"ip\",\"value\":\"192.0.2.1\",\"since\":\"1970-01-02T00:"
                               "00:00Z\",\"until\":\"1970-01-01T00:01Z\","
                               "\"limit\":7,\"newest\":true,\"serial\":null,\"also\":[{\"key\":"
                               "\"mid\",\"value\":\"5\"}],\"unknown\":{}}";
    struct arena arena = {0};
    struct rpc_search search;
    struct rpc_node_id node;
    struct rpc_options options;
    (void)state;
    CHECK_OK(json_params(&rpc_search_codec, slice_of(text), &arena, &search));
    CHECK_SLICE(search.value, slice_of("192.0.2.1"));
    CHECK_U64(search.since_ms, 86400000);
    CHECK_U64(search.until_ms, 60000);
    CHECK_U64(search.limit, 7);
    CHECK(search.newest);
    CHECK_U64(search.also.count, 1);
    CHECK_SLICE(search.also.items[0].value, slice_of("5"));
    CHECK_OK(json_params(&rpc_node_id_codec, slice_of("{\"node_id\":\"18446744073709551615\"}"),
                         &arena, &node));
    CHECK_U64(node.node_id, UINT64_MAX);
    CHECK_OK(json_params(&rpc_options_codec, slice_of("{\"session\":\"gP8\"}"), &arena, &options));
    CHECK_SLICE(options.session, ((struct slice){.data = "\x80\xff", .size = 2}));
    CHECK_OK(json_params(&rpc_options_codec, (struct slice){0}, &arena, &options));
    CHECK(!options.stale && options.session.size == 0);
    arena_release(&arena);
}

static void test_refused(void **state)
{
    static const char *const rows[] = {
        "{",
        "[]",
        "\"secret\"",
        "{\"key\":1}",
        "{\"limit\":-1}",
        "{\"limit\":\"secret\"}",
        "{\"limit\":1.5}",
        "{\"since\":\"secret\"}",
        "{\"since\":5}",
        "{\"since_ms\":\"secret\"}",
        "{\"newest\":\"secret\"}",
        "{\"also\":{}}",
        "{\"also\":[\"secret\"]}",
        "{\"also\":[{},{},{},{},{},{},{},{},{}]}",
        "{\"key\":\"a\",\"key\":\"b\"}",
        "{\"key\":\"a\\u0000b\"}",
        "{} secret",
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct arena arena = {0};
        struct rpc_search search;
        check_row(rows[i]);
        struct status status = json_params(&rpc_search_codec, slice_of(rows[i]), &arena, &search);
        CHECK_CODE(status, STATUS_INVALID);
        CHECK(strstr(status.message, "secret") == NULL);
        arena_release(&arena);
    }
}

/* What json_view() writes of params comes back as the same. */
static void test_back_and_forth(void **state)
{
    (void)state;
    for (size_t i = 0; i < RPC_METHOD_COUNT; i++) {
        const struct codec *codec = rpc_methods[i].params;
        struct arena arena = {0};
        struct buffer out = {0};
        const void *value = message_make(codec, MESSAGE_FILL_EMPTY, 1, &arena);
        void *back = arena_alloc(&arena, 1, codec->size);
        check_row(codec->name);
        CHECK_OK(json_view(codec, value, false, &out));
        CHECK_OK(json_params(codec, buffer_slice(&out), &arena, back));
        CHECK(message_equal(codec, value, back));
        buffer_release(&out);
        arena_release(&arena);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_kinds),
        cmocka_unit_test(test_refused),
        cmocka_unit_test(test_back_and_forth),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
