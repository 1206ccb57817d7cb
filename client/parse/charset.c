/*
 * The one place that converts with iconv.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "charset.h"

#include <errno.h>
#include <iconv.h>
#include <string.h>

#include "base/text.h"
#include "base/utf8.h"

#define BLOCK_SIZE 4096

void charset_converter_release(struct charset_converter *converter)
{
    if (converter->conversion != NULL) {
        (void)iconv_close(converter->conversion);
    }
    *converter = (struct charset_converter){0};
}

static bool open_conversion(struct charset_converter *converter, const char *name)
{
    if (strcmp(converter->name, name) != 0) {
        charset_converter_release(converter);
        /* To iconv, an empty name is the locale's character set. */
        if (name[0] != '\0' &&
            slice_to_text(slice_of(name), converter->name, sizeof converter->name)) {
            iconv_t conversion = iconv_open("UTF-8", name);
            converter->conversion = (intptr_t)conversion == -1 ? NULL : conversion;
        }
    }
    return converter->conversion != NULL;
}

/* Convert as much as fills a block; with `in` NULL, end the text. Returns 0 or an errno. */
static int convert_block(iconv_t conversion, char **in, size_t *in_left, struct buffer *out)
{
    char block[BLOCK_SIZE];
    char *end = block;
    size_t room = sizeof block;
    const int error = iconv(conversion, in, in_left, &end, &room) == (size_t)-1 ? errno : 0;
    buffer_append(out, block, sizeof block - room);
    return error;
}

static enum charset_result convert(iconv_t conversion, struct slice text, size_t skip_size,
                                   struct buffer *out)
{
    enum charset_result result = CHARSET_WHOLE;
    char *in = (char *)(uintptr_t)text.data; /* iconv() does not write there. */
    size_t in_left = text.size;
    while (in_left > 0) {
        const char *before = in;
        const int error = convert_block(conversion, &in, &in_left, out);
        if (error == 0 || error == E2BIG) {
            continue;
        }
        result = error == EINVAL && result != CHARSET_INVALID ? CHARSET_CUT : CHARSET_INVALID;
        if (skip_size == 0 || skip_size > in_left) {
            break;
        }
        /* Some converters step over wrong bytes themselves. */
        if (in == before) {
            in += skip_size;
            in_left -= skip_size;
        }
    }
    /* Hebrew and Vietnamese converters hold a letter back in case a vowel sign or an accent follows. */
    (void)convert_block(conversion, NULL, NULL, out);
    return result;
}

enum charset_result charset_convert(struct charset_converter *converter, const char *name,
                                    struct slice text, size_t skip_size, struct buffer *out)
{
    struct charset_converter single = {0};
    struct charset_converter *used = converter != NULL ? converter : &single;
    const enum charset_result result = open_conversion(used, name)
                                           ? convert(used->conversion, text, skip_size, out)
                                           : CHARSET_UNKNOWN;
    charset_converter_release(&single);
    return result;
}

struct slice charset_follow_mark(struct slice file, struct buffer *room)
{
    if (slice_begins(file, "\xFF\xFE") || slice_begins(file, "\xFE\xFF")) {
        if (charset_convert(NULL, "UTF-16", file, 0, room) != CHARSET_WHOLE) {
            return (struct slice){0};
        }
        return room->size > 0 ? buffer_slice(room) : slice_of("");
    }
    (void)slice_skip(&file, "\uFEFF");
    return file;
}

static struct status check_text(struct slice text)
{
    size_t line = 1;
    for (size_t size = 0; text.size > 0; text = slice_after(text, size)) {
        const char first = *(const char *)text.data;
        size = utf8_character_size(text);
        if (size == 0) {
            return fail(STATUS_INVALID,
                        "line %zu %s\nSave the text as UTF-8; in Excel, as \"CSV UTF-8\".", line,
                        first == '\0' ? "is binary, or UTF-16 without a byte-order mark"
                                      : "is not in UTF-8");
        }
        line += first == '\n';
    }
    return OK;
}

struct status charset_decode_file(struct buffer *file)
{
    struct buffer room = {0};
    struct buffer decoded = {0};
    const struct slice text = charset_follow_mark(buffer_slice(file), &room);
    const struct status status =
        text.data == NULL && file->size > 0
            ? fail(STATUS_INVALID, "the text begins in UTF-16, but is damaged\nSave it as UTF-8.")
            : check_text(text);
    buffer_append(&decoded, text.data, text.size);
    buffer_release(&room);
    buffer_release(file);
    *file = decoded;
    return status;
}
