/*
 * The JSON decoder (RFC 8259): a state machine that keeps only the path and the current value.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "siem_json.h"

#include <ctype.h>

#include "base/array.h"
#include "mail_logs_line.h"
#include "text_scan.h"

#define FRONT_SIZE_MAX 512 /* Bytes in front of a row: a time and a tag. */

/* What an answer says of the search itself. It may quote a line. */
static const char *const descriptions[] = {"query", "built_query", "used_indices", "highlight"};

/* Lists of the titles of a table whose rows are arrays, and the keys of a title that is an object. */
static const char *const title_lists[] = {"fields", "schema", "columns"};
static const char *const title_keys[] = {"name", "columnname", "text"};

static bool is_blank(char byte)
{
    return byte == ' ' || byte == '\n' || byte == '\r' || byte == '\t';
}

static struct slice skip_any(struct slice text, const char *set)
{
    (void)slice_skip(&text, "\xEF\xBB\xBF");
    while (text.size > 0 && byte_is_among(*(const char *)text.data, set)) {
        text = (struct slice){(const char *)text.data + 1, text.size - 1};
    }
    return text;
}

/* The time in what Fluentd or Fluent Bit put in front of a row. False for any other text. */
static bool scan_front(struct slice front, struct slice *time)
{
    struct slice tag;
    struct slice rest = front;
    if (scan_until(&rest, "\t", time) && scan_until(&rest, "\t", &tag)) {
        return rest.size == 0 && time->size > 0 && isdigit(*(const unsigned char *)time->data) &&
               !slice_has(*time, ": ") && !slice_has(tag, " ");
    }
    /* Fluentd's standard output: "2025-06-03 10:00:00.000000000 +0000 tag: ". */
    struct mail_time shown;
    rest = front;
    if (slice_has(front, " +") || slice_has(front, " -")) {
        const bool has_time = mail_time_scan(&rest, &shown);
        *time = (struct slice){front.data, front.size - rest.size};
        return has_time && scan_until(&rest, ": ", &tag) && rest.size == 0 && !slice_has(tag, " ");
    }
    return scan_until(&front, ": [", &tag) && !slice_has(tag, " ") &&
           scan_until(&front, ", ", time) && front.size == 0 && !slice_has(*time, " ");
}

bool siem_json_begins(struct slice head)
{
    const char *blanks =
        " \t\r\n\x1e"; /* The last is that of RFC 7464 and journalctl -o json-seq. */
    struct slice front;
    struct slice time;
    struct slice rest = skip_any(head, blanks);
    bool is_array = slice_skip(&rest, "[");
    rest = skip_any(rest, blanks);
    if (slice_skip(&rest, "{")) {
        return slice_begins(skip_any(rest, blanks), "\"");
    }
    rest.size = rest.size < FRONT_SIZE_MAX ? rest.size : FRONT_SIZE_MAX;
    return !is_array && scan_until(&rest, "{\"", &front) && !slice_has(front, "\n") &&
           scan_front(front, &time);
}

/* ---------------------------------------------------------------------------------------- values */

static void give_up_row(struct siem_json *json, char byte)
{
    siem_rows_end_damaged(json->rows);
    buffer_clear(&json->text);
    buffer_clear(&json->bytes);
    json->depth = 0;
    json->path_size = 0;
    json->state = byte == '\n' ? SIEM_JSON_OUTSIDE : SIEM_JSON_SKIPPING;
}

static struct siem_json_level *innermost(struct siem_json *json)
{
    return &json->levels[json->depth - 1];
}

static struct slice path_in_row(struct siem_json *json)
{
    size_t begin = innermost(json)->path_begin;
    struct slice path = {json->path + begin, json->path_size - begin};
    (void)slice_skip(&path, ".");
    return path;
}

/* Whether the last key is one of these. */
static bool is_at(const struct siem_json *json, const char *const *keys, size_t count)
{
    const struct slice key = siem_column_last_name((struct slice){json->path, json->path_size});
    for (size_t i = 0; i < count; i++) {
        if (slice_is_caseless(key, keys[i])) {
            return true;
        }
    }
    return false;
}

static struct siem_column column_here(struct siem_json *json)
{
    const struct slice path = path_in_row(json);
    const size_t index = innermost(json)->cell_index;
    struct siem_column column = siem_column_of(path);
    if (path.size == 0 && index < json->titles.size / sizeof column) {
        memcpy(&column, json->titles.data + index * sizeof column, sizeof column);
    } else if (path.size == 0) {
        column.hash += index;
    }
    return column;
}

static void offer(struct siem_json *json, struct slice value)
{
    if (innermost(json)->part == SIEM_JSON_DATA &&
        !is_at(json, descriptions, COUNT(descriptions))) {
        const struct siem_column column = column_here(json);
        siem_rows_offer(json->rows, &column, value);
    }
}

static void nest_level(struct siem_json *json, struct siem_json_level *level)
{
    const struct siem_json_level *outer = innermost(json);
    if (outer->part != SIEM_JSON_DATA) {
        level->part = outer->part;
    } else if (is_at(json, descriptions, COUNT(descriptions))) {
        level->part = SIEM_JSON_DESCRIPTION;
    } else if (level->is_array && is_at(json, title_lists, COUNT(title_lists))) {
        level->part = SIEM_JSON_TITLES;
        buffer_clear(&json->titles);
    } else {
        level->is_row = outer->is_array && siem_rows_begin(json->rows);
    }
    if (!level->is_row) {
        level->path_begin = outer->path_begin;
        level->cell_index = outer->cell_index;
    }
}

static void open_level(struct siem_json *json, char bracket)
{
    if (json->depth == SIEM_JSON_DEPTH_MAX) {
        give_up_row(json, bracket);
        return;
    }
    struct siem_json_level level = {
        .is_array = bracket == '[', .path_size = json->path_size, .path_begin = json->path_size};
    if (json->depth == 0) {
        buffer_clear(&json->titles);
        level.is_row = !level.is_array && siem_rows_begin(json->rows);
    } else {
        nest_level(json, &level);
    }
    json->levels[json->depth++] = level;
    json->state = level.is_array ? SIEM_JSON_VALUE : SIEM_JSON_KEY;
}

static void close_level(struct siem_json *json, char bracket)
{
    const struct siem_json_level level = *innermost(json);
    if (bracket != (level.is_array ? ']' : '}')) {
        give_up_row(json, bracket);
        return;
    }
    json->path_size = level.path_size;
    if (json->bytes.size > 0) {
        offer(json, buffer_slice(&json->bytes));
        buffer_clear(&json->bytes);
    }
    if (level.is_row) {
        siem_rows_end(json->rows);
    }
    if (json->depth == 1) {
        siem_rows_end_envelope(json->rows);
    }
    json->depth--;
    buffer_clear(&json->text);
    json->state = json->depth == 0 ? SIEM_JSON_OUTSIDE : SIEM_JSON_AFTER_VALUE;
}

static void append_to_path(struct siem_json *json, struct slice text)
{
    size_t room = sizeof(json->path) - json->path_size;
    size_t size = text.size < room ? text.size : room;
    if (size > 0) {
        memcpy(json->path + json->path_size, text.data, size);
    }
    json->path_size += size;
}

static void end_string(struct siem_json *json)
{
    if (!json->is_key) {
        if (innermost(json)->part != SIEM_JSON_TITLES) {
            offer(json, buffer_slice(&json->text));
        } else if (is_at(json, title_lists, COUNT(title_lists)) ||
                   is_at(json, title_keys, COUNT(title_keys))) {
            const struct siem_column column = siem_column_of(buffer_slice(&json->text));
            siem_rows_append(&json->titles, &column, sizeof column);
        }
        json->state = SIEM_JSON_AFTER_VALUE;
        return;
    }
    json->path_size = innermost(json)->path_size;
    append_to_path(json, slice_of("."));
    append_to_path(json, buffer_slice(&json->text));
    json->state = SIEM_JSON_COLON;
}

static void end_word(struct siem_json *json)
{
    struct slice word = buffer_slice(&json->text);
    uint64_t number = 0;
    json->state = SIEM_JSON_AFTER_VALUE;
    /* Without --all, journalctl writes null for a field of more than 4096 bytes. */
    if (slice_is(word, "null") && slice_is(path_in_row(json), "MESSAGE")) {
        json->rows->open[json->rows->depth].is_omitted = true;
    }
    if (word.size == 0 || !isdigit(*(const unsigned char *)word.data)) {
        return;
    }
    if (word.size > strlen("255")) {
        offer(json, word);
    } else if (innermost(json)->is_array && !innermost(json)->is_row &&
               scan_number(&word, UINT8_MAX, &number)) {
        const unsigned char byte = (unsigned char)number;
        siem_rows_append(&json->bytes, &byte, 1);
    }
}

static void keep(struct siem_json *json, const void *bytes, size_t size)
{
    siem_rows_append(&json->text, bytes, size);
}

static bool is_of_word(char byte)
{
    return isalnum((unsigned char)byte) || byte == '-' || byte == '+' || byte == '.';
}

/* ---------------------------------------------------------------------------------------- states */

static void read_outside(struct siem_json *json, char byte)
{
    const struct siem_column in_front = {.hash = 1, .time_rank = SIEM_TIME_FRONT};
    struct slice time;
    if (byte == '\0') { /* It ends a message of GELF. */
        byte = '\n';
    }
    if (byte != '{' && byte != '[' && byte != '\n' && json->text.size < FRONT_SIZE_MAX) {
        siem_rows_append(&json->text, &byte, 1);
        return;
    }
    struct slice front = skip_any(buffer_slice(&json->text), " \t\r,]\x1e");
    if (byte == '[' && front.size > 0 && json->text.size < FRONT_SIZE_MAX) {
        siem_rows_append(&json->text, &byte, 1);
        return;
    }
    if (byte == '{' && scan_front(front, &time)) {
        open_level(json, byte);
        siem_rows_offer(json->rows, &in_front, time);
        return;
    }
    if (front.size > 0) {
        give_up_row(json, byte);
        return;
    }
    buffer_clear(&json->text);
    if (byte == '{' || byte == '[') {
        open_level(json, byte);
    } else if (byte != '\n') {
        siem_rows_append(&json->text, &byte, 1);
    }
}

static void read_value(struct siem_json *json, char byte)
{
    buffer_clear(&json->text);
    json->is_key = false;
    if (byte == '{' || byte == '[') {
        open_level(json, byte);
    } else if (byte == ']') {
        close_level(json, byte);
    } else if (byte == '"') {
        json->state = SIEM_JSON_STRING;
    } else if (is_of_word(byte)) {
        json->state = SIEM_JSON_WORD;
        keep(json, &byte, 1);
    } else {
        give_up_row(json, byte);
    }
}

static void read_key(struct siem_json *json, char byte)
{
    if (byte == '"') {
        buffer_clear(&json->text);
        json->is_key = true;
        json->state = SIEM_JSON_STRING;
    } else {
        close_level(json, byte);
    }
}

static void read_colon(struct siem_json *json, char byte)
{
    if (byte == ':') {
        json->state = SIEM_JSON_VALUE;
    } else {
        give_up_row(json, byte);
    }
}

static void read_after_value(struct siem_json *json, char byte)
{
    if (byte == ',') {
        innermost(json)->cell_index += innermost(json)->is_row;
        json->state = innermost(json)->is_array ? SIEM_JSON_VALUE : SIEM_JSON_KEY;
    } else {
        close_level(json, byte);
    }
}

static void read_word(struct siem_json *json, char byte)
{
    if (is_of_word(byte)) {
        keep(json, &byte, 1);
        return;
    }
    end_word(json);
    if (!is_blank(byte)) {
        read_after_value(json, byte);
    }
}

/* The first half of a pair of "\uXXXX" has no second. */
static void end_pair(struct siem_json *json)
{
    if (json->utf16.high != 0) {
        json->utf16.high = 0;
        keep(json, "\xEF\xBF\xBD", 3);
    }
}

static void read_escape(struct siem_json *json, char byte)
{
    static const char names[] = "\"\\/bfnrt";
    static const char meanings[] = "\"\\/\b\f\n\r\t";
    if (byte == 'u') {
        json->unit = 0;
        json->digit_count = 0;
        json->state = SIEM_JSON_UNICODE;
        return;
    }
    end_pair(json);
    if (byte_is_among(byte, names)) {
        keep(json, &meanings[strchr(names, byte) - names], 1);
        json->state = SIEM_JSON_STRING;
    } else {
        give_up_row(json, byte);
    }
}

static void read_unicode(struct siem_json *json, char byte)
{
    char letters[UTF16_UNIT_TEXT_SIZE_MAX];
    if (!isxdigit((unsigned char)byte)) {
        json->utf16.high = 0;
        give_up_row(json, byte);
        return;
    }
    json->unit = json->unit * 16 + (uint32_t)(byte <= '9' ? byte - '0' : (byte | ' ') - 'a' + 10);
    json->digit_count++;
    if (json->digit_count == 4) {
        keep(json, letters, utf16_take_unit(&json->utf16, json->unit, letters));
        json->state = SIEM_JSON_STRING;
    }
}

/* Returns the number of bytes taken. */
static size_t read_string(struct siem_json *json, const char *bytes, size_t size)
{
    size_t plain = 0;
    while (plain < size && bytes[plain] != '"' && bytes[plain] != '\\' && bytes[plain] != '\n') {
        plain++;
    }
    if (bytes[0] != '\\') {
        end_pair(json);
    }
    keep(json, bytes, plain);
    if (plain == size) {
        return size;
    }
    if (bytes[plain] == '"') {
        end_string(json);
    } else if (bytes[plain] == '\\') {
        json->state = SIEM_JSON_ESCAPE;
    } else {
        give_up_row(json, '\n');
    }
    return plain + 1;
}

static bool is_between_tokens(enum siem_json_state state)
{
    return state == SIEM_JSON_VALUE || state == SIEM_JSON_KEY || state == SIEM_JSON_COLON ||
           state == SIEM_JSON_AFTER_VALUE;
}

/* Returns the number of bytes taken, at least one. */
static size_t step(struct siem_json *json, const char *bytes, size_t size)
{
    const char byte = bytes[0];
    if (is_blank(byte) && is_between_tokens(json->state)) {
        return 1;
    }
    switch (json->state) {
    case SIEM_JSON_STRING: return read_string(json, bytes, size);
    case SIEM_JSON_OUTSIDE: read_outside(json, byte); break;
    case SIEM_JSON_SKIPPING: json->state = byte == '\n' ? SIEM_JSON_OUTSIDE : json->state; break;
    case SIEM_JSON_VALUE: read_value(json, byte); break;
    case SIEM_JSON_KEY: read_key(json, byte); break;
    case SIEM_JSON_COLON: read_colon(json, byte); break;
    case SIEM_JSON_AFTER_VALUE: read_after_value(json, byte); break;
    case SIEM_JSON_ESCAPE: read_escape(json, byte); break;
    case SIEM_JSON_UNICODE: read_unicode(json, byte); break;
    case SIEM_JSON_WORD: read_word(json, byte); break;
    }
    return 1;
}

void siem_json_read(struct siem_json *json, struct slice chunk)
{
    for (size_t at = 0; at < chunk.size;) {
        at += step(json, (const char *)chunk.data + at, chunk.size - at);
    }
}

void siem_json_finish(struct siem_json *json)
{
    siem_json_read(json, slice_of("\n"));
    if (json->depth > 0) {
        siem_rows_end_damaged(json->rows);
    }
    buffer_release(&json->text);
    buffer_release(&json->bytes);
    buffer_release(&json->titles);
}
