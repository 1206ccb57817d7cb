/*
 * Walking through the members of a file, and through the rows of those that are exports.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "log_contents.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/array.h"
#include "parse/siem_csv.h"
#include "parse/siem_json.h"
#include "parse/siem_text.h"
#include "parse/text_scan.h"
#include "siem_hosts.h"

#define WHY_SIZE 512
#define YEAR_US (UINT64_C(366) * 86400 * 1000000)

struct walk {
    int file;
    const struct log_contents_visitor *visitor;
    struct log_layers *layers;
    struct log_member member;
    uint64_t litter_count;
    uint64_t hidden_count;
    /* Wazuh's "location": of the last new message without a host. */
    uint64_t last_path_hash;
    bool has_several_paths;
    /* The orders that the file's dates show (enum siem_date_order), without and with AM or PM. */
    unsigned date_orders[2];
    bool has_date_orders;

    /* Of the export being read. */
    struct siem_rows rows;
    struct buffer room;
    const struct siem_row *row;          /* NULL: it is a raw export. */
    bool is_row_counted;                 /* In one of the next two. */
    struct siem_hosts hosts;             /* Of rows without a host. */
    struct siem_hosts rivals;            /* Of rows whose host may be the collector. */
    bool is_date_open;                   /* Nothing tells the order of the row's date. */
    char open_date[sizeof "06/03/2025"]; /* The last such date that a line needed. */
    uint64_t undated_count;              /* Lines that are left out for it. */
    uint64_t timeless_count;
    uint64_t wrapped_count;
    /* Of a raw export. */
    uint64_t last_yearless_us;
};

struct slice log_contents_subfolder(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash == NULL ? slice_of(LOG_SUBFOLDER_TOP)
                         : (struct slice){path, (size_t)(slash - path)};
}

static void skip(const struct walk *walk, enum log_skip kind, const char *why)
{
    walk->visitor->on_skip(walk->visitor->context, walk->member.path, kind, why);
}

static void skip_some(const struct walk *walk, enum log_skip kind, const char *what, uint64_t count)
{
    char why[2 * WHY_SIZE];
    if (count > 0) {
        (void)snprintf(why, sizeof(why), "%s: %llu", what, (unsigned long long)count);
        skip(walk, kind, why);
    }
}

static bool is_stopped(const struct walk *walk)
{
    return walk->visitor->stop != NULL && *walk->visitor->stop != 0;
}

/* ---------------------------------------------------------------------------------------- exports */

static void note_hostless(struct walk *walk, enum mail_event_kind event, uint64_t mid)
{
    const uint64_t path_hash = walk->row->path_hash;
    if (path_hash != 0 && walk->row->host.size == 0 && event == MAIL_START) {
        walk->has_several_paths |= walk->last_path_hash != 0 && walk->last_path_hash != path_hash;
        walk->last_path_hash = path_hash;
    }
    if (!walk->is_row_counted && (event == MAIL_START || event == MAIL_FROM)) {
        walk->is_row_counted = true;
        siem_hosts_add(walk->row->host.size == 0 ? &walk->hosts : &walk->rivals, walk->row,
                       event == MAIL_START, mid);
    }
}

static struct status on_line(void *context, const struct siem_line *line)
{
    struct walk *walk = context;
    if (walk->row != NULL && line->has_local_date && walk->is_date_open) {
        char *date = walk->open_date;
        (void)slice_to_text(slice_cut(scan_trim(walk->row->time), sizeof(walk->open_date) - 1),
                            date, sizeof(walk->open_date));
        date[strspn(date, "0123456789/-.")] = '\0';
        if (walk->row->date_order == SIEM_DATE_UNKNOWN) {
            walk->undated_count++;
            return OK;
        }
    }
    walk->timeless_count += line->lacks_time;
    walk->wrapped_count += line->what.kind == LOG_KIND_WRAPPED;
    if (line->lacks_time || line->what.kind == LOG_KIND_WRAPPED) {
        return OK;
    }
    if (walk->row != NULL && !walk->row->is_host_sure &&
        (line->host.size == 0 || line->host.data == walk->row->host.data)) {
        note_hostless(walk, line->what.event.kind, line->what.event.mid);
    }
    return walk->visitor->on_line(walk->visitor->context, line);
}

/* Decode CSV or JSON: the member that `layers` is at, or without them only its `head`. Releases `rows`. */
static void decode(const struct walk *walk, struct slice head, struct log_layers *layers,
                   struct siem_rows *rows)
{
    struct siem_json json = {.rows = rows};
    struct siem_csv csv = {.rows = rows};
    const bool is_csv = !siem_json_begins(head) && siem_csv_find_header(head, &csv);
    struct slice chunk = layers == NULL ? head : log_layers_read(layers);
    bool is_truncated = false;
    while (chunk.size > 0 && !failed(rows->status) && !is_stopped(walk)) {
        if (is_csv) {
            siem_csv_read(&csv, chunk);
        } else {
            siem_json_read(&json, chunk);
        }
        chunk = layers == NULL ? (struct slice){0} : log_layers_read(layers);
    }
    if (is_csv && layers != NULL && failed(log_layers_problem(layers, &is_truncated))) {
        csv.reader.is_damaged = true; /* Nothing else shows that the last row is cut. */
    }
    siem_json_finish(&json);
    siem_csv_finish(&csv);
    siem_rows_release(rows);
}

static struct status note_date_order(void *context, const struct siem_row *row)
{
    struct walk *walk = context;
    const struct siem_time time = siem_time_read(row->time, SIEM_DATE_UNKNOWN);
    walk->date_orders[time.has_meridiem] |= time.shown_order;
    return OK;
}

/* A day above 12 may stand in the last row of the last page, so this takes a pass of its own. */
static struct status find_date_orders(struct walk *walk)
{
    struct log_layers *layers = NULL;
    struct log_member member;
    struct status status = log_layers_open(walk->file, true, NULL, &layers);
    while (!failed(status) && !is_stopped(walk) && log_layers_next(layers, &member)) {
        const enum log_kind kind = log_kind_of(member.head);
        if (kind == LOG_KIND_CSV || kind == LOG_KIND_JSON) {
            struct siem_rows rows = {.on_row = note_date_order, .context = walk};
            decode(walk, member.head, layers, &rows);
            status = rows.status;
        }
    }
    log_layers_close(layers);
    walk->has_date_orders = true;
    return status;
}

/* If no date of the file tells, AM and PM suggest the order of the United States. The user is told of that guess. */
static struct status choose_date_order(struct walk *walk, struct siem_row *row)
{
    row->date_order = walk->visitor->date_order;
    walk->is_date_open = false;
    const struct siem_time time = siem_time_read(row->time, row->date_order);
    if (!time.is_ambiguous || row->date_order != SIEM_DATE_UNKNOWN) {
        return OK;
    }
    const struct status status = walk->has_date_orders ? OK : find_date_orders(walk);
    const unsigned orders = walk->date_orders[time.has_meridiem];
    walk->is_date_open = orders != SIEM_DATE_DAY_FIRST && orders != SIEM_DATE_MONTH_FIRST;
    if (!walk->is_date_open) {
        row->date_order = (enum siem_date_order)orders;
    } else if (orders == SIEM_DATE_UNKNOWN && time.has_meridiem) {
        row->date_order = SIEM_DATE_MONTH_FIRST;
    }
    return status;
}

static struct status on_row(void *context, const struct siem_row *row)
{
    struct walk *walk = context;
    struct siem_row dated = *row;
    struct status status = choose_date_order(walk, &dated);
    if (failed(status)) {
        return status;
    }
    walk->row = &dated;
    walk->is_row_counted = false;
    status = siem_line_split(&dated, &walk->room, walk, on_line);
    walk->row = NULL;
    return status;
}

/* Syslog has no year, and December must be sorted before the January above it. */
static struct status on_raw_line(void *context, const struct siem_line *line)
{
    struct walk *walk = context;
    struct siem_line dated = *line;
    if (line->what.has_frame && line->what.frame.time.kind == MAIL_TIME_NO_YEAR) {
        const uint64_t last_us = walk->last_yearless_us;
        while (last_us > 0 && dated.own_us > last_us + YEAR_US / 2 && dated.own_us > YEAR_US) {
            dated.own_us -= YEAR_US;
        }
        walk->last_yearless_us = dated.own_us;
    }
    return on_line(walk, &dated);
}

static void end_line(struct walk *walk, enum log_kind kind, struct buffer *line)
{
    struct siem_row row = {.line = buffer_slice(line)};
    (void)slice_skip(&row.line, "\xEF\xBB\xBF");
    if (kind == LOG_KIND_TEXT) {
        siem_text_read_line(&walk->rows, row.line);
    } else if (!failed(walk->rows.status)) {
        walk->rows.status = siem_line_split(&row, &walk->room, walk, on_raw_line);
    }
    buffer_clear(line);
}

static void decode_lines(struct walk *walk, enum log_kind kind)
{
    struct buffer line = {0};
    struct slice part;
    bool is_truncated = false;
    walk->last_yearless_us = 0;
    for (struct slice chunk = log_layers_read(walk->layers);
         chunk.size > 0 && !failed(walk->rows.status) && !is_stopped(walk);
         chunk = log_layers_read(walk->layers)) {
        while (scan_until(&chunk, "\n", &part)) {
            siem_rows_append(&line, part.data, part.size);
            end_line(walk, kind, &line);
        }
        siem_rows_append(&line, chunk.data, chunk.size);
    }
    if (!failed(log_layers_problem(walk->layers, &is_truncated))) {
        end_line(walk, kind, &line);
    }
    buffer_release(&line);
    siem_rows_release(&walk->rows);
}

static void tell_doubts(const struct walk *walk)
{
    char why[WHY_SIZE];
    const struct siem_hosts_column *column = siem_hosts_find(&walk->hosts);
    column = column != NULL ? column : siem_hosts_find(&walk->rivals);
    if (walk->undated_count > 0) {
        (void)snprintf(why, sizeof(why),
                       "lines with a date such as %s, in which the day or the month may come first "
                       "(give --date-order dmy or mdy)",
                       walk->open_date);
        skip_some(walk, LOG_SKIP_UNREADABLE, why, walk->undated_count);
    } else if (walk->open_date[0] != '\0') {
        (void)snprintf(
            why, sizeof(why),
            "warning: %s was read with the month first, as its AM or PM suggests. If the day "
            "comes first, give --date-order dmy",
            walk->open_date);
        skip(walk, LOG_SKIP_GUESS, why);
    }
    if (walk->hosts.row_count > 0 && walk->rows.has_several_groups) {
        skip(walk, LOG_SKIP_GUESS,
             "warning: the lines of several hosts count as one gateway's, because each host is "
             "named only "
             "behind its rows; export the host in each row");
    }
    if (column != NULL) {
        (void)snprintf(
            why, sizeof(why),
            "warning: the lines name no host, and count as one gateway's, but the column \"%s\" "
            "has values such as %s and %s. If those are gateways, export their host names in a "
            "column \"host\", and no other hosts",
            column->first.column, column->first.value, column->second);
        skip(walk, LOG_SKIP_GUESS, why);
    }
}

static struct status visit_export(struct walk *walk, enum log_kind kind)
{
    const struct siem_rows *rows = &walk->rows;
    walk->rows = (struct siem_rows){.on_row = on_row, .context = walk};
    walk->hosts = (struct siem_hosts){0};
    walk->rivals = (struct siem_hosts){0};
    walk->open_date[0] = '\0';
    walk->undated_count = 0;
    walk->timeless_count = 0;
    walk->wrapped_count = 0;
    if (kind == LOG_KIND_RAW || kind == LOG_KIND_TEXT) {
        decode_lines(walk, kind);
    } else {
        struct siem_rows sample = {0};
        decode(walk, walk->member.head, NULL, &sample);
        siem_rows_learn(&walk->rows, &sample);
        walk->rows.status = sample.status;
        decode(walk, walk->member.head, walk->layers, &walk->rows);
    }
    if (failed(rows->status) || is_stopped(walk)) {
        return rows->status;
    }
    if (rows->without_line > 0 &&
        rows->count + rows->misplaced + rows->omitted + rows->damaged == 0) {
        skip(walk, LOG_SKIP_FOREIGN,
             kind == LOG_KIND_JSON
                 ? "it is JSON, but no field has log lines; export the raw events"
                 : "it is CSV, but no column has log lines; export the raw events");
        return OK;
    }
    tell_doubts(walk);
    skip_some(walk, rows->count > 0 ? LOG_SKIP_NO_LOG : LOG_SKIP_UNREADABLE,
              "rows without a log line", rows->without_line);
    skip_some(walk, LOG_SKIP_UNREADABLE,
              "rows with a further log line, which is not read (export one line a row)",
              rows->misplaced);
    skip_some(walk, LOG_SKIP_UNREADABLE,
              kind == LOG_KIND_JSON ? "rows that are not valid JSON"
                                    : "rows of CSV that do not fit its header",
              rows->damaged);
    skip_some(walk, LOG_SKIP_UNREADABLE,
              "long lines that the export leaves out (use journalctl -o json --all)",
              rows->omitted);
    skip_some(walk, LOG_SKIP_UNREADABLE,
              "lines without a time (add a column with the date and the time to the second)",
              walk->timeless_count);
    skip_some(walk, LOG_SKIP_UNREADABLE, "lines that are wrapped once more within their column",
              walk->wrapped_count);
    return walk->visitor->on_export_end(walk->visitor->context, &walk->member);
}

/* ---------------------------------------------------------------------------------------- members */

/* What file managers leave in a folder. macOS adds a twin of each file, with "._" in front. */
static bool is_litter(const char *path)
{
    static const char *const names[] = {".DS_Store", ".localized", ".directory", "Thumbs.db",
                                        "desktop.ini"};
    const struct slice name = slice_of(basename(path));
    for (size_t i = 0; i < COUNT(names); i++) {
        if (slice_is(name, names[i])) {
            return true;
        }
    }
    return slice_begins(name, "._");
}

static bool is_hidden(const char *path)
{
    for (const char *name = path; name != NULL; name = strchr(name, '/')) {
        name += name[0] == '/';
        if (name[0] == '.' && name[1] != '/' && name[1] != '.') {
            return true;
        }
    }
    return false;
}

static bool begins_with_header(struct slice head)
{
    struct slice line;
    if (!scan_line(&head, &line)) {
        return false;
    }
    const enum mail_event_kind kind = line_kind_of(line).event.kind;
    return kind == MAIL_LOG_BEGIN || kind == MAIL_VERSION;
}

static struct status visit_file(struct walk *walk)
{
    char why[STATUS_MESSAGE_SIZE];
    const struct slice head = walk->member.head;
    const enum log_kind kind = log_kind_of(head);
    if (log_kind_class(kind) == LOG_CLASS_EXPORT) {
        return visit_export(walk, kind);
    }
    if (log_kind_class(kind) == LOG_CLASS_LOG ||
        (kind == LOG_KIND_UNKNOWN && begins_with_header(head))) {
        return walk->visitor->on_log(walk->visitor->context, &walk->member, kind, walk->layers);
    }
    if (head.size > 0) {
        (void)snprintf(why, sizeof(why), "it is %s, which muster does not read",
                       log_kind_name(kind));
        skip(walk, log_kind_is_foreign(head) ? LOG_SKIP_FOREIGN : LOG_SKIP_UNREADABLE, why);
    }
    return OK;
}

/* A hidden folder is read only if it is named. The run for the top of an archive counts its files. */
static bool is_left_out(struct walk *walk)
{
    const struct log_member *member = &walk->member;
    const char *subfolder = walk->visitor->subfolder;
    const bool is_named =
        subfolder != NULL && slice_is(log_contents_subfolder(member->path), subfolder);
    const bool is_counted =
        subfolder == NULL || is_named || strcmp(subfolder, LOG_SUBFOLDER_TOP) == 0;
    if (is_litter(member->path)) {
        walk->litter_count += is_counted;
        return true;
    }
    if (is_hidden(is_named ? basename(member->path) : member->path)) {
        walk->hidden_count += is_counted && member->head.size > 0;
        return true;
    }
    return subfolder != NULL && !is_named;
}

static struct status visit_member(struct walk *walk)
{
    const struct log_member *member = &walk->member;
    bool is_truncated = false;
    if (member->type != LOG_MEMBER_DAMAGE && is_left_out(walk)) {
        return OK;
    }
    if (member->type == LOG_MEMBER_SPECIAL) {
        skip(walk, LOG_SKIP_NO_LOG, "it is a link or a special file, which is not read");
        return OK;
    }
    struct status status = member->type == LOG_MEMBER_FILE ? visit_file(walk) : OK;
    if (failed(status)) {
        return status;
    }
    status = log_layers_problem(walk->layers, &is_truncated);
    if (status.code == STATUS_CORRUPT) {
        skip(walk, LOG_SKIP_UNREADABLE, status.message);
        return OK;
    }
    return status;
}

struct status log_contents_walk(int file, const struct log_contents_visitor *visitor)
{
    struct walk *walk = alloc_zeroed(1, sizeof(*walk));
    walk->file = file;
    walk->visitor = visitor;
    struct status status = log_layers_open(file, true, visitor->charset, &walk->layers);
    while (!failed(status) && !is_stopped(walk) && log_layers_next(walk->layers, &walk->member)) {
        status = visit_member(walk);
    }
    if (is_stopped(walk)) {
        status = fail(STATUS_IO, "interrupted while unpacking");
    }
    walk->member.path = "";
    if (walk->has_several_paths) {
        skip(walk, LOG_SKIP_ASIDE,
             "warning: rows without a host come from several files (\"location\"). If those are of "
             "several gateways, "
             "messages with the same MID are merged: export each gateway by itself");
    }
    skip_some(walk, LOG_SKIP_NO_LOG, "files of a file manager, which are not read",
              walk->litter_count);
    skip_some(walk, LOG_SKIP_UNREADABLE,
              "hidden files, which are not read (see --subfolder for a hidden folder)",
              walk->hidden_count);
    log_layers_close(walk->layers);
    buffer_release(&walk->room);
    free(walk);
    return status;
}
