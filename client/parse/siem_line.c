/*
 * Completing the line of a row.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "siem_line.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/clock.h"
#include "cef_line.h"
#include "line_reader.h"
#include "siem_json.h"
#include "syslog.h"
#include "text_scan.h"

#define TIME_TEXT_SIZE 64
#define YEAR_S (INT64_C(365) * 86400)
#define LEAD_MAX_S (INT64_C(7) * 86400) /* Of a line before its row, by zones and wrong clocks. */

/* ----------------------------------------------------------------------------------------- times */

static struct tm calendar_of(uint64_t ms)
{
    struct tm parts = {0};
    const time_t seconds = (time_t)(ms / 1000);
    (void)gmtime_r(&seconds, &parts); /* Cannot fail: the year is at most 10000. */
    return parts;
}

/* A date such as "6/3/2025" or "2025-06-03" gives no time, but with the line's month it gives the year. Its kind is
 * MAIL_TIME_NONE if the column begins with no date. */
static struct mail_time read_column_date(struct slice column, struct mail_time own)
{
    uint64_t numbers[3] = {0};
    for (size_t i = 0; i < 3; i++) {
        if (!scan_number(&column, 9999, &numbers[i]) ||
            (i < 2 && !slice_skip(&column, "/") && !slice_skip(&column, ".") &&
             !slice_skip(&column, "-"))) {
            return (struct mail_time){0};
        }
    }
    const bool is_year_first = numbers[0] > 31;
    const uint64_t year = numbers[is_year_first ? 0 : 2];
    const uint64_t one = numbers[is_year_first ? 1 : 0];
    const uint64_t other = numbers[is_year_first ? 2 : 1];
    const uint64_t own_month = (uint64_t)calendar_of(own.ms).tm_mon + 1;
    const bool is_day_first =
        !is_year_first && (one > 12 || (other == own_month && one != own_month));
    const uint64_t month = is_day_first ? other : one;
    const uint64_t day = is_day_first ? one : other;
    if (year < 1998 || month < 1 || month > 12 || day < 1 || day > 31) {
        return (struct mail_time){0};
    }
    const int64_t days = clock_days_from_civil((int64_t)year, (unsigned)month, (unsigned)day);
    return (struct mail_time){.kind = MAIL_TIME_LOCAL, .ms = (uint64_t)days * 86400000};
}

/* The line's time if it has one. A missing year is the last that fits: the column may be the time of a late import. */
static struct mail_time complete_time(struct mail_time own, struct mail_time column,
                                      struct slice column_text)
{
    if (own.kind == MAIL_TIME_NO_YEAR && column.kind == MAIL_TIME_NONE) {
        column = read_column_date(column_text, own);
    }
    if (own.kind != MAIL_TIME_NO_YEAR || column.kind < MAIL_TIME_LOCAL) {
        return own.kind == MAIL_TIME_NONE ? column : own;
    }
    struct tm parts = calendar_of(own.ms);
    parts.tm_year = calendar_of(column.ms).tm_year;
    struct tm tried = parts;
    int64_t ahead_s = timegm(&tried) - (int64_t)(column.ms / 1000);
    parts.tm_year += (ahead_s < LEAD_MAX_S - YEAR_S) - (ahead_s > LEAD_MAX_S);
    int64_t at_s = timegm(&parts);
    return (struct mail_time){.kind = MAIL_TIME_LOCAL,
                              .ms = at_s < 0 ? 0 : (uint64_t)at_s * 1000 + own.ms % 1000};
}

/* A time that mail_time_scan() reads as the same, and a blank. */
static void append_time(struct buffer *out, struct mail_time time)
{
    char text[TIME_TEXT_SIZE];
    const uint64_t shown_ms = mail_time_shown(time).ms;
    const int minutes = time.offset_s == MAIL_TIME_NO_OFFSET ? 0 : abs(time.offset_s) / 60;
    if (time.kind == MAIL_TIME_NONE) {
        return;
    }
    if (time.kind == MAIL_TIME_NO_YEAR) {
        const struct tm parts = calendar_of(shown_ms);
        buffer_append(out, text, strftime(text, sizeof(text), "%b %d %H:%M:%S ", &parts));
        return;
    }
    buffer_append(out, text, strlen(clock_format(shown_ms, text)) - strlen("Z"));
    if (time.kind == MAIL_TIME_LOCAL) {
        buffer_append(out, " ", 1);
        return;
    }
    buffer_print(out, "%c%02d:%02d ", time.offset_s < 0 ? '-' : '+', minutes / 60, minutes % 60);
}

/* ----------------------------------------------------------------------------------------- lines */

/* What a line is written from. */
struct parts {
    struct mail_time time;
    struct slice host;
    struct slice level;
    struct slice text;
};

static void append_parts(struct buffer *out, const struct parts *parts)
{
    bool has_front = parts->time.kind != MAIL_TIME_NONE || parts->host.size > 0;
    append_time(out, parts->time);
    buffer_append(out, parts->host.data, parts->host.size);
    buffer_append(out, " ", parts->host.size > 0);
    buffer_append(out, "-: ", has_front ? 3 : 0);
    buffer_append(out, parts->level.data, parts->level.size);
    buffer_append(out, ": ", parts->level.size > 0 ? 2 : 0);
    buffer_append(out, parts->text.data, parts->text.size);
}

/* Logstash may add the event as a second value of the column, and Kibana joins values with ", ". */
static struct slice without_repetition(struct slice event)
{
    struct slice rest = event;
    struct slice first;
    if (!slice_skip(&rest, "CEF:") || !scan_until(&rest, "CEF:0|", &first)) {
        return event;
    }
    const char *bytes = event.data;
    const size_t size = strlen("CEF:0|") + rest.size;
    const bool is_repeated = 2 * size + strlen(", ") <= event.size &&
                             memcmp(bytes + size, ", ", strlen(", ")) == 0 &&
                             memcmp(bytes, bytes + event.size - size, size) == 0;
    return is_repeated ? (struct slice){bytes, size} : event;
}

static struct parts parts_of_cef(struct slice text)
{
    struct slice before = {0};
    struct slice time;
    struct parts parts = {0};
    (void)cef_line_find(text, &before);
    parts.text = without_repetition(
        (struct slice){(const char *)text.data + before.size, text.size - before.size});
    struct syslog_header header = syslog_scan_header(&before);
    time = header.time;
    (void)mail_time_scan(&time, &parts.time);
    parts.host = header.host;
    return parts;
}

/* Take the line apart, and find out what it is. */
static struct parts parts_of(struct slice text, struct slice host, struct line_kind *what)
{
    *what = line_kind_of(text);
    if (what->kind == LOG_KIND_CEF) {
        return parts_of_cef(text);
    }
    if (what->has_frame) {
        const struct mail_frame *frame = &what->frame;
        const bool prefers_column = frame->is_host_added && host.size > 0;
        return (struct parts){frame->time, prefers_column ? host : frame->host, frame->level,
                              frame->text};
    }
    /* A collector takes "Info:" for the name of a program, and keeps it in another column. */
    struct mail_event event = mail_event_parse(text);
    if (what->kind == LOG_KIND_UNKNOWN && event.kind != MAIL_UNKNOWN) {
        what->event = event;
        if (event.kind >= MAIL_ICID_NEW) {
            what->kind = event.by_scanner ? LOG_KIND_SCANNER : LOG_KIND_MAIL;
        }
        return (struct parts){.level = slice_of("Info"), .text = text};
    }
    /* Graylog leaves the host in front of the text. */
    struct slice rest = text;
    struct slice word;
    bool has_host = scan_word(&rest, &word) && slice_equal(word, host);
    return (struct parts){.text = has_host ? rest : text};
}

static enum siem_header header_of(const struct line_kind *what, struct slice text)
{
    if (what->event.kind == MAIL_VERSION) {
        return SIEM_HEADER_SERIAL;
    }
    if (what->event.kind == MAIL_OFFSET) {
        return SIEM_HEADER_OFFSET;
    }
    if (slice_begins(text, "#System: ")) {
        return SIEM_HEADER_SYSTEM;
    }
    return slice_begins(text, "#Fields: ") ? SIEM_HEADER_FIELDS : SIEM_HEADER_NONE;
}

/* A line that has a time takes only its year from a date such as 6/3/2025, and needs no order for that. */
static struct mail_time read_column(const struct siem_row *row, bool needs_time,
                                    struct siem_line *out)
{
    struct siem_time column = siem_time_read(row->time, row->date_order);
    if (column.is_local_form && !needs_time) {
        return (struct mail_time){0};
    }
    if (row->is_utc && column.time.kind == MAIL_TIME_LOCAL) {
        column.time = (struct mail_time){MAIL_TIME_UTC, MAIL_TIME_NO_OFFSET, column.time.ms};
    }
    out->column_us = column.us;
    out->has_local_date = column.is_local_form;
    return column.time;
}

static void complete(const struct siem_row *row, struct slice text, struct buffer *room,
                     struct siem_line *out)
{
    struct parts parts = parts_of(text, row->host, &out->what);
    out->header = header_of(&out->what, parts.text);
    if (out->header >= SIEM_HEADER_SYSTEM) {
        out->what.kind = LOG_KIND_ACCESS;
    }
    const enum log_kind kind = out->what.kind;
    const bool has_own_time = parts.time.kind != MAIL_TIME_NONE;
    const bool needs_time =
        !has_own_time &&
        (parts.level.size > 0 ||
         (kind == LOG_KIND_CEF && !slice_has(text, " start=") && !slice_has(text, " end=")));
    parts.time = complete_time(parts.time, read_column(row, needs_time, out), row->time);
    if (parts.host.size == 0) {
        parts.host = row->host;
    }
    out->host = parts.host;
    out->own_us = has_own_time ? parts.time.ms * 1000 : 0;
    out->lacks_time =
        parts.time.kind == MAIL_TIME_NONE && (kind == LOG_KIND_MAIL || kind == LOG_KIND_SCANNER);
    /* An access line has its own time. Its reader finds a host only behind another one. */
    if (parts.level.size == 0 && kind != LOG_KIND_CEF) {
        parts.time = (struct mail_time){
            .kind = parts.host.size > 0 ? MAIL_TIME_UTC : MAIL_TIME_NONE, .ms = parts.time.ms};
    }
    buffer_clear(room);
    append_parts(room, &parts);
    out->text = buffer_slice(room);
}

struct status siem_line_split(const struct siem_row *row, struct buffer *room, void *context,
                              siem_line_fn on_line)
{
    struct slice rest = row->line;
    struct slice text;
    while (scan_line(&rest, &text)) {
        struct siem_line line = {0};
        text = scan_trim(text_without_written_end(text, false));
        if (text.size == 0) {
            continue;
        }
        complete(row, text, room, &line);
        const struct status status = on_line(context, &line);
        if (failed(status)) {
            return status;
        }
    }
    return OK;
}

/* ------------------------------------------------------------------------------------ single rows */

static struct status append_line(void *context, const struct siem_line *line)
{
    if (line->lacks_time || line->has_local_date) {
        return fail(STATUS_INVALID, "unwrap a row");
    }
    buffer_append(context, line->text.data, line->text.size);
    buffer_append(context, "\n", 1);
    return OK;
}

static struct status append_row(void *context, const struct siem_row *row)
{
    struct buffer room = {0};
    struct status status = siem_line_split(row, &room, context, append_line);
    buffer_release(&room);
    return status;
}

bool siem_line_unwrap(struct slice line, struct buffer *out)
{
    if (!siem_json_begins(line)) {
        return false;
    }
    const size_t size = out->size;
    struct siem_rows rows = {.on_row = append_row, .context = out, .row_depth = 1};
    struct siem_json json = {.rows = &rows};
    siem_json_read(&json, line);
    siem_json_finish(&json);
    siem_rows_release(&rows);
    if (failed(rows.status) || rows.count != 1 ||
        rows.damaged + rows.misplaced + rows.omitted > 0) {
        out->size = size;
        return false;
    }
    return true;
}
