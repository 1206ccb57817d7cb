/*
 * What a node says of its own standing while it catches up after a join.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "views.h"

#include "node/daemon.h"
#include "store/command.h"
#include "store_fixture.h"

static bool has_standing(struct fixture *fixture, uint64_t node_id, const char *standing)
{
    struct daemon daemon = {.store = fixture->store,
                            .identity = {.node_id = node_id, .bootstrap = node_id == NODE_A}};
    return slice_equal(view_standing(&daemon, &fixture->arena), slice_of(standing));
}

/* The log, or an image, may bring it any state from before its admission. */
static void test_joining_until_confirmed(void **state)
{
    const struct command confirm = {
        .type = COMMAND_MEMBER_SET,
        .body.member_set = {.node_id = NODE_B, .standing = STANDING_MEMBER}};
    const char *token = "00000000000000b0";
    struct fixture fixture;
    (void)state;
    fixture_open(&fixture);
    CHECK(has_standing(&fixture, NODE_A, "standalone") &&
          has_standing(&fixture, NODE_B, "joining"));
    CHECK_U64(fixture_apply(&fixture, cluster_init_command()), REFUSAL_NONE);
    CHECK(has_standing(&fixture, NODE_A, "standalone") &&
          has_standing(&fixture, NODE_B, "joining"));
    CHECK_U64(fixture_apply(&fixture, cluster_form_command()), REFUSAL_NONE);
    CHECK(has_standing(&fixture, NODE_A, "member") && has_standing(&fixture, NODE_B, "joining"));
    CHECK_U64(fixture_apply(&fixture, token_command(token)), REFUSAL_NONE);
    CHECK_U64(fixture_apply(&fixture, admit_command(token, NODE_B, "b")), REFUSAL_NONE);
    CHECK(has_standing(&fixture, NODE_B, "joining"));
    CHECK_U64(fixture_apply(&fixture, confirm), REFUSAL_NONE);
    CHECK(has_standing(&fixture, NODE_B, "member"));

    check_row("a store that has failed tells nothing");
    CHECK(failed(
        store_apply(fixture.store, 100, &(struct slice){"no command", 10}, 1, &fixture.outcome)));
    CHECK(has_standing(&fixture, NODE_A, "") && has_standing(&fixture, NODE_B, ""));
    fixture_close(&fixture);
}

static void test_removed_before_catching_up(void **state)
{
    struct fixture fixture;
    (void)state;
    fixture_open(&fixture);
    struct daemon daemon = {.store = fixture.store, .identity.node_id = NODE_B, .removed = true};
    CHECK(slice_equal(view_standing(&daemon, &fixture.arena), slice_of("removed")));
    fixture_close(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_joining_until_confirmed),
        cmocka_unit_test(test_removed_before_catching_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
