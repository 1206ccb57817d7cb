/*
 * Comparing, searching and cutting text.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/text.h"

struct slice slice_before_any(struct slice text, const char *set)
{
    size_t size = 0;
    while (size < text.size && !byte_is_among(((const char *)text.data)[size], set)) {
        size++;
    }
    return (struct slice){text.data, size};
}

static struct slice after_found(struct slice text, const char *found)
{
    return found == NULL ? (struct slice){0}
                         : slice_between(found + 1, (const char *)text.data + text.size);
}

struct slice slice_after_first(struct slice text, char mark)
{
    return after_found(text, text.size == 0 ? NULL : memchr(text.data, mark, text.size));
}

struct slice slice_after_last(struct slice text, char mark)
{
    return after_found(text, text.size == 0 ? NULL : memrchr(text.data, mark, text.size));
}

struct slice slice_strip(struct slice text, const char *leading, const char *trailing)
{
    while (slice_begins_among(text, leading)) {
        text = slice_after(text, 1);
    }
    while (slice_ends_among(text, trailing)) {
        text.size--;
    }
    return text;
}

bool slice_begins_caseless(struct slice text, const char *prefix)
{
    const char *bytes = text.data;
    size_t at = 0;
    while (prefix[at] != '\0' && at < text.size &&
           byte_lower(bytes[at]) == byte_lower(prefix[at])) {
        at++;
    }
    return prefix[at] == '\0';
}

bool text_begins_caseless(const char *text, const char *prefix)
{
    return slice_begins_caseless((struct slice){text, strnlen(text, strlen(prefix))}, prefix);
}

static struct slice last_bytes(struct slice text, size_t size)
{
    return size < text.size ? slice_after(text, text.size - size) : text;
}

bool slice_ends(struct slice text, const char *suffix)
{
    return slice_is(last_bytes(text, strlen(suffix)), suffix);
}

bool slice_ends_caseless(struct slice text, const char *suffix)
{
    return slice_is_caseless(last_bytes(text, strlen(suffix)), suffix);
}

/* `part` is not empty. memmem() takes long to prepare, so memchr() first rules out what it can. */
static const char *find(struct slice text, struct slice part)
{
    const char *first = text.size < part.size ? NULL
                                              : memchr(text.data, *(const char *)part.data,
                                                       text.size - part.size + 1);
    if (first == NULL || memcmp(first, part.data, part.size) == 0) {
        return first;
    }
    const struct slice rest = after_found(text, first);
    return memmem(rest.data, rest.size, part.data, part.size);
}

bool slice_contains(struct slice text, struct slice part)
{
    return part.size == 0 || find(text, part) != NULL;
}

bool slice_contains_caseless(struct slice text, struct slice part)
{
    const char *bytes = text.data;
    for (size_t at = 0; part.size > 0 && at + part.size <= text.size; at++) {
        if (byte_lower(bytes[at]) == byte_lower(*(const char *)part.data) &&
            slice_equal_caseless((struct slice){bytes + at, part.size}, part)) {
            return true;
        }
    }
    return part.size == 0;
}

bool slice_skip_caseless(struct slice *rest, const char *prefix)
{
    if (!slice_begins_caseless(*rest, prefix)) {
        return false;
    }
    *rest = slice_after(*rest, strlen(prefix));
    return true;
}

struct slice slice_take_until(struct slice *rest, const char *separator)
{
    const char *found = separator[0] == '\0' ? NULL : find(*rest, slice_of(separator));
    const struct slice taken = found == NULL ? *rest : slice_between(rest->data, found);
    *rest = slice_after(*rest, taken.size + strlen(separator));
    return taken;
}
