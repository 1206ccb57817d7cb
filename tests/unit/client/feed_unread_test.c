/*
 * Which lines of a syslog spool make a host unreadable.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "feed/feed_unread.h"

#include "base/clock.h"
#include "scratch.h"

#define SPOOLED(host, text) "Jan  2 03:04:05 " host " -: " text

static void note(struct feed_unread *unread, const char *line, bool is_readable, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        feed_unread_note(unread, slice_of(line), is_readable);
    }
}

static void check_report(const struct feed_unread *unread, uint64_t later_ms, const char *host,
                         uint64_t lines)
{
    struct rpc_feed_health health = {0};
    feed_unread_report(unread, clock_now_ms() + later_ms, &health);
    CHECK_SLICE(health.unread_host, slice_of(host));
    CHECK_U64(health.lines_unread, lines);
}

static void test_hosts_count_apart(void **state)
{
    (void)state;
    struct feed_unread unread = {0};
    note(&unread, SPOOLED("esa2", "[relayed] Start MID 1"), false, 19);
    check_report(&unread, 0, "", 0);
    note(&unread, SPOOLED("esa1", "Info: Start MID 1 ICID 1"), true, 1);
    note(&unread, SPOOLED("esa2", "[relayed] Start MID 1"), false, 1);
    check_report(&unread, 0, "esa2", 20);
    check_report(&unread, 86400000, "", 0);
    note(&unread, SPOOLED("esa2", "Info: Start MID 1 ICID 1"), true, 1);
    check_report(&unread, 0, "", 0);
}

/* The receiver reads CEF. A mail log beside that is no trouble, but a mail log in place of it is. */
static void test_other_logs(void **state)
{
    (void)state;
    struct feed_unread unread = {0};
    note(&unread, SPOOLED("esa1", "Info: Start MID 1 ICID 1"), false, 25);
    check_report(&unread, 0, "esa1", 25);
    note(&unread, SPOOLED("esa1", "CEF:0|Cisco|"), true, 1);
    note(&unread, SPOOLED("esa1", "Info: Start MID 1 ICID 1"), false, 25);
    check_report(&unread, 0, "", 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_hosts_count_apart),
        cmocka_unit_test(test_other_logs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
