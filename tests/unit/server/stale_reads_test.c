/*
 * Stale reads come to any node, a suspended one too, which has no workers: what only the leader can ask the cloud is
 * refused there.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "handlers.h"
#include "node/call.h"
#include "node/daemon.h"
#include "protocol/rpc_frame.h"
#include "scratch.h"

static uint64_t error;

static void on_answer(struct call *call, struct slice bytes)
{
    struct rpc_frame frame;
    bool id_known;
    (void)call;
    CHECK_OK(rpc_frame_parse(bytes, &frame, &id_known));
    error = frame.error;
}

static void test_suspended(void **state)
{
    static const struct {
        enum rpc_method method;
        void (*handle)(struct call *call);
    } rows[] = {
        {RPC_PIVOT_VERDICTS, handle_pivot_verdicts},
        {RPC_PIVOT_MENU, handle_pivot_menu},
        {RPC_PIVOT_OBSERVE, handle_pivot_observe},
        {RPC_CASE_REFRESH, handle_case_refresh},
    };
    static struct daemon suspended;
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct call call = {.daemon = &suspended,
                            .connection = &suspended,
                            .answer = on_answer,
                            .row = &rpc_methods[rows[i].method],
                            .options.stale = true,
                            .pending = 1};
        check_row(call.row->name);
        error = 0;
        rows[i].handle(&call);
        CHECK(call.answered);
        CHECK_U64(error, RPC_UNREACHABLE);
        arena_release(&call.arena);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_suspended)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
