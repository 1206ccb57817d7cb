/*
 * Comparing, searching and cutting text.
 *
 * Letter case counts unless the name ends in `_caseless`. Those functions fold only ASCII letters, whatever the locale,
 * so that all members decide alike. Every text begins with, ends with and contains the empty text. An empty slice may
 * have NULL as its data, and NUL is a byte like any other, which no `set` of bytes includes.
 *
 * Most functions are inline, because the compiler then knows the size of a literal and compares in place.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef BASE_TEXT_H
#define BASE_TEXT_H

#include "base/slice.h"

static inline char byte_lower(char byte)
{
    return (char)(byte >= 'A' && byte <= 'Z' ? byte - 'A' + 'a' : byte);
}

static inline bool byte_is_among(char byte, const char *set)
{
    return byte != '\0' && strchr(set, byte) != NULL;
}

/* ---- Parts ---- */

static inline struct slice slice_between(const char *first, const char *end)
{
    return (struct slice){first, (size_t)(end - first)};
}

/* The text without its first `size` bytes; empty if the text is shorter. */
static inline struct slice slice_after(struct slice text, size_t size)
{
    size = size < text.size ? size : text.size;
    return size == 0 ? text : (struct slice){(const char *)text.data + size, text.size - size};
}

/* The bytes from `from` up to `to`, where from <= to <= text.size. */
static inline struct slice slice_part(struct slice text, size_t from, size_t to)
{
    return slice_after((struct slice){text.data, to}, from);
}

/* The text before the first byte of the set, or the whole text. */
struct slice slice_before_any(struct slice text, const char *set);

/* The text after the first or the last `mark`; empty if there is none. */
struct slice slice_after_first(struct slice text, char mark);
struct slice slice_after_last(struct slice text, char mark);

/* The text without the bytes of one set at its start, and of another at its end. */
struct slice slice_strip(struct slice text, const char *leading, const char *trailing);

/* ---- Comparisons ---- */

static inline bool slice_equal_caseless(struct slice left, struct slice right)
{
    return left.size == right.size && slice_compare_caseless(left, right) == 0;
}

static inline bool slice_is(struct slice text, const char *word)
{
    return slice_equal(slice_of(word), text);
}

static inline bool slice_is_caseless(struct slice text, const char *word)
{
    return slice_equal_caseless(slice_of(word), text);
}

/* The first byte is compared apart, because the log parsers try many prefixes from a table. */
static inline bool slice_begins(struct slice text, const char *prefix)
{
    return prefix[0] == '\0' ||
           (text.size > 0 && *(const char *)text.data == prefix[0] && text.size >= strlen(prefix) &&
            memcmp(text.data, prefix, strlen(prefix)) == 0);
}

bool slice_begins_caseless(struct slice text, const char *prefix);
bool slice_ends(struct slice text, const char *suffix);
bool slice_ends_caseless(struct slice text, const char *suffix);

/* For a C string, which is not read to its end. */
bool text_begins_caseless(const char *text, const char *prefix);

static inline bool slice_begins_among(struct slice text, const char *set)
{
    return text.size > 0 && byte_is_among(*(const char *)text.data, set);
}

static inline bool slice_ends_among(struct slice text, const char *set)
{
    return text.size > 0 && byte_is_among(((const char *)text.data)[text.size - 1], set);
}

/* ---- Searches ---- */

bool slice_contains(struct slice text, struct slice part);
bool slice_contains_caseless(struct slice text, struct slice part);

static inline bool slice_has(struct slice text, const char *part)
{
    return slice_contains(text, slice_of(part));
}

static inline bool slice_has_caseless(struct slice text, const char *part)
{
    return slice_contains_caseless(text, slice_of(part));
}

/* ---- Reading from left to right ---- */

/* Move `*rest` past the prefix. False, with `*rest` unchanged, if it begins otherwise. */
static inline bool slice_skip(struct slice *rest, const char *prefix)
{
    if (!slice_begins(*rest, prefix)) {
        return false;
    }
    *rest = slice_after(*rest, strlen(prefix));
    return true;
}

bool slice_skip_caseless(struct slice *rest, const char *prefix);

/* The text before the first `separator`, or all of it. Moves `*rest` past both. */
struct slice slice_take_until(struct slice *rest, const char *separator);

#endif
