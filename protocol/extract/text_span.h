/*
 * Small questions about a piece of text, for the readers of pasted texts and of lists.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef TEXT_SPAN_H
#define TEXT_SPAN_H

#include <ctype.h>
#include <strings.h>

#include "base/slice.h"

#define TEXT_BLANKS " \t\r\n"
#define TEXT_DIGITS "0123456789"
#define TEXT_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

static inline bool is_among(char byte, const char *bytes)
{
    return byte != '\0' && strchr(bytes, byte) != NULL;
}

static inline bool has(struct slice text, const char *part)
{
    return text.size > 0 && memmem(text.data, text.size, part, strlen(part)) != NULL;
}

/* Empty if the text is shorter. */
static inline struct slice after(struct slice text, size_t size)
{
    size = size < text.size ? size : text.size;
    return size == 0 ? text : (struct slice){(const char *)text.data + size, text.size - size};
}

/* Up to the first of these bytes, or all. */
static inline struct slice before(struct slice text, const char *bytes)
{
    size_t size = 0;
    while (size < text.size && !is_among(((const char *)text.data)[size], bytes)) {
        size++;
    }
    return (struct slice){text.data, size};
}

/* In any letter case, as the next. */
static inline bool begins(struct slice text, const char *start)
{
    return text.size >= strlen(start) && strncasecmp(text.data, start, strlen(start)) == 0;
}

static inline bool ends(struct slice text, const char *end)
{
    return text.size >= strlen(end) && begins(after(text, text.size - strlen(end)), end);
}

static inline bool begins_among(struct slice text, const char *bytes)
{
    return text.size > 0 && is_among(*(const char *)text.data, bytes);
}

static inline bool ends_among(struct slice text, const char *bytes)
{
    return text.size > 0 && is_among(((const char *)text.data)[text.size - 1], bytes);
}

static inline struct slice trim(struct slice text, const char *leading, const char *trailing)
{
    while (begins_among(text, leading)) {
        text = after(text, 1);
    }
    while (ends_among(text, trailing)) {
        text.size--;
    }
    return text;
}

/* `words` are in lower case, with a blank before and after each. The word may have any case. */
static inline bool is_listed(struct slice word, const char *words)
{
    char wanted[64] = " ";
    if (word.size == 0 || word.size > sizeof wanted - 3) {
        return false;
    }
    for (size_t i = 0; i < word.size; i++) {
        wanted[i + 1] = (char)tolower(((const unsigned char *)word.data)[i]);
    }
    wanted[word.size + 1] = ' ';
    return strstr(words, wanted) != NULL;
}

#endif
