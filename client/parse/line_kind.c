/*
 * Asking each parser about a line.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "line_kind.h"

#include "access_line.h"
#include "base/array.h"
#include "cef_line.h"
#include "text_scan.h"

/* Of a line that no parser has taken: whether a log line stands in it, behind the marks of a wrapping. */
static bool is_wrapped(struct slice line)
{
    static const char *const signs[] = {"Info: ", "CEF:0|", " TCP_"};
    for (size_t i = 0; i < COUNT(signs); i++) {
        struct slice rest = line;
        struct slice front;
        if (scan_until(&rest, signs[i], &front) && scan_is_wrapping(front) &&
            (i > 0 || slice_has(rest, "MID ") || slice_has(rest, "ICID "))) {
            return true;
        }
    }
    return false;
}

bool mail_logs_has_line(struct slice line, const struct mail_event *event)
{
    (void)line;
    return !event->by_scanner && event->kind >= MAIL_ICID_NEW;
}

/* A scanner's line may quote anything, as the name of a file. */
bool cef_has_line(struct slice line, const struct mail_event *event)
{
    struct slice front;
    return !event->by_scanner && cef_line_find(line, &front);
}

bool access_has_line(struct slice line, const struct mail_event *event)
{
    struct access_line access;
    return !event->by_scanner &&
           (slice_begins(line, "#Fields: ") || access_line_parse(line, &access));
}

bool scanner_has_line(struct slice line, const struct mail_event *event)
{
    (void)line;
    return event->by_scanner;
}

#define FORMAT_ROW(kind, format, name, text) {kind, name##_has_line},
static const struct {
    enum log_kind kind;
    bool (*has_line)(struct slice line, const struct mail_event *event);
} formats[] = {LOG_FORMAT_TABLE(FORMAT_ROW)};

struct line_kind line_kind_of(struct slice line)
{
    struct line_kind found = {.kind = LOG_KIND_UNKNOWN};
    found.has_frame = mail_frame_parse(line, &found.frame);
    if (found.has_frame) {
        found.event = mail_event_parse(found.frame.text);
    }
    for (size_t i = 0; i < COUNT(formats); i++) {
        if (formats[i].has_line(line, &found.event)) {
            found.kind = formats[i].kind;
            return found;
        }
    }
    if (!found.has_frame && is_wrapped(line)) {
        found.kind = LOG_KIND_WRAPPED;
    }
    return found;
}
