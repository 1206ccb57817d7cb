/*
 * A state transfer that keeps failing is a problem at both ends.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "problem_list.h"

#include <stdio.h>

#include "store/refusal.h"
#include "store_fixture.h"

static struct problem_list list_for(struct fixture *fixture, uint64_t self_id, const char *name,
                                    struct consensus_transfer_failure failure)
{
    struct daemon *daemon = arena_alloc(&fixture->arena, 1, sizeof *daemon);
    struct consensus_status *raft = arena_alloc(&fixture->arena, 1, sizeof *raft);
    struct problem_list list = {
        .arena = &fixture->arena,
        .items = arena_alloc(&fixture->arena, RPC_PROBLEMS_MAX, sizeof *list.items),
        .about = "members",
    };
    daemon->store = fixture->store;
    daemon->identity.node_id = self_id;
    (void)snprintf(daemon->config.name, sizeof daemon->config.name, "%s", name);
    failure.reason = fail(STATUS_IO, "the disk is full");
    raft->transfer_failures[raft->transfer_failure_count++] = failure;
    problems_transfer(daemon, &list, raft);
    return list;
}

static void test_sender(void **state)
{
    const char *token = "00000000000000b0";
    struct consensus_transfer_failure failure = {.node_id = NODE_B, .sending = true, .count = 2};
    struct fixture fixture;
    (void)state;
    fixture_open(&fixture);
    CHECK_U64(fixture_apply(&fixture, cluster_init_command()), REFUSAL_NONE);
    CHECK_U64(fixture_apply(&fixture, cluster_form_command()), REFUSAL_NONE);
    CHECK_U64(fixture_apply(&fixture, token_command(token)), REFUSAL_NONE);
    CHECK_U64(fixture_apply(&fixture, admit_command(token, NODE_B, "b")), REFUSAL_NONE);
    CHECK_U64(list_for(&fixture, NODE_A, "a", failure).count, 0);

    failure.count = 3;
    const struct problem_list list = list_for(&fixture, NODE_A, "a", failure);
    CHECK_U64(list.count, 1);
    CHECK_SLICE(
        list.items[0].what,
        slice_of("the state transfer from a to b has failed 3 times in a row: the disk is full"));
    CHECK_SLICE(list.items[0].code, slice_of("transfer_fails"));
    CHECK_SLICE(list.items[0].topic, slice_of("transfer:b"));
    CHECK(list.items[0].severe);
    fixture_close(&fixture);
}

static void test_receiver_with_empty_store(void **state)
{
    const struct consensus_transfer_failure failure = {.node_id = 0xabc, .count = 7};
    struct fixture fixture;
    (void)state;
    fixture_open(&fixture);
    const struct problem_list list = list_for(&fixture, NODE_B, "b", failure);
    CHECK_U64(list.count, 1);
    CHECK_SLICE(list.items[0].what, slice_of("the state transfer from 0000000000000abc to b has "
                                             "failed 7 times in a row: the disk is full"));
    CHECK_SLICE(list.items[0].topic, slice_of("transfer:b"));
    fixture_close(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_sender),
        cmocka_unit_test(test_receiver_with_empty_store),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
