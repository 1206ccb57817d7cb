/*
 * Reading the ends of a log file.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "log_ends.h"

#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "log_unpack.h"
#include "parse/access_line.h"
#include "parse/text_scan.h"

#define HEADER_LINES_MAX 20
#define LEAD_MAX_S 172800 /* Of a line before its file, by zones and wrong clocks. */

/* Append up to LOG_ENDS_SIZE bytes of the text. `unpack` is NULL for a file that is not compressed. */
static struct status append_text(int file, struct log_unpack *unpack, uint64_t offset,
                                 struct buffer *out)
{
    struct status status = OK;
    size_t size = 0;
    buffer_reserve(out, LOG_ENDS_SIZE);
    char *text = out->data + out->size;
    if (unpack != NULL) {
        status = log_unpack_read(unpack, offset, text, LOG_ENDS_SIZE, &size);
    } else {
        ssize_t got = pread(file, text, LOG_ENDS_SIZE, (off_t)offset);
        size = got > 0 ? (size_t)got : 0;
    }
    out->size += size;
    return status;
}

struct status log_ends_head(int file, struct buffer *out)
{
    struct log_unpack *unpack = log_unpack_open(file);
    struct status status = append_text(file, unpack, 0, out);
    log_unpack_close(unpack);
    return status;
}

/* The last LOG_ENDS_SIZE bytes of the text, or more, into an empty buffer. */
static struct status read_tail(int file, struct buffer *out)
{
    struct stat info = {0};
    struct log_unpack *unpack = log_unpack_open(file);
    struct status status = OK;
    bool skips = unpack == NULL && fstat(file, &info) == 0 && (size_t)info.st_size > LOG_ENDS_SIZE;
    uint64_t offset = skips ? (uint64_t)info.st_size - LOG_ENDS_SIZE : 0;
    for (size_t got = 1; got > 0 && !failed(status); offset += got) {
        if (out->size > LOG_ENDS_SIZE) {
            buffer_consume(out, out->size - LOG_ENDS_SIZE);
        }
        size_t before = out->size;
        status = append_text(file, unpack, offset, out);
        got = out->size - before;
    }
    log_unpack_close(unpack);
    return status;
}

enum log_kind log_ends_kind(int file)
{
    struct buffer head = {0};
    enum log_kind kind =
        failed(log_ends_head(file, &head)) ? LOG_KIND_UNKNOWN : log_kind_of(buffer_slice(&head));
    buffer_release(&head);
    return kind;
}

/* The MID of the next "Start MID" line; 0 if there is none. */
static uint64_t next_start(struct slice *text)
{
    struct slice line;
    struct mail_frame frame;
    while (text->size > 0 && scan_until(text, "\n", &line)) {
        if (!mail_frame_parse(scan_trim(line), &frame)) {
            continue;
        }
        struct mail_event event = mail_event_parse(frame.text);
        if (event.kind == MAIL_START) {
            return event.mid;
        }
    }
    return 0;
}

/* A header is written when its file is opened, and the lines behind it may be older. */
static struct mail_time first_time(struct slice text)
{
    struct slice line;
    struct mail_frame frame;
    struct access_line access;
    struct mail_time of_header = {0};
    for (size_t i = 0; i < HEADER_LINES_MAX && scan_line(&text, &line); i++) {
        (void)slice_skip(&line, "\xEF\xBB\xBF");
        if (access_line_parse(line, &access)) {
            return (struct mail_time){.kind = MAIL_TIME_UTC, .ms = access.at_ms};
        }
        /* A line of another log has no frame, but may begin with a time, too. */
        const enum mail_event_kind kind =
            mail_frame_parse(line, &frame) ? mail_event_parse(frame.text).kind : MAIL_UNKNOWN;
        if (kind == MAIL_LOG_BEGIN || kind == MAIL_VERSION || kind == MAIL_OFFSET) {
            of_header = frame.time;
        } else if (frame.time.kind != MAIL_TIME_NONE) {
            return frame.time;
        }
    }
    return of_header;
}

int64_t log_ends_begin_ms(const struct log_head *head, uint64_t mtime_ms)
{
    if (head->time.kind != MAIL_TIME_NO_YEAR) {
        return head->time.kind == MAIL_TIME_NONE ? INT64_MAX : (int64_t)head->time.ms;
    }
    const time_t shown_s = (time_t)(head->time.ms / 1000);
    const time_t latest_s = (time_t)(mtime_ms / 1000) + LEAD_MAX_S;
    struct tm shown = {0};
    struct tm latest = {0};
    if (gmtime_r(&shown_s, &shown) == NULL || gmtime_r(&latest_s, &latest) == NULL ||
        latest.tm_year > 9999) {
        return INT64_MAX;
    }
    struct tm tried = shown;
    tried.tm_year = latest.tm_year;
    shown.tm_year = latest.tm_year - (timegm(&tried) > latest_s);
    return (int64_t)timegm(&shown) * 1000;
}

struct log_head log_ends_read_head(struct slice text)
{
    struct log_head head = {
        .kind = log_kind_of(text), .has_header = slice_begins(text, "#"), .time = first_time(text)};
    struct slice line;
    struct mail_frame frame;
    for (size_t i = 0; i < HEADER_LINES_MAX && scan_line(&text, &line); i++) {
        (void)slice_skip(&line, "\xEF\xBB\xBF");
        if (!mail_frame_parse(line, &frame)) {
            continue;
        }
        head.names_appliance = head.names_appliance || frame.host.size > 0;
        struct mail_event event = mail_event_parse(frame.text);
        if (event.kind == MAIL_VERSION) {
            head.serial_hash = scan_hash(event.text);
            head.names_appliance = head.has_header = true;
            break;
        }
    }
    return head;
}

bool log_ends_texts_differ(struct slice tail, struct slice head)
{
    uint64_t last = 0;
    for (uint64_t mid = next_start(&tail); mid != 0; mid = next_start(&tail)) {
        last = mid;
    }
    uint64_t first = next_start(&head);
    return last != 0 && first != 0 && (first <= last || first - last > LOG_ENDS_MID_STEP_MAX);
}

bool log_ends_differ(int before, int next)
{
    struct buffer tail = {0};
    struct buffer head = {0};
    bool differ = !failed(read_tail(before, &tail)) && !failed(log_ends_head(next, &head)) &&
                  log_ends_texts_differ(buffer_slice(&tail), buffer_slice(&head));
    buffer_release(&tail);
    buffer_release(&head);
    return differ;
}
