/*
 * The names of columns, and the choice among them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "siem_row.h"

#include "line_kind.h"
#include "line_reader.h"
#include "syslog.h"
#include "text_scan.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define TITLE_SIZE_MAX 64

/* Earlier names win. The line as it came stands before what a product has left of it. */
static const struct {
    const char *name;
    enum siem_field field;
} columns[] = {
    {"_raw", SIEM_LINE},           /* Splunk */
    {"event.original", SIEM_LINE}, /* Elastic */
    {"log.original", SIEM_LINE},
    {"full_log", SIEM_LINE},     /* Wazuh */
    {"full_message", SIEM_LINE}, /* Graylog */
    {"rawmsg", SIEM_LINE},       /* rsyslog */
    {"message", SIEM_LINE},
    {"short_message", SIEM_LINE}, /* GELF */
    {"log", SIEM_LINE},           /* Fluent Bit */
    {"msg", SIEM_LINE},
    {"event", SIEM_LINE}, /* Splunk's event collector */
    {"event.message", SIEM_LINE},
    {"cisco_secure_email_gateway.log.message", SIEM_LINE}, /* Elastic's integration */

    {"_time", SIEM_TIME},
    {"_source_realtime_timestamp", SIEM_TIME}, /* journald */
    {"__realtime_timestamp", SIEM_TIME},
    {"@timestamp", SIEM_TIME},
    {"timestamp", SIEM_TIME},
    {"timereported", SIEM_TIME},
    {"isodate", SIEM_TIME}, /* syslog-ng */
    {"time", SIEM_TIME},
    {"date", SIEM_TIME},

    {"cisco_secure_email_gateway.log.host", SIEM_HOST},
    {"log.syslog.hostname", SIEM_HOST},
    {"observer.hostname", SIEM_HOST},
    {"predecoder.hostname", SIEM_HOST},
    {"_hostname", SIEM_HOST},
    {"hostname", SIEM_HOST},
    {"logsource", SIEM_HOST}, /* Logstash */
    {"syslog_hostname", SIEM_HOST},
    {"log.source.address", SIEM_HOST}, /* Filebeat, whose "host" is the machine that it runs on. */
    {"host", SIEM_HOST},
    {"host.hostname", SIEM_HOST}, /* Elastic's agents put their own name into the next. */
    {"host.name", SIEM_HOST},
    {"host.ip", SIEM_HOST},
    {"source", SIEM_HOST},
    {"gl2_remote_ip", SIEM_HOST},
    {"location", SIEM_HOST},
};

/* The objects in which the interfaces of Splunk, Elasticsearch and Graylog put a row's columns, and what Graylog
 * puts before a title. */
static const char *const containers[] = {"result.", "_source.", "fields.", "message.", "field: "};

/* What programs write for a field that a row lacks. Kibana may put a quote before what looks like a formula. */
static const char *const placeholders[] = {"-", "'-", "(empty)", "(blank)", "(null)", "null"};

/* Elasticsearch's second index of a field has the same value. */
static struct slice without_keyword(struct slice name)
{
    const size_t size = strlen(".keyword");
    if (name.size > size &&
        memcmp((const char *)name.data + name.size - size, ".keyword", size) == 0) {
        name.size -= size;
    }
    return name;
}

/* OpenSearch Dashboards puts a backslash before the dots of a title. */
static struct slice without_backslashes(struct slice name, char room[TITLE_SIZE_MAX])
{
    const char *bytes = name.data;
    size_t size = 0;
    if (name.size > TITLE_SIZE_MAX || !scan_contains(name, "\\")) {
        return name;
    }
    for (size_t i = 0; i < name.size; i++) {
        if (bytes[i] != '\\') {
            room[size++] = bytes[i];
        }
    }
    return (struct slice){room, size};
}

struct siem_column siem_column_of(struct slice name)
{
    char room[TITLE_SIZE_MAX] = "";
    name = without_keyword(without_backslashes(name, room));
    for (size_t i = 0; i < COUNT(containers); i++) {
        (void)scan_literal(&name, containers[i]);
    }
    for (size_t i = 0; name.size > 0 && i < COUNT(columns); i++) {
        bool may_fit = (*(const char *)name.data | ' ') == (columns[i].name[0] | ' ');
        if (may_fit && scan_is_caseless(name, columns[i].name)) {
            return (struct siem_column){.field = columns[i].field,
                                        .rank = (unsigned)(COUNT(columns) - i)};
        }
    }
    return (struct siem_column){0};
}

void siem_rows_append(struct siem_rows *rows, struct buffer *value, const void *bytes, size_t size)
{
    size_t room = SIEM_VALUE_SIZE_MAX + 1 - value->size;
    if (!buffer_try_append(value, bytes, size < room ? size : room)) {
        rows->status = fail(STATUS_NO_MEMORY, "read a row of an export");
    }
}

static bool is_placeholder(struct slice value)
{
    for (size_t i = 0; i < COUNT(placeholders); i++) {
        if (scan_is(value, placeholders[i])) {
            return true;
        }
    }
    return value.size == 0;
}

/* Four digits in a row are a year, or a part of a count since 1970. */
static bool may_have_year(struct slice time)
{
    const char *bytes = time.data;
    size_t digits = 0;
    for (size_t i = 0; i < time.size && digits < 4; i++) {
        digits = bytes[i] >= '0' && bytes[i] <= '9' ? digits + 1 : 0;
    }
    return digits == 4;
}

/* "192.0.2.1:40312" and "[2001:db8::1]:40312": each connection of a host has another port. */
static struct slice without_port(struct slice host)
{
    struct slice rest = host;
    struct slice address;
    if (scan_literal(&rest, "[")) {
        return scan_until(&rest, "]", &address) ? address : host;
    }
    return scan_until(&rest, ":", &address) && !scan_contains(rest, ":") && rest.size > 0 ? address
                                                                                          : host;
}

/* A line of a W3C log is known only by its header, but has a URL among its words. */
static bool is_log_text(struct slice value)
{
    struct slice line;
    if (!scan_contains(value, " ") || !scan_line(&value, &line)) {
        return false;
    }
    const struct line_kind what = line_kind_of(line);
    return what.kind != LOG_KIND_UNKNOWN || what.has_frame ||
           mail_event_parse(line).kind != MAIL_UNKNOWN || scan_contains(line, "://");
}

/* Pages put no-break spaces for blanks. The kind and the time of a line are found by its words. */
static void unbreak_blanks(struct buffer *line)
{
    const struct slice text = buffer_slice(line);
    size_t size = 0;
    if (!scan_contains(text, NO_BREAK) || !slice_is_text(text)) {
        return;
    }
    for (size_t at = 0; at < text.size; at++) {
        if (scan_begins((struct slice){line->data + at, text.size - at}, NO_BREAK)) {
            line->data[++at] = ' ';
        }
        line->data[size++] = line->data[at];
    }
    line->size = size;
}

static bool includes(struct slice text, struct slice part)
{
    return part.size == 0 ||
           (text.size >= part.size && memmem(text.data, text.size, part.data, part.size) != NULL);
}

/* A column may have several values. Logstash adds what it has left of the line as a second one. */
static bool is_second_line(const struct siem_rows *rows, struct siem_column column,
                           struct slice value)
{
    const bool is_repeated =
        column.field == SIEM_LINE && column.rank > 0 && column.rank == rows->ranks[SIEM_LINE];
    return (is_repeated || column.is_nested_line) &&
           !includes(buffer_slice(&rows->values[SIEM_LINE]), value) && is_log_text(value);
}

void siem_rows_offer(struct siem_rows *rows, struct siem_column column, struct slice value)
{
    rows->has_second_line = rows->has_second_line || is_second_line(rows, column, value);
    if (column.rank == 0) {
        rows->has_other_text =
            rows->has_other_text || (siem_rows_want(rows, column) && is_log_text(value));
        return;
    }
    if (column.field == SIEM_TIME && !may_have_year(value)) {
        column.rank = SIEM_RANK_YEARLESS;
    }
    if (column.field == SIEM_HOST) {
        if (strcmp(columns[COUNT(columns) - column.rank].name, "location") == 0) {
            rows->path_hash = scan_hash(value);
        }
        value = without_port(value);
    }
    if (column.rank <= rows->ranks[column.field] || is_placeholder(value) ||
        (column.field == SIEM_HOST && !syslog_is_host(value))) {
        return;
    }
    rows->is_oversized = rows->is_oversized || value.size > SIEM_VALUE_SIZE_MAX;
    rows->ranks[column.field] = column.rank;
    buffer_clear(&rows->values[column.field]);
    siem_rows_append(rows, &rows->values[column.field], value.data, value.size);
}

void siem_rows_clear(struct siem_rows *rows)
{
    for (size_t i = 0; i < SIEM_FIELD_COUNT; i++) {
        buffer_clear(&rows->values[i]);
        rows->ranks[i] = 0;
    }
    rows->path_hash = 0;
    rows->is_oversized = false;
    rows->has_other_text = false;
    rows->has_second_line = false;
    rows->is_omitted = false;
    rows->has_other_list = false;
}

/* Graylog's "source" is a host. Splunk's is a file or a port. */
static bool has_splunk_source(const struct siem_rows *rows)
{
    return rows->ranks[SIEM_LINE] == siem_column_of(slice_of("_raw")).rank &&
           rows->ranks[SIEM_HOST] == siem_column_of(slice_of("source")).rank;
}

void siem_rows_end(struct siem_rows *rows)
{
    unbreak_blanks(&rows->values[SIEM_LINE]);
    struct siem_row row = {.line = buffer_slice(&rows->values[SIEM_LINE]),
                           .time = buffer_slice(&rows->values[SIEM_TIME]),
                           .path_hash = rows->path_hash};
    if (!has_splunk_source(rows)) {
        row.host = buffer_slice(&rows->values[SIEM_HOST]);
    }
    if (rows->is_oversized) {
        rows->damaged++;
    } else if (row.line.size == 0 && rows->is_omitted) {
        rows->omitted++;
    } else if (row.line.size == 0) {
        rows->without_line += !rows->has_other_text;
        rows->misplaced += rows->has_other_text;
    } else if (!failed(rows->status)) {
        rows->count++;
        rows->misplaced += rows->has_second_line;
        rows->status = rows->on_row(rows->context, &row);
    }
    siem_rows_clear(rows);
}

void siem_rows_end_envelope(struct siem_rows *rows)
{
    if (rows->has_other_text || rows->has_second_line ||
        (rows->ranks[SIEM_LINE] > 0 && is_log_text(buffer_slice(&rows->values[SIEM_LINE])))) {
        rows->misplaced++;
    } else if (rows->has_other_list || rows->ranks[SIEM_LINE] > 0) {
        rows->without_line++;
    }
    siem_rows_clear(rows);
}

void siem_rows_end_damaged(struct siem_rows *rows)
{
    rows->damaged++;
    siem_rows_clear(rows);
}

void siem_rows_release(struct siem_rows *rows)
{
    for (size_t i = 0; i < SIEM_FIELD_COUNT; i++) {
        buffer_release(&rows->values[i]);
    }
}
