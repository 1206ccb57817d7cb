/*
 * Collecting the numbers and words of a date, whatever stands between them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mime_date.h"

#include <ctype.h>
#include <glib.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/text.h"

#define TEXT_SIZE 128
#define SEARCHED_SIZE_MAX 400

/* A later year is of another calendar, such as the Thai one. */
#define YEAR_MAX 2400

#define YEAR                                                                                       \
    "(?<!\\d)(?:\\d\\d?[./-]\\d\\d?[./-]\\d\\d(?:\\d\\d)?|(?:19|2\\d)\\d\\d(?:[./-]\\d\\d?[./"     \
    "-]\\d\\d?)?+)(?!\\d)"
#define CLOCK "(?<!\\d)\\d\\d?(?:[:.h]|時)\\d\\d(?:[:.]\\d\\d|分)?+"
#define HALF_AND_ZONE "(?:(?: |\u00A0|\u202F)?[AaPp][Mm]\\b)?+(?: [-+]\\d{4})?+"

struct date {
    int year;
    int named_month;
    bool is_month_before_day;
    /* Day and month, in the order of the text. */
    int numbers[2];
    size_t number_count;
    /* The year, or a dot, shows that order. */
    bool is_month_first;
    bool is_day_first;
    bool has_slash;
    int clock[3];
    size_t clock_count;
    enum { HALF_NONE, HALF_AM, HALF_PM } half;
    int offset_s;
};

static void read_word(struct date *date, const char *word)
{
    static const char *const months[][3] = {
        {"jan", "jän", "jan"},  {"feb", "feb", "fév"},    {"mar", "mär", "mar"},
        {"apr", "apr", "avr"},  {"may", "mai", "mai"},    {"jun", "jun", "juin"},
        {"jul", "jul", "juil"}, {"aug", "aug", "aoû"},    {"sep", "sep", "sep"},
        {"oct", "okt", "oct"},  {"nov", "nov", "marras"}, {"dec", "dez", "déc"}};
    /* A word between day and year is the month, known or not. So an earlier "mardi" or "martes" was the weekday. */
    if (date->number_count == 1 && date->year == 0 && date->clock_count == 0 &&
        date->is_month_before_day && word[-1] == ' ' && *word != ' ') {
        date->named_month = 0;
    }
    /* The last match counts: the Finnish "marraskuu" is not March. */
    for (size_t i = 0; i < COUNT(months); i++) {
        if (text_begins_caseless(word, months[i][0]) || text_begins_caseless(word, months[i][1]) ||
            text_begins_caseless(word, months[i][2])) {
            date->named_month = (int)i + 1;
            date->is_month_before_day = date->number_count == 0;
        }
    }
    if ((text_begins_caseless(word, "pm") && date->clock_count > 0) ||
        text_begins_caseless(word, "午後")) {
        date->half = HALF_PM;
    } else if ((text_begins_caseless(word, "am") && date->clock_count > 0) ||
               text_begins_caseless(word, "午前")) {
        date->half = HALF_AM;
    }
}

/* A day, a month, or after those a year of two digits. */
static void add_date_number(struct date *date, int number, char before, char after)
{
    if (date->number_count < COUNT(date->numbers)) {
        date->is_day_first = date->is_day_first || after == '.';
        date->numbers[date->number_count++] = number;
    } else if (date->year == 0 && number < 100 && (before == '.' || before == '/')) {
        date->year = 2000 + number;
    }
}

static bool has_day(const struct date *date)
{
    return date->year != 0 && date->number_count > 0;
}

/* Whether the number that ends at `end` belongs to the time of day. After the date, that may be written "14.25". */
static bool is_of_clock(const struct date *date, char before, const char *end)
{
    if (*end == ':' || before == ':' || text_begins_caseless(end, "時") ||
        text_begins_caseless(end, "分")) {
        return true;
    }
    if (date->clock_count > 0) {
        return has_day(date) && (before == '.' || before == 'h');
    }
    return has_day(date) && (*end == '.' || *end == 'h') && isdigit((unsigned char)end[1]) != 0;
}

/* `sign` is the character before it. Returns its end. */
static const char *read_number(struct date *date, const char *first, char sign)
{
    const char *end = first;
    int number = 0;
    for (; isdigit((unsigned char)*end) != 0; end++) {
        number = end - first < 4 ? number * 10 + (*end - '0') : number;
    }
    if (end - first == 4 && date->clock_count > 0 && (sign == '+' || sign == '-')) {
        date->offset_s = (sign == '+' ? 60 : -60) * (number / 100 * 60 + number % 100);
    } else if (end - first == 4) {
        date->year = number;
        date->is_month_first = date->number_count == 0;
    } else if (is_of_clock(date, sign, end)) {
        if (date->clock_count < COUNT(date->clock)) {
            date->clock[date->clock_count++] = number;
        }
    } else if (date->clock_count == 0 || !has_day(date)) {
        add_date_number(date, number, sign, *end);
    }
    return end;
}

static uint64_t time_of(const struct date *date)
{
    /* In "mar. 22/12/2026" the word is a weekday. */
    int month = date->has_slash && date->number_count == 2 ? 0 : date->named_month;
    int day = date->numbers[0];
    if (month == 0 && (date->is_month_first || date->numbers[1] > 12 || day == date->numbers[1])) {
        month = date->numbers[0];
        day = date->numbers[1];
    } else if (month == 0 && (date->is_day_first || day > 12)) {
        month = date->numbers[1];
    }
    int hour = date->clock_count > 0 ? date->clock[0] : 12;
    if (date->half != HALF_NONE) {
        hour = hour % 12 + (date->half == HALF_PM ? 12 : 0);
    }
    if (date->year < 1971 || date->year > YEAR_MAX || month < 1 || month > 12 || day < 1 ||
        day > 31 || hour > 23 || date->clock[1] > 59) {
        return 0;
    }
    const int64_t days = clock_days_from_civil(date->year, (unsigned)month, (unsigned)day);
    return (uint64_t)(((days * 24 + hour) * 60 + date->clock[1]) * 60 - date->offset_s) * 1000;
}

uint64_t mime_date_parse(struct slice text, int offset_s)
{
    char copy[TEXT_SIZE];
    struct date date = {.offset_s = offset_s};
    if (!slice_to_text(text, copy, sizeof copy)) {
        return 0;
    }
    date.has_slash = strchr(copy, '/') != NULL;
    for (const char *at = copy; *at != '\0';) {
        const char *before = at > copy ? at - 1 : " ";
        if (isdigit((unsigned char)*at) != 0) {
            at = read_number(&date, at, *before);
            continue;
        }
        if (isalpha((unsigned char)*before) == 0) {
            read_word(&date, at);
        }
        at++;
    }
    return time_of(&date);
}

const char *mime_date_find_end(struct slice text)
{
    /* It is asked for many lines, and the program has one thread. */
    static GRegex *pattern;
    GMatchInfo *match = NULL;
    int end = 0;
    if (pattern == NULL) {
        pattern = g_regex_new(YEAR "[^@]{1,50}?" CLOCK HALF_AND_ZONE "|\\d:\\d\\d[^@]{1,40}?" YEAR,
                              G_REGEX_RAW, 0, NULL);
    }
    text = slice_cut(text, SEARCHED_SIZE_MAX);
    if (text.size >= strlen("1/1/26 9:00") &&
        g_regex_match_full(pattern, text.data, (gssize)text.size, 0, 0, &match, NULL)) {
        (void)g_match_info_fetch_pos(match, 0, NULL, &end);
    }
    g_match_info_free(match);
    return end > 0 ? (const char *)text.data + end : NULL;
}
