/*
 * Converting each part of a path by itself, so that a folder has one name for all its files.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "member_name.h"

#include "parse/charset.h"
#include "parse/line_reader.h"
#include "parse/text_scan.h"

/* `*part` stays unless all of it is in `charset`. */
static bool convert(const char *charset, struct slice *part, struct buffer *room)
{
    buffer_clear(room);
    const bool is_whole = charset_convert(NULL, charset, *part, 0, room) == CHARSET_WHOLE;
    if (is_whole) {
        *part = buffer_slice(room);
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
    struct buffer room = {0};
    for (bool has_more = true; has_more;) {
        struct slice part = path;
        has_more = scan_until(&path, "/", &part);
        if (!slice_is_text(part) && !(charset != NULL && convert(charset, &part, &room)) &&
            !(may_be_japanese(part) && convert("CP932", &part, &room))) {
            (void)convert("CP850", &part, &room);
        }
        text_append_clean(out, part);
        buffer_append(out, "/", has_more);
    }
    buffer_release(&room);
}
