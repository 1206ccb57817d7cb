/*
 * Converting each part of a path by itself, so that a folder has one name for all its files.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "member_name.h"

#include <iconv.h>

#include "parse/line_reader.h"
#include "parse/text_scan.h"

#define PART_SIZE_MAX 1024

/* `*part` stays unless all of it is in `charset`. */
static bool convert(const char *charset, struct slice *part, char room[PART_SIZE_MAX])
{
    iconv_t conversion = iconv_open("UTF-8", charset);
    if (conversion == (iconv_t)-1) {
        return false;
    }
    char *in = (char *)(uintptr_t)part->data; /* iconv() does not write there. */
    char *out = room;
    size_t in_left = part->size;
    size_t out_left = PART_SIZE_MAX;
    const bool is_whole = iconv(conversion, &in, &in_left, &out, &out_left) != (size_t)-1;
    (void)iconv_close(conversion);
    if (is_whole) {
        *part = (struct slice){room, PART_SIZE_MAX - out_left};
    }
    return is_whole;
}

/* An accent and the next letter make a Japanese character, too. But Japanese words have at least two in a row. */
static bool may_be_japanese(struct slice part)
{
    const unsigned char *bytes = part.data;
    for (size_t i = 2; i < part.size; i++) {
        if (bytes[i - 2] > 0x7f && bytes[i] > 0x7f) {
            return true;
        }
    }
    return false;
}

void member_name_append(struct buffer *out, struct slice path, const char *charset)
{
    char room[PART_SIZE_MAX];
    for (bool has_more = true; has_more;) {
        struct slice part = path;
        has_more = scan_until(&path, "/", &part);
        if (!slice_is_text(part) && !(charset != NULL && convert(charset, &part, room)) &&
            !(may_be_japanese(part) && convert("CP932", &part, room))) {
            (void)convert("CP850", &part, room);
        }
        text_append_clean(out, part);
        buffer_append(out, "/", has_more);
    }
}
