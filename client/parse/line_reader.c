/*
 * The line reader. Whole lines within a chunk are handed out in place; only a line that spans
 * chunks is copied.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "line_reader.h"

#include <string.h>

#include "base/utf8.h"
#include "line_kind.h"
#include "siem_csv.h"
#include "text_scan.h"

#define BLOCK_SIZE 16
#define REPLACEMENT "\xEF\xBF\xBD"     /* U+FFFD */
#define BYTE_ORDER_MARK "\xEF\xBB\xBF" /* Put in front by editors; no part of the first line. */

void line_reader_init(struct line_reader *reader, uint64_t position, line_fn on_line, void *context)
{
    *reader = (struct line_reader){
        .on_line = on_line,
        .context = context,
        .position = position,
        .line_start = position,
    };
}

void line_reader_release(struct line_reader *reader)
{
    buffer_release(&reader->partial);
    buffer_release(&reader->clean);
    buffer_release(&reader->recoded);
    buffer_release(&reader->unwrapped);
    html_escapes_release(&reader->escapes);
    charset_converter_release(&reader->converter);
}

static bool is_control(unsigned char byte)
{
    return byte < ' ' || byte == 0x7f;
}

bool text_is_clean(struct slice text)
{
    const unsigned char *bytes = text.data;
    for (size_t i = 0; i < text.size; i++) {
        if (is_control(bytes[i])) {
            return false;
        }
    }
    return slice_is_text(text);
}

void text_append_clean(struct buffer *out, struct slice text)
{
    const char *bytes = text.data;
    size_t i = 0;
    while (i < text.size) {
        struct slice rest = {.data = bytes + i, .size = text.size - i};
        size_t size = utf8_character_size(rest);
        bool sound = size > 0 && !is_control((unsigned char)bytes[i]);
        if (bytes[i] == '\t' || (size == 2 && memcmp(rest.data, NO_BREAK, 2) == 0)) {
            buffer_append(out, " ", 1);
        } else if (sound) {
            buffer_append(out, rest.data, size);
        } else {
            buffer_append(out, REPLACEMENT, sizeof(REPLACEMENT) - 1);
        }
        i += size > 0 ? size : 1;
    }
}

/* Whether a line of some length is printable ASCII, as nearly every one is. Compilers make a few vector instructions of a
 * block. The last block overlaps the one before it. */
static bool is_plain(struct slice text)
{
    unsigned char highest[BLOCK_SIZE] = {0};
    unsigned char block[BLOCK_SIZE];
    if (text.size < BLOCK_SIZE) {
        return false;
    }
    const size_t last = text.size - BLOCK_SIZE;
    for (size_t at = 0; at < text.size; at += BLOCK_SIZE) {
        memcpy(block, (const char *)text.data + (at < last ? at : last), BLOCK_SIZE);
#pragma GCC unroll 1
        for (size_t i = 0; i < BLOCK_SIZE; i++) {
            const unsigned char rank = (unsigned char)(block[i] - ' ');
            highest[i] = rank > highest[i] ? rank : highest[i];
        }
    }
    unsigned char rank = 0;
#pragma GCC unroll 1
    for (size_t i = 0; i < BLOCK_SIZE; i++) {
        rank = highest[i] > rank ? highest[i] : rank;
    }
    return rank <= '~' - ' ';
}

static bool has_utf8(struct slice text)
{
    for (size_t i = 0; i < text.size; i++) {
        if (utf8_character_size((struct slice){(const char *)text.data + i, text.size - i}) > 1) {
            return true;
        }
    }
    return false;
}

/* Replace a line in the code page by the same in UTF-8; any other line stays. */
static void recode(struct line_reader *reader, struct slice *text)
{
    if (reader->charset == NULL || slice_is_text(*text) ||
        memchr(text->data, 0, text->size) != NULL ||
        (reader->charset_is_guess && has_utf8(*text))) {
        return;
    }
    buffer_clear(&reader->recoded);
    if (charset_convert(&reader->converter, reader->charset, *text, 0, &reader->recoded) ==
        CHARSET_WHOLE) {
        *text = slice_cut(buffer_slice(&reader->recoded), LINE_SIZE_MAX);
        reader->lines_recoded++;
    }
}

static struct status hand_out_plain(struct line_reader *reader, struct slice text, uint64_t start,
                                    uint64_t end)
{
    if (html_escapes_may_apply(&reader->escapes, text)) {
        html_escapes_undo(&reader->escapes, &text);
    }
    return reader->on_line(reader->context, text, start, end);
}

static struct status hand_out_repaired(struct line_reader *reader, struct slice text,
                                       uint64_t start, uint64_t end)
{
    recode(reader, &text);
    html_escapes_undo(&reader->escapes, &text);
    bool is_clean = text_is_clean(text);
    bool is_pasted = text.size > 0 && memmem(text.data, text.size, NO_BREAK, 2) != NULL;
    if (is_clean && !is_pasted) {
        return reader->on_line(reader->context, text, start, end);
    }
    reader->lines_repaired += !is_clean;
    buffer_clear(&reader->clean);
    text_append_clean(&reader->clean, text);
    return reader->on_line(reader->context, slice_cut(buffer_slice(&reader->clean), LINE_SIZE_MAX),
                           start, end);
}

static size_t written_end_size(struct slice text)
{
    const char *end = (const char *)text.data + text.size;
    if (text.size >= 4 && end[-4] == '#' && end[-3] == '0' && end[-2] == '1' &&
        (end[-1] == '2' || end[-1] == '5')) {
        return 4;
    }
    return text.size >= 3 && end[-2] == '\\' && end[-3] != '\\' &&
                   (end[-1] == 'n' || end[-1] == 'r')
               ? 2
               : 0;
}

struct slice text_without_written_end(struct slice text, bool is_expected)
{
    struct slice bare = text;
    for (size_t size = written_end_size(bare); size > 0; size = written_end_size(bare)) {
        bare.size -= size;
    }
    const bool follows_blank =
        bare.size < text.size && bare.size > 0 && ((const char *)bare.data)[bare.size - 1] == ' ';
    return follows_blank && !is_expected ? text : bare;
}

/* Most log lines begin with a time, a priority or "CEF:". */
static bool may_begin_table(struct slice text)
{
    const char *bytes = text.data;
    return text.size > 3 && bytes[3] != ' ' && bytes[3] != ':' && bytes[0] != '{' &&
           (bytes[0] > '<' || bytes[0] == '"') && !slice_has(text, "Info: ");
}

/* A table lasts from its header to the first line with fewer columns. */
static bool is_in_table(struct line_reader *reader, struct slice text)
{
    if (reader->delimiter != 0 && text.size > 0 &&
        csv_count_delimiters(text, reader->delimiter) < reader->delimiter_count) {
        reader->delimiter = 0;
    }
    if (reader->delimiter == 0 && may_begin_table(text) && siem_csv_is_header(text) &&
        line_kind_of(text).kind == LOG_KIND_UNKNOWN) {
        reader->delimiter = siem_csv_delimiter(text);
        reader->delimiter_count = csv_count_delimiters(text, reader->delimiter);
    }
    return reader->delimiter != 0 && text.size > 0;
}

static struct status hand_out(struct line_reader *reader, struct slice text, uint64_t end)
{
    const char *bytes = text.data;
    uint64_t start = reader->line_start;
    reader->line_start = end;
    reader->lines++;
    if (text.size > 0 && bytes[text.size - 1] == '\r') {
        text.size--;
    }
    if (text.size >= 3 && memcmp(text.data, BYTE_ORDER_MARK, 3) == 0) {
        text = (struct slice){.data = bytes + 3, .size = text.size - 3};
    }
    if (text.size > LINE_SIZE_MAX) {
        reader->overlong = true;
        text.size = LINE_SIZE_MAX;
    }
    if (reader->overlong) {
        reader->lines_cut++;
        reader->overlong = false;
    }
    const size_t whole_size = text.size;
    text = text_without_written_end(text, reader->had_written_end);
    reader->had_written_end = text.size < whole_size;
    if (is_in_table(reader, text)) {
        text = slice_of(LINE_OF_TABLE);
    }
    if (is_plain(text) && !slice_begins(text, "{")) {
        return hand_out_plain(reader, text, start, end);
    }
    buffer_clear(&reader->unwrapped);
    if (reader->unwrap == NULL || !reader->unwrap(text, &reader->unwrapped)) {
        return hand_out_repaired(reader, text, start, end);
    }
    struct status status = OK;
    struct slice rest = buffer_slice(&reader->unwrapped);
    while (!failed(status) && scan_line(&rest, &text)) {
        status = hand_out_repaired(reader, slice_cut(text, LINE_SIZE_MAX), start, end);
    }
    return status;
}

/* Keep what may still become a line; one byte beyond the limit, so that a CR can be told apart. */
static void keep(struct line_reader *reader, const char *bytes, size_t size)
{
    size_t room = LINE_SIZE_MAX + 1 - reader->partial.size;
    if (size > room) {
        reader->overlong = true;
        size = room;
    }
    buffer_append(&reader->partial, bytes, size);
}

static struct status end_line(struct line_reader *reader, const char *bytes, size_t size)
{
    if (reader->partial.size == 0 && !reader->overlong) {
        return hand_out(reader, (struct slice){.data = bytes, .size = size}, reader->position);
    }
    keep(reader, bytes, size);
    struct status status = hand_out(reader, buffer_slice(&reader->partial), reader->position);
    buffer_clear(&reader->partial);
    return status;
}

struct status line_reader_read(struct line_reader *reader, struct slice chunk)
{
    const char *bytes = chunk.data;
    size_t from = 0;
    while (from < chunk.size) {
        const char *found = memchr(bytes + from, '\n', chunk.size - from);
        if (found == NULL) {
            reader->position += chunk.size - from;
            keep(reader, bytes + from, chunk.size - from);
            return OK;
        }
        size_t size = (size_t)(found - (bytes + from));
        reader->position += size + 1;
        struct status status = end_line(reader, bytes + from, size);
        if (failed(status)) {
            return status;
        }
        from += size + 1;
    }
    return OK;
}

struct status line_reader_finish(struct line_reader *reader)
{
    return reader->position == reader->line_start ? OK : end_line(reader, "", 0);
}
