/*
 * Small questions about a piece of text, for the readers of pasted texts and of lists.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef TEXT_SPAN_H
#define TEXT_SPAN_H

#include <ctype.h>
#include <strings.h>

#include "base/text.h"

#define TEXT_BLANKS " \t\r\n"
#define TEXT_DIGITS "0123456789"
#define TEXT_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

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
