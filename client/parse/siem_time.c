/*
 * Each form of a time is respelled until mail_time_scan() reads it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "siem_time.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/array.h"
#include "line_reader.h"
#include "text_scan.h"

#define NARROW_NO_BREAK "\xE2\x80\xAF" /* Browsers put it before AM and PM. */
#define TIME_TEXT_SIZE 64
#define EPOCH_MIN_S 9e8  /* 1998: before it, a number is no time. */
#define EPOCH_MAX_S 9e10 /* Larger numbers count smaller units. */

/* Seconds, milliseconds, microseconds or nanoseconds since 1970, told apart by their magnitude. */
static bool read_epoch(const char *text, uint64_t *out_us)
{
    char *end = NULL;
    double number = strtod(text, &end);
    double us_per_unit = 1e6;
    for (unsigned i = 0; i < 3 && number * us_per_unit >= EPOCH_MAX_S * 1e6; i++) {
        us_per_unit /= 1000;
    }
    double us = number * us_per_unit;
    const bool is_rounded = strstr(text, "E+") != NULL; /* By a spreadsheet: 1.74894E+09. */
    if (*end != '\0' || is_rounded || !(us >= EPOCH_MIN_S * 1e6 && us < EPOCH_MAX_S * 1e6)) {
        return false;
    }
    *out_us = (uint64_t)(us + 0.5); // NOLINT(bugprone-incorrect-roundings): it is positive.
    return true;
}

/* " CEST", " GMT+02:00" and "+02" at the end become offsets as mail_time_scan() reads them. */
static void spell_zone(char text[TIME_TEXT_SIZE])
{
    char *blank = strrchr(text, ' ');
    if (blank != NULL && isupper((unsigned char)blank[1]) != 0) {
        char *name = blank + 1;
        const char *offset = mail_time_offset_of(slice_of(name));
        if (offset != NULL) {
            (void)snprintf(name, TIME_TEXT_SIZE - (size_t)(name - text), "%s", offset);
        } else if ((strncmp(name, "GMT", 3) == 0 || strncmp(name, "UTC", 3) == 0) &&
                   name[3] != '\0') {
            memmove(name, name + 3, strlen(name + 3) + 1);
        }
    }
    const size_t size = strlen(text);
    if (size > 3 && (text[size - 3] == '+' || text[size - 3] == '-') && strchr(text, ':') != NULL) {
        (void)snprintf(text + size, TIME_TEXT_SIZE - size, "00");
    }
}

/* "Jun 3, 2025" and "June 3rd 2025". `rest` ends with a NUL. */
static bool scan_named_date(struct slice *rest, struct tm *out)
{
    const char *at = strptime(rest->data, "%B %d", out);
    if (at != NULL) {
        at = strptime(at + strspn(at, "stndrh,"), " %Y", out);
    }
    if (at == NULL || out->tm_year < 0) {
        return false;
    }
    *rest = slice_of(at);
    return true;
}

static bool is_day_first(const uint64_t numbers[3], enum siem_date_order order,
                         struct siem_time *out)
{
    out->is_local_form = true;
    if (numbers[0] > 12 || numbers[1] > 12) {
        out->shown_order = numbers[0] > 12 ? SIEM_DATE_DAY_FIRST : SIEM_DATE_MONTH_FIRST;
        return numbers[0] > 12;
    }
    out->is_ambiguous = numbers[0] != numbers[1];
    return order == SIEM_DATE_DAY_FIRST;
}

/* With dots, the month never comes first. A year of two digits could stand at either end, and is not read. */
static bool scan_numeric_date(struct slice *rest, enum siem_date_order order, struct tm *date,
                              struct siem_time *out)
{
    uint64_t numbers[3] = {0};
    bool has_dots = false;
    for (size_t i = 0; i < 3; i++) {
        has_dots = i > 0 && slice_skip(rest, ".");
        const bool is_apart = i == 0 || has_dots || slice_skip(rest, "/") || slice_skip(rest, "-");
        if (!is_apart || !scan_number(rest, 9999, &numbers[i])) {
            return false;
        }
    }
    const bool is_year_first = numbers[0] > 31;
    size_t day_at = 2;
    if (!is_year_first) {
        day_at = has_dots || is_day_first(numbers, order, out) ? 0 : 1;
    }
    date->tm_year = (int)numbers[is_year_first ? 0 : 2] - 1900;
    date->tm_mon = (int)numbers[day_at == 1 ? 0 : 1] - 1;
    date->tm_mday = (int)numbers[day_at];
    return true;
}

static struct slice scan_span(struct slice *rest, const char *set)
{
    const struct slice span = {rest->data, strspn(rest->data, set)};
    *rest = slice_of((const char *)rest->data + span.size);
    return span;
}

static bool scan_meridiem(struct slice *rest, uint64_t *hour)
{
    static const char *const names[] = {"AM", "PM", "am", "pm", "a.m.", "p.m."};
    struct slice at = *rest;
    (void)(slice_skip(&at, " ") || slice_skip(&at, NO_BREAK) || slice_skip(&at, NARROW_NO_BREAK));
    for (size_t i = 0; *hour <= 12 && i < COUNT(names); i++) {
        if (slice_skip(&at, names[i])) {
            *hour = *hour % 12 + 12 * (i % 2);
            *rest = at;
            return true;
        }
    }
    return false;
}

/* "Jun 3, 2025 @ 22:00:00.000" and "6/3/2025, 10:00:00.000 PM" become "2025-6-3 22:00:00.000". */
static void spell_date(char text[TIME_TEXT_SIZE], enum siem_date_order order, struct siem_time *out)
{
    char spelled[TIME_TEXT_SIZE];
    struct slice rest = slice_of(text);
    struct tm date = {0};
    uint64_t hour = 0;
    const bool has_date = isalpha((unsigned char)text[0])
                              ? scan_named_date(&rest, &date)
                              : scan_numeric_date(&rest, order, &date, out);
    if (!has_date || scan_span(&rest, " ,@").size == 0 || !scan_number(&rest, 23, &hour)) {
        return;
    }
    const struct slice minutes = scan_span(&rest, "0123456789:.,");
    out->has_meridiem = scan_meridiem(&rest, &hour);
    if (snprintf(spelled, sizeof(spelled), "%d-%d-%d %02u%.*s%.*s", date.tm_year + 1900,
                 date.tm_mon + 1, date.tm_mday, (unsigned)hour, SLICE_ARG(minutes),
                 SLICE_ARG(rest)) < TIME_TEXT_SIZE) {
        memcpy(text, spelled, strlen(spelled) + 1);
    }
}

struct siem_time siem_time_read(struct slice column, enum siem_date_order order)
{
    char text[TIME_TEXT_SIZE];
    struct siem_time found = {0};
    struct mail_time time = {0};
    if (column.size == 0 || !slice_to_text(scan_trim(column), text, sizeof(text))) {
        return found;
    }
    spell_date(text, order, &found);
    spell_zone(text);
    struct slice rest = slice_of(text);
    if (mail_time_scan(&rest, &time) && !slice_has_caseless(rest, "PM") &&
        !slice_has_caseless(rest, "AM")) {
        if (!found.is_ambiguous || order != SIEM_DATE_UNKNOWN) {
            found.time = time;
            found.us = time.ms * 1000;
        }
        return found;
    }
    found = (struct siem_time){0};
    if (read_epoch(text, &found.us)) {
        found.is_count = true;
        found.time = (struct mail_time){MAIL_TIME_UTC, MAIL_TIME_NO_OFFSET, found.us / 1000};
    }
    return found;
}
