/*
 * Why a call finds no leader: "no quorum" sends an administrator to look for dead nodes, so a node must not say it
 * while an election is merely ending. The test states what consensus reports at each moment.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "node/daemon.h"
#include "scratch.h"

#define NEVER UINT64_MAX
#define ELECTING "no leader at the moment: an election is in progress\nAsk again."
#define ALONE                                                                                      \
    "no quorum: 1 of 3 voters reachable (no answer from 0000000000000002, 0000000000000003)"

struct row {
    const char *name;
    struct consensus_event event;
    /* Of both other voters. */
    bool connected;
    uint64_t heard_ms_ago;
    const char *message;
};

static const struct row *present;

/* NOLINTBEGIN(*-reserved-identifier,readability-identifier-naming): the linker's name. */
__typeof__(consensus_status) __wrap_consensus_status;

void __wrap_consensus_status(const struct consensus *consensus, struct consensus_status *out)
{
    (void)consensus;
    *out = (struct consensus_status){.event = present->event, .member_count = 3};
    for (size_t i = 0; i < out->member_count; i++) {
        out->members[i] = (struct consensus_member){
            .node_id = i + 1,
            .role = MEMBER_VOTER,
            .connected = i == 0 || present->connected,
            .heard_ms_ago = i == 0 ? 0 : present->heard_ms_ago,
        };
    }
}
/* NOLINTEND(*-reserved-identifier,readability-identifier-naming) */

static void test_rows(void **state)
{
    static const struct row rows[] = {
        {"elected, first entry not answered yet",
         {.role = CONSENSUS_LEADER},
         false,
         NEVER,
         ELECTING},
        {"cut off, and the links do not show it yet",
         {.role = CONSENSUS_LEADER, .ready = true},
         true,
         1001,
         ELECTING},
        {"the same, after stepping down", {.role = CONSENSUS_FOLLOWER}, true, NEVER, ELECTING},
        {"leading, the links fell silent",
         {.role = CONSENSUS_LEADER, .ready = true},
         false,
         1500,
         ALONE},
        {"candidate, the others are connected",
         {.role = CONSENSUS_CANDIDATE},
         true,
         NEVER,
         ELECTING},
        {"candidate, alone", {.role = CONSENSUS_CANDIDATE}, false, NEVER, ALONE},
    };
    struct daemon daemon = {.identity.node_id = 1, .config.election_timeout_ms = 1000};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        present = &rows[i];
        const struct status status = daemon_no_leader(&daemon);
        check_row(present->name);
        CHECK_CODE(status, STATUS_NO_QUORUM);
        CHECK_SLICE(slice_of(status.message), slice_of(present->message));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_rows)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
