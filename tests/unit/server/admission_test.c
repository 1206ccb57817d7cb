/*
 * Reasons that keep a node out: each once, all of them told, with what helps against each.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "admission.h"

#include <string.h>

#include "scratch.h"
#include "store/refusal.h"

/* As many as can be true of one joiner at once, of each kind the one that takes the most words. */
static const enum refusal worst[] = {
    REFUSAL_NOT_IN_CLUSTER,        REFUSAL_OLD_VERSION,  REFUSAL_TOKEN_FOR_OTHER,
    REFUSAL_REGISTRATION_IN_DOUBT, REFUSAL_NODE_EXISTS,  REFUSAL_NAME_EXISTS,
    REFUSAL_SERIAL_EXISTS,         REFUSAL_MEMBERS_FULL, REFUSAL_CLOUD_LISTS_SERIAL,
};
#define WORST_COUNT (sizeof worst / sizeof worst[0])

static void test_all_are_told(void **state)
{
    struct admission admission = {0};
    char message[RPC_ERROR_SIZE_MAX];
    (void)state;
    for (int twice = 0; twice < 2; twice++) {
        for (size_t i = 0; i < WORST_COUNT; i++) {
            admission_add(&admission, worst[i]);
        }
    }
    admission_add(&admission, REFUSAL_NONE);
    CHECK_U64(admission.count, WORST_COUNT);
    admission_message(&admission, message, sizeof message);
    const char *remedies = strchr(message, '\n');
    CHECK(remedies != NULL && strlen(message) < sizeof message - 1);
    for (size_t i = 0; i < WORST_COUNT; i++) {
        check_row(refusal_name(worst[i]));
        const char *reason = strstr(message, refusal_reason(worst[i]));
        CHECK(reason != NULL && reason < remedies);
        CHECK(strstr(message, refusal_name(worst[i])) < reason);
        CHECK(strstr(remedies, refusal_remedy(worst[i])) != NULL);
    }
    check_row("too small a buffer is not overrun");
    memset(message, 'x', sizeof message);
    admission_message(&admission, message, 100);
    CHECK_U64(strlen(message), 99);
}

/* What both sides say is told once. */
static void test_merged(void **state)
{
    struct arena arena = {0};
    union list_of_rpc_problem theirs;
    union list_of_rpc_problem all;
    struct admission own = {0};
    struct admission other = {0};
    (void)state;
    admission_add(&own, REFUSAL_REGISTERED);
    admission_add(&other, REFUSAL_NAME_EXISTS);
    admission_add(&other, REFUSAL_REGISTERED);
    admission_problems(&other, &arena, &theirs);
    admission_merge(&own, &theirs, &arena, &all);
    CHECK_U64(all.count, 2);
    const struct rpc_problem *problems = all.items;
    CHECK_SLICE(problems[0].what, slice_of(refusal_reason(REFUSAL_REGISTERED)));
    CHECK_SLICE(problems[1].what, slice_of(refusal_reason(REFUSAL_NAME_EXISTS)));
    arena_release(&arena);
}

#define MIB (UINT64_C(1) << 20U)

/* A store of 1600 MiB, with the default reserve of 64 MiB at both ends. */
static struct admission judge_room(uint64_t limit_mib, uint64_t joiner_free_mib,
                                   uint64_t leader_free_mib)
{
    const struct rpc_admit admit = {.store_size_max_mib = limit_mib,
                                    .disk_reserve_mib = limit_mib == 0 ? 0 : 64,
                                    .disk_free = joiner_free_mib * MIB};
    const struct admission_leader leader = {.name = slice_of("mx1"),
                                            .store_used = 1600 * MIB,
                                            .disk_free = leader_free_mib * MIB,
                                            .store_size_max_mib = 16384,
                                            .disk_reserve_mib = 64};
    struct admission admission = {.name = slice_of("mx2")};
    admission_of_room(&admit, &leader, &admission);
    return admission;
}

static void test_room(void **state)
{
    static const struct {
        const char *name;
        uint64_t limit_mib;
        uint64_t joiner_free_mib;
        uint64_t leader_free_mib;
        enum refusal reason;
        const char *words;
    } rows[] = {
        {"everything just fits", 1600, 1792, 228, REFUSAL_NONE, ""},
        {"the joiner's limit", 1599, 1792, 228, REFUSAL_JOINER_STORE_LIMIT,
         "holds 1600 MiB, but the joining node's store_size_max_mib is 1599.\nSet it to 16384"},
        {"the joiner's disk", 1600, 1791, 228, REFUSAL_JOINER_DISK,
         "[joiner_disk] The disk of mx2 has 1791 MiB free, but the join needs 1792 MiB."},
        {"the joiner's disk is full", 1600, 0, 228, REFUSAL_JOINER_DISK, "has 0 MiB free"},
        {"the leader's disk", 1600, 1792, 227, REFUSAL_LEADER_DISK,
         "[leader_disk] The disk of mx1 has 227 MiB free, but the join needs 228 MiB."},
        {"the joiner tells no figures", 0, 0, 228, REFUSAL_NONE, ""},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char message[RPC_ERROR_SIZE_MAX];
        const struct admission admission =
            judge_room(rows[i].limit_mib, rows[i].joiner_free_mib, rows[i].leader_free_mib);
        check_row(rows[i].name);
        CHECK_U64(admission.count, rows[i].reason != REFUSAL_NONE);
        CHECK_U64(admission.reasons[0], rows[i].reason);
        admission_message(&admission, message, sizeof message);
        CHECK(strstr(message, rows[i].words) != NULL);
    }
}

static void test_room_fits_beside_all(void **state)
{
    char message[RPC_ERROR_SIZE_MAX];
    struct admission admission = judge_room(1000, 1000, 100);
    (void)state;
    for (size_t i = 0; i < WORST_COUNT; i++) {
        admission_add(&admission, worst[i]);
    }
    CHECK_U64(admission.count, WORST_COUNT + 3);
    admission_message(&admission, message, sizeof message);
    CHECK(strlen(message) < sizeof message - 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_all_are_told),
        cmocka_unit_test(test_merged),
        cmocka_unit_test(test_room),
        cmocka_unit_test(test_room_fits_beside_all),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
