/*
 * Reading the name of a message.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/message_name.h"

#include "base/number.h"
#include "base/text.h"
#include "protocol/search_terms.h"
#include "search_value.h"

bool message_name_parse(struct slice word, struct message_name *out)
{
    *out = (struct message_name){.gateway = slice_before_any(word, ":")};
    return out->gateway.size > 0 && out->gateway.size < word.size &&
           number_parse(slice_after(word, out->gateway.size + 1), RECORD_NUMBER_MAX, &out->mid) &&
           out->mid > 0;
}

struct slice message_name_expand(struct slice text, struct arena *arena, struct message_name *out)
{
    const struct slice word = slice_before_any(text, " \t\r\n");
    const struct slice rest = slice_after(text, word.size);
    if (!message_name_parse(word, out) || slice_begins_among(word, "-\"") ||
        search_key_find(out->gateway) != NULL || slice_is(out->gateway, "since") ||
        slice_is(out->gateway, "until") ||
        slice_is_caseless(slice_before_any(slice_strip(rest, " \t\r\n", ""), " \t\r\n"), "or")) {
        return (struct slice){0};
    }
    struct buffer expanded = {0};
    search_value_print(&expanded, slice_of("serial"), out->gateway);
    buffer_print(&expanded, " mid:%llu%.*s", (unsigned long long)out->mid, SLICE_ARG(rest));
    text = arena_copy(arena, buffer_slice(&expanded));
    buffer_release(&expanded);
    return text;
}
