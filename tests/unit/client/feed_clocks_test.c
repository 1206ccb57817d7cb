/*
 * A line without a stated zone gets its true time or waits, whatever delays it has had.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "feed/feed_clocks.h"

#include <stdlib.h>

#include "base/text.h"
#include "parse/time_zone.h"
#include "scratch.h"

#define NOW_S INT64_C(1583143200)
#define LINES_MAX 2000
#define HOUR INT64_C(3600)

/* Lines that arrive `step_s` apart. The first is `delay_s` late, and each next one `gain_s` less. */
struct phase {
    int64_t count;
    int64_t step_s;
    int64_t offset_s;
    int64_t delay_s;
    int64_t gain_s;
};

static const struct row {
    const char *name;
    struct phase phases[4];
    size_t told_to_wait;
    size_t still_waiting;
    int64_t clock_error_s;
} rows[] = {
    {"this host's zone", {{20, 10, 0, 1, 0}}, 0, 0, 0},
    {"Tokyo", {{20, 10, 9 * HOUR, 1, 0}}, 6, 0, 0},
    {"a quiet gateway in Kathmandu", {{5, 3000, 20700, 0, 0}}, 1, 0, 0},
    {"a wrong clock in New York", {{20, 10, -5 * HOUR, 0, 0}}, 6, 0, 200},
    {"one line", {{1, 10, 9 * HOUR, 0, 0}}, 1, 1, 0},
    {"last week at its own pace", {{20, 10, 0, 604800, 0}}, 20, 20, 0},
    {"a backlog that passes this host's zone",
     {{200, 1, 9 * HOUR, 43200, 216}, {20, 10, 9 * HOUR, 0, 0}},
     206,
     0,
     0},
    {"a later backlog", {{5, 10, 0, 0, 0}, {100, 1, 0, 7700, 77}, {20, 10, 0, 0, 0}}, 0, 0, 0},
    {"a line that is an hour late",
     {{5, 10, 0, 0, 0}, {1, HOUR, 0, HOUR, 0}, {5, 600, 0, 0, 0}},
     1,
     0,
     0},
    {"a relay that falls behind", {{5, 10, 0, 0, 0}, {1900, 60, 0, 0, -1}}, 0, 0, 0},
    {"spring", {{9, 10, HOUR, 0, 0}, {9, 10, 2 * HOUR, 0, 0}}, 12, 0, 0},
    {"autumn", {{9, 10, 2 * HOUR, 0, 0}, {9, 10, HOUR, 0, 0}}, 12, 0, 200},
};

static uint64_t arrivals[LINES_MAX];
static int64_t true_offsets[LINES_MAX];

static size_t play(const struct row *row, struct feed_clocks *clocks, size_t *told_to_wait)
{
    struct feed_clock *clock = feed_clocks_get(clocks, "A");
    int64_t now_s = NOW_S;
    size_t count = 0;
    for (const struct phase *phase = row->phases; phase->count > 0; phase++) {
        for (int64_t i = 0; i < phase->count; i++, count++) {
            int64_t offset_s = 0;
            now_s += phase->step_s;
            const int64_t shown_s =
                now_s + phase->offset_s + row->clock_error_s - phase->delay_s + i * phase->gain_s;
            arrivals[count] = (uint64_t)now_s * 1000;
            true_offsets[count] = phase->offset_s;
            feed_clocks_note(clocks, clock, (uint64_t)shown_s * 1000, arrivals[count]);
            const bool is_known = feed_clock_offset(clock, arrivals[count], &offset_s);
            CHECK(!is_known || offset_s == phase->offset_s);
            *told_to_wait += !is_known;
        }
    }
    return count;
}

static size_t count_waiting(struct feed_clocks *clocks, size_t count)
{
    size_t waiting = 0;
    for (size_t i = 0; i < count; i++) {
        int64_t offset_s = 0;
        const bool is_known =
            feed_clock_offset(feed_clocks_get(clocks, "A"), arrivals[i], &offset_s);
        CHECK(!is_known || offset_s == true_offsets[i]);
        waiting += !is_known;
    }
    return waiting;
}

static void test_each_line_gets_its_true_offset(void **state)
{
    (void)state;
    CHECK_OK(time_zone_set("UTC"));
    for (const struct row *row = rows; row < rows + sizeof rows / sizeof rows[0]; row++) {
        struct feed_clocks *clocks = calloc(2, sizeof *clocks);
        struct feed_clocks *restarted = clocks + 1;
        struct buffer saved = {0};
        size_t told_to_wait = 0;
        check_row(row->name);
        assert_non_null(clocks);
        const size_t count = play(row, clocks, &told_to_wait);
        CHECK(told_to_wait == row->told_to_wait);
        CHECK(clocks->has_released == (told_to_wait > row->still_waiting));
        CHECK(count_waiting(clocks, count) == row->still_waiting);
        feed_clocks_write(clocks, &saved);
        for (struct slice rest = buffer_slice(&saved); rest.size > 0;) {
            feed_clocks_read(restarted, slice_take_until(&rest, "\n"));
        }
        CHECK(count_waiting(restarted, count) == row->still_waiting);
        buffer_release(&saved);
        free(clocks);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_each_line_gets_its_true_offset)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
