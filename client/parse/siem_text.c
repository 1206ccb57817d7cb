/*
 * Taking times and labels off the front of a line.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "siem_text.h"

#include "text_scan.h"

#define TITLE_LINES_MAX 10

struct front {
    struct slice time;
    struct slice labels;
};

/* Take a time and the `end` behind it. A time has at most one blank, so it cannot be the front of a log line. */
static bool scan_time(struct slice *line, const char *end, struct slice *out)
{
    struct slice rest = *line;
    struct slice time;
    struct slice date;
    if (!scan_until(&rest, end, &time) || siem_time_read(time, SIEM_DATE_UNKNOWN).us == 0) {
        return false;
    }
    struct slice of_day = time;
    if (scan_until(&of_day, " ", &date) && (slice_has(date, ":") || slice_has(of_day, " "))) {
        return false;
    }
    *line = rest;
    *out = time;
    return true;
}

static bool scan_front(struct slice *line, struct front *out)
{
    struct slice second;
    *out = (struct front){0};
    if (scan_time(line, "\t", &out->time)) {
        (void)scan_time(line, "\t", &second);
        return true;
    }
    return scan_time(line, " {", &out->time) && scan_until(line, "} ", &out->labels);
}

bool siem_text_begins(struct slice head)
{
    struct slice line;
    struct front front;
    size_t title_count = 0;
    (void)slice_skip(&head, "\xEF\xBB\xBF");
    while (title_count <= TITLE_LINES_MAX && scan_line(&head, &line)) {
        const bool is_row = scan_front(&line, &front);
        /* A further tab shows a table. */
        if (slice_has(line, "\t")) {
            return false;
        }
        if (siem_grade_of(line) == SIEM_GRADE_LINE) {
            return is_row;
        }
        title_count += !is_row;
    }
    return false;
}

void siem_text_read_line(struct siem_rows *rows, struct slice line)
{
    static const struct siem_column time = {.hash = 1, .time_rank = SIEM_TIME_FRONT};
    static const struct siem_column text = {.hash = 2};
    struct front front;
    (void)slice_skip(&line, "\xEF\xBB\xBF");
    line.size -= line.size > 0 && ((const char *)line.data)[line.size - 1] == '\r';
    if (slice_skip(&line, "Common labels: ")) {
        siem_rows_clear(rows);
        siem_rows_offer_labels(rows, line);
        return;
    }
    const bool is_row = scan_front(&line, &front) || (rows->count > 0 && line.size > 0);
    if (is_row && siem_rows_begin(rows)) {
        rows->usual_hash = text.hash;
        siem_rows_offer(rows, &time, front.time);
        siem_rows_offer_labels(rows, front.labels);
        siem_rows_offer(rows, &text, scan_trim(line));
        siem_rows_end(rows);
    }
}
