/*
 * Asking each parser about a line.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "line_kind.h"

#include "access_line.h"
#include "cef_line.h"
#include "text_scan.h"

/* Of a line that no parser has taken: whether a log line stands in it, behind the marks of a wrapping. */
static bool is_wrapped(struct slice line)
{
    static const char *const signs[] = {"Info: ", "CEF:0|", " TCP_"};
    for (size_t i = 0; i < sizeof(signs) / sizeof(signs[0]); i++) {
        struct slice rest = line;
        struct slice front;
        if (scan_until(&rest, signs[i], &front) && scan_is_wrapping(front) &&
            (i > 0 || scan_contains(rest, "MID ") || scan_contains(rest, "ICID "))) {
            return true;
        }
    }
    return false;
}

struct line_kind line_kind_of(struct slice line)
{
    struct line_kind found = {.kind = LOG_KIND_UNKNOWN};
    struct access_line access;
    struct slice front;
    found.has_frame = mail_frame_parse(line, &found.frame);
    if (found.has_frame) {
        found.event = mail_event_parse(found.frame.text);
    }
    if (found.event.by_scanner) {
        found.kind = LOG_KIND_SCANNER;
    } else if (found.event.kind >= MAIL_ICID_NEW) {
        found.kind = LOG_KIND_MAIL;
    } else if (cef_line_find(line, &front)) {
        found.kind = LOG_KIND_CEF;
    } else if (scan_begins(line, "#Fields: ") || access_line_parse(line, &access)) {
        found.kind = LOG_KIND_ACCESS;
    } else if (!found.has_frame && is_wrapped(line)) {
        found.kind = LOG_KIND_WRAPPED;
    }
    return found;
}
