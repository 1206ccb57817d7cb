/*
 * What journalctl shows of a line of the log.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/log.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define SD_JOURNAL_SUPPRESS_LOCATION
#include <systemd/sd-journal.h>

#include "scratch.h"

static char message[200];

/* In place of the library's. */
int sd_journal_sendv(const struct iovec *iov, int n)
{
    CHECK(n > 0);
    CHECK(slice_to_text((struct slice){.data = iov->iov_base, .size = iov->iov_len}, message,
                        sizeof message));
    return 0;
}

static void test_message(void **state)
{
    const struct log_field fields[] = {log_text("reason", "two\nlines"), log_u64("tries", 3)};
    struct stat file;
    char stream[48];
    (void)state;
    CHECK(fstat(STDERR_FILENO, &file) == 0);
    (void)snprintf(stream, sizeof stream, "%ju:%ju", (uintmax_t)file.st_dev,
                   (uintmax_t)file.st_ino);
    CHECK(setenv("JOURNAL_STREAM", stream, 1) == 0);
    log_open("test");
    log_write(LOG_LEVEL_ERROR, "failed", fields, 2);
    CHECK_SLICE(slice_of(message), slice_of("MESSAGE=failed: reason=\"two\\u000alines\" tries=3"));

    check_row("programs select the audit by its message");
    CHECK(log_deliver(LOG_LEVEL_NOTICE, "audit", fields, 2));
    CHECK_SLICE(slice_of(message), slice_of("MESSAGE=audit"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_message)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
