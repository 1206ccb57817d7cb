/*
 * UTF-16 as UTF-8: files that Windows saved, and the escapes of JSON.
 *
 * What is no character becomes U+FFFD. The byte order mark is left out.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef UTF16_H
#define UTF16_H

#include "base/slice.h"

#define UTF16_UNIT_TEXT_SIZE_MAX 6 /* Bytes: U+FFFD for a half without partner, and a character. */

/* Zero-initialised but for `is_big`. */
struct utf16_reader {
    bool is_big; /* The high byte comes first. */
    bool is_odd; /* `byte` is half of a unit. */
    unsigned char byte;
    uint32_t high; /* First half of a pair, or 0. */
};

/* Each returns the number of bytes written, which may be 0. */
size_t utf16_take_unit(struct utf16_reader *reader, uint32_t unit,
                       char out[UTF16_UNIT_TEXT_SIZE_MAX]);
size_t utf16_take_byte(struct utf16_reader *reader, unsigned char byte,
                       char out[UTF16_UNIT_TEXT_SIZE_MAX]);

#endif
