/*
 * Comparing, searching and cutting text, at the edges.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/text.h"

#include "scratch.h"

enum { IS = 1, BEGINS = 2, ENDS = 4, HAS = 8, ALL = 15 };

static void test_comparisons(void **state)
{
    static const struct {
        const char *name;
        struct slice text;
        const char *word;
        unsigned exact;
        unsigned caseless;
    } rows[] = {
        {"NULL and empty", {NULL, 0}, "", ALL, ALL},
        {"NULL", {NULL, 0}, "a", 0, 0},
        {"empty word", {"a", 1}, "", BEGINS | ENDS | HAS, BEGINS | ENDS | HAS},
        {"same", {"abc", 3}, "abc", ALL, ALL},
        {"other case", {"AbZ", 3}, "aBz", 0, ALL},
        {"start", {"abc", 3}, "ab", BEGINS | HAS, BEGINS | HAS},
        {"end after a false start", {"aab", 3}, "ab", ENDS | HAS, ENDS | HAS},
        {"middle", {"aBc", 3}, "b", 0, HAS},
        {"beyond the slice", {"abc", 2}, "abc", 0, 0},
        {"before NUL", {"a\0b", 3}, "a", BEGINS | HAS, BEGINS | HAS},
        {"after NUL", {"a\0b", 3}, "b", ENDS | HAS, ENDS | HAS},
        {"before A", {"@", 1}, "`", 0, 0},
        {"after Z", {"[", 1}, "{", 0, 0},
        {"high bytes", {"\xC3\x84", 2}, "\xC3\x84", ALL, ALL},
        {"Latin-1 is not folded", {"\xC4", 1}, "\xE4", 0, 0},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct slice text = rows[i].text;
        const char *word = rows[i].word;
        struct slice rest = text;
        check_row(rows[i].name);
        CHECK_U64(slice_is(text, word), (rows[i].exact & IS) != 0);
        CHECK_U64(slice_begins(text, word), (rows[i].exact & BEGINS) != 0);
        CHECK_U64(slice_ends(text, word), (rows[i].exact & ENDS) != 0);
        CHECK_U64(slice_has(text, word), (rows[i].exact & HAS) != 0);
        CHECK_U64(slice_is_caseless(text, word), (rows[i].caseless & IS) != 0);
        CHECK_U64(slice_begins_caseless(text, word), (rows[i].caseless & BEGINS) != 0);
        CHECK_U64(slice_ends_caseless(text, word), (rows[i].caseless & ENDS) != 0);
        CHECK_U64(slice_has_caseless(text, word), (rows[i].caseless & HAS) != 0);
        CHECK_U64(slice_skip(&rest, word), (rows[i].exact & BEGINS) != 0);
        CHECK_U64(text.size - rest.size, (rows[i].exact & BEGINS) != 0 ? strlen(word) : 0);
        rest = text;
        CHECK_U64(slice_skip_caseless(&rest, word), (rows[i].caseless & BEGINS) != 0);
        CHECK_U64(text.size - rest.size, (rows[i].caseless & BEGINS) != 0 ? strlen(word) : 0);
    }
}

static void test_cuts(void **state)
{
    static const struct {
        const char *name;
        struct slice text, before, after_first, after_last, stripped;
    } rows[] = {
        {"NULL", {NULL, 0}, {0}, {0}, {0}, {0}},
        {"no mark", {"ab.", 2}, {"ab", 2}, {0}, {0}, {"ab", 2}},
        {"two marks", {"a.b.c", 5}, {"a", 1}, {"b.c", 3}, {"c", 1}, {"a.b.c", 5}},
        {"only marks", {"..", 2}, {0}, {".", 1}, {0}, {0}},
        {"each end has its set", {".!a.!", 5}, {0}, {"!a.!", 4}, {"!", 1}, {"!a.", 3}},
        {"NUL is in no set", {"\0.\0", 3}, {"\0", 1}, {"\0", 1}, {"\0", 1}, {"\0.\0", 3}},
        {"high byte", {"a\xFF", 2}, {"a\xFF", 2}, {0}, {0}, {"a", 1}},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct slice text = rows[i].text;
        check_row(rows[i].name);
        CHECK_SLICE(slice_before_any(text, ",."), rows[i].before);
        CHECK_SLICE(slice_after_first(text, '.'), rows[i].after_first);
        CHECK_SLICE(slice_after_last(text, '.'), rows[i].after_last);
        CHECK_SLICE(slice_strip(text, ".", "!\xFF"), rows[i].stripped);
        CHECK_U64(slice_after(text, SIZE_MAX).size, 0);
        CHECK_SLICE(slice_take_until(&text, "."), rows[i].before);
        CHECK_SLICE(text, rows[i].after_first);
    }
    check_row("others");
    CHECK_SLICE(slice_part(slice_of("abcd"), 1, 3), slice_of("bc"));
    CHECK(text_begins_caseless("Abc", "aB") && !text_begins_caseless("a", "ab"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_comparisons),
                                       cmocka_unit_test(test_cuts)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
