/*
 * The list of waiting reports: its order and its limit. system.mailbox_server has what makes one due.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "waiting_reports.h"

#include "scratch.h"

static void test_reports_are_found_in_any_order(void **state)
{
    static const uint64_t uids[] = {50, 10, 90, 30, 70, 30};
    struct waiting_reports reports = {0};
    (void)state;
    for (size_t i = 0; i < sizeof uids / sizeof uids[0]; i++) {
        waiting_reports_put(&reports, uids[i], 1);
    }
    waiting_reports_end(&reports);
    for (uint64_t uid = 0; uid <= 100; uid++) {
        CHECK_U64(waiting_reports_keep(&reports, uid), uid % 20 == 10);
    }
    waiting_reports_release(&reports);
}

static void test_reports_beyond_the_limit_are_always_due(void **state)
{
    struct waiting_reports reports = {0};
    (void)state;
    for (uint64_t uid = WAITING_REPORTS_MAX + 1; uid > 0; uid--) {
        waiting_reports_put(&reports, uid, 1);
    }
    CHECK(waiting_reports_keep(&reports, 2));
    CHECK(!waiting_reports_keep(&reports, 1));
    waiting_reports_release(&reports);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_reports_are_found_in_any_order),
        cmocka_unit_test(test_reports_beyond_the_limit_are_always_due),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
