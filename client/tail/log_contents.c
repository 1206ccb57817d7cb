/*
 * Walking through the members of a file, and through the rows of those that are exports.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "log_contents.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "parse/siem_csv.h"
#include "parse/siem_json.h"
#include "parse/text_scan.h"

#define YEAR_US (UINT64_C(366) * 86400 * 1000000)

struct walk {
    const struct log_contents_visitor *visitor;
    struct log_layers *layers;
    struct log_member member;
    uint64_t litter_count;
    uint64_t hidden_count;
    /* Wazuh's "location": of the row being read, and of the last new message without a host. */
    uint64_t path_hash;
    uint64_t last_path_hash;
    bool has_several_paths;

    /* Of the export being read. */
    struct siem_rows rows;
    struct siem_json json;
    struct siem_csv csv;
    struct buffer room;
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
    char why[STATUS_MESSAGE_SIZE];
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

static struct status on_line(void *context, const struct siem_line *line)
{
    struct walk *walk = context;
    walk->timeless_count += line->lacks_time;
    walk->wrapped_count += line->what.kind == LOG_KIND_WRAPPED;
    if (line->lacks_time || line->what.kind == LOG_KIND_WRAPPED) {
        return OK;
    }
    if (walk->path_hash != 0 && line->host.size == 0 && line->what.event.kind == MAIL_START) {
        walk->has_several_paths |=
            walk->last_path_hash != 0 && walk->last_path_hash != walk->path_hash;
        walk->last_path_hash = walk->path_hash;
    }
    return walk->visitor->on_line(walk->visitor->context, line);
}

static struct status on_row(void *context, const struct siem_row *row)
{
    struct walk *walk = context;
    walk->path_hash = row->path_hash;
    return siem_line_split(row, &walk->room, walk, on_line);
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

static void end_raw_line(struct walk *walk, struct buffer *line)
{
    struct siem_row row = {.line = buffer_slice(line)};
    (void)scan_literal(&row.line, "\xEF\xBB\xBF");
    if (!failed(walk->rows.status)) {
        walk->rows.status = siem_line_split(&row, &walk->room, walk, on_raw_line);
    }
    buffer_clear(line);
}

static void decode_raw(struct walk *walk)
{
    struct buffer line = {0};
    struct slice part;
    bool is_truncated = false;
    walk->last_yearless_us = 0;
    for (struct slice chunk = log_layers_read(walk->layers);
         chunk.size > 0 && !failed(walk->rows.status) && !is_stopped(walk);
         chunk = log_layers_read(walk->layers)) {
        while (scan_until(&chunk, "\n", &part)) {
            siem_rows_append(&walk->rows, &line, part.data, part.size);
            end_raw_line(walk, &line);
        }
        siem_rows_append(&walk->rows, &line, chunk.data, chunk.size);
    }
    if (!failed(log_layers_problem(walk->layers, &is_truncated))) {
        end_raw_line(walk, &line);
    }
    buffer_release(&line);
}

static void decode(struct walk *walk, enum log_kind kind)
{
    for (struct slice chunk = log_layers_read(walk->layers);
         chunk.size > 0 && !failed(walk->rows.status) && !is_stopped(walk);
         chunk = log_layers_read(walk->layers)) {
        if (kind == LOG_KIND_JSON) {
            siem_json_read(&walk->json, chunk);
        } else {
            siem_csv_read(&walk->csv, chunk);
        }
    }
    bool is_truncated = false;
    if (kind == LOG_KIND_CSV && failed(log_layers_problem(walk->layers, &is_truncated))) {
        walk->csv.is_damaged = true; /* Nothing else shows that the last row is cut. */
    }
    siem_json_finish(&walk->json);
    siem_csv_finish(&walk->csv);
    siem_rows_release(&walk->rows);
}

static struct status visit_export(struct walk *walk, enum log_kind kind)
{
    const struct siem_rows *rows = &walk->rows;
    walk->rows = (struct siem_rows){.on_row = on_row, .context = walk};
    walk->json = (struct siem_json){.rows = &walk->rows};
    walk->csv = (struct siem_csv){.rows = &walk->rows};
    walk->timeless_count = 0;
    walk->wrapped_count = 0;
    if (kind == LOG_KIND_RAW) {
        decode_raw(walk);
    } else {
        decode(walk, kind);
    }
    if (failed(rows->status) || is_stopped(walk)) {
        return rows->status;
    }
    if (rows->count == 0 && rows->without_line + rows->misplaced > 0) {
        skip(walk, LOG_SKIP_UNREADABLE,
             kind == LOG_KIND_JSON ? "it is JSON, but has no log line in a field such as _raw, "
                                     "message, event.original or full_log"
                                   : "it is CSV, but its column of log lines is empty");
    } else {
        skip_some(walk, LOG_SKIP_NO_LOG, "rows without a log line", rows->without_line);
        skip_some(
            walk, LOG_SKIP_UNREADABLE,
            "rows with a log line in an unknown list or in an unknown field (rename it to _raw)",
            rows->misplaced);
    }
    skip_some(walk, LOG_SKIP_UNREADABLE,
              kind == LOG_KIND_JSON ? "rows that are not valid JSON"
                                    : "rows of CSV that do not fit its header",
              rows->damaged);
    skip_some(walk, LOG_SKIP_UNREADABLE,
              "long lines that the export leaves out (use journalctl -o json --all)",
              rows->omitted);
    skip_some(walk, LOG_SKIP_UNREADABLE,
              "lines without a time (add a column _time or timestamp, in ISO 8601)",
              walk->timeless_count);
    skip_some(walk, LOG_SKIP_UNREADABLE, "lines that are wrapped once more within their column",
              walk->wrapped_count);
    return walk->visitor->on_export_end(walk->visitor->context, &walk->member);
}

/* ---------------------------------------------------------------------------------------- members */

static const char *name_of(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash == NULL ? path : slash + 1;
}

/* What file managers leave in a folder. macOS adds a twin of each file, with "._" in front. */
static bool is_litter(const char *path)
{
    static const char *const names[] = {".DS_Store", ".localized", ".directory", "Thumbs.db",
                                        "desktop.ini"};
    const struct slice name = slice_of(name_of(path));
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (scan_is(name, names[i])) {
            return true;
        }
    }
    return scan_begins(name, "._");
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
        skip(walk, LOG_SKIP_UNREADABLE, why);
    }
    return OK;
}

/* A hidden folder is read only if it is named. The run for the top of an archive counts its files. */
static bool is_left_out(struct walk *walk)
{
    const struct log_member *member = &walk->member;
    const char *subfolder = walk->visitor->subfolder;
    const bool is_named =
        subfolder != NULL && scan_is(log_contents_subfolder(member->path), subfolder);
    const bool is_counted =
        subfolder == NULL || is_named || strcmp(subfolder, LOG_SUBFOLDER_TOP) == 0;
    if (is_litter(member->path)) {
        walk->litter_count += is_counted;
        return true;
    }
    if (is_hidden(is_named ? name_of(member->path) : member->path)) {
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
    struct walk *walk = alloc_try_zeroed(1, sizeof(*walk));
    if (walk == NULL) {
        return fail(STATUS_NO_MEMORY, "unpack a log");
    }
    walk->visitor = visitor;
    struct status status = log_layers_open(file, true, &walk->layers);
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
