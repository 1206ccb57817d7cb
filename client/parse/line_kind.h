/*
 * Which log a single line belongs to.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef LINE_KIND_H
#define LINE_KIND_H

#include "log_kind.h"
#include "mail_logs_line.h"

struct line_kind {
    /* That of a format, LOG_KIND_WRAPPED, or LOG_KIND_UNKNOWN: also for the header lines, which all logs of an
     * appliance share. */
    enum log_kind kind;
    bool has_frame;
    struct mail_frame frame;
    struct mail_event event; /* MAIL_UNKNOWN without a frame. */
};

struct line_kind line_kind_of(struct slice line);

/* Whether the line is of that format. `event` is what it says as a line of an appliance, if it is one. */
#define LINE_KIND_DECLARATION(kind, format, name, text)                                            \
    bool name##_has_line(struct slice line, const struct mail_event *event);
LOG_FORMAT_TABLE(LINE_KIND_DECLARATION)

#endif
