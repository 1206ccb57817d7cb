/*
 * Telling kinds of files apart.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "log_kind.h"

#include <string.h>

#include "line_kind.h"
#include "line_reader.h"
#include "siem_csv.h"
#include "siem_json.h"
#include "siem_line.h"
#include "siem_text.h"
#include "syslog.h"
#include "text_scan.h"

#define UTF16_SAMPLE_SIZE 16
#define TAR_HEADER_SIZE 512
#define TAR_MARK_AT 257
#define FOOTER_LINES 2 /* "End Logfile" and "Logfile rolled over" stand in any log. */
#define LINES_MAX 200  /* Looked at: a log may begin with lines of something else. */
#define QUOTES_MAX 3   /* A text that is about logs quotes so many lines, and a tenth at most. */
#define TABLE_ROWS_MIN 2
#define EARLY_LINES_MIN 2 /* UDP may have swapped one pair. */
#define EARLY_SHARE 4     /* One landmark in so many. */
#define STEPS_BACK_MIN 4  /* For each step forward in time, as at New Year. */

#define KIND_ROW(kind, format, name, text) [kind] = {text, LOG_CLASS_LOG, NULL},
static const struct {
    const char *name;
    enum log_kind_class class;
    const char *mark; /* Its first bytes, or NULL. */
} kinds[LOG_KIND_COUNT] = {
    [LOG_KIND_UNKNOWN] = {"text of an unknown kind", LOG_CLASS_OTHER, NULL},
    [LOG_KIND_GZIP] = {"compressed by gzip", LOG_CLASS_ENCODED, "\x1f\x8b"},
    [LOG_KIND_BZIP2] = {"compressed by bzip2", LOG_CLASS_ENCODED, "BZh"},
    [LOG_KIND_XZ] = {"compressed by xz", LOG_CLASS_ENCODED, "\xfd\x37zXZ"},
    [LOG_KIND_ZSTD] = {"compressed by zstd", LOG_CLASS_ENCODED, "\x28\xb5\x2f\xfd"},
    [LOG_KIND_UTF16_LE] = {"text in UTF-16", LOG_CLASS_ENCODED, "\xff\xfe"},
    [LOG_KIND_UTF16_BE] = {"text in UTF-16", LOG_CLASS_ENCODED, "\xfe\xff"},
    [LOG_KIND_ZIP] = {"a zip archive", LOG_CLASS_ARCHIVE, "PK\x03\x04"},
    [LOG_KIND_TAR] = {"a tar archive", LOG_CLASS_ARCHIVE, NULL},
    [LOG_KIND_JSON] = {"an export in JSON", LOG_CLASS_EXPORT, NULL},
    [LOG_KIND_CSV] = {"an export in CSV", LOG_CLASS_EXPORT, NULL},
    [LOG_KIND_TEXT] = {"an export of Loki or Grafana", LOG_CLASS_EXPORT, NULL},
    [LOG_KIND_RAW] = {"a mail log with the newest line first", LOG_CLASS_EXPORT, NULL},
    [LOG_KIND_WRAPPED] = {"a log whose lines are wrapped in quotes, XML or unknown columns",
                          LOG_CLASS_OTHER, NULL},
    [LOG_KIND_JOURNAL] = {"a journal with one field on each line (use journalctl -o json --all)",
                          LOG_CLASS_OTHER, NULL},
    [LOG_KIND_BINARY] = {"no text", LOG_CLASS_OTHER, NULL},
    [LOG_KIND_CR] = {"text with carriage returns for line ends", LOG_CLASS_OTHER, NULL},
    LOG_FORMAT_TABLE(KIND_ROW)};

const char *log_kind_name(enum log_kind kind)
{
    return kinds[kind].name;
}

const char *log_kind_mark(enum log_kind kind)
{
    return kinds[kind].mark;
}

enum log_kind_class log_kind_class(enum log_kind kind)
{
    return kinds[kind].class;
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

/* Whether a header has several columns, and each whole line below it has as many. */
static bool is_table(struct slice head)
{
    struct slice header;
    struct slice line;
    if (!scan_line(&head, &header) || !siem_csv_may_be_header(header)) {
        return false;
    }
    for (const char *delimiter = ",;\t"; *delimiter != '\0'; delimiter++) {
        const size_t count = csv_count_delimiters(header, *delimiter);
        struct slice rest = head;
        size_t rows = 0;
        bool fits = count > 0;
        for (; fits && scan_until(&rest, "\n", &line); rows++) {
            fits = csv_count_delimiters(line, *delimiter) == count;
        }
        if (fits && rows >= TABLE_ROWS_MIN) {
            return true;
        }
    }
    return false;
}

/* Of what follows "Start MID 5 ICID 7". That line has no text of a stranger, and at most a remark in parentheses. */
static bool is_column(struct slice rest)
{
    struct slice remark;
    if (slice_skip(&rest, " (") && !scan_until(&rest, ")", &remark)) {
        return false;
    }
    rest = scan_trim(rest);
    return rest.size > 0 && !slice_is(rest, "\t") && !slice_is(rest, "\r");
}

/* Whether what follows `front` may be a stranger's text within another line. */
static bool is_within_line(struct slice front)
{
    return slice_has(front, "MID") || line_kind_of(front).kind != LOG_KIND_UNKNOWN ||
           slice_has(front, "://");
}

static bool has_columns_behind(struct slice head)
{
    struct slice line;
    struct slice front;
    uint64_t number = 0;
    for (size_t i = 0; i < LINES_MAX && scan_line(&head, &line); i++) {
        line = text_without_written_end(line, true);
        if (scan_until(&line, "Info: ", &front) && slice_skip(&line, "Start MID ") &&
            scan_number(&line, UINT64_MAX, &number) && slice_skip(&line, " ICID ") &&
            scan_number(&line, UINT64_MAX, &number) && !is_within_line(front)) {
            return is_column(line);
        }
    }
    return false;
}

/* Whether the brackets around a sender are left from JSON, or were escaped twice for HTML. */
static bool has_unknown_escapes(struct slice head)
{
    struct slice line;
    for (size_t i = 0; i < LINES_MAX && scan_line(&head, &line); i++) {
        const char *at = slice_has(line, " From: ") ? memrchr(line.data, '@', line.size) : NULL;
        if (at != NULL && line_kind_of(line).event.kind == MAIL_FROM) {
            const struct slice domain = {at, line.size - (size_t)(at - (const char *)line.data)};
            return !slice_has(domain, ">") &&
                   (slice_has_caseless(domain, "\\u003e") || slice_has(domain, "&amp;gt;"));
        }
    }
    return false;
}

/* CEF has no tabs of its own, but a subject may. So it is a column only if each line has one. */
static bool has_tabs_behind_cef(struct slice head)
{
    struct slice line;
    struct slice front;
    size_t count = 0;
    for (size_t i = 0; i < LINES_MAX && scan_until(&head, "\n", &line); i++) {
        if (!scan_until(&line, "CEF:0|", &front) || is_within_line(front)) {
            continue;
        }
        if (!scan_until(&line, "\t", &front) || line.size == 0 || slice_is(line, "\r")) {
            return false;
        }
        count++;
    }
    return count >= TABLE_ROWS_MIN;
}

/* A mail log may hold lines of the scanners, and any log a stray line, so those decide only if there are no
 * others. */
static enum log_kind kind_of_lines(struct slice head)
{
    enum log_kind kind = LOG_KIND_UNKNOWN;
    struct slice line;
    size_t asides = 0;
    for (size_t i = 0; i < LINES_MAX && scan_line(&head, &line); i++) {
        (void)slice_skip(&line, "\xEF\xBB\xBF");
        if (slice_begins(scan_trim(line), "MESSAGE=")) {
            return LOG_KIND_JOURNAL;
        }
        const struct line_kind what = line_kind_of(line);
        asides += what.event.kind == MAIL_ASIDE;
        if (what.kind == LOG_KIND_SCANNER || what.kind == LOG_KIND_WRAPPED) {
            kind = kind == LOG_KIND_SCANNER ? kind : what.kind;
        } else if (what.kind != LOG_KIND_UNKNOWN) {
            return what.kind;
        }
    }
    if (kind == LOG_KIND_UNKNOWN && asides > FOOTER_LINES) {
        return LOG_KIND_MAIL; /* Of a quiet night: status lines only. */
    }
    return kind;
}

/* A line with a fixed place in its message or connection. */
struct landmark {
    uint64_t number; /* The MID or ICID; 0: the line is no landmark. */
    bool is_of_message;
    bool is_first;
};

static struct landmark landmark_of(const struct mail_event *event)
{
    const enum mail_event_kind kind = event->kind;
    if (kind == MAIL_START || kind == MAIL_FROM || kind == MAIL_FINISHED) {
        return (struct landmark){event->mid, true, kind == MAIL_START};
    }
    if (kind == MAIL_ICID_NEW || kind == MAIL_ICID_GROUP || kind == MAIL_ICID_CLOSE) {
        return (struct landmark){event->icid, false, kind == MAIL_ICID_NEW};
    }
    return (struct landmark){0};
}

/* How many lines of a message or connection stand before `first`; 0 if its number is used again. */
static size_t count_early(const struct landmark *before, size_t count, struct landmark first)
{
    size_t early = 0;
    for (size_t i = 0; i < count; i++) {
        if (before[i].number != first.number || before[i].is_of_message != first.is_of_message) {
            continue;
        }
        if (before[i].is_first) {
            return 0;
        }
        early++;
    }
    return early;
}

/* Times alone do not tell: a clock may be set back, and a busy gateway logs all these lines in one second. */
static bool is_reversed(struct slice head)
{
    struct landmark marks[LINES_MAX];
    struct mail_frame last = {0};
    struct slice line;
    size_t count = 0;
    size_t early = 0;
    size_t forward = 0;
    size_t back = 0;
    (void)slice_skip(&head, "\xEF\xBB\xBF");
    for (size_t i = 0; i < LINES_MAX && scan_line(&head, &line); i++) {
        const struct line_kind what = line_kind_of(text_without_written_end(line, false));
        const struct landmark mark = landmark_of(&what.event);
        if (mark.number == 0) {
            continue;
        }
        if (count > 0 && slice_equal(what.frame.host, last.host)) {
            forward += what.frame.time.ms > last.time.ms;
            back += what.frame.time.ms < last.time.ms;
        }
        early += mark.is_first ? count_early(marks, count, mark) : 0;
        marks[count++] = mark;
        last = what.frame;
    }
    /* Within one second, a few lines out of place show nothing. */
    return early >= EARLY_LINES_MIN && back >= forward * STEPS_BACK_MIN &&
           (back > 0 || early * EARLY_SHARE >= count);
}

static enum log_kind kind_of_text(struct slice head)
{
    if (siem_json_begins(head)) {
        return LOG_KIND_JSON;
    }
    if (head.size > 0 && !slice_has(head, "\n") && memchr(head.data, '\r', head.size - 1) != NULL) {
        return LOG_KIND_CR;
    }
    if (slice_begins(head, "__CURSOR=")) {
        return LOG_KIND_JOURNAL;
    }
    if (siem_text_begins(head)) {
        return LOG_KIND_TEXT;
    }
    if (siem_csv_find_header(head, &(struct siem_csv){0})) {
        return LOG_KIND_CSV;
    }
    const enum log_kind kind = kind_of_lines(head);
    if (kind == LOG_KIND_UNKNOWN && head.size > 0 && memchr(head.data, '\0', head.size) != NULL) {
        return LOG_KIND_BINARY;
    }
    const bool has_columns = (kind != LOG_KIND_UNKNOWN && is_table(head)) ||
                             has_columns_behind(head) || has_tabs_behind_cef(head);
    if (has_columns || has_unknown_escapes(head)) {
        return LOG_KIND_WRAPPED;
    }
    return kind == LOG_KIND_MAIL && is_reversed(head) ? LOG_KIND_RAW : kind;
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

enum log_kind log_kind_of_marks(struct slice head)
{
    if (is_tar(head)) {
        return LOG_KIND_TAR;
    }
    if (slice_begins(head, "\x50\x2a\x4d\x18")) { /* pzstd begins with a skippable frame. */
        return LOG_KIND_ZSTD;
    }
    for (unsigned kind = 0; kind < LOG_KIND_COUNT; kind++) {
        if (kinds[kind].mark != NULL && slice_begins(head, kinds[kind].mark)) {
            return (enum log_kind)kind;
        }
    }
    if (has_zeros_at(head, 1)) {
        return LOG_KIND_UTF16_LE;
    }
    return has_zeros_at(head, 0) ? LOG_KIND_UTF16_BE : LOG_KIND_UNKNOWN;
}

enum log_kind log_kind_of(struct slice head)
{
    const enum log_kind kind = log_kind_of_marks(head);
    return kind != LOG_KIND_UNKNOWN ? kind : kind_of_text(head);
}

bool log_kind_is_foreign(struct slice head)
{
    const enum log_kind kind = log_kind_of(head);
    struct slice line;
    size_t count = 0;
    size_t quotes = 0;
    if ((kind != LOG_KIND_UNKNOWN && kind != LOG_KIND_WRAPPED) || head.size == 0) {
        return kind == LOG_KIND_BINARY;
    }
    for (; count < LINES_MAX && scan_line(&head, &line); count++) {
        const enum siem_grade grade = siem_grade_of(line);
        struct slice rest = line;
        struct mail_time time;
        /* Among the lines of other programs in syslog, an appliance's may come much later. */
        if (mail_time_scan(&rest, &time) || syslog_line_host(line).size > 0 ||
            grade > SIEM_GRADE_WRAPPED) {
            return false;
        }
        quotes += grade == SIEM_GRADE_WRAPPED;
    }
    return quotes <= QUOTES_MAX && quotes * 10 <= count;
}

enum log_kind log_kind_within(struct slice head)
{
    enum log_kind kind = log_kind_of(head);
    struct buffer lines = {0};
    struct slice line;
    for (size_t i = 0; kind == LOG_KIND_JSON && i < LINES_MAX && scan_line(&head, &line); i++) {
        if (!siem_line_unwrap(line, &lines) && i == 0 &&
            (!slice_begins(line, "{") || !slice_has(line, "}"))) {
            break;
        }
    }
    if (lines.size > 0) {
        kind = kind_of_lines(buffer_slice(&lines));
    }
    buffer_release(&lines);
    return kind;
}
