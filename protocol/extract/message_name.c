/*
 * Reading the name of a message.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/message_name.h"

#include <string.h>

#include "base/number.h"
#include "base/text.h"
#include "protocol/search_terms.h"
#include "search_value.h"

#define BLANKS " \t\r\n"
#define WIDE_COLON "："

bool message_name_parse(struct slice word, struct message_name *out)
{
    const char *wide =
        word.size > 0 ? memmem(word.data, word.size, WIDE_COLON, strlen(WIDE_COLON)) : NULL;
    const struct slice gateway =
        wide != NULL ? slice_between(word.data, wide) : slice_before_any(word, ":");
    const size_t size = gateway.size + (wide != NULL ? strlen(WIDE_COLON) : 1);
    *out = (struct message_name){.gateway = gateway, .word = word};
    return gateway.size > 0 && size < word.size && !slice_has(gateway, ":") &&
           number_parse(slice_after(word, size), RECORD_NUMBER_MAX, &out->mid) && out->mid > 0;
}

static bool is_name(struct slice word, struct message_name *out)
{
    return message_name_parse(word, out) && !slice_begins_among(word, "-\"") &&
           search_key_find(out->gateway) == NULL && !slice_is(out->gateway, "since") &&
           !slice_is(out->gateway, "until");
}

/* "result:held" is one. After `to:`, `to:ann,` or `subject:"a`, the next word may belong to the value. */
static bool is_plain_criterion(struct slice word)
{
    const struct slice key = slice_before_any(word, ":");
    return key.size + 1 < word.size && search_key_find(key) != NULL &&
           slice_before_any(word, "\"',;(<\xe2\xe3\xef").size == word.size;
}

struct slice message_name_expand(struct slice text, struct arena *arena, struct message_name *out)
{
    struct slice rest = text;
    struct slice word = slice_before_any(rest, BLANKS);
    while (!is_name(word, out)) {
        if (!is_plain_criterion(word) || word.size == rest.size) {
            return (struct slice){0};
        }
        rest = slice_strip(slice_after(rest, word.size), " ", "");
        word = slice_before_any(rest, BLANKS);
    }
    const struct slice before = {text.data, text.size - rest.size};
    rest = slice_after(rest, word.size);
    if (slice_is_caseless(slice_before_any(slice_strip(rest, BLANKS, ""), BLANKS), "or")) {
        return (struct slice){0};
    }
    struct buffer expanded = {0};
    buffer_print(&expanded, "%.*s", SLICE_ARG(before));
    search_value_print(&expanded, slice_of("serial"), out->gateway);
    buffer_print(&expanded, " mid:%llu%.*s", (unsigned long long)out->mid, SLICE_ARG(rest));
    text = arena_copy(arena, buffer_slice(&expanded));
    buffer_release(&expanded);
    return text;
}
