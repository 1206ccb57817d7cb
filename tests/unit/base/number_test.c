/*
 * Reading and comparing unsigned numbers.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/number.h"

#include "scratch.h"

static void test_reading(void **state)
{
    static const struct {
        const char *name;
        struct slice text;
        uint64_t max;
        size_t digits;
        uint64_t number;
    } rows[] = {
        {"NULL", {NULL, 0}, 9, 0, 0},
        {"zeros", {"007", 3}, 7, 3, 7},
        {"above the limit", {"8", 1}, 7, 0, 0},
        {"largest", {"18446744073709551615", 20}, UINT64_MAX, 20, UINT64_MAX},
        {"overflow", {"18446744073709551616", 20}, UINT64_MAX, 0, 0},
        {"minus", {"-1", 2}, UINT64_MAX, 0, 0},
        {"plus", {"+1", 2}, 9, 0, 0},
        {"blank", {" 1", 2}, 9, 0, 0},
        {"unit", {"12d", 3}, 99, 2, 12},
        {"NUL", {"1\0", 2}, 99, 1, 1},
        {"high byte", {"\xB2", 1}, 999, 0, 0},
        {"beyond the slice", {"123", 2}, 999, 2, 12},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct slice rest = rows[i].text;
        uint64_t number = 0;
        check_row(rows[i].name);
        CHECK_U64(scan_number(&rest, rows[i].max, &number), rows[i].digits > 0);
        CHECK_U64(number, rows[i].number);
        CHECK_U64(rest.size, rows[i].text.size - rows[i].digits);
        CHECK_U64(number_parse(rows[i].text, rows[i].max, &number),
                  rows[i].digits > 0 && rest.size == 0);
    }
}

static void test_pairs(void **state)
{
    static const struct {
        const char *name;
        uint64_t left, right, min, max, minus, distance;
        int order;
    } rows[] = {
        {"equal", 5, 5, 5, 5, 0, 0, 0},
        {"less", 2, 5, 2, 5, 0, 3, -1},
        {"more", 5, 2, 2, 5, 3, 3, 1},
        {"extremes", UINT64_MAX, 0, 0, UINT64_MAX, UINT64_MAX, UINT64_MAX, 1},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        check_row(rows[i].name);
        CHECK_U64(number_min(rows[i].left, rows[i].right), rows[i].min);
        CHECK_U64(number_max(rows[i].left, rows[i].right), rows[i].max);
        CHECK_U64(number_minus(rows[i].left, rows[i].right), rows[i].minus);
        CHECK_U64(number_distance(rows[i].left, rows[i].right), rows[i].distance);
        CHECK(number_compare(rows[i].left, rows[i].right) == rows[i].order);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_reading),
                                       cmocka_unit_test(test_pairs)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
