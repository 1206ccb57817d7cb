/*
 * The frame of a mail_logs line: times, hosts, log names, level.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <string.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/units.h"
#include "mail_logs_line.h"
#include "syslog.h"
#include "text_scan.h"

#define WORDS_MAX                                                                                  \
    6 /* Hosts, log names and process ids before the level, or before a relay's mark. */
#define MARKS_MAX 8
#define WORDS_BEFORE_MARK_MAX 2 /* Behind a time or a mark: a host and a program. */
#define YEARLESS 2000

static const char *const level_names[] = {
    "Info: ",  "Warning: ", "Critical: ", "Debug: ", "Trace: ",
    "Error: ", "Notice: ",  "Alert: ",    "Fatal: ", "Information: "};
static const char *const month_names[] = {"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                          "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
static const char *const day_names[] = {"Mon ", "Tue ", "Wed ", "Thu ", "Fri ", "Sat ", "Sun "};

/* 1 to 12 for the name at `bytes`, else 0. */
static unsigned month_at(const char *bytes)
{
    for (unsigned i = 0; i < COUNT(month_names); i++) {
        if (memcmp(bytes, month_names[i], strlen("Jan")) == 0) {
            return i + 1;
        }
    }
    return 0;
}

static bool scan_month(struct slice *rest, unsigned *out)
{
    const unsigned month = rest->size < strlen("Jan") ? 0 : month_at(rest->data);
    if (month == 0) {
        return false;
    }
    *out = month;
    return slice_skip(rest, month_names[month - 1]);
}

static unsigned days_in_month(uint64_t year, unsigned month)
{
    static const unsigned char days[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    bool leap = (year % 4 == 0 && year % 100 != 0) || year % 400 == 0;
    return days[month - 1] + (month == 2 && leap ? 1U : 0U);
}

/* The number of two digits, or more than 99 if they are none. */
static unsigned two_digits(const char *bytes)
{
    const unsigned tens = (unsigned)(bytes[0] - '0');
    const unsigned ones = (unsigned)(bytes[1] - '0');
    return tens > 9 || ones > 9 ? 100 : tens * 10 + ones;
}

/* Every line has a time, nearly always in this form: two digits each, and a blank behind. */
static inline bool scan_usual_time(struct slice *rest, uint64_t *out_ms)
{
    const char *bytes = rest->data;
    if (rest->size < strlen("09:16:38 ") || bytes[2] != ':' || bytes[5] != ':' || bytes[8] != ' ') {
        return false;
    }
    const unsigned hour = two_digits(bytes);
    const unsigned minute = two_digits(bytes + 3);
    const unsigned second = two_digits(bytes + 6);
    if (hour > 23 || minute > 59 || second > 59) {
        return false;
    }
    *out_ms = ((hour * 60 + minute) * 60 + second) * UINT64_C(1000);
    *rest = (struct slice){bytes + 8, rest->size - 8};
    return true;
}

/* "09:16:38", a leap second counting as the one before it. */
static bool scan_time_of_day(struct slice *rest, uint64_t *out_ms)
{
    uint64_t hour = 0;
    uint64_t minute = 0;
    uint64_t second = 0;
    if (scan_usual_time(rest, out_ms)) {
        return true;
    }
    if (!scan_number(rest, 23, &hour) || !slice_skip(rest, ":") ||
        !scan_number(rest, 59, &minute) || !slice_skip(rest, ":") ||
        !scan_number(rest, 60, &second)) {
        return false;
    }
    second = second == 60 ? 59 : second;
    *out_ms = ((hour * 60 + minute) * 60 + second) * 1000;
    return true;
}

/* "Z", "+09:00" or "-0330", directly or behind a blank. False if there is none. */
static bool scan_zone(struct slice *rest, int64_t *out_ms)
{
    struct slice at = *rest;
    uint64_t hours = 0;
    uint64_t minutes = 0;
    *out_ms = 0;
    slice_skip(&at, " ");
    if (slice_skip(&at, "Z") || slice_skip(&at, "UTC") || slice_skip(&at, "GMT")) {
        bool is_word = at.size == 0 || slice_begins(at, " "); /* Not the host "Zeus". */
        *rest = is_word ? at : *rest;
        return is_word;
    }
    bool is_west = slice_begins(at, "-");
    if ((!is_west && !slice_begins(at, "+")) || at.size < 5) {
        return false;
    }
    struct slice digits = {.data = (const char *)at.data + 1, .size = 2};
    size_t colon = ((const char *)at.data)[3] == ':' ? 1 : 0;
    struct slice more = {.data = (const char *)at.data + 3 + colon, .size = 2};
    if (at.size < 5 + colon || !scan_number(&digits, 18, &hours) || digits.size > 0 ||
        !scan_number(&more, 59, &minutes) || more.size > 0) {
        return false;
    }
    *out_ms = (int64_t)(hours * 60 + minutes) * 60000 * (is_west ? -1 : 1);
    *rest = (struct slice){.data = (const char *)at.data + 5 + colon, .size = at.size - 5 - colon};
    return true;
}

/* ".123", or with a comma: how many milliseconds. */
static uint64_t scan_fraction(struct slice *rest)
{
    static const uint64_t weights[] = {100, 10, 1};
    const char *bytes = rest->data;
    uint64_t ms = 0;
    size_t size = 1;
    if (rest->size < 2 || (bytes[0] != '.' && bytes[0] != ',') || bytes[1] < '0' ||
        bytes[1] > '9') {
        return 0;
    }
    while (size < rest->size && bytes[size] >= '0' && bytes[size] <= '9') {
        ms += size <= 3 ? weights[size - 1] * (uint64_t)(bytes[size] - '0') : 0;
        size++;
    }
    *rest = (struct slice){.data = bytes + size, .size = rest->size - size};
    return ms;
}

/* Four digits and a blank, or the end. A clock that was reset shows 1969 west of Greenwich: that counts
 * as 1970. */
static bool scan_year(struct slice *rest, uint64_t *out)
{
    struct slice at = *rest;
    uint64_t year = 0;
    /* Most calls meet a month or an hour, which the third character gives away. */
    if (at.size < 4 || ((const char *)at.data)[2] > '9') {
        return false;
    }
    if (!scan_number(&at, 9999, &year) || year < 1900 || (at.size > 0 && !slice_skip(&at, " "))) {
        return false;
    }
    *out = year < 1970 ? 1970 : year;
    *rest = at;
    return true;
}

/* A year of 0 is one that the text does not show. */
struct civil_date {
    uint64_t year;
    unsigned month;
    uint64_t day;
};

/* "Nov 19 ", "Nov 19 2014 ", "2014 Nov 19 ", "19 Nov 2014 " or "19/Nov/2014:" */
static bool scan_date(struct slice *rest, struct civil_date *out)
{
    (void)scan_year(rest, &out->year);
    if (scan_month(rest, &out->month)) {
        bool has_blank = slice_skip(rest, " ");
        scan_blanks(rest);
        if (!has_blank || !scan_number(rest, 31, &out->day) || !slice_skip(rest, " ")) {
            return false;
        }
        if (out->year == 0) {
            (void)scan_year(rest, &out->year);
        }
        return true;
    }
    if (out->year != 0 || !scan_number(rest, 31, &out->day)) {
        return false;
    }
    if (slice_skip(rest, "/")) {
        return scan_month(rest, &out->month) && slice_skip(rest, "/") &&
               scan_number(rest, 9999, &out->year) && out->year >= 1970 && slice_skip(rest, ":");
    }
    return slice_skip(rest, " ") && scan_month(rest, &out->month) && slice_skip(rest, " ") &&
           scan_year(rest, &out->year);
}

/* "Nov 19 09:16:38 2014", the year not always there, or a date of scan_date() and a time. */
static bool scan_civil(struct slice *rest, struct mail_time *out)
{
    struct slice at = *rest;
    struct civil_date date = {0};
    uint64_t of_day_ms = 0;
    int64_t offset_ms = 0;
    if (!scan_date(&at, &date) || !scan_time_of_day(&at, &of_day_ms)) {
        return false;
    }
    of_day_ms += scan_fraction(&at);
    bool has_zone = date.year != 0 && scan_zone(&at, &offset_ms);
    scan_blanks(&at);
    bool has_year = date.year != 0 || scan_year(&at, &date.year);
    uint64_t year = has_year ? date.year : YEARLESS;
    if (date.day == 0 || date.day > days_in_month(year, date.month) || slice_begins(at, "(GMT")) {
        return false;
    }
    int64_t days = clock_days_from_civil((int64_t)year, date.month, (unsigned)date.day);
    int64_t ms = days * (int64_t)DAY_MS + (int64_t)of_day_ms - offset_ms;
    out->kind = has_zone ? MAIL_TIME_UTC : has_year ? MAIL_TIME_LOCAL : MAIL_TIME_NO_YEAR;
    out->offset_s = (int32_t)(offset_ms / 1000);
    out->ms = ms < 0 ? 0 : (uint64_t)ms;
    *rest = at;
    return true;
}

/* Nearly every line has "Nov 19 09:16:38 2014 ", or syslog's "Nov 19 09:16:38 " before a host. Their parts have fixed
 * places. What is read here, scan_civil() would read alike. */
static bool scan_usual_civil(struct slice *rest, struct mail_time *out)
{
    const char *bytes = rest->data;
    if (rest->size < strlen("Nov 19 09:16:38 2014 ") || bytes[3] != ' ' || bytes[6] != ' ') {
        return false;
    }
    struct slice at = {bytes + 7, rest->size - 7};
    uint64_t of_day_ms = 0;
    const unsigned month = month_at(bytes);
    const unsigned day =
        bytes[4] == ' ' ? two_digits((char[]){'0', bytes[5]}) : two_digits(bytes + 4);
    const bool has_year =
        two_digits(bytes + 16) == 20 && two_digits(bytes + 18) <= 99 && bytes[20] == ' ';
    const unsigned year = has_year ? 2000 + two_digits(bytes + 18) : YEARLESS;
    const size_t size = has_year ? 21 : 16;
    if (month == 0 || day == 0 || day > days_in_month(year, month) ||
        !scan_usual_time(&at, &of_day_ms) || rest->size == size || bytes[size] < 'A') {
        return false;
    }
    out->kind = has_year ? MAIL_TIME_LOCAL : MAIL_TIME_NO_YEAR;
    out->offset_s = 0;
    out->ms = (uint64_t)clock_days_from_civil(year, month, day) * DAY_MS + of_day_ms;
    *rest = (struct slice){bytes + size, rest->size - size};
    return true;
}

static bool scan_date_separator(struct slice *rest)
{
    return slice_skip(rest, "-") || slice_skip(rest, "/");
}

/* "2025-03-10 09:46:40", as collectors write it: with a blank or a T, with or without a zone. */
static bool scan_iso(struct slice *rest, struct mail_time *out)
{
    struct slice at = *rest;
    uint64_t year = 0;
    uint64_t month = 0;
    uint64_t day = 0;
    uint64_t of_day_ms = 0;
    int64_t offset_ms = 0;
    if (!scan_number(&at, 9999, &year) || year < 1900 || !scan_date_separator(&at) ||
        !scan_number(&at, 12, &month) || month == 0 || !scan_date_separator(&at) ||
        !scan_number(&at, 31, &day) || day == 0 || day > days_in_month(year, (unsigned)month) ||
        (!slice_skip(&at, "T") && !slice_skip(&at, " ")) || !scan_time_of_day(&at, &of_day_ms)) {
        return false;
    }
    of_day_ms += scan_fraction(&at);
    const bool has_no_offset = slice_begins(at, "-00:00");
    out->kind = scan_zone(&at, &offset_ms) ? MAIL_TIME_UTC : MAIL_TIME_LOCAL;
    int64_t days = clock_days_from_civil((int64_t)year, (unsigned)month, (unsigned)day);
    int64_t ms = days * (int64_t)DAY_MS + (int64_t)of_day_ms - offset_ms;
    out->offset_s = has_no_offset ? MAIL_TIME_NO_OFFSET : (int32_t)(offset_ms / 1000);
    out->ms = ms < 0 ? 0 : (uint64_t)ms;
    if (at.size > 0 && !slice_skip(&at, " ")) {
        return false;
    }
    *rest = at;
    return true;
}

const char *mail_time_offset_of(struct slice name)
{
    static const char *const rows[][2] = {
        {"WET", "+0000"},  {"WEST", "+0100"}, {"BST", "+0100"},  {"CET", "+0100"},
        {"CEST", "+0200"}, {"EET", "+0200"},  {"EEST", "+0300"}, {"MSK", "+0300"},
        {"HKT", "+0800"},  {"JST", "+0900"},  {"KST", "+0900"},  {"AWST", "+0800"},
        {"ACST", "+0930"}, {"ACDT", "+1030"}, {"AEST", "+1000"}, {"AEDT", "+1100"},
        {"NZST", "+1200"}, {"NZDT", "+1300"}, {"EST", "-0500"},  {"EDT", "-0400"},
        {"CDT", "-0500"},  {"MST", "-0700"},  {"MDT", "-0600"},  {"PST", "-0800"},
        {"PDT", "-0700"},
    };
    for (size_t i = 0; i < COUNT(rows); i++) {
        if (slice_is(name, rows[i][0])) {
            return rows[i][1];
        }
    }
    return NULL;
}

/* "2025-06-03 12:00:00 CEST", behind the day's name, as journalctl -o short-full writes it. */
static bool scan_journal_time(struct slice *rest, struct mail_time *out)
{
    struct slice name;
    int64_t offset_ms = 0;
    if (!scan_iso(rest, out) || out->kind != MAIL_TIME_LOCAL || !scan_word(rest, &name)) {
        return false;
    }
    const char *offset = mail_time_offset_of(name);
    struct slice zone = slice_of(offset != NULL ? offset : "");
    if (!scan_zone(&zone, &offset_ms) || (int64_t)out->ms < offset_ms) {
        return false;
    }
    out->kind = MAIL_TIME_UTC;
    out->offset_s = (int32_t)(offset_ms / 1000);
    out->ms = (uint64_t)((int64_t)out->ms - offset_ms);
    return true;
}

bool mail_time_scan(struct slice *rest, struct mail_time *out)
{
    struct slice at = *rest;
    if (at.size == 0 || *(const char *)at.data > 'Z') {
        return false; /* Most likely a host, or the name of a log. */
    }
    const size_t day_size = strlen("Mon ");
    for (size_t i = 0; at.size >= day_size && i < COUNT(day_names); i++) {
        if (memcmp(at.data, day_names[i], day_size) == 0) {
            at = (struct slice){(const char *)at.data + day_size, at.size - day_size};
            break;
        }
    }
    if (scan_usual_civil(&at, out) || scan_civil(&at, out)) {
        *rest = at;
        return true;
    }
    struct mail_time journal = {0};
    if (at.size < rest->size && scan_journal_time(&at, &journal)) {
        *rest = at;
        *out = journal;
        return true;
    }
    return rest->size > 0 && *(const char *)rest->data >= '1' && *(const char *)rest->data <= '9' &&
           scan_iso(rest, out);
}

static bool scan_level(struct slice *rest, struct slice *out)
{
    /* Most calls meet a time or a host. */
    if (rest->size < strlen("Info: ") || *(const char *)rest->data < 'A' ||
        *(const char *)rest->data > 'Z' || ((const char *)rest->data)[3] == ' ') {
        return false;
    }
    for (size_t i = 0; i < COUNT(level_names); i++) {
        struct slice at = *rest;
        if (slice_skip(&at, level_names[i])) {
            *out = (struct slice){.data = rest->data, .size = strlen(level_names[i]) - 2};
            *rest = at;
            return true;
        }
    }
    return false;
}

/* A plain word of the frame: a host, unless it ends with a colon and is the log's name. The host
 * stands before that name; without a name, it is the first word behind the time. */
static void take_word(struct slice word, struct slice *before, struct mail_frame *out)
{
    if (((const char *)word.data)[word.size - 1] == ':') {
        out->log = (struct slice){.data = word.data, .size = word.size - 1};
        out->host = before->size > 0 ? *before : out->host;
        *before = (struct slice){0};
        return;
    }
    if (before->size > 0 && syslog_is_priority(word)) {
        return;
    }
    if (out->log.size == 0 && before->size > 0 && out->host.size == 0) {
        out->host = *before; /* Two words without a colon: host and log, as RFC 5424 has them. */
    }
    *before = word;
}

/* The more precise time counts. Behind an earlier time, the word `before` becomes `*sender`. */
static void take_time(struct mail_time time, struct slice before, struct slice *sender,
                      struct mail_frame *out)
{
    if (out->time.kind != MAIL_TIME_NONE) {
        *sender = before;
    }
    if (time.kind >= out->time.kind) {
        out->time = time;
    }
    out->last_time = time;
}

/* False if the words in front of the level are those of a wrapping. `sender` is the word between two times:
 * Splunk's UDP input and other collectors put their own time and the sender in front of a whole line. */
static bool take_front(struct slice front, struct slice sender, struct mail_frame *out)
{
    out->host = syslog_collected_host(front, out->host);
    if (out->host.size == 0 && syslog_is_host(sender) && mail_time_offset_of(sender) == NULL) {
        out->host = sender;
        out->is_host_added = true;
    }
    return !scan_is_wrapping(front);
}

static void take_mark(struct syslog_header mark, struct slice *before, struct slice *sender,
                      struct mail_frame *out)
{
    struct mail_time time = {0};
    if (mail_time_scan(&mark.time, &time)) {
        take_time(time, *before, sender, out);
        *before = (struct slice){0};
    }
    if (mark.host.size > 0) {
        out->host = mark.host;
        *before = (struct slice){0};
    }
}

static void extend_front(struct slice *front, struct slice word, struct slice rest)
{
    *front = slice_between(front->size == 0 ? word.data : front->data, rest.data);
}

bool mail_frame_parse(struct slice line, struct mail_frame *out)
{
    struct slice before = {0};
    struct slice sender = {0};
    struct slice front = {0}; /* From the first word that is no time to the last. */
    unsigned words_left = WORDS_MAX;
    unsigned marks_left = MARKS_MAX;
    /* A mark counts only within a header. In another program's text, a stranger could have written it. */
    int header_words_left = WORDS_BEFORE_MARK_MAX;
    *out = (struct mail_frame){0};
    for (;;) {
        struct syslog_header mark;
        struct mail_time time = {0};
        struct slice word;
        scan_blanks(&line);
        if (scan_level(&line, &out->level)) {
            break;
        }
        if (header_words_left >= 0 && marks_left > 0 && syslog_scan_mark(&line, &mark)) {
            take_mark(mark, &before, &sender, out);
            marks_left--;
            words_left = WORDS_MAX;
            header_words_left = WORDS_BEFORE_MARK_MAX;
            continue;
        }
        if (words_left-- == 0) {
            return false;
        }
        if (mail_time_scan(&line, &time)) {
            take_time(time, before, &sender, out);
            before = (struct slice){0};
            header_words_left = WORDS_BEFORE_MARK_MAX;
            continue;
        }
        if (!scan_word(&line, &word)) {
            return false;
        }
        extend_front(&front, word, line);
        take_word(word, &before, out);
        header_words_left = before.size == 0 ? 0 : header_words_left - 1;
    }
    out->text = scan_trim(line);
    out->older_host = out->host;
    out->last_word = before;
    return front.size == 0 || take_front(front, sender, out);
}
