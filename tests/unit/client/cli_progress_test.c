/*
 * The words for the share, rate and time left of long work, and how often they are printed.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cli/cli_progress.h"

#include "scratch.h"

#define MIB (UINT64_C(1) << 20U)

static void test_text(void **state)
{
    static const struct {
        struct progress_figures figures;
        const char *text;
    } rows[] = {
        {{0, 0, 0}, "0 B of 0 B (0 %)"},
        {{25 * MIB, 100 * MIB, 0}, "25.0 MiB of 100.0 MiB (25 %)"},
        {{25 * MIB, 100 * MIB, 2 * MIB}, "25.0 MiB of 100.0 MiB (25 %), 2.0 MiB/s, 38 s left"},
        {{1024 * MIB, 16384 * MIB, 32 * MIB}, "1.0 GiB of 16.0 GiB (6 %), 32.0 MiB/s, 8 min left"},
        {{0, 16384 * MIB, MIB}, "0 B of 16.0 GiB (0 %), 1.0 MiB/s, 4 h left"},
        /* Work that is not done is never at 100 %. */
        {{999 * MIB, 1000 * MIB, 2 * MIB}, "999.0 MiB of 1000.0 MiB (99 %), 2.0 MiB/s, 1 s left"},
        /* The total was an estimate. */
        {{110 * MIB, 100 * MIB, 0}, "110.0 MiB of 110.0 MiB (100 %)"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char text[CMD_PROGRESS_SIZE];
        check_row(rows[i].text);
        CHECK_SLICE(slice_of(progress_text(rows[i].figures, text)), slice_of(rows[i].text));
    }
}

static void test_lines_are_rare(void **state)
{
    struct progress progress = {0};
    (void)state;
    progress_show(&progress, "Saving", (struct progress_figures){MIB, 4 * MIB, 0});
    CHECK_SLICE(slice_of(progress.last), slice_of(""));
    progress.shown_ms -= PROGRESS_LINE_EVERY_MS;
    progress_show(&progress, "Saving", (struct progress_figures){2 * MIB, 4 * MIB, 0});
    CHECK_SLICE(slice_of(progress.last), slice_of("Saving: 2.0 MiB of 4.0 MiB (50 %)"));
    progress_end(&progress);
    CHECK_SLICE(slice_of(progress.last), slice_of(""));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_text),
        cmocka_unit_test(test_lines_are_rare),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
