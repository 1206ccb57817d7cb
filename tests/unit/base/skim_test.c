/*
 * The skim, by rows: sound values of every kind, and each way to be refused.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/skim.h"

#include "scratch.h"

static const struct skim_limits limits = {.size_max = 64, .depth_max = 3, .values_max = 8};

#define BYTES(text)                                                                                \
    {                                                                                              \
        .data = (text), .size = sizeof(text) - 1                                                   \
    }

static void test_rows(void **state)
{
    static const struct {
        const char *name;
        struct slice bytes;
        enum skim_result result;
        size_t size;
    } rows[] = {
        {"nothing", BYTES(""), SKIM_PARTIAL, 0},
        {"small number", BYTES("\x07"), SKIM_COMPLETE, 1},
        {"negative number", BYTES("\xff"), SKIM_COMPLETE, 1},
        {"nil and more", BYTES("\xc0\xc0"), SKIM_COMPLETE, 1},
        {"uint 64", BYTES("\xcf\0\0\0\0\0\0\0\1"), SKIM_COMPLETE, 9},
        {"uint 64, cut", BYTES("\xcf\0\0\0"), SKIM_PARTIAL, 0},
        {"text",
         BYTES("\xa3"
               "abc"),
         SKIM_COMPLETE, 4},
        {"text, length only", BYTES("\xd9"), SKIM_PARTIAL, 0},
        {"empty array", BYTES("\x90"), SKIM_COMPLETE, 1},
        {"empty array within", BYTES("\x92\x90\x01"), SKIM_COMPLETE, 3},
        {"map", BYTES("\x81\x01\x92\x02\x03"), SKIM_COMPLETE, 5},
        {"map, cut", BYTES("\x81\x01"), SKIM_PARTIAL, 0},
        {"depth at its limit", BYTES("\x91\x91\x91\x01"), SKIM_COMPLETE, 4},
        {"too deep", BYTES("\x91\x91\x91\x91\x01"), SKIM_TOO_DEEP, 0},
        {"count at its limit", BYTES("\x97\1\1\1\1\1\1\1"), SKIM_COMPLETE, 8},
        {"too many", BYTES("\x98"), SKIM_TOO_MANY, 0},
        {"five bytes that ask for gigabytes", BYTES("\xdd\xff\xff\xff\xff"), SKIM_TOO_MANY, 0},
        {"map of gigabytes", BYTES("\xdf\xff\xff\xff\xff"), SKIM_TOO_MANY, 0},
        {"text of gigabytes", BYTES("\xdb\xff\xff\xff\xff"), SKIM_TOO_LARGE, 0},
        {"bytes at the size limit", BYTES("\xc4\x3e"), SKIM_PARTIAL, 0},
        {"bytes over the size limit", BYTES("\xc4\x3f"), SKIM_TOO_LARGE, 0},
        {"never used", BYTES("\xc1"), SKIM_INVALID, 0},
        {"extension", BYTES("\xd4\x01\x01"), SKIM_INVALID, 0},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        size_t size = 0;
        check_row(rows[i].name);
        CHECK_U64(skim_value(rows[i].bytes, &limits, &size), rows[i].result);
        CHECK_U64(size, rows[i].size);
    }
}

/* In pieces of any size the answer is the same, and each header is looked at once, or once more where a
 * piece ended before it. */
static void test_pieces(void **state)
{
    enum { VALUES = 5000 };
    static const struct skim_limits wide = {
        .size_max = 65536, .depth_max = 3, .values_max = (size_t)2 * VALUES};
    static char bytes[3 + VALUES + 1] = "\xDC\x13\x88"; /* An array of 5,000, and another value. */
    (void)state;
    for (size_t piece = 1; piece < 200; piece += 66) {
        struct skim skim = {0};
        size_t size = 0;
        size_t came = 0;
        enum skim_result result = SKIM_PARTIAL;
        while (result == SKIM_PARTIAL && came < sizeof bytes) {
            came = came + piece < sizeof bytes ? came + piece : sizeof bytes;
            result =
                skim_continue(&skim, (struct slice){.data = bytes, .size = came}, &wide, &size);
        }
        CHECK_U64(result, SKIM_COMPLETE);
        CHECK_U64(size, sizeof bytes - 1);
        CHECK(skim.steps <= (size_t)2 * (VALUES + 1));
        struct slice next = {.data = bytes + size, .size = 1};
        CHECK_U64(skim_continue(&skim, next, &wide, &size), SKIM_COMPLETE);
        CHECK_U64(size, 1);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_rows), cmocka_unit_test(test_pieces)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
