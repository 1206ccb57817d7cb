/*
 * Converting character sets.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "charset.h"

#include "encoded_words.h"
#include "scratch.h"

static void test_texts(void **state)
{
    (void)state;
    static const struct {
        const char *name;
        const char *charset;
        const char *text;
        size_t skip_size;
        enum charset_result result;
        const char *converted;
    } rows[] = {
        {"the last Hebrew letter", "WINDOWS-1255", "\xE0\xE1", 0, CHARSET_WHOLE, "\u05D0\u05D1"},
        {"a letter before a wrong byte", "WINDOWS-1255", "\xE0\xFF\xE1", 0, CHARSET_INVALID,
         "\u05D0"},
        {"a wrong byte is skipped", "WINDOWS-1255", "\xE0\xFF\xE1", 1, CHARSET_INVALID,
         "\u05D0\u05D1"},
        {"the last Vietnamese letter", "WINDOWS-1258", "Ha", 0, CHARSET_WHOLE, "Ha"},
        {"half a character", "CP932", "\x82\xA0\x82", 0, CHARSET_CUT, "\u3042"},
        {"a text that ends shifted", "ISO-2022-JP", "\x1B$B$\"", 0, CHARSET_WHOLE, "\u3042"},
        {"the next text begins unshifted", "ISO-2022-JP", "ab", 0, CHARSET_WHOLE, "ab"},
        {"no character set", "no-such-set", "ab", 0, CHARSET_UNKNOWN, ""},
        {"no name", "", "ab", 0, CHARSET_UNKNOWN, ""},
    };
    struct charset_converter converter = {0};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct buffer out = {0};
        check_row(rows[i].name);
        CHECK_U64(charset_convert(&converter, rows[i].charset, slice_of(rows[i].text),
                                  rows[i].skip_size, &out),
                  rows[i].result);
        CHECK_SLICE(buffer_slice(&out), slice_of(rows[i].converted));
        buffer_release(&out);
    }
    charset_converter_release(&converter);
}

static void test_long_text(void **state)
{
    (void)state;
    char text[10000];
    struct buffer out = {0};
    memset(text, '\xE0', sizeof text);
    CHECK_U64(charset_convert(NULL, "WINDOWS-1255", (struct slice){text, sizeof text}, 1, &out),
              CHARSET_WHOLE);
    CHECK_U64(out.size, 2 * sizeof text);
    buffer_release(&out);
}

static void test_encoded_word(void **state)
{
    (void)state;
    struct text_decoder decoder = {0};
    CHECK_SLICE(text_decode_words(&decoder, slice_of("=?windows-1255?Q?=E0=E1?=")),
                slice_of("\u05D0\u05D1"));
    text_decoder_release(&decoder);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_texts),
        cmocka_unit_test(test_long_text),
        cmocka_unit_test(test_encoded_word),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
