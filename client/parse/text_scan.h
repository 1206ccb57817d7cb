/*
 * Reading a line from left to right: literals, numbers, words. Each function moves past what it
 * took, or leaves the rest as it was and says so.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef TEXT_SCAN_H
#define TEXT_SCAN_H

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "base/number.h"
#include "base/text.h"

/* Functions that take a literal are inline: the compiler then knows its size, and compares in place. */

/* Bytes up to the next blank or the end, at least one, and the blanks after them. */
bool scan_word(struct slice *rest, struct slice *out);

/* All bytes before `literal`, and past it. */
static inline bool scan_until(struct slice *rest, const char *literal, struct slice *out)
{
    size_t size = strlen(literal);
    const char *bytes = rest->data;
    /* In texts as short as these, memmem() takes longer to prepare than to search. */
    for (size_t at = 0; at + size <= rest->size; at++) {
        const char *found = memchr(bytes + at, literal[0], rest->size - size - at + 1);
        if (found == NULL) {
            break;
        }
        at = (size_t)(found - bytes);
        if (memcmp(found, literal, size) == 0) {
            *rest = (struct slice){.data = found + size, .size = rest->size - at - size};
            *out = (struct slice){.data = bytes, .size = at};
            return true;
        }
    }
    return false;
}

/* The next line, without its LF or CR LF. The last one needs neither. */
bool scan_line(struct slice *rest, struct slice *out);

/*
 * Whether the text in front of a log line shows that another program has wrapped the line: an open quote, an
 * element of XML, or columns. Such a line has escapes, and more columns behind it.
 */
bool scan_is_wrapping(struct slice front);

/* "<...>": what is within. The last '>' counts, for addresses may hold anything. */
bool scan_brackets(struct slice *rest, struct slice *out);

/* A Python string, quoted by ' or ", to the last such quote of the line: what is within. */
bool scan_quoted(struct slice *rest, struct slice *out);

static inline void scan_blanks(struct slice *rest)
{
    while (slice_skip(rest, " ")) {
    }
}

struct slice scan_trim(struct slice text); /* Without blanks at either end. */

/* Whether slice_has_caseless() holds for one of the literals, which end with NULL. */
bool scan_mentions_any(struct slice text, const char *const *literals);

/* The domain of "a@x" or "Ann <a@x>"; empty if there is none. */
struct slice scan_mail_domain(struct slice address);

/* The domain of the address in a From or Reply-To, or else of any other that it names. */
struct slice scan_header_domain(struct slice header);

/* A number for a text. Identities of records are made of it, so it must never change. */
uint64_t scan_hash(struct slice text);

#endif
