/*
 * Choosing the line, the time and the host among the values of a row.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "siem_row.h"

#include <ctype.h>
#include <stdio.h>

#include "base/array.h"
#include "cef_line.h"
#include "line_kind.h"
#include "line_reader.h"
#include "syslog.h"
#include "text_scan.h"

#define GRADED_LINES_MAX 8 /* Of a value that has several. */
#define UNNAMED_WORDS_MAX                                                                          \
    (SIEM_WORDS_MAX - 8) /* Leaves room for columns that are named like hosts. */

/* What programs write for a field that a row lacks. Kibana may put a quote before what looks like a formula. */
static const char *const placeholders[] = {"-", "'-", "(empty)", "(blank)", "(null)", "null"};

void siem_rows_append(struct buffer *value, const void *bytes, size_t size)
{
    size_t room = SIEM_VALUE_SIZE_MAX + 1 - value->size;
    buffer_append(value, bytes, size < room ? size : room);
}

static bool is_placeholder(struct slice value)
{
    return value.size == 0 || texts_have(placeholders, COUNT(placeholders), value);
}

/* "192.0.2.1:40312" and "[2001:db8::1]:40312": each connection of a host has another port. */
static struct slice without_port(struct slice host)
{
    struct slice rest = host;
    struct slice address;
    if (slice_skip(&rest, "[")) {
        return scan_until(&rest, "]", &address) ? address : host;
    }
    return scan_until(&rest, ":", &address) && !slice_has(rest, ":") && rest.size > 0 ? address
                                                                                      : host;
}

/* Pages put no-break spaces for blanks. The kind and the time of a line are found by its words. */
static void unbreak_blanks(struct buffer *line)
{
    const struct slice text = buffer_slice(line);
    size_t size = 0;
    if (!slice_has(text, NO_BREAK) || !slice_is_text(text)) {
        return;
    }
    for (size_t at = 0; at < text.size; at++) {
        if (slice_begins((struct slice){line->data + at, text.size - at}, NO_BREAK)) {
            line->data[++at] = ' ';
        }
        line->data[size++] = line->data[at];
    }
    line->size = size;
}

/* A header line, or a URL and a word that begins like a date or a count since 1970. */
static bool may_be_w3c(struct slice line)
{
    struct slice word;
    uint64_t number = 0;
    if (!slice_has(line, "://")) {
        return slice_begins(line, "#System: ");
    }
    while (scan_word(&line, &word)) {
        if (scan_number(&word, UINT32_MAX, &number) &&
            (number > 900000000 || (number > 1997 && slice_begins(word, "-")))) {
            return true;
        }
    }
    return false;
}

static enum siem_grade grade_of_line(struct slice line)
{
    const struct line_kind what = line_kind_of(line);
    if (what.kind != LOG_KIND_UNKNOWN) {
        return what.kind == LOG_KIND_WRAPPED ? SIEM_GRADE_WRAPPED : SIEM_GRADE_LINE;
    }
    /* A collector may have taken off "Info:". Without it, "DNS ..." or "Status: ..." could be any text. */
    const struct mail_event event = what.has_frame ? what.event : mail_event_parse(line);
    if (event.has_mid || (event.kind != MAIL_UNKNOWN && event.kind != MAIL_ASIDE) ||
        (what.has_frame && (event.kind == MAIL_ASIDE || what.frame.time.kind != MAIL_TIME_NONE))) {
        return SIEM_GRADE_LINE;
    }
    return may_be_w3c(line) ? SIEM_GRADE_W3C : SIEM_GRADE_NONE;
}

enum siem_grade siem_grade_of(struct slice value)
{
    enum siem_grade best = SIEM_GRADE_NONE;
    struct slice line;
    if (!slice_has(value, " ")) {
        return best;
    }
    for (size_t i = 0; i < GRADED_LINES_MAX && best != SIEM_GRADE_LINE && scan_line(&value, &line);
         i++) {
        const enum siem_grade grade =
            grade_of_line(scan_trim(text_without_written_end(line, false)));
        best = grade > best ? grade : best;
    }
    return best;
}

/* The first line without its time and host, which two columns may spell differently. */
static struct slice event_of(struct slice value)
{
    struct slice line = {0};
    struct slice front;
    struct mail_frame frame;
    (void)scan_line(&value, &line);
    if (cef_line_find(line, &front)) {
        return (struct slice){(const char *)line.data + front.size, line.size - front.size};
    }
    return mail_frame_parse(line, &frame) ? frame.text : line;
}

static void choose(struct siem_choice *choice, const struct siem_column *column, unsigned rank,
                   struct slice value)
{
    choice->column = *column;
    choice->rank = rank;
    buffer_clear(&choice->value);
    siem_rows_append(&choice->value, value.data, value.size);
}

/* Whether `part` could be a field of the line in `whole`. The limit keeps a row of many values from taking quadratic time. */
static bool has_part(struct siem_open_row *row, struct slice whole, struct slice part)
{
    row->compared_size += whole.size;
    return row->compared_size <= 16 * SIEM_VALUE_SIZE_MAX && slice_contains(whole, part);
}

static bool is_better_line(struct siem_open_row *row, const struct siem_column *column,
                           enum siem_grade grade, struct slice value)
{
    const struct slice held = buffer_slice(&row->line.value);
    if (grade == row->line.rank) {
        const bool is_longer = value.size > held.size;
        /* A subject may be called original, too. */
        const bool is_by_size =
            column->is_original == row->line.column.is_original ||
            (is_longer ? has_part(row, value, held) : has_part(row, held, value));
        return is_by_size ? is_longer : column->is_original;
    }
    if (grade <= SIEM_GRADE_WRAPPED || row->line.rank <= SIEM_GRADE_WRAPPED) {
        return grade > row->line.rank;
    }
    return grade > row->line.rank ? !has_part(row, held, value) : has_part(row, value, held);
}

/* False if the value is no log text. */
static bool offer_line(struct siem_rows *rows, const struct siem_column *column, struct slice value)
{
    struct siem_open_row *row = &rows->open[rows->depth];
    const struct slice held = buffer_slice(&row->line.value);
    enum siem_grade grade = siem_grade_of(value);
    if (grade < SIEM_GRADE_USUAL && column->hash == rows->usual_hash) {
        grade = SIEM_GRADE_USUAL;
    }
    if (grade == SIEM_GRADE_NONE) {
        return false;
    }
    const bool is_better = is_better_line(row, column, grade, value);
    if (grade == SIEM_GRADE_LINE && row->line.rank == grade &&
        column->is_original == row->line.column.is_original) {
        row->has_second_line |= is_better ? !has_part(row, value, event_of(held))
                                          : !has_part(row, held, event_of(value));
    }
    if (is_better) {
        choose(&row->line, column, grade, value);
    }
    return grade != SIEM_GRADE_USUAL;
}

static void offer_time(struct siem_rows *rows, const struct siem_column *column, struct slice value)
{
    struct siem_choice *choice = &rows->open[rows->depth].time;
    unsigned rank = column->time_rank;
    if (rank <= choice->rank) {
        return;
    }
    const struct siem_time read = siem_time_read(value, SIEM_DATE_DAY_FIRST);
    if (rank == SIEM_TIME_UNNAMED && (read.is_count || read.time.kind < MAIL_TIME_LOCAL)) {
        return;
    }
    if (read.time.kind < MAIL_TIME_LOCAL) {
        /* Splunk's "date_hour" is a mere number. */
        rank = value.size >= strlen("6/3/2025") ? SIEM_TIME_PARTIAL : 0;
    } else if (read.is_local_form && rank > SIEM_TIME_OF_ARRIVAL) {
        rank = SIEM_TIME_OF_ARRIVAL; /* Another column may have the same time beyond doubt. */
    }
    if (rank > choice->rank ||
        (rank > 0 && choice->rank == rank && column->time_rank > choice->column.time_rank)) {
        choose(choice, column, rank, value);
    }
}

static bool is_around_label(char byte)
{
    return byte == ' ' || byte == '"' || byte == '\'' || byte == '{' || byte == '}';
}

/* "Cisco ESA (10.0.0.1)" becomes "Cisco-ESA-10-0-0-1", since a dot would begin a domain. Empty if letters would be lost. */
static struct slice host_of_display_name(struct slice name, char out[SIEM_NAME_SIZE])
{
    const unsigned char *bytes = name.data;
    size_t size = 0;
    for (size_t i = 0; i < name.size; i++) {
        if (bytes[i] >= 0x80 || i == SIEM_NAME_SIZE) {
            return (struct slice){0};
        }
        if (size > 0 && isalnum(bytes[i]) && !isalnum(bytes[i - 1])) {
            out[size++] = '-';
        }
        if (isalnum(bytes[i])) {
            out[size++] = (char)bytes[i];
        }
    }
    return (struct slice){out, size};
}

static void add_word(struct siem_rows *rows, const struct siem_column *column, struct slice value)
{
    struct buffer *words = &rows->open[rows->depth].words;
    struct siem_word word = {.is_named = column->host_rank > 0};
    if (words->size / sizeof(word) < (word.is_named ? SIEM_WORDS_MAX : UNNAMED_WORDS_MAX)) {
        memcpy(word.column, column->name, sizeof(word.column));
        (void)slice_to_text(slice_cut(value, sizeof(word.value) - 1), word.value,
                            sizeof(word.value));
        siem_rows_append(words, &word, sizeof(word));
    }
}

static void offer_host(struct siem_rows *rows, const struct siem_column *column, struct slice value)
{
    struct siem_open_row *row = &rows->open[rows->depth];
    const bool is_named = column->host_rank > 0 && !column->may_be_file;
    unsigned rank = column->host_rank;
    char room[SIEM_NAME_SIZE];
    struct slice type;
    if (strcmp(column->name, "location") == 0) {
        row->path_hash = scan_hash(value);
    }
    (void)scan_until(&value, " @ ", &type); /* QRadar: "IronPort @ esa1". */
    value = slice_trim(value, is_around_label);
    value = slice_has(value, " ") ? value : without_port(value);
    if (is_named || (rank == 0 && syslog_is_host(value))) {
        add_word(rows, column, value);
    }
    if (is_named && slice_has(value, " ")) {
        value = host_of_display_name(value, room);
        rank = SIEM_HOST_DISPLAYED;
    }
    if (rank > row->host.rank && syslog_is_host(value)) {
        choose(&row->host, column, rank, value);
    }
}

void siem_rows_offer_labels(struct siem_rows *rows, struct slice labels)
{
    while (labels.size > 0) {
        struct slice label = labels;
        struct slice name;
        if (!scan_until(&labels, ",", &label)) {
            labels.size = 0;
        }
        if (scan_until(&label, "\":", &name) || scan_until(&label, "=", &name)) {
            const struct siem_column column = siem_column_of(slice_trim(name, is_around_label));
            offer_host(rows, &column, label);
        }
    }
}

void siem_rows_offer(struct siem_rows *rows, const struct siem_column *column, struct slice value)
{
    struct buffer plain = {0};
    if (slice_has(value, NO_BREAK)) {
        siem_rows_append(&plain, value.data, value.size);
        unbreak_blanks(&plain);
        value = buffer_slice(&plain);
    }
    if (slice_begins(value, "{") && slice_is_caseless(slice_of(column->name), "labels")) {
        siem_rows_offer_labels(rows, value);
    } else if (!is_placeholder(value) && !offer_line(rows, column, value)) {
        offer_time(rows, column, value);
        offer_host(rows, column, value);
    }
    buffer_release(&plain);
}

bool siem_rows_begin(struct siem_rows *rows)
{
    if (rows->depth == (rows->row_depth != 0 ? rows->row_depth : SIEM_ROW_DEPTH_MAX)) {
        return false;
    }
    rows->depth++;
    return true;
}

static struct buffer emptied(struct buffer buffer)
{
    buffer_clear(&buffer);
    return buffer;
}

static void leave_row(struct siem_rows *rows)
{
    struct siem_open_row *row = &rows->open[rows->depth];
    if (rows->depth > 0) {
        rows->depth--;
        rows->open[rows->depth].has_rows |= row->has_rows || row->line.rank > 0;
    }
    *row = (struct siem_open_row){.line.value = emptied(row->line.value),
                                  .time.value = emptied(row->time.value),
                                  .host.value = emptied(row->host.value),
                                  .words = emptied(row->words)};
}

void siem_rows_clear(struct siem_rows *rows)
{
    while (rows->depth > 0) {
        leave_row(rows);
    }
    leave_row(rows);
}

/* Graylog's "source" is a host, but Splunk's is a file or a port. A likely host that the line names as a sender's
 * or a website's was extracted from it. */
static bool is_appliance(const struct siem_choice *host, const struct siem_choice *line)
{
    char word[SIEM_NAME_SIZE + sizeof " host "];
    if (host->rank != SIEM_HOST_LIKELY) {
        return host->rank > 0 &&
               (strcmp(line->column.name, "_raw") != 0 || strcmp(host->column.name, "source") != 0);
    }
    static const char *const fronts[] = {"host ", "address ", "://"};
    for (size_t i = 0; i < COUNT(fronts); i++) {
        if (snprintf(word, sizeof(word), "%s%.*s", fronts[i],
                     SLICE_ARG(buffer_slice(&host->value))) > 0 &&
            slice_has(buffer_slice(&line->value), word)) {
            return false;
        }
    }
    return true;
}

static void hand_out(struct siem_rows *rows, const struct siem_open_row *open)
{
    struct siem_row row = {.line = buffer_slice(&open->line.value),
                           .time = buffer_slice(&open->time.value),
                           .is_utc = slice_has_caseless(slice_of(open->time.column.name), "UTC") &&
                                     strpbrk(open->time.column.name, "+-") == NULL,
                           .path_hash = open->path_hash};
    for (size_t i = 0; i <= rows->depth; i++) {
        if (is_appliance(&rows->open[i].host, &open->line)) {
            row.host = buffer_slice(&rows->open[i].host.value);
            row.is_host_sure = rows->open[i].host.column.is_sender;
        }
        if (rows->open[i].words.size > 0) {
            row.words = buffer_slice(&rows->open[i].words);
        }
    }
    if (open->line.rank == SIEM_GRADE_LINE) {
        rows->usual_hash = open->line.column.hash;
    }
    rows->count++;
    rows->misplaced += open->has_second_line;
    if (rows->on_row != NULL) {
        rows->status = rows->on_row(rows->context, &row);
    }
}

void siem_rows_end(struct siem_rows *rows)
{
    const struct siem_open_row *row = &rows->open[rows->depth];
    if (row->line.rank > SIEM_GRADE_WRAPPED) {
        rows->line_sizes[rows->depth] += row->line.value.size;
    }
    if (row->has_rows) {
        siem_rows_end_envelope(rows);
        return;
    }
    if (row->line.value.size > SIEM_VALUE_SIZE_MAX) {
        rows->damaged++;
    } else if (row->line.value.size == 0) {
        rows->omitted += row->is_omitted;
        rows->without_line += !row->is_omitted;
    } else if (!failed(rows->status)) {
        hand_out(rows, row);
    }
    leave_row(rows);
}

void siem_rows_end_envelope(struct siem_rows *rows)
{
    const struct siem_open_row *envelope = &rows->open[rows->depth];
    if (envelope->host.rank > 0) {
        const uint64_t hash = scan_hash(buffer_slice(&envelope->host.value));
        rows->has_several_groups |= rows->group_hash != 0 && rows->group_hash != hash;
        rows->group_hash = hash;
    }
    rows->misplaced += envelope->line.rank == SIEM_GRADE_LINE;
    leave_row(rows);
}

void siem_rows_end_damaged(struct siem_rows *rows)
{
    rows->damaged++;
    siem_rows_clear(rows);
}

void siem_rows_learn(struct siem_rows *rows, const struct siem_rows *sample)
{
    rows->usual_hash = sample->usual_hash;
    for (size_t i = 1; i <= SIEM_ROW_DEPTH_MAX; i++) {
        if (sample->line_sizes[i] > sample->line_sizes[rows->row_depth]) {
            rows->row_depth = i;
        }
    }
}

void siem_rows_release(struct siem_rows *rows)
{
    for (size_t i = 0; i <= SIEM_ROW_DEPTH_MAX; i++) {
        buffer_release(&rows->open[i].line.value);
        buffer_release(&rows->open[i].time.value);
        buffer_release(&rows->open[i].host.value);
        buffer_release(&rows->open[i].words);
    }
}
