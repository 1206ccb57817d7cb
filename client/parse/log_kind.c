/*
 * Telling kinds of files apart.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "log_kind.h"

#include <string.h>

#include "access_line.h"
#include "mail_logs_line.h"
#include "text_scan.h"

#define UTF16_SAMPLE_SIZE 16
#define TAR_HEADER_SIZE 512
#define TAR_MARK_AT 257
#define FOOTER_LINES 2 /* "End Logfile" and "Logfile rolled over" stand in any log. */
#define LINES_MAX 200  /* Looked at: a log may begin with lines of something else. */

static const struct {
    const char *begins;
    size_t size;
    enum log_kind kind;
} marks[] = {
    {"\x1f\x8b", 2, LOG_KIND_COMPRESSED},    {"BZh", 3, LOG_KIND_COMPRESSED},
    {"\xfd\x37zXZ", 5, LOG_KIND_COMPRESSED}, {"\x28\xb5\x2f\xfd", 4, LOG_KIND_COMPRESSED},
    {"PK\x03\x04", 4, LOG_KIND_ARCHIVE},     {"\xff\xfe", 2, LOG_KIND_UTF16_LE},
    {"\xfe\xff", 2, LOG_KIND_UTF16_BE},
};

static enum log_kind kind_of_line(struct slice line, size_t *asides)
{
    struct mail_frame frame;
    struct access_line access;
    struct mail_event event = {.kind = MAIL_UNKNOWN};
    (void)scan_literal(&line, "\xEF\xBB\xBF");
    if (mail_frame_parse(line, &frame)) {
        event = mail_event_parse(frame.text);
    }
    *asides += event.kind == MAIL_ASIDE;
    if (event.by_scanner) {
        return LOG_KIND_SCANNER;
    }
    if (event.kind >= MAIL_ICID_NEW) { /* All logs of an appliance have the same header lines. */
        return LOG_KIND_MAIL;
    }
    if (scan_contains(line, "CEF:0|") || scan_contains(line, "CEF:1|")) {
        return LOG_KIND_CEF;
    }
    if (scan_begins(line, "#Fields: ") || access_line_parse(line, &access)) {
        return LOG_KIND_ACCESS;
    }
    return LOG_KIND_UNKNOWN;
}

/* UTF-16 without its mark: a log begins in ASCII, so every other byte is zero. */
static bool has_zeros_at(struct slice head, size_t parity)
{
    const char *bytes = head.data;
    bool fits = head.size >= UTF16_SAMPLE_SIZE;
    for (size_t i = 0; fits && i < UTF16_SAMPLE_SIZE; i++) {
        fits = (bytes[i] == '\0') == (i % 2 == parity);
    }
    return fits;
}

/* A mail log may hold lines of the scanners, so those decide only if there are no others. */
static enum log_kind kind_of_text(struct slice head)
{
    enum log_kind kind = LOG_KIND_UNKNOWN;
    size_t asides = 0;
    if (head.size > 0 && !scan_contains(head, "\n") &&
        memchr(head.data, '\r', head.size - 1) != NULL) {
        return LOG_KIND_CR;
    }
    for (size_t i = 0; i < LINES_MAX && head.size > 0; i++) {
        struct slice line = head;
        if (!scan_until(&head, "\n", &line)) {
            head.size = 0;
        }
        enum log_kind found = kind_of_line(line, &asides);
        if (found == LOG_KIND_SCANNER) {
            kind = found;
        } else if (found != LOG_KIND_UNKNOWN) {
            return found;
        }
    }
    if (kind == LOG_KIND_UNKNOWN && asides > FOOTER_LINES) {
        return LOG_KIND_MAIL; /* Of a quiet night: status lines only. */
    }
    bool has_nul = head.size > 0 && memchr(head.data, '\0', head.size) != NULL;
    return kind == LOG_KIND_UNKNOWN && has_nul ? LOG_KIND_BINARY : kind;
}

/* Most of a tar file is the text of its members, so it would pass for a log. POSIX has the first
 * mark, GNU the second. */
static bool is_tar(struct slice head)
{
    const char *bytes = head.data;
    return head.size >= TAR_HEADER_SIZE &&
           (memcmp(bytes + TAR_MARK_AT, "ustar", sizeof "ustar") == 0 ||
            memcmp(bytes + TAR_MARK_AT, "ustar  ", sizeof "ustar  ") == 0);
}

enum log_kind log_kind_of(struct slice head)
{
    if (is_tar(head)) {
        return LOG_KIND_ARCHIVE;
    }
    for (size_t i = 0; i < sizeof(marks) / sizeof(marks[0]); i++) {
        if (head.size >= marks[i].size && memcmp(head.data, marks[i].begins, marks[i].size) == 0) {
            return marks[i].kind;
        }
    }
    if (has_zeros_at(head, 1)) {
        return LOG_KIND_UTF16_LE;
    }
    return has_zeros_at(head, 0) ? LOG_KIND_UTF16_BE : kind_of_text(head);
}

const char *log_kind_name(enum log_kind kind)
{
    switch (kind) {
    case LOG_KIND_UNKNOWN: return "text of an unknown kind";
    case LOG_KIND_MAIL: return "a mail log";
    case LOG_KIND_CEF: return "a consolidated event log (CEF)";
    case LOG_KIND_ACCESS: return "an access log of a web proxy";
    case LOG_KIND_SCANNER: return "an AMP or anti-virus log";
    case LOG_KIND_COMPRESSED: return "compressed";
    case LOG_KIND_ARCHIVE: return "a zip or tar archive";
    case LOG_KIND_BINARY: return "no text";
    case LOG_KIND_CR: return "text with carriage returns for line ends";
    case LOG_KIND_UTF16_LE:
    case LOG_KIND_UTF16_BE: return "text in UTF-16";
    }
    return "unknown";
}

static bool append_character(struct buffer *out, uint32_t letter)
{
    char bytes[4];
    size_t size = letter < 0x80 ? 1 : letter < 0x800 ? 2 : letter < 0x10000 ? 3 : 4;
    for (size_t i = size; i > 1; i--) {
        bytes[i - 1] = (char)(0x80U | (letter & 0x3FU));
        letter >>= 6U;
    }
    bytes[0] = (char)(size == 1 ? letter : ((0xF00U >> size) & 0xFFU) | letter);
    return buffer_append(out, bytes, size);
}

static bool take_unit(struct utf16_reader *reader, uint32_t unit, struct buffer *out)
{
    uint32_t high = reader->high;
    bool is_low = unit >= 0xDC00 && unit <= 0xDFFF;
    reader->high = 0;
    if (high != 0 && is_low) {
        return append_character(out, 0x10000 + ((high - 0xD800) << 10U) + (unit - 0xDC00));
    }
    if (high != 0 && !append_character(out, 0xFFFD)) {
        return false;
    }
    if (unit >= 0xD800 && unit <= 0xDBFF) {
        reader->high = unit;
        return true;
    }
    return unit == 0xFEFF || append_character(out, is_low ? 0xFFFD : unit);
}

bool utf16_read(struct utf16_reader *reader, struct slice chunk, struct buffer *out)
{
    const unsigned char *bytes = chunk.data;
    bool done = true;
    for (size_t i = 0; done && i < chunk.size; i++) {
        if (!reader->is_odd) {
            reader->byte = bytes[i];
            reader->is_odd = true;
            continue;
        }
        reader->is_odd = false;
        uint32_t first = reader->byte;
        uint32_t unit = reader->is_big ? first << 8U | bytes[i] : (uint32_t)bytes[i] << 8U | first;
        done = take_unit(reader, unit, out);
    }
    return done;
}
