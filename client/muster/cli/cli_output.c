/*
 * Tables, JSON, times and colours.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cli_output.h"

#include <assert.h>
#include <errno.h>
#include <libsmartcols.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>
#include <wchar.h>

#include "base/alloc.h"
#include "base/array.h"
#include "base/clock.h"
#include "base/text.h"
#include "base/units.h"
#include "cli_terms.h"
#include "client/json_view.h"
#include "protocol/csv.h"

#define COLUMNS_MAX 16

/* ---- Values as text ---- */

const char *output_time(uint64_t at_ms, char out[OUTPUT_TEXT_SIZE])
{
    time_t at_s = (time_t)(at_ms / SECOND_MS);
    struct tm local;
    if (at_ms == 0 || at_ms > RECORD_TIME_MAX_MS || localtime_r(&at_s, &local) == NULL ||
        strftime(out, OUTPUT_TEXT_SIZE, "%Y-%m-%d %H:%M:%S", &local) == 0) {
        (void)snprintf(out, OUTPUT_TEXT_SIZE, "-");
    }
    return out;
}

const char *output_span(uint64_t span_ms, char out[OUTPUT_TEXT_SIZE])
{
    static const struct {
        uint64_t below_ms;
        uint64_t unit_ms;
        const char *unit;
    } rows[] = {
        {10 * SECOND_MS, 1, "ms"},       {3 * MINUTE_MS, SECOND_MS, "s"},
        {3 * HOUR_MS, MINUTE_MS, "min"}, {3 * DAY_MS, HOUR_MS, "h"},
        {UINT64_MAX, DAY_MS, "d"},
    };
    (void)snprintf(out, OUTPUT_TEXT_SIZE, "never");
    for (size_t i = 0; i < COUNT(rows); i++) {
        if (span_ms < rows[i].below_ms) {
            (void)snprintf(out, OUTPUT_TEXT_SIZE, "%llu %s",
                           (unsigned long long)(span_ms / rows[i].unit_ms), rows[i].unit);
            break;
        }
    }
    return out;
}

const char *output_ago(uint64_t at_ms, char out[OUTPUT_TEXT_SIZE])
{
    uint64_t now_ms = clock_now_ms();
    if (at_ms == 0) {
        (void)snprintf(out, OUTPUT_TEXT_SIZE, "never");
        return out;
    }
    if (at_ms > now_ms + 60 * MINUTE_MS) {
        return output_time(at_ms, out);
    }
    const uint64_t age_ms = now_ms > at_ms ? now_ms - at_ms : 0;
    if (age_ms < MINUTE_MS) {
        (void)snprintf(out, OUTPUT_TEXT_SIZE, "%u s ago", (unsigned)(age_ms / SECOND_MS));
        return out;
    }
    (void)output_span(age_ms, out);
    (void)strncat(out, " ago", OUTPUT_TEXT_SIZE - strlen(out) - 1);
    return out;
}

const char *output_count(uint64_t count, char out[OUTPUT_TEXT_SIZE])
{
    char digits[24];
    int size = snprintf(digits, sizeof(digits), "%llu", (unsigned long long)count);
    size_t used = 0;
    for (int i = 0; i < size; i++) {
        if (i > 0 && (size - i) % 3 == 0) {
            out[used++] = ',';
        }
        out[used++] = digits[i];
    }
    out[used] = '\0';
    return out;
}

const char *output_size(uint64_t size, char out[OUTPUT_TEXT_SIZE])
{
    static const char *const units[] = {"B", "KiB", "MiB", "GiB", "TiB"};
    size_t unit = 0;
    double scaled = (double)size;
    while (scaled >= 1024 && unit + 1 < COUNT(units)) {
        scaled /= 1024;
        unit++;
    }
    (void)snprintf(out, OUTPUT_TEXT_SIZE, unit == 0 ? "%.0f %s" : "%.1f %s", scaled, units[unit]);
    return out;
}

const char *output_safe(struct arena *arena, struct slice text)
{
    char *bytes = arena_alloc(arena, text.size + 1, 1);
    size_t used = 0;
    for (size_t at = 0; at < text.size;) {
        unsigned code;
        size_t control_size = slice_control_at(text, at, &code);
        bytes[used] = ((const char *)text.data)[at];
        if (control_size > 0) {
            bytes[used] = '?';
        }
        used++;
        at += control_size > 0 ? control_size : 1;
    }
    return bytes;
}

const char *output_colour(const struct cli *cli, enum colour colour)
{
    static const char *const codes[] = {
        [COLOUR_NONE] = "",          [COLOUR_GOOD] = "\033[32m", [COLOUR_WARN] = "\033[33m",
        [COLOUR_BAD] = "\033[1;31m", [COLOUR_FAINT] = "\033[2m", [COLOUR_BOLD] = "\033[1m",
    };
    return cli->colours ? codes[colour] : "";
}

const char *output_plain(const struct cli *cli)
{
    return cli->colours ? "\033[0m" : "";
}

void output_print_coloured(struct cli *cli, enum colour colour, struct slice text)
{
    (void)printf("%s%s%s", output_colour(cli, colour), output_safe(&cli->arena, text),
                 output_plain(cli));
}

/* ---- JSON ---- */

static bool print_json(const struct cli *cli, const struct codec *codec, const void *message,
                       bool pretty, int *exit_code)
{
    if (!cli->json) {
        return false;
    }
    struct buffer text = {0};
    struct status status = json_view(codec, message, pretty, &text);
    if (failed(status)) {
        *exit_code = cli_explain_status(cli, status);
    } else {
        (void)printf("%.*s\n", SLICE_ARG(buffer_slice(&text)));
        *exit_code = fflush(stdout) == 0 ? 0 : CLI_EXIT_ERROR;
    }
    buffer_release(&text);
    return true;
}

bool output_json(const struct cli *cli, const struct codec *codec, const void *message,
                 int *exit_code)
{
    return print_json(cli, codec, message, true, exit_code);
}

bool output_json_line(const struct cli *cli, const struct codec *codec, const void *message,
                      int *exit_code)
{
    return print_json(cli, codec, message, false, exit_code);
}

/* ---- Tables ---- */

static const struct codec_field *field_of(const struct codec *codec, const char *name)
{
    for (size_t i = 0; i < codec->field_count; i++) {
        if (strcmp(codec->fields[i].name, name) == 0) {
            return &codec->fields[i];
        }
    }
    return NULL;
}

static const char *number_text(uint64_t number, enum column_format format,
                               char room[OUTPUT_TEXT_SIZE])
{
    switch (format) {
    case COLUMN_TIME: return output_time(number, room);
    case COLUMN_ZONE: return csv_zone_text((struct csv_zone){.is_local = true}, number, room);
    case COLUMN_SPAN: return output_span(number, room);
    case COLUMN_COUNT: return number == UINT64_MAX ? "?" : output_count(number, room);
    case COLUMN_TEXT:
    case COLUMN_YES_NO: break;
    }
    (void)snprintf(room, OUTPUT_TEXT_SIZE, "%llu", (unsigned long long)number);
    return room;
}

/* The value of a column in a message; lists are joined by a space. */
static const char *cell_text(struct arena *arena, const struct codec *codec, const void *message,
                             const struct column *column, char room[OUTPUT_TEXT_SIZE])
{
    const struct codec_field *field = field_of(codec, column->field);
    assert(field != NULL); /* A column that names no field is our own bug. */
    const void *member = (const char *)message + field->offset;
    switch (field->kind) {
    case CODEC_U64: return number_text(*(const uint64_t *)member, column->format, room);
    case CODEC_BOOL: return *(const bool *)member ? "yes" : "";
    case CODEC_TEXT: return output_safe(arena, *(const struct slice *)member);
    case CODEC_BYTES:
    case CODEC_MESSAGE:
    case CODEC_LIST:
    case CODEC_TEXTS: break;
    }
    return "";
}

/* The same in the terms of the screen. */
static const char *screen_text(struct arena *arena, const struct codec *codec, const void *message,
                               const struct column *column, char room[OUTPUT_TEXT_SIZE])
{
    const char *text = cell_text(arena, codec, message, column, room);
    struct slice shown = terms_on_screen(column->field, slice_of(text));
    return shown.data == text ? text : output_safe(arena, shown);
}

static bool is_right(const struct codec *codec, const struct column *column)
{
    const struct codec_field *field = field_of(codec, column->field);
    return field != NULL && field->kind == CODEC_U64 && column->format != COLUMN_TIME;
}

struct codec output_extend(const struct codec *codec, const struct codec_field *more, size_t count,
                           size_t size, struct codec_field storage[CODEC_FIELDS_MAX])
{
    struct codec extended = *codec;
    assert(codec->field_count + count <= CODEC_FIELDS_MAX);
    memcpy(storage, codec->fields, codec->field_count * sizeof(*storage));
    memcpy(storage + codec->field_count, more, count * sizeof(*storage));
    extended.fields = storage;
    extended.field_count += count;
    extended.size = size;
    return extended;
}

/* ---- CSV ---- */

/* Without the commas of a count, which would begin another cell. */
static bool add_number(struct buffer *line, const char *text, const char *end)
{
    bool good = true;
    for (; *text != '\0' && good; text++) {
        good = *text == ',' || buffer_try_append(line, text, 1);
    }
    return good && buffer_try_print(line, "%s", end);
}

static bool add_cell(struct buffer *line, const struct codec *codec, const void *message,
                     const struct column *column, const char *end)
{
    struct arena arena = {0};
    char room[OUTPUT_TEXT_SIZE];
    const char *text = cell_text(&arena, codec, message, column, room);
    bool is_text = field_of(codec, column->field)->kind == CODEC_TEXT;
    bool added = is_text ? csv_text(line, slice_of(text), end)
                         : add_number(line, strcmp(text, "-") == 0 ? "" : text, end);
    arena_release(&arena);
    return added;
}

int output_csv_rows(const struct codec *codec, const struct codec_list *list,
                    const struct column *columns, size_t column_count)
{
    struct buffer line = {0};
    bool good = true;
    for (size_t i = 0; i < list->count && good; i++) {
        const char *message = (const char *)list->items + i * codec->size;
        for (size_t j = 0; j < column_count && good; j++) {
            good =
                add_cell(&line, codec, message, &columns[j], j + 1 < column_count ? "," : "\r\n");
        }
        good = good && fwrite(line.data, 1, line.size, stdout) == line.size;
        buffer_clear(&line);
    }
    buffer_release(&line);
    return good ? 0 : 1;
}

int output_text(const struct cli *cli, struct buffer *text, bool is_whole)
{
    struct status status = is_whole ? OK : fail(STATUS_NO_MEMORY, "print the table");
    if (is_whole && text->size > 0 && fwrite(text->data, 1, text->size, stdout) != text->size) {
        status = fail_errno(errno, "write to standard output");
    }
    buffer_release(text);
    return failed(status) ? cli_explain_status(cli, status) : 0;
}

static int print_csv(const struct codec *codec, const struct codec_list *list,
                     const struct column *columns, size_t column_count)
{
    (void)fputs(CSV_MARK, stdout);
    for (size_t i = 0; i < column_count; i++) {
        (void)printf("%s%s", terms_csv_title(columns[i].title, columns[i].field),
                     i + 1 < column_count ? "," : "\r\n");
    }
    return output_csv_rows(codec, list, columns, column_count);
}

/* Columns of a table that a narrow terminal does without, the first one first. */
static const char *const spare[] = {
    "FINGERPRINT", "ID",        "SERIAL",  "PEER ADDRESS", "ORIGIN",  "SINCE",
    "CREATED",     "CLIENT ID", "VERSION", "LAST CONTACT", "COMMAND", "COMMENT",
    "ADDRESS",     "REGION",    "EXPORT",  "RAISED",
};

/* How many columns of the terminal a text takes, up to `width_max`; `*size` gets the bytes that fit. */
static size_t text_width(const char *text, size_t width_max, size_t *size)
{
    size_t width = 0;
    for (*size = 0; text[*size] != '\0';) {
        wchar_t code = 0;
        int bytes = mbtowc(&code, text + *size, strnlen(text + *size, MB_CUR_MAX));
        int cells = bytes < 0 ? -1 : wcwidth(code);
        bytes = bytes < 0 ? 1 : bytes;
        size_t more =
            cells < 0 ? (size_t)bytes * strlen("\\xff") : (size_t)cells; /* As it is printed. */
        if (width + more > width_max) {
            break;
        }
        width += more;
        *size += (size_t)bytes;
    }
    return width;
}

static size_t column_width(const struct codec *codec, const struct codec_list *list,
                           const struct column *column)
{
    struct arena arena = {0};
    size_t width = strlen(column->title);
    for (size_t i = 0; i < list->count; i++) {
        char room[OUTPUT_TEXT_SIZE];
        size_t size;
        size_t needed = text_width(
            screen_text(&arena, codec, (char *)list->items + i * codec->size, column, room),
            SIZE_MAX, &size);
        width = needed > width ? needed : width;
    }
    arena_release(&arena);
    return width;
}

static size_t terminal_width(void)
{
    struct winsize size;
    return ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col : 80;
}

#define CUT_WIDTH_MIN 8U /* What is cut keeps so many characters. */

/* What a terminal has room for. */
struct fitting {
    struct column columns[COLUMNS_MAX];
    size_t widths[COLUMNS_MAX];
    bool cut[COLUMNS_MAX]; /* At its end. */
    size_t count;
};

/* The width that is gained. */
static size_t leave_out(struct fitting *fitting, const char *title)
{
    size_t i = 1;
    while (i < fitting->count && strcmp(fitting->columns[i].title, title) != 0) {
        i++;
    }
    if (i >= fitting->count) {
        return 0;
    }
    size_t gained = fitting->widths[i] + 1;
    fitting->count--;
    memmove(&fitting->columns[i], &fitting->columns[i + 1],
            (fitting->count - i) * sizeof(fitting->columns[0]));
    memmove(&fitting->widths[i], &fitting->widths[i + 1],
            (fitting->count - i) * sizeof(fitting->widths[0]));
    return gained;
}

/* The widest text that can be cut; 0, the first column, which stays whole: none. */
static size_t find_widest(const struct codec *codec, const struct fitting *fitting)
{
    size_t widest = 0;
    for (size_t i = 1; i < fitting->count; i++) {
        bool can = fitting->widths[i] > strlen(fitting->columns[i].title) &&
                   fitting->columns[i].format == COLUMN_TEXT &&
                   !is_right(codec, &fitting->columns[i]) && fitting->widths[i] > CUT_WIDTH_MIN;
        if (can && (widest == 0 || fitting->widths[i] > fitting->widths[widest])) {
            widest = i;
        }
    }
    return widest;
}

/* Columns are left out first; then long texts are cut. */
static void fit(const struct codec *codec, const struct codec_list *list, struct fitting *fitting)
{
    size_t room = terminal_width() + 1;
    size_t width = 0;
    for (size_t i = 0; i < fitting->count; i++) {
        fitting->widths[i] = column_width(codec, list, &fitting->columns[i]);
        width += fitting->widths[i] + 1;
    }
    for (size_t k = 0; k < COUNT(spare) && width > room; k++) {
        width -= leave_out(fitting, spare[k]);
    }
    for (size_t i = find_widest(codec, fitting); width > room && i != 0;
         i = find_widest(codec, fitting)) {
        fitting->cut[i] = true;
        fitting->widths[i]--;
        width--;
    }
}

/* A text that is cut ends in an ellipsis: half an address must not look like a whole one. */
static int set_cut(struct libscols_line *line, size_t i, const char *text, size_t width)
{
    size_t size;
    if (text_width(text, SIZE_MAX, &size) <= width) {
        return scols_line_set_data(line, i, text);
    }
    (void)text_width(text, width - 1, &size);
    char *cut = alloc_try_print("%.*s\u2026", (int)size, text);
    int error = cut == NULL ? -1 : scols_line_set_data(line, i, cut);
    free(cut);
    return error;
}

static int add_columns(struct libscols_table *table, const struct codec *codec,
                       const struct fitting *fitting)
{
    for (size_t i = 0; i < fitting->count; i++) {
        const struct column *column = &fitting->columns[i];
        int flags = is_right(codec, column) ? SCOLS_FL_RIGHT : 0;
        if (scols_table_new_column(table, column->title, 0, flags) == NULL) {
            return -1;
        }
    }
    return 0;
}

static int add_row(struct libscols_table *table, const struct codec *codec, const void *message,
                   const struct fitting *fitting)
{
    struct arena arena = {0};
    struct libscols_line *line = scols_table_new_line(table, NULL);
    int error = line == NULL ? -1 : 0;
    for (size_t i = 0; error == 0 && i < fitting->count; i++) {
        char room[OUTPUT_TEXT_SIZE];
        const char *text = screen_text(&arena, codec, message, &fitting->columns[i], room);
        error = fitting->cut[i] ? set_cut(line, i, text, fitting->widths[i])
                                : scols_line_set_data(line, i, text);
    }
    arena_release(&arena);
    return error;
}

void output_hide(const struct cli *cli, const char *field, struct column *columns, size_t *count)
{
    size_t kept = 0;
    for (size_t i = 0; i < *count; i++) {
        if (cli->csv || cli->wide || strcmp(columns[i].field, field) != 0) {
            columns[kept++] = columns[i];
        }
    }
    *count = kept;
}

int output_list(const struct cli *cli, const struct codec *codec, const struct codec_list *list,
                const struct column *columns, size_t column_count, const char *otherwise)
{
    if (cli->csv) {
        return print_csv(codec, list, columns, column_count);
    }
    if (list->count == 0) {
        (void)printf("%s\n", otherwise);
        return 0;
    }
    struct fitting fitting = {.count = column_count};
    bool narrow = cli->terminal && !cli->wide;
    assert(column_count <= COLUMNS_MAX);
    memcpy(fitting.columns, columns, column_count * sizeof(*columns));
    if (narrow) {
        fit(codec, list, &fitting);
    }
    struct libscols_table *table = scols_new_table();
    int error = table == NULL ? -1 : add_columns(table, codec, &fitting);
    for (size_t i = 0; error == 0 && i < list->count; i++) {
        error = add_row(table, codec, (char *)list->items + i * codec->size, &fitting);
    }
    if (error == 0) {
        (void)scols_table_set_termforce(table, SCOLS_TERMFORCE_NEVER);
        error = scols_print_table(table);
    }
    scols_unref_table(table);
    return error == 0 ? 0 : cli_explain_status(cli, fail(STATUS_NO_MEMORY, "print the table"));
}

int output_facts(const struct cli *cli, const struct codec *codec, const void *message,
                 const struct column *columns, size_t column_count)
{
    struct arena arena = {0};
    int width = 0;
    for (size_t i = 0; i < column_count; i++) {
        int size = (int)strlen(columns[i].title);
        width = size > width ? size : width;
    }
    for (size_t i = 0; i < column_count; i++) {
        char room[OUTPUT_TEXT_SIZE];
        const char *text = screen_text(&arena, codec, message, &columns[i], room);
        bool empty = text[0] == '\0' || (columns[i].format == COLUMN_TIME && text[0] == '-');
        if (columns[i].format == COLUMN_COUNT && text[0] == '?') {
            text = "unknown";
        }
        if (!empty) {
            (void)printf("%s%-*s%s  %s\n", output_colour(cli, COLOUR_FAINT), width,
                         columns[i].title, output_plain(cli), text);
        }
    }
    arena_release(&arena);
    return 0;
}
