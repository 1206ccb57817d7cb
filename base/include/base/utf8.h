/*
 * Single characters of UTF-8 (RFC 3629).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef BASE_UTF8_H
#define BASE_UTF8_H

#include "base/slice.h"

#define UTF8_SIZE_MAX 4

/* The size of the first character; 0 if there is none, or it is NUL, malformed or cut off. */
size_t utf8_character_size(struct slice text);

/* Write a code point in up to UTF8_SIZE_MAX bytes, and return their number. */
size_t utf8_write(uint32_t character, char *out);

#endif
