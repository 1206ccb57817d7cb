/*
 * Search results and cases as files.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "web_file.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/clock.h"
#include "base/units.h"
#include "catalogue/web.h"
#include "client/json_params.h"
#include "protocol/csv.h"
#include "protocol/ctim_casebook.h"
#include "protocol/mail_report.h"
#include "protocol/note_list.h"
#include "protocol/table_rows.h"
#include "protocol/triage.h"
#include "web_params.h"

/* The node shortens a page that would not fit into one answer. */
#define PAGE_ROWS RPC_LIST_MAX
#define CSV_TYPE "text/csv; charset=utf-8"

const struct web_file_row web_files[WEB_FILE_COUNT] = {
    [WEB_FILE_MESSAGES] = {WEB_FILES_PATH "messages/messages.csv", "messages.csv", CSV_TYPE,
                           RPC_RECORDS_SEARCH},
    [WEB_FILE_REPORT] = {WEB_FILES_PATH "report/top.csv", "report.csv", CSV_TYPE, RPC_REPORT_TOP},
    [WEB_FILE_AFFECTED] = {WEB_FILES_PATH "report/affected.csv", "affected.csv", CSV_TYPE,
                           RPC_REPORT_AFFECTED},
    [WEB_FILE_AUDIT] = {WEB_FILES_PATH "audit/audit.csv", "audit.csv", CSV_TYPE, RPC_AUDIT_LIST},
    [WEB_FILE_TRIAGE] = {WEB_FILES_PATH "report/triage.csv", "triage.csv", CSV_TYPE,
                         RPC_REPORT_TRIAGE},
    [WEB_FILE_CASE_CSV] = {WEB_FILES_PATH "case/case.csv", "case.csv", CSV_TYPE, RPC_CASE_SHOW},
    [WEB_FILE_CASE_JSON] = {WEB_FILES_PATH "case/case.json", "case.json", "application/json",
                            RPC_CASE_SHOW},
};

static struct rpc_options options_of(const struct web_request *request)
{
    struct rpc_options options = web_params_caller(request);
    options.download = true;
    return options;
}

/* ---- Messages and the audit log ---- */

/* The file is made while it is sent, a page at a time. */
struct download {
    struct web_stream stream; /* First. */
    struct web_node *node;
    struct rpc_options options;
    /* Holds the params and the options. */
    struct arena arena;
    struct rpc_search search;
    struct rpc_audit_query audit;
    const struct codec *table;
    struct csv_zone zone;
    bool has_more;
    union list_of_rpc_note notes;
    struct buffer text;
    size_t sent;
    struct status status;
};

static struct status add_entries(struct download *download, struct connection_error *error)
{
    const struct connection_request request = {
        .method = RPC_AUDIT_LIST, .params = &download->audit, .options = download->options};
    struct arena arena = {0};
    struct rpc_audit page = {0};
    struct status status = web_node_call(download->node, &request, &arena, &page, error);
    if (!failed(status) && !table_csv_audit(&download->text, page.lines, download->zone)) {
        status = fail(STATUS_NO_MEMORY, "write a file");
    }
    *(download->audit.newest_first ? &download->audit.before : &download->audit.after) = page.next;
    download->has_more = page.next != 0;
    arena_release(&arena);
    return status;
}

static struct status add_rows(struct download *download, struct connection_error *error)
{
    if (download->table == &table_of_audit) {
        return add_entries(download, error);
    }
    const struct connection_request request = {
        .method = RPC_RECORDS_SEARCH, .params = &download->search, .options = download->options};
    struct arena arena = {0};
    struct rpc_records page = {0};
    struct status status = web_node_call(download->node, &request, &arena, &page, error);
    if (!failed(status) &&
        !table_csv_rows(&download->text, download->table, page.records, download->zone)) {
        status = fail(STATUS_NO_MEMORY, "write a file");
    }
    download->search.before_sequence = page.next;
    download->search.before_time_ms = page.next_time_ms;
    download->has_more = page.more && download->search.before_sequence != 0;
    if (!failed(status)) {
        note_list_merge(&download->notes, &download->arena, page.freshness.notes);
    }
    if (!failed(status) && !download->has_more &&
        !note_list_csv(download->notes, &download->text)) {
        status = fail(STATUS_NO_MEMORY, "write a file");
    }
    arena_release(&arena);
    return status;
}

/* For whoever keeps the file although its transfer failed. */
static void print_failure(struct download *download)
{
    char text[sizeof download->status.message + 64];
    (void)snprintf(text, sizeof text, CSV_INCOMPLETE ": %.*s",
                   (int)strcspn(download->status.message, "\n"), download->status.message);
    buffer_clear(&download->text);
    (void)csv_text(&download->text, slice_of(text), "\r\n");
}

/* Returns 0 after a page without rows, so that the server can notice its own end. */
static ssize_t read_download(struct web_stream *stream, char *out, size_t size)
{
    struct download *download = (struct download *)stream;
    struct connection_error error = {0};
    if (download->sent == download->text.size) {
        if (failed(download->status)) {
            return WEB_STREAM_FAILED;
        }
        if (!download->has_more) {
            return WEB_STREAM_END;
        }
        buffer_clear(&download->text);
        download->sent = 0;
        download->status = add_rows(download, &error);
        if (failed(download->status)) {
            print_failure(download);
        }
    }
    const size_t left = download->text.size - download->sent;
    size = size < left ? size : left;
    if (size > 0) {
        memcpy(out, download->text.data + download->sent, size);
    }
    download->sent += size;
    return (ssize_t)size;
}

static void close_download(struct web_stream *stream)
{
    struct download *download = (struct download *)stream;
    arena_wipe(&download->arena);
    arena_release(&download->arena);
    buffer_release(&download->text);
    free(download);
}

static struct status begin_download(struct download *download, const struct web_request *request,
                                    struct connection_error *error)
{
    const struct slice params = arena_try_copy(&download->arena, request->params);
    size_t size = 0;
    download->options = options_of(request);
    if (params.data == NULL ||
        failed(codec_keep(&rpc_options_codec, &download->options, &download->arena, &size))) {
        return fail(STATUS_NO_MEMORY, "write a file");
    }
    const bool is_audit = download->table == &table_of_audit;
    struct status status =
        is_audit ? json_params(&rpc_audit_query_codec, params, &download->arena, &download->audit)
                 : json_params(&rpc_search_codec, params, &download->arena, &download->search);
    if (failed(status)) {
        return status;
    }
    download->search.limit = PAGE_ROWS;
    download->search.brief = true;
    download->audit.limit = PAGE_ROWS;
    download->table = is_audit ? &table_of_audit : table_of_search(&download->search);
    return csv_titles(&download->text, download->table) ? add_rows(download, error)
                                                        : fail(STATUS_NO_MEMORY, "write a file");
}

/* The first page is read here, so that a search that is refused gets its own status. */
static struct status open_download(struct web_node *node, enum web_file file,
                                   const struct web_request *request, struct csv_zone zone,
                                   struct web_stream **out, struct connection_error *error)
{
    struct download *download = alloc_zeroed(1, sizeof *download);
    download->stream = (struct web_stream){.read = read_download, .close = close_download};
    download->node = node;
    download->zone = zone;
    download->table = file == WEB_FILE_AUDIT ? &table_of_audit : NULL;
    struct status status = begin_download(download, request, error);
    if (failed(status)) {
        close_download(&download->stream);
        return status;
    }
    *out = &download->stream;
    return OK;
}

/* ---- Cases and reports ---- */

static struct status write_case(struct web_node *node, bool csv, const struct web_request *request,
                                struct buffer *out, struct connection_error *error)
{
    struct arena arena = {0};
    struct rpc_case_id id = {0};
    struct rpc_case casebook = {0};
    const struct connection_request ask = {
        .method = RPC_CASE_SHOW, .params = &id, .options = options_of(request)};
    struct status status = json_params(&rpc_case_id_codec, request->params, &arena, &id);
    if (!failed(status)) {
        status = web_node_call(node, &ask, &arena, &casebook, error);
    }
    if (!failed(status)) {
        status = csv ? case_file_csv(&casebook, out) : case_file_json(&casebook, out);
    }
    if (!failed(status) && csv && !note_list_csv(casebook.freshness.notes, out)) {
        status = fail(STATUS_NO_MEMORY, "write a case");
    }
    arena_release(&arena);
    return status;
}

static struct status write_report(struct web_node *node, const struct web_request *request,
                                  struct csv_zone zone, struct buffer *out,
                                  struct connection_error *error)
{
    struct arena arena = {0};
    struct rpc_top_query query = {0};
    struct rpc_top top = {0};
    const struct connection_request ask = {
        .method = RPC_REPORT_TOP, .params = &query, .options = options_of(request)};
    struct status status = json_params(&rpc_top_query_codec, request->params, &arena, &query);
    if (!failed(status)) {
        status = web_node_call(node, &ask, &arena, &top, error);
    }
    const bool good = failed(status) || (table_csv_top(out, &query, &top, zone) &&
                                         note_list_csv(top.freshness.notes, out));
    arena_release(&arena);
    return good ? status : fail(STATUS_NO_MEMORY, "write a file");
}

struct affected_file {
    struct rpc_affected_query query;
    struct arena arena;
    /* What any page has lacked: each is a search of its own. */
    union list_of_rpc_note notes;
};

/* One page of the query's list. Its `after` moves on, and is empty at the end. */
static struct status add_affected(struct web_node *node, const struct connection_request *ask,
                                  struct affected_file *file, struct buffer *out,
                                  struct connection_error *error)
{
    struct rpc_affected_query *query = &file->query;
    struct rpc_affected page = {0};
    struct status status = web_node_call(node, ask, &file->arena, &page, error);
    const struct rpc_affected_list *lists = page.lists.items;
    bool done = true;
    query->after = (struct slice){0};
    for (size_t i = 0; i < page.lists.count && !failed(status); i++) {
        done = done && affected_csv_rows(out, &lists[i]);
        query->after = lists[i].next.size > 0 ? lists[i].next : query->after;
    }
    if (!failed(status)) {
        note_list_merge(&file->notes, &file->arena, page.freshness.notes);
    }
    if (!failed(status) && query->after.size == 0) {
        done = done && note_list_csv(file->notes, out);
    }
    return done ? status : fail(STATUS_NO_MEMORY, "write a file");
}

static struct status write_affected(struct web_node *node, const struct web_request *request,
                                    struct buffer *out, struct connection_error *error)
{
    struct affected_file file = {0};
    struct connection_request ask = {
        .method = RPC_REPORT_AFFECTED, .params = &file.query, .options = options_of(request)};
    struct status status =
        json_params(&rpc_affected_query_codec, request->params, &file.arena, &file.query);
    if (!failed(status) && file.query.list.size == 0) {
        status = fail_as(STATUS_INVALID, CODED_WEB_LIST_MISSING());
    }
    ask.options.deadline_ms = AFFECTED_FILE_DEADLINE_MS;
    if (!failed(status)) {
        buffer_print(out, CSV_MARK "%s", affected_csv_titles(file.query.list));
    }
    for (bool more = !failed(status); more; more = !failed(status) && file.query.after.size > 0) {
        status = add_affected(node, &ask, &file, out, error);
    }
    arena_release(&file.arena);
    return status;
}

struct triage_file {
    struct web_node *node;
    struct rpc_triage_query query;
    struct rpc_options options;
    struct arena arena;
    union list_of_rpc_note notes;
};

static struct status ask_triage(struct triage_file *file, struct rpc_triage *out,
                                struct connection_error *error)
{
    const struct connection_request ask = {
        .method = RPC_REPORT_TRIAGE, .params = &file->query, .options = file->options};
    *out = (struct rpc_triage){0};
    const struct status status = web_node_call(file->node, &ask, &file->arena, out, error);
    if (!failed(status)) {
        note_list_merge(&file->notes, &file->arena, out->freshness.notes);
    }
    return failed(status) || out->found ? status
                                        : fail_as(STATUS_NOT_FOUND, CODED_WEB_MAIL_NOT_LOGGED());
}

/* One list of the first answer, and its further pages. */
static struct status add_triage_list(struct triage_file *file, struct rpc_triage page, size_t index,
                                     struct buffer *out, struct connection_error *error)
{
    struct status status = OK;
    while (!failed(status) && index < page.lists.count) {
        const struct rpc_affected_list *list = page.lists.items + index;
        if (!affected_csv_rows(out, list)) {
            return fail(STATUS_NO_MEMORY, "write a file");
        }
        if (list->next.size == 0) {
            break;
        }
        file->query.list = list->list;
        file->query.after = list->next;
        status = ask_triage(file, &page, error);
    }
    return status;
}

static struct status write_triage(struct web_node *node, const struct web_request *request,
                                  struct buffer *out, struct connection_error *error)
{
    const struct slice params =
        strcmp(request->verb, "POST") == 0 ? request->body : request->params;
    struct triage_file file = {.node = node, .options = options_of(request)};
    struct rpc_triage first = {0};
    file.options.deadline_ms = AFFECTED_FILE_DEADLINE_MS;
    struct status status = json_params(&rpc_triage_query_codec, params, &file.arena, &file.query);
    file.query.after = (struct slice){0};
    if (!affected_is_copies(file.query.list)) {
        file.query.list = (struct slice){0};
    }
    if (!failed(status)) {
        status = ask_triage(&file, &first, error);
    }
    buffer_print(out, CSV_MARK "%s", affected_csv_titles(file.query.list));
    for (size_t i = 0; i < first.lists.count && !failed(status); i++) {
        status = add_triage_list(&file, first, i, out, error);
    }
    const bool done = note_list_csv(file.notes, out);
    arena_release(&file.arena);
    return done ? status : fail(STATUS_NO_MEMORY, "write a file");
}

struct status web_file_write(struct web_node *node, enum web_file file,
                             const struct web_request *request, struct web_answer *answer,
                             struct connection_error *error)
{
    /* The offset is read as part of a time, 36 hours after the start of 1970. */
    char noon[CLOCK_TEXT_SIZE];
    uint64_t noon_ms = 0;
    (void)snprintf(noon, sizeof noon, "1970-01-02T12:00:00%s",
                   request->zone != NULL ? request->zone : "Z");
    char *blank = strchr(noon, ' '); /* A URL's "+09:00" arrives as " 09:00". */
    if (blank != NULL) {
        *blank = '+';
    }
    if (request->zone != NULL && file != WEB_FILE_AUDIT && file != WEB_FILE_MESSAGES &&
        file != WEB_FILE_REPORT) {
        return fail_as(STATUS_INVALID, CODED_WEB_ARGUMENT_NOT_PARAMS());
    }
    if (!clock_parse(slice_of(noon), &noon_ms)) {
        return fail_as(STATUS_INVALID, CODED_WEB_ZONE_INVALID());
    }
    const struct csv_zone zone = {.offset_s = ((int64_t)(36 * HOUR_MS) - (int64_t)noon_ms) / 1000};
    switch (file) {
    case WEB_FILE_AUDIT:
    case WEB_FILE_MESSAGES: return open_download(node, file, request, zone, &answer->stream, error);
    case WEB_FILE_REPORT: return write_report(node, request, zone, &answer->body, error);
    case WEB_FILE_AFFECTED: return write_affected(node, request, &answer->body, error);
    case WEB_FILE_TRIAGE: return write_triage(node, request, &answer->body, error);
    case WEB_FILE_CASE_CSV:
    case WEB_FILE_CASE_JSON: break;
    }
    return write_case(node, file == WEB_FILE_CASE_CSV, request, &answer->body, error);
}
