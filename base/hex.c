/*
 * Hexadecimal and base64.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/hex.h"

#include <string.h>

void hex_encode(struct slice bytes, char *out)
{
    static const char digits[] = "0123456789abcdef";
    const uint8_t *at = bytes.data;
    for (size_t i = 0; i < bytes.size; i++) {
        out[2 * i] = digits[at[i] >> 4U];
        out[2 * i + 1] = digits[at[i] & 0x0FU];
    }
    out[2 * bytes.size] = '\0';
}

static int digit_value(char digit)
{
    if (digit >= '0' && digit <= '9') {
        return digit - '0';
    }
    if (digit >= 'a' && digit <= 'f') {
        return digit - 'a' + 10;
    }
    return digit >= 'A' && digit <= 'F' ? digit - 'A' + 10 : -1;
}

bool hex_decode(struct slice text, uint8_t *out, size_t out_size)
{
    if (text.size != 2 * out_size) {
        return false;
    }
    const char *at = text.data;
    for (size_t i = 0; i < out_size; i++) {
        int high = digit_value(at[2 * i]);
        int low = digit_value(at[2 * i + 1]);
        if (high < 0 || low < 0) {
            return false;
        }
        out[i] = (uint8_t)(high << 4 | low);
    }
    return true;
}

#define LETTERS_AND_DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"

static const char url_alphabet[] = LETTERS_AND_DIGITS "-_";
static const char standard_alphabet[] = LETTERS_AND_DIGITS "+/";

bool base64url_encode(struct slice bytes, struct buffer *out)
{
    const uint8_t *at = bytes.data;
    uint32_t bits = 0;
    unsigned bit_count = 0;
    if (!buffer_try_reserve(out, bytes.size / 3 * 4 + 4)) {
        return false;
    }
    for (size_t i = 0; i < bytes.size; i++) {
        bits = bits << 8U | at[i];
        bit_count += 8;
        while (bit_count >= 6) {
            bit_count -= 6;
            out->data[out->size++] = url_alphabet[bits >> bit_count & 0x3FU];
        }
    }
    if (bit_count > 0) {
        out->data[out->size++] = url_alphabet[bits << (6 - bit_count) & 0x3FU];
    }
    return true;
}

/* Add one digit; a completed byte goes to `out[(*size)++]`. False if `c` is not in the alphabet. */
static bool decode_digit(struct base64_decoder *decoder, const char *alphabet, char c, uint8_t *out,
                         size_t *size)
{
    const char *found = c == '\0' ? NULL : strchr(alphabet, c);
    if (found == NULL) {
        return false;
    }
    decoder->bits = (decoder->bits & 0xFFU) << 6U | (uint32_t)(found - alphabet);
    decoder->bit_count += 6;
    if (decoder->bit_count >= 8) {
        decoder->bit_count -= 8;
        out[(*size)++] = (uint8_t)(decoder->bits >> decoder->bit_count);
    }
    return true;
}

struct status base64url_decode(struct slice text, struct buffer *out)
{
    const char *at = text.data;
    struct base64_decoder decoder = {0};
    size_t size = out->size;
    if (!buffer_try_reserve(out, text.size / 4 * 3 + 3)) {
        return fail(STATUS_NO_MEMORY, "decode base64");
    }
    for (size_t i = 0; i < text.size; i++) {
        if (!decode_digit(&decoder, url_alphabet, at[i], (uint8_t *)out->data, &size)) {
            return fail(STATUS_INVALID, "character %zu is not of the base64url alphabet", i + 1);
        }
    }
    if (decoder.bit_count >= 6 || (decoder.bits & ((1U << decoder.bit_count) - 1)) != 0) {
        return fail(STATUS_INVALID, "base64 text is cut short or has stray bits at its end");
    }
    out->size = size;
    return OK;
}

bool base64_is_digit(char c)
{
    return c != '\0' && strchr(standard_alphabet, c) != NULL;
}

size_t base64_decode_mime(struct base64_decoder *decoder, struct slice text, uint8_t *out)
{
    const char *at = text.data;
    size_t size = 0;
    for (size_t i = 0; i < text.size; i++) {
        if (!decode_digit(decoder, standard_alphabet, at[i], out, &size) && at[i] == '=') {
            decoder->bit_count = 0;
        }
    }
    return size;
}
