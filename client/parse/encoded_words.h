/*
 * Encoded words of RFC 2047, "=?ISO-2022-JP?B?GyRC...?=", as a reader of the mail sees them.
 *
 * Words that stand next to each other are one text: a character may begin in one and end in the
 * next. What cannot be decoded stays as it is.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef ENCODED_WORDS_H
#define ENCODED_WORDS_H

#include <stdbool.h>

#include "base/slice.h"
#include "charset.h"

/* Zero-initialised is ready. */
struct text_decoder {
    struct charset_converter converter;
    struct buffer converted;
    struct buffer bytes; /* Of the words being joined. */
    struct buffer text;
};

/* What iconv calls a character set of mail, such as "shift_jis"; NULL if we do not read it. */
const char *text_charset(const char *name, size_t size);

/* Windows writes characters such as ①, ㈱ and narrow kana in ISO-2022-JP, where iconv loses them and
 * what follows. If `text` is of that `charset` and has any, write it as CP932 to `out`, which has
 * `text.size` bytes, and return the size. Otherwise return 0. `charset` may be NULL. */
size_t text_jis_to_cp932(const char *charset, struct slice text, unsigned char *out);

void text_decoder_release(struct text_decoder *decoder);

/* The text with its encoded words decoded, valid until the next call; or `text` itself if
 * it has none that we can read. */
struct slice text_decode_words(struct text_decoder *decoder, struct slice text);

/* The same for a text that the appliance has written in quoted-printable, "Price=20list.pdf". A text
 * stays as it is unless an encoder could have written all of it. */
struct slice text_decode_printable(struct text_decoder *decoder, struct slice text);

#endif
