/*
 * Decoding encoded words.
 *
 * Character sets are those of a table: iconv knows hundreds, some with faults that hostile input
 * reaches, and mail uses few. Names that mail programs use loosely stand for what they mean by them,
 * as browsers do.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "encoded_words.h"

#include <string.h>
#include <strings.h>

#include "base/array.h"
#include "base/hex.h"
#include "base/text.h"
#include "line_reader.h"

#define CHARSET_SIZE_MAX 40

/* Bytes of the longest text looked at; a subject is shorter. */
#define TEXT_SIZE_MAX 4096

static const struct {
    const char *name;
    const char *charset; /* As iconv calls it. */
} charsets[] = {
    {"utf-8", "UTF-8"},
    {"utf8", "UTF-8"},
    {"us-ascii", "UTF-8"},
    {"ascii", "UTF-8"},
    {"iso-8859-1", "WINDOWS-1252"},
    {"windows-1252", "WINDOWS-1252"},
    {"cp1252", "WINDOWS-1252"},
    {"latin1", "WINDOWS-1252"},
    {"iso-8859-2", "ISO-8859-2"},
    {"iso-8859-3", "ISO-8859-3"},
    {"iso-8859-4", "ISO-8859-4"},
    {"iso-8859-5", "ISO-8859-5"},
    {"iso-8859-6", "ISO-8859-6"},
    {"iso-8859-7", "ISO-8859-7"},
    {"iso-8859-8", "ISO-8859-8"},
    {"iso-8859-8-i", "ISO-8859-8"},
    {"iso-8859-9", "WINDOWS-1254"},
    {"iso-8859-10", "ISO-8859-10"},
    {"iso-8859-13", "ISO-8859-13"},
    {"iso-8859-14", "ISO-8859-14"},
    {"iso-8859-15", "ISO-8859-15"},
    {"iso-8859-16", "ISO-8859-16"},
    {"windows-1250", "WINDOWS-1250"},
    {"windows-1251", "WINDOWS-1251"},
    {"windows-1253", "WINDOWS-1253"},
    {"windows-1254", "WINDOWS-1254"},
    {"windows-1255", "WINDOWS-1255"},
    {"windows-1256", "WINDOWS-1256"},
    {"windows-1257", "WINDOWS-1257"},
    {"windows-1258", "WINDOWS-1258"},
    {"windows-874", "CP874"},
    {"tis-620", "CP874"},
    {"koi8-r", "KOI8-R"},
    {"koi8-u", "KOI8-U"},
    {"iso-2022-jp", "ISO-2022-JP"},
    {"shift_jis", "CP932"},
    {"shift-jis", "CP932"},
    {"sjis", "CP932"},
    {"x-sjis", "CP932"},
    {"windows-31j", "CP932"},
    {"cp932", "CP932"},
    {"euc-jp", "EUC-JP"},
    {"gb2312", "GB18030"},
    {"gbk", "GB18030"},
    {"gb18030", "GB18030"},
    {"big5", "BIG5-HKSCS"},
    {"euc-kr", "CP949"},
    {"ks_c_5601-1987", "CP949"},
    {"cp949", "CP949"},
};

/* One encoded word, taken apart. */
struct word {
    const char *charset;
    char encoding; /* 'B' or 'Q'. */
    struct slice text;
    struct slice whole;
};

void text_decoder_release(struct text_decoder *decoder)
{
    charset_converter_release(&decoder->converter);
    buffer_release(&decoder->converted);
    buffer_release(&decoder->bytes);
    buffer_release(&decoder->text);
    *decoder = (struct text_decoder){0};
}

const char *text_charset(const char *name, size_t size)
{
    const char *language = memchr(name, '*', size); /* RFC 2231: "us-ascii*en". */
    size = language == NULL ? size : (size_t)(language - name);
    for (size_t i = 0; i < COUNT(charsets); i++) {
        if (strlen(charsets[i].name) == size && strncasecmp(charsets[i].name, name, size) == 0) {
            return charsets[i].charset;
        }
    }
    return NULL;
}

/* Rows and cells count from 0. Shift_JIS has two rows for each first byte (JIS X 0208, annex 1). */
static void write_shifted(unsigned row, unsigned cell, unsigned char out[2])
{
    const unsigned second = row % 2 * 94 + cell;
    out[0] = (unsigned char)(row / 2 + (row < 62 ? 0x81 : 0xC1));
    out[1] = (unsigned char)(second + (second < 63 ? 0x40 : 0x41));
}

size_t text_jis_to_cp932(const char *charset, struct slice text, unsigned char *out)
{
    const unsigned char *bytes = text.data;
    const unsigned char *escape = (const unsigned char *)"(B";
    bool is_extended = false;
    size_t size = 0;
    if (charset == NULL || strcmp(charset, "ISO-2022-JP") != 0) {
        return 0;
    }
    for (size_t i = 0; i < text.size; i++) {
        const unsigned row = bytes[i] - 0x21U;
        if (bytes[i] == '\x1B' && i + 2 < text.size) {
            escape = &bytes[i + 1];
            i += 2;
        } else if (escape[0] == '$' && row < 94 && i + 1 < text.size) {
            /* The rows of NEC and IBM. */
            is_extended = is_extended || row == 12 || row >= 88;
            write_shifted(row, bytes[++i] - 0x21U, &out[size]);
            size += 2;
        } else if (escape[1] == 'I' && row < 63) {
            is_extended = true;
            out[size++] = bytes[i] | 0x80U;
        } else {
            out[size++] = bytes[i];
        }
    }
    return is_extended ? size : 0;
}

/* The encoded word that `text` begins with. Blanks within it are against the rules, and happen. */
static bool parse_word(struct slice text, struct word *out)
{
    const char *bytes = text.data;
    const char *end = bytes + text.size;
    if (text.size < 8 || bytes[0] != '=' || bytes[1] != '?') {
        return false;
    }
    const char *name = bytes + 2;
    const char *mark = memchr(name, '?', (size_t)(end - name));
    if (mark == NULL || mark - name > CHARSET_SIZE_MAX || end - mark < 5 || mark[2] != '?') {
        return false;
    }
    out->charset = text_charset(name, (size_t)(mark - name));
    out->encoding = (char)((unsigned)mark[1] & 0xDFU); /* Upper case. */
    const char *first = mark + 3;
    const char *close = memmem(first, (size_t)(end - first), "?=", 2);
    if (close == NULL || out->charset == NULL || (out->encoding != 'B' && out->encoding != 'Q')) {
        return false;
    }
    out->text = (struct slice){.data = first, .size = (size_t)(close - first)};
    out->whole = (struct slice){.data = bytes, .size = (size_t)(close + 2 - bytes)};
    return true;
}

static void append_quoted(struct buffer *out, struct slice text)
{
    const char *bytes = text.data;
    buffer_reserve(out, text.size + 1);
    for (size_t i = 0; i < text.size; i++) {
        uint8_t byte = (uint8_t)bytes[i];
        if (byte == '=' && i + 2 < text.size &&
            hex_decode((struct slice){bytes + i + 1, 2}, &byte, 1)) {
            i += 2;
        } else if (byte == '_') {
            byte = ' ';
        }
        buffer_append(out, &byte, 1);
    }
}

static void append_base64(struct buffer *out, struct slice text)
{
    struct base64_decoder decoder = {0};
    buffer_reserve(out, text.size + 1);
    out->size += base64_decode_mime(&decoder, text, (uint8_t *)out->data + out->size);
}

/* The joined bytes as clean UTF-8, after what `text` holds. False if they are not of
 * their character set. */
static bool convert(struct text_decoder *decoder, const char *charset)
{
    struct slice bytes = buffer_slice(&decoder->bytes);
    if (strcmp(charset, "UTF-8") == 0) {
        text_append_clean(&decoder->text, bytes);
        return true;
    }
    unsigned char shifted[TEXT_SIZE_MAX];
    const size_t shifted_size = text_jis_to_cp932(charset, bytes, shifted);
    if (shifted_size > 0) {
        charset = "CP932";
        bytes = (struct slice){shifted, shifted_size};
    }
    struct buffer *converted = &decoder->converted;
    buffer_clear(converted);
    const enum charset_result result =
        charset_convert(&decoder->converter, charset, bytes, 0, converted);
    if (result != CHARSET_WHOLE && (result != CHARSET_CUT || converted->size == 0)) {
        return false;
    }
    text_append_clean(&decoder->text, buffer_slice(converted));
    return true;
}

static size_t count_blanks(struct slice text)
{
    size_t count = 0;
    while (count < text.size && ((const char *)text.data)[count] == ' ') {
        count++;
    }
    return count;
}

/* Take the words off the front of `*rest` that are of one character set. */
static void decode_run(struct text_decoder *decoder, const struct word *first, struct slice *rest)
{
    struct word word = *first;
    struct slice whole = *rest;
    struct slice after = *rest;
    bool more = true;
    buffer_clear(&decoder->bytes);
    while (more) {
        if (word.encoding == 'B') {
            append_base64(&decoder->bytes, word.text);
        } else {
            append_quoted(&decoder->bytes, word.text);
        }
        after = slice_after(after, word.whole.size);
        struct slice next = slice_after(after, count_blanks(after));
        more = parse_word(next, &word);
        if (more) {
            after = next; /* Blanks between two words are none of the text's. */
            more = word.charset == first->charset;
        }
    }
    if (!convert(decoder, first->charset)) {
        buffer_append(&decoder->text, whole.data, whole.size - after.size);
    }
    *rest = after;
}

/* Take what stands before the next encoded word, or the words themselves. */
static void decode_next(struct text_decoder *decoder, struct slice *rest)
{
    struct word word;
    if (parse_word(*rest, &word)) {
        decode_run(decoder, &word, rest);
        return;
    }
    const char *next = memmem((const char *)rest->data + 1, rest->size - 1, "=?", 2);
    size_t size = next == NULL ? rest->size : (size_t)(next - (const char *)rest->data);
    buffer_append(&decoder->text, rest->data, size);
    *rest = slice_after(*rest, size);
}

struct slice text_decode_words(struct text_decoder *decoder, struct slice text)
{
    if (text.size == 0 || text.size > TEXT_SIZE_MAX ||
        memmem(text.data, text.size, "=?", 2) == NULL) {
        return text;
    }
    struct slice rest = text;
    buffer_clear(&decoder->text);
    while (rest.size > 0) {
        decode_next(decoder, &rest);
    }
    return buffer_slice(&decoder->text);
}

/* Take one byte off quoted-printable text. An encoder escapes only blanks, control characters, equals
 * signs and what is not ASCII, and writes hex digits in upper case. */
static bool take_printable(struct slice *rest, uint8_t *out)
{
    const char *bytes = rest->data;
    *out = (uint8_t)bytes[0];
    if (*out != '=') {
        *rest = slice_after(*rest, 1);
        return *out > ' ' && *out < 0x7F;
    }
    if (rest->size < 3 || bytes[1] > 'F' || bytes[2] > 'F' ||
        !hex_decode((struct slice){bytes + 1, 2}, out, 1)) {
        return false;
    }
    *rest = slice_after(*rest, 3);
    return *out <= ' ' || *out == '=' || *out >= 0x7F;
}

/* The line end of a soft line break has become one or two blanks. */
static bool skip_soft_break(struct slice *rest)
{
    size_t blanks = *(const char *)rest->data == '=' ? count_blanks(slice_after(*rest, 1)) : 0;
    *rest = slice_after(*rest, blanks > 0 ? blanks + 1 : 0);
    return blanks > 0;
}

struct slice text_decode_printable(struct text_decoder *decoder, struct slice text)
{
    uint8_t bytes[TEXT_SIZE_MAX];
    size_t size = 0;
    bool has_escape = false;
    if (text.size == 0 || text.size > TEXT_SIZE_MAX || memchr(text.data, '=', text.size) == NULL) {
        return text;
    }
    for (struct slice rest = text; rest.size > 0;) {
        if (skip_soft_break(&rest)) {
            continue;
        }
        has_escape = has_escape || *(const char *)rest.data == '=';
        if (!take_printable(&rest, &bytes[size++])) {
            return text;
        }
    }
    if (!has_escape || !slice_is_text((struct slice){bytes, size})) {
        return text;
    }
    buffer_clear(&decoder->text);
    text_append_clean(&decoder->text, (struct slice){bytes, size});
    return buffer_slice(&decoder->text);
}
