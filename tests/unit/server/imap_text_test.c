/*
 * Which of an IMAP server's refusals pass. The lines of Exchange Online are those that its users have published.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "imap_text.h"

#include "scratch.h"

#define THROTTLED "Request is throttled. Suggested Backoff Time: 299910 milliseconds\r\n"

static void test_passing_refusals(void **state)
{
    static const struct {
        const char *name;
        const char *responses;
        bool is_busy;
        uint64_t backoff_ms;
    } rows[] = {
        {"RFC 5530", "A004 NO [UNAVAILABLE] Try later\r\n", true, 0},
        {"a lock", "A004 no [inuse] Mailbox in use\r\n", true, 0},
        {"Exchange with NO", "A004 NO " THROTTLED, true, 299910},
        {"Exchange with BAD", "A004 BAD " THROTTLED, true, 299910},
        {"Yahoo", "A004 NO [LIMIT] UID FETCH Rate limit hit.\r\n", true, 0},
        {"a damaged message", "A004 NO [SERVERBUG] Internal error occurred.\r\n", false, 0},
        {"a greeting", "* BYE [UNAVAILABLE] Maintenance\r\n", true, 0},
        {"before the logout", "A004 NO " THROTTLED "* BYE\r\nA005 OK\r\n", true, 299910},
        {"after a body", "* 1 FETCH (BODY[] {9}\r\n)\r\nA004 NO " THROTTLED, true, 299910},
        {"a wrong password", "A002 NO [AUTHENTICATIONFAILED] Failed\r\n", false, 0},
        {"a folder's name", "A003 NO Mailbox doesn't exist: Unavailable\r\n", false, 0},
        {"a success", "A004 OK [THROTTLED] Success\r\n", false, 0},
        {"a warning", "* NO [INUSE] Waiting for a lock\r\nA004 NO Gone\r\n", false, 0},
        {"a report's text", "* 2 FETCH (FLAGS ())\r\n* 1 FETCH (BODY[] {80}\r\nA004 NO " THROTTLED,
         false, 0},
        {"nothing", "", false, 0},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        uint64_t backoff_ms = 0;
        check_row(rows[i].name);
        CHECK_U64(imap_text_is_busy(slice_of(rows[i].responses), &backoff_ms), rows[i].is_busy);
        CHECK_U64(backoff_ms, rows[i].backoff_ms);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_passing_refusals)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
