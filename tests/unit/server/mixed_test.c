/*
 * What a node keeps from a leader that may be of release 0.8.0, over a real store.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mixed.h"

#include "node/daemon.h"
#include "node/machine.h"
#include "protocol/methods.h"
#include "protocol/rpc_frame.h"
#include "store/command.h"
#include "store_fixture.h"

#define TEXT(literal)                                                                              \
    {                                                                                              \
        literal, sizeof(literal) - 1                                                               \
    }

/* The fate of a call is one of these, or the number of its error. */
#define GOES_ON 0
#define REFUSED (RPC_REFUSED + REFUSAL_LEVEL)

struct row {
    const char *name;
    enum rpc_method method;
    uint64_t fate; /* On a follower at level 8. */
    const void *params;
};

static void on_answer(struct call *call, struct slice bytes)
{
    struct rpc_frame frame;
    bool id_known;
    CHECK_OK(rpc_frame_parse(bytes, &frame, &id_known));
    *(uint64_t *)call->connection = frame.error;
}

static uint64_t fate_of(const struct row *row, struct store *store)
{
    struct daemon daemon = {.store = store, .identity.node_id = NODE_A, .event.leader_id = NODE_B};
    struct buffer params = {0};
    uint64_t fate = GOES_ON;
    CHECK_OK(codec_encode(rpc_methods[row->method].params, CODEC_NAMES, row->params, &params));
    const struct rpc_frame frame = {.params = buffer_slice(&params)};
    struct call *call = call_create(&daemon, &frame, &(struct caller){0}, &fate, on_answer);
    call->row = &rpc_methods[row->method];
    const struct status status = mixed_check_call(call);
    const bool goes_on = !failed(status);
    call_fail_if(call, status);
    CHECK(goes_on != call->answered);
    call->answered = true;
    call_release(call);
    buffer_release(&params);
    return fate;
}

/* A leader of release 0.8.0 would export everything, and replace the omissions. */
static void test_changes_of_the_export(void **state)
{
    const struct row changes[] = {
        {"no choice", RPC_EXPORT_ENABLE, REFUSED, &(struct rpc_export_enable){0}},
        {"all", RPC_EXPORT_ENABLE, GOES_ON, &(struct rpc_export_enable){.all = true}},
        {"another word", RPC_EXPORT_OMIT, REFUSED, &(struct rpc_omit){TEXT("internal")}},
        {"a longer list", RPC_EXPORT_OMIT, GOES_ON, &(struct rpc_omit){TEXT("subjects,internal")}},
        {"nothing", RPC_EXPORT_OMIT, GOES_ON, &(struct rpc_omit){TEXT("nothing")}},
    };
    const struct command subjects = {.type = COMMAND_EXPORT_OMIT, .body.export_omit.omitted = 1};
    (void)state;
    for (uint64_t level = 8; level <= 9; level++) {
        struct fixture fixture;
        struct command init = cluster_init_command();
        init.body.cluster_init.member.level = level;
        fixture_open(&fixture);
        CHECK_U64(fixture_apply(&fixture, init), REFUSAL_NONE);
        CHECK_U64(fixture_apply(&fixture, subjects), REFUSAL_NONE);
        for (size_t i = 0; i < sizeof changes / sizeof changes[0]; i++) {
            check_row(changes[i].name);
            CHECK_U64(fate_of(&changes[i], fixture.store), level == 8 ? changes[i].fate : GOES_ON);
        }
        fixture_close(&fixture);
    }
}

static void test_entries_are_compressed_from_level_4(void **state)
{
    (void)state;
    for (uint64_t level = 1; level <= 4; level++) {
        struct fixture fixture;
        struct command init = cluster_init_command();
        init.body.cluster_init.member.level = level;
        fixture_open(&fixture);
        CHECK_U64(fixture_apply(&fixture, init), REFUSAL_NONE);
        struct daemon daemon = {.store = fixture.store};
        CHECK(machine_of(&daemon).allows_compression(&daemon) == (level == 4));
        fixture_close(&fixture);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_changes_of_the_export),
                                       cmocka_unit_test(test_entries_are_compressed_from_level_4)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
