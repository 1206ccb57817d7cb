/*
 * From a row of an export to lines that the readers of logs take.
 *
 * A line gets the form in which received syslog is spooled, "TIME HOST -: TEXT". Its own time and host come first;
 * the columns supply what it lacks, also the year of a syslog time.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SIEM_LINE_H
#define SIEM_LINE_H

#include "line_kind.h"
#include "siem_row.h"

/* Lines that say how the later ones of their host are to be read. A serial number must come before a zone. */
enum siem_header {
    SIEM_HEADER_NONE,
    SIEM_HEADER_SERIAL,
    SIEM_HEADER_OFFSET,
    SIEM_HEADER_SYSTEM, /* Of a W3C log, like the next. */
    SIEM_HEADER_FIELDS,
    SIEM_HEADER_COUNT,
};

struct siem_line {
    struct slice text; /* Without a line end. */
    struct slice host;
    struct line_kind what;
    enum siem_header header;
    bool lacks_time;     /* It needs one, and neither it nor its row has one that can be read. */
    bool has_local_date; /* It depends on a date such as 6/3/2025 in its row. */
    /* Since 1970, each by its own clock. 0: unknown. */
    uint64_t own_us;
    uint64_t column_us;
};

/* `line` is valid during the call only. */
typedef struct status (*siem_line_fn)(void *context, const struct siem_line *line);

/* Hand out each line of a row. `room` is reused between calls. Fails as the callback
 * did. */
MUST_USE struct status siem_line_split(const struct siem_row *row, struct buffer *room,
                                       void *context, siem_line_fn on_line);

/* If `line` is one whole row of JSON, append its lines to `out`, each with a line end. False if it is none,
 * or if only the whole export can tell its date. */
bool siem_line_unwrap(struct slice line, struct buffer *out);

#endif
