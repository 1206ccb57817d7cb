/*
 * Stale reads come to any node, a suspended one too, which has no workers: what only the leader can ask the cloud is
 * refused there.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "handlers.h"
#include "node/call.h"
#include "node/daemon.h"
#include "protocol/cases.h"
#include "protocol/methods.h"
#include "protocol/pivot.h"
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

static struct status handle(struct call *call, enum rpc_method method)
{
    if (method == RPC_PIVOT_VERDICTS) {
        return handle_pivot_verdicts(call, &(struct rpc_pivot_ask){0});
    }
    if (method == RPC_PIVOT_MENU) {
        return handle_pivot_menu(call, &(struct rpc_pivot_one){0});
    }
    if (method == RPC_PIVOT_OBSERVE) {
        return handle_pivot_observe(call, &(struct rpc_pivot_one){0});
    }
    return handle_case_refresh(call, &(struct rpc_case_id){0});
}

static void test_suspended(void **state)
{
    static const enum rpc_method methods[] = {RPC_PIVOT_VERDICTS, RPC_PIVOT_MENU, RPC_PIVOT_OBSERVE,
                                              RPC_CASE_REFRESH};
    static struct daemon suspended;
    (void)state;
    for (size_t i = 0; i < sizeof methods / sizeof methods[0]; i++) {
        struct call call = {.daemon = &suspended,
                            .connection = &suspended,
                            .answer = on_answer,
                            .row = &rpc_methods[methods[i]],
                            .options.stale = true,
                            .pending = 1};
        check_row(call.row->name);
        error = 0;
        call_fail_if(&call, handle(&call, methods[i]));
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
