/*
 * Unpacking RTF, and one pass through its groups.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mime_rtf.h"

#include <glib.h>

#include "base/text.h"
#include "parse/charset.h"

#define RTF_SIZE_MAX ((size_t)16 << 20U)
#define HEADER_SIZE 16
#define WINDOW_SIZE 4096U
#define DEPTH_MAX 128
#define FONTS_MAX 256

/* \fromhtml1 counts only among the first ten tokens, of which the opening brace is one (MS-OXRTFEX, 2.2.3.1). */
#define HEAD_WORDS_MAX 9

/* ---- Unpacking ---- */

/* The window begins with this text (MS-OXRTFCP, 2.1.2.1). */
static const char preset[] =
    "{\\rtf1\\ansi\\mac\\deff0\\deftab720{\\fonttbl;}{\\f0\\fnil \\froman \\fswiss \\fmodern "
    "\\fscript \\fdecor MS Sans SerifSymbolArialTimes New RomanCourier{\\colortbl\\red0\\green0"
    "\\blue0\r\n\\par \\pard\\plain\\f0\\fs20\\b\\i\\u\\tab\\tx";
_Static_assert(sizeof preset - 1 == 207, "the size that the format gives");

struct window {
    char bytes[WINDOW_SIZE];
    size_t at;
};

static void put_byte(struct window *window, char byte, GString *out)
{
    window->bytes[window->at] = byte;
    window->at = (window->at + 1) % WINDOW_SIZE;
    (void)g_string_append_c(out, byte);
}

/* A byte of flags says which of the next eight items are references into the window. A reference to the place that is
 * written next ends the data. False if that end is missing. */
static bool unpack(struct slice packed, GString *out)
{
    const uint8_t *bytes = packed.data;
    struct window window = {.at = sizeof preset - 1};
    memcpy(window.bytes, preset, window.at);
    /* A bit above the flags shows when they are used up. */
    unsigned flags = 1;
    for (size_t at = 0; at + 2 <= packed.size && out->len < RTF_SIZE_MAX;) {
        if (flags == 1) {
            flags = bytes[at++] | 0x100U;
            continue;
        }
        const bool is_reference = (flags & 1U) != 0;
        flags >>= 1U;
        if (!is_reference) {
            put_byte(&window, (char)bytes[at++], out);
            continue;
        }
        const size_t from = (size_t)bytes[at] << 4U | (size_t)bytes[at + 1] >> 4U;
        const size_t size = (bytes[at + 1] & 0xFU) + 2U;
        at += 2;
        if (from == window.at) {
            return true;
        }
        for (size_t i = 0; i < size; i++) {
            put_byte(&window, window.bytes[(from + i) % WINDOW_SIZE], out);
        }
    }
    return false;
}

/* ---- Groups ---- */

enum place { PLACE_TEXT, PLACE_TAG, PLACE_FONTS, PLACE_HIDDEN };

/* A group begins with the state of the one around it. */
struct group {
    enum place place;
    bool is_rtf_only;
    long font;
    /* So many characters follow each \u, for readers that do not know it. */
    long fallback_count;
};

struct font {
    long number;
    long code_page;
};

struct reader {
    struct slice rest;
    struct group groups[DEPTH_MAX];
    size_t depth;
    long code_page;
    struct font fonts[FONTS_MAX];
    size_t font_count;
    long skip_count;
    /* Bytes that are not converted yet, because a character may have several, and their code page. */
    struct buffer pending;
    long pending_code_page;
    struct charset_converter converter;
    struct buffer html;
};

/* Windows' number for UTF-16LE. */
#define CODE_PAGE_UNICODE 1200
#define CODE_PAGE_UTF8 65001

static void flush(struct reader *reader)
{
    char name[CHARSET_NAME_SIZE];
    const bool is_wide = reader->pending_code_page == CODE_PAGE_UNICODE;
    const struct slice bytes = buffer_slice(&reader->pending);
    if (is_wide || reader->pending_code_page == CODE_PAGE_UTF8) {
        (void)g_strlcpy(name, is_wide ? "UTF-16LE" : "UTF-8", sizeof name);
    } else {
        (void)g_snprintf(name, sizeof name, "CP%ld", reader->pending_code_page);
    }
    if (bytes.size > 0 && charset_convert(&reader->converter, name, bytes, is_wide ? 2 : 1,
                                          &reader->html) == CHARSET_UNKNOWN) {
        (void)charset_convert(&reader->converter, "CP1252", bytes, 1, &reader->html);
    }
    buffer_clear(&reader->pending);
}

/* Tags have the document's code page, and text has that of its font. */
static long find_code_page(const struct reader *reader)
{
    const struct group *group = &reader->groups[reader->depth];
    for (size_t i = 0; group->place == PLACE_TEXT && i < reader->font_count; i++) {
        if (reader->fonts[i].number == group->font) {
            return reader->fonts[i].code_page;
        }
    }
    return reader->code_page;
}

static void put(struct reader *reader, struct slice bytes, long code_page)
{
    const struct group *group = &reader->groups[reader->depth];
    if (group->place != PLACE_TAG && (group->place != PLACE_TEXT || group->is_rtf_only)) {
        return;
    }
    if (code_page != reader->pending_code_page) {
        flush(reader);
        reader->pending_code_page = code_page;
    }
    buffer_append(&reader->pending, bytes.data, bytes.size);
}

/* A zero byte would end the HTML early. */
static void put_character(struct reader *reader, char byte)
{
    if (reader->skip_count > 0) {
        reader->skip_count--;
    } else if (byte != '\0') {
        put(reader, (struct slice){&byte, 1}, find_code_page(reader));
    }
}

static void add_font(struct reader *reader, long charset)
{
    static const long code_pages[][2] = {
        {128, 932},  {129, 949},  {134, 936},  {136, 950},  {161, 1253}, {162, 1254}, {163, 1258},
        {177, 1255}, {178, 1256}, {186, 1257}, {204, 1251}, {222, 874},  {238, 1250}, {0, 1252}};
    for (size_t i = 0; i < G_N_ELEMENTS(code_pages) && reader->font_count < FONTS_MAX; i++) {
        if (code_pages[i][0] == charset) {
            reader->fonts[reader->font_count++] =
                (struct font){reader->groups[reader->depth].font, code_pages[i][1]};
        }
    }
}

static void put_named(struct reader *reader, struct slice word)
{
    static const char *const texts[][2] = {
        {"par", "\r\n"}, {"line", "\r\n"},   {"tab", "\t"},      {"lquote", "‘"}, {"rquote", "’"},
        {"bullet", "•"}, {"ldblquote", "“"}, {"rdblquote", "”"}, {"endash", "–"}, {"emdash", "—"}};
    for (size_t i = 0; i < G_N_ELEMENTS(texts); i++) {
        if (slice_is(word, texts[i][0])) {
            put(reader, slice_of(texts[i][1]), CODE_PAGE_UTF8);
        }
    }
}

/* `number` is 1 if the word has none. */
static void apply_word(struct reader *reader, struct slice word, long number)
{
    struct group *group = &reader->groups[reader->depth];
    if (slice_is(word, "htmltag")) {
        group->place = PLACE_TAG;
    } else if (slice_is(word, "fonttbl")) {
        group->place = PLACE_FONTS;
    } else if (slice_is(word, "colortbl") || slice_is(word, "stylesheet") ||
               slice_is(word, "pntext") || slice_is(word, "pict")) {
        group->place = PLACE_HIDDEN;
    } else if (slice_is(word, "htmlrtf")) {
        group->is_rtf_only = number != 0;
    } else if (slice_is(word, "ansicpg")) {
        reader->code_page = number;
    } else if (slice_is(word, "f") || slice_is(word, "deff")) {
        group->font = number;
    } else if (slice_is(word, "fcharset")) {
        add_font(reader, number);
    } else if (slice_is(word, "uc")) {
        group->fallback_count = number;
    } else if (slice_is(word, "u")) {
        const uint8_t unit[] = {(uint8_t)number, (uint8_t)((unsigned long)number >> 8U)};
        put(reader, (struct slice){unit, (uint16_t)number != 0 ? 2 : 0}, CODE_PAGE_UNICODE);
        reader->skip_count = group->fallback_count;
    } else {
        put_named(reader, word);
    }
}

/* The reader is after the backslash. Its text ends with a zero byte. */
static void read_control(struct reader *reader)
{
    const char *first = reader->rest.data;
    const char *end = first + strspn(first, "abcdefghijklmnopqrstuvwxyz");
    if (end > first) {
        char *after = NULL;
        const bool has_number = g_ascii_isdigit(end[*end == '-']);
        const long number = has_number ? strtol(end, &after, 10) : 1;
        apply_word(reader, slice_between(first, end), number);
        end = has_number ? after : end;
        end += *end == ' ';
    } else if (*first == '\'' && g_ascii_isxdigit(first[1]) && g_ascii_isxdigit(first[2])) {
        put_character(reader,
                      (char)(g_ascii_xdigit_value(first[1]) * 16 + g_ascii_xdigit_value(first[2])));
        end += strlen("'00");
    } else {
        /* A star begins a group that only the readers who know its next word may read. */
        if (*first == '*') {
            reader->groups[reader->depth].place = PLACE_HIDDEN;
        } else if (byte_is_among(*first, "{}\\~")) {
            put_character(reader, (char)(*first == '~' ? ' ' : *first));
        }
        end++;
    }
    reader->rest = slice_after(reader->rest, (size_t)(end - first));
}

/* False if the groups are nested too deeply, or the outermost is not closed. */
static bool read_groups(struct reader *reader)
{
    while (reader->rest.size > 0 && reader->depth + 1 < DEPTH_MAX) {
        const char byte = *(const char *)reader->rest.data;
        reader->rest = slice_after(reader->rest, 1);
        if (byte == '{') {
            reader->groups[reader->depth + 1] = reader->groups[reader->depth];
            reader->depth++;
        } else if (byte == '}' && reader->depth <= 1) {
            return true;
        } else if (byte == '}') {
            reader->depth--;
            reader->skip_count = 0;
        } else if (byte == '\\') {
            read_control(reader);
        } else if (byte != '\r' && byte != '\n') {
            put_character(reader, byte);
        }
    }
    return false;
}

/* Outlook shows any other RTF as it is, with links that only the plain body repeats. */
static bool is_from_html(struct slice rtf)
{
    bool found = false;
    if (!slice_skip(&rtf, "{\\")) {
        return false;
    }
    struct slice head = slice_before_any(rtf, "{}");
    for (size_t i = 0; i < HEAD_WORDS_MAX && !found; i++) {
        found = slice_is(slice_before_any(slice_take_until(&head, "\\"), " \r\n"), "fromhtml1");
    }
    return found;
}

static char *read_html(const GString *rtf)
{
    struct reader reader = {
        .rest = {rtf->str, rtf->len}, .groups = {{.fallback_count = 1}}, .code_page = 1252};
    char *html = NULL;
    if (is_from_html(reader.rest) && read_groups(&reader)) {
        flush(&reader);
        html = g_strndup(reader.html.size > 0 ? reader.html.data : "", reader.html.size);
    }
    charset_converter_release(&reader.converter);
    buffer_release(&reader.pending);
    buffer_release(&reader.html);
    return html;
}

/* The header has two sizes, the kind of compression, and a checksum. */
char *mime_rtf_html(struct slice compressed)
{
    const struct slice kind = slice_after(compressed, 8);
    const struct slice content = slice_after(compressed, HEADER_SIZE);
    GString *rtf = g_string_new("");
    bool is_whole = false;
    if (slice_begins(kind, "LZFu")) {
        is_whole = unpack(content, rtf);
    } else if (slice_begins(kind, "MELA") && content.size < RTF_SIZE_MAX) {
        (void)g_string_append_len(rtf, content.data, (gssize)content.size);
        is_whole = true;
    }
    char *html = is_whole ? read_html(rtf) : NULL;
    (void)g_string_free(rtf, TRUE);
    return html;
}
