/*
 * Bytes as lower-case hexadecimal digits, and as base64 (RFC 4648): the URL alphabet without
 * padding for our own texts, and the standard one as mail has it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef BASE_HEX_H
#define BASE_HEX_H

#include "base/slice.h"

/* Writes 2 * size digits and a zero byte. */
void hex_encode(struct slice bytes, char *out);

/* Exactly `out_size` bytes from twice as many digits, of either case; false otherwise. */
bool hex_decode(struct slice text, uint8_t *out, size_t out_size);

/* Append; false when memory runs out. */
bool base64url_encode(struct slice bytes, struct buffer *out);

/* Append the decoded bytes. STATUS_INVALID for a character, length or padding bits that no encoder
 * writes, STATUS_NO_MEMORY; `out` as it was after either. */
MUST_USE struct status base64url_decode(struct slice text, struct buffer *out);

/* Zero at the beginning of a text. */
struct base64_decoder {
    /* The lowest `bit_count` bits are not written yet. */
    uint32_t bits;
    unsigned bit_count;
};

/* Whether `c` is in the standard alphabet; "=" is not. */
bool base64_is_digit(char c);

/*
 * Decode the next piece of a text in the standard alphabet, as mail programs do: other characters
 * are ignored, padding may be missing, and more may follow it. `out` has space for `text.size`
 * bytes. Returns the number of bytes written.
 */
size_t base64_decode_mime(struct base64_decoder *decoder, struct slice text, uint8_t *out);

#endif
