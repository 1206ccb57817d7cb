/*
 * Tables, JSON, times and colours.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cli_output.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>
#include <wchar.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/number.h"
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
    case COLUMN_AGE:
    case COLUMN_SPARE_TIME:
    case COLUMN_TIME: return output_time(number, room);
    case COLUMN_ZONE: return csv_zone_text((struct csv_zone){.is_local = true}, number, room);
    case COLUMN_SPAN: return output_span(number, room);
    case COLUMN_TALLY:
    case COLUMN_COUNT: return number == UINT64_MAX ? "?" : output_count(number, room);
    case COLUMN_TEXT:
    case COLUMN_WHOLE:
    case COLUMN_SPARE:
    case COLUMN_ADDRESS:
    case COLUMN_WRAPPED:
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
    return field != NULL && field->kind == CODEC_U64 && column->format != COLUMN_TIME &&
           column->format != COLUMN_AGE && column->format != COLUMN_SPARE_TIME;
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

/* ---- Tables in columns ---- */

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

static size_t width_of(const char *text)
{
    size_t size;
    return text_width(text, SIZE_MAX, &size);
}

static size_t terminal_width(void)
{
    struct winsize size;
    return ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col : 80;
}

/* A wider cell pushes the rest of its row aside, so that one huge cell does not pad all rows of a pipe. */
#define PADDED_WIDTH_MAX 200U

struct table_column {
    struct column column;
    /* The title, and then a text for each row. */
    const char **cells;
    size_t width;
    bool is_right;
    bool is_hidden;
    bool is_narrowed;
    bool is_one_word; /* Its widest cell has no blank to wrap at. */
};

struct table {
    const struct codec *codec;
    const struct codec_list *list;
    struct table_column columns[COLUMNS_MAX];
    size_t count;
    struct arena arena;
};

static void fill_column(struct table *table, struct table_column *one, bool shows_age,
                        size_t width_max)
{
    const size_t offset = field_of(table->codec, one->column.field)->offset;
    one->cells = arena_alloc(&table->arena, table->list->count + 1, sizeof *one->cells);
    one->cells[0] = one->column.title;
    one->width = width_of(one->column.title);
    for (size_t i = 0; i < table->list->count; i++) {
        const char *message = (const char *)table->list->items + i * table->codec->size;
        char room[OUTPUT_TEXT_SIZE];
        const char *text = screen_text(&table->arena, table->codec, message, &one->column, room);
        if (shows_age && strcmp(text, "-") != 0) {
            text = output_ago(*(const uint64_t *)(const void *)(message + offset), room);
        }
        one->cells[i + 1] = text == room ? output_safe(&table->arena, slice_of(text)) : text;
        const size_t width = width_of(text);
        one->is_one_word = width > one->width ? strchr(text, ' ') == NULL : one->is_one_word;
        one->width = width <= width_max ? number_max(one->width, width) : one->width;
    }
}

static bool has_only(const struct table *table, const struct table_column *one, const char *text)
{
    size_t row = table->list->count;
    while (row > 0 && strcmp(one->cells[row], text) == 0) {
        row--;
    }
    return row == 0;
}

static bool fits(const struct table *table, size_t room)
{
    size_t width = 0;
    for (const struct table_column *one = table->columns; one < table->columns + table->count;
         one++) {
        width += one->is_hidden ? 0 : one->width + 1;
    }
    return width <= room + 1;
}

/* The column with the highest claim gives up a character; 0 if this one cannot. So a text with 12 characters stands
 * beside an address with 18, and a reason with 24. The first column names its row, and is not cut. */
static size_t narrowing_claim(const struct table_column *one, bool is_first)
{
    const enum column_format format = one->column.format;
    if (format == COLUMN_TALLY && !one->is_hidden) { /* Its title wraps. */
        return one->width > strlen("999,999,999") ? SIZE_MAX : 0;
    }
    const size_t width_min = format == COLUMN_TEXT ? 8 : 16;
    if (one->is_hidden || one->is_right || (is_first && format != COLUMN_WRAPPED) ||
        one->width <= number_max(width_min, strlen(one->column.title))) {
        return 0;
    }
    if (format == COLUMN_WRAPPED) { /* An address is broken last. */
        return one->is_one_word ? 1 : one->width * 3;
    }
    return format == COLUMN_TEXT ? one->width * 6 : one->width * 4 * (format == COLUMN_ADDRESS);
}

static bool narrow_one(struct table *table)
{
    struct table_column *chosen = NULL;
    size_t highest = 0;
    for (size_t i = 0; i < table->count; i++) {
        const size_t claim = narrowing_claim(&table->columns[i], i == 0);
        chosen = claim > highest ? &table->columns[i] : chosen;
        highest = number_max(highest, claim);
    }
    if (chosen != NULL) {
        chosen->width--;
        chosen->is_narrowed = true;
    }
    return chosen != NULL;
}

/* What says least goes first: zeros, then empty columns and exact times, then spare columns from the left, then
 * parts of texts. */
static void fit(struct table *table, size_t room)
{
    struct table_column *const end = table->columns + table->count;
    for (struct table_column *one = table->columns; one < end; one++) {
        one->is_hidden = one->column.format == COLUMN_TALLY && has_only(table, one, "0");
    }
    const bool is_tight = !fits(table, room);
    for (struct table_column *one = table->columns; is_tight && one < end; one++) {
        one->is_hidden = one->is_hidden || has_only(table, one, "");
        if (one->column.format == COLUMN_AGE) {
            fill_column(table, one, true, SIZE_MAX);
        }
    }
    for (size_t i = 1; i < table->count && !fits(table, room); i++) {
        struct table_column *one = &table->columns[i];
        one->is_hidden = one->is_hidden || one->column.format == COLUMN_SPARE ||
                         one->column.format == COLUMN_SPARE_TIME;
    }
    while (!fits(table, room) && narrow_one(table)) {
    }
}

/* Take the part of `*rest` that stands on this line. An ellipsis marks a cut, because half an address must not look
 * like a whole one. */
static const char *take_line(struct arena *arena, const struct table_column *one, const char **rest)
{
    const char *text = *rest;
    size_t width = width_of(text);
    size_t size = 0;
    *rest = "";
    if (!one->is_narrowed || width <= one->width) {
        return text;
    }
    if (one->column.format == COLUMN_WRAPPED || one->column.format == COLUMN_TALLY) {
        (void)text_width(text, one->width, &size);
        const char *blank = memrchr(text, ' ', size + 1);
        size = blank != NULL && blank > text ? (size_t)(blank - text) : size;
        *rest = text + size + strspn(text + size, " ");
        return output_safe(arena, (struct slice){text, size});
    }
    char *cut = arena_alloc(arena, strlen(text) + sizeof "\u2026", 1);
    if (one->column.format != COLUMN_ADDRESS) {
        (void)text_width(text, one->width - 1, &size);
        memcpy(mempcpy(cut, text, size), "\u2026", sizeof "\u2026");
        return cut;
    }
    /* A wide character at the edge goes whole. */
    for (size_t dropped = width - one->width + 1; width >= one->width; dropped++) {
        width = width_of(text) - text_width(text, dropped, &size);
    }
    memcpy(stpcpy(cut, "\u2026"), text + size, strlen(text + size) + 1);
    return cut;
}

/* A byte that is no printable character appears as "\xff", as text_width() counts it. */
static void print_cell(const char *text)
{
    while (*text != '\0') {
        wchar_t code = 0;
        const int bytes = mbtowc(&code, text, strnlen(text, MB_CUR_MAX));
        const bool is_printable = bytes > 0 && wcwidth(code) >= 0;
        for (const char *end = text + (bytes > 0 ? bytes : 1); text < end; text++) {
            (void)(is_printable ? putchar(*text) : printf("\\x%02x", (unsigned char)*text));
        }
    }
}

/* True if a cell continues on the next line. */
static bool print_line(struct table *table, const char *rests[COLUMNS_MAX])
{
    bool continues = false;
    size_t blanks = 0;
    for (size_t i = 0; i < table->count; i++) {
        const struct table_column *one = &table->columns[i];
        if (one->is_hidden) {
            continue;
        }
        const char *text = take_line(&table->arena, one, &rests[i]);
        const size_t padding = one->width - number_min(one->width, width_of(text));
        blanks += one->is_right ? padding : 0;
        if (*text != '\0') {
            (void)printf("%*s", (int)blanks, "");
            print_cell(text);
            blanks = 0;
        }
        blanks += 1 + (one->is_right ? 0 : padding);
        continues = continues || *rests[i] != '\0';
    }
    (void)putchar('\n');
    return continues;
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
    struct table table = {.codec = codec, .list = list, .count = column_count};
    assert(column_count <= COLUMNS_MAX);
    for (size_t i = 0; i < column_count; i++) {
        table.columns[i] =
            (struct table_column){.column = columns[i], .is_right = is_right(codec, &columns[i])};
        fill_column(&table, &table.columns[i], false,
                    output_is_fitted(cli) ? SIZE_MAX : PADDED_WIDTH_MAX);
    }
    if (output_is_fitted(cli)) {
        fit(&table, terminal_width());
    }
    for (size_t row = 0; row <= list->count; row++) {
        const char *rests[COLUMNS_MAX] = {0};
        for (size_t i = 0; i < column_count; i++) {
            rests[i] = table.columns[i].cells[row];
        }
        while (print_line(&table, rests)) {
        }
    }
    arena_release(&table.arena);
    return 0;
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
        bool empty = text[0] == '\0' || (columns[i].format == COLUMN_TIME && text[0] == '-') ||
                     (columns[i].format == COLUMN_TALLY && text[0] == '0');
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
