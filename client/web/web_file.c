/*
 * Search results and cases as files.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "web_file.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "client/json_params.h"
#include "protocol/csv.h"
#include "protocol/ctim_casebook.h"
#include "protocol/mail_report.h"

#define PAGE_ROWS 100 /* A page of them fits into one answer, however long their texts are. */

static const char head[] =
    CSV_MARK "time,appliance,mid,from,to,recipients,subject,outcome,size,sender ip,"
             "message id\r\n";

static bool print_row(struct buffer *out, const struct message_record *record)
{
    char time[CLOCK_TEXT_SIZE];
    struct buffer to = {0};
    bool done = csv_recipients(&to, record) &&
                csv_text(out, slice_of(clock_format(record->start_ms, time)), ",") &&
                csv_text(out, record->serial, ",") &&
                buffer_print(out, "%llu,", (unsigned long long)record->mid) &&
                csv_text(out, record->sender, ",") && csv_text(out, buffer_slice(&to), ",") &&
                buffer_print(out, "%llu,", (unsigned long long)record->recipient_count) &&
                csv_text(out, record->subject, ",") && csv_text(out, record->disposition, ",") &&
                buffer_print(out, "%llu,", (unsigned long long)record->size) &&
                csv_text(out, record->sender_ip, ",") && csv_text(out, record->message_id, "\r\n");
    buffer_release(&to);
    return done;
}

/* A search under way. */
struct pages {
    struct web_node *node;
    struct connection_request request;
    struct rpc_search search;
    size_t rows;
    bool more;
};

static struct status add_page(struct pages *pages, struct buffer *out,
                              struct connection_error *error)
{
    struct arena arena = {0};
    struct rpc_records page = {0};
    struct status status = web_node_call(pages->node, &pages->request, &arena, &page, error);
    const struct rpc_record *records = page.records.items;
    for (size_t i = 0; i < page.records.count && !failed(status); i++) {
        status = print_row(out, &records[i].record) ? OK : fail(STATUS_NO_MEMORY, "write a file");
    }
    pages->rows += page.records.count;
    pages->more = page.more && page.next != 0;
    pages->search.before_sequence = page.next;
    arena_release(&arena);
    return status;
}

static struct status write_messages(struct web_node *node, struct slice session,
                                    struct slice params, struct buffer *out,
                                    struct connection_error *error)
{
    struct arena arena = {0};
    struct pages pages = {.node = node, .more = true};
    struct status status = json_params(&rpc_search_codec, params, &arena, &pages.search);
    pages.search.limit = PAGE_ROWS;
    pages.request = (struct connection_request){
        .method = RPC_RECORDS_SEARCH, .params = &pages.search, .options.session = session};
    if (!failed(status) && !buffer_append(out, head, sizeof head - 1)) {
        status = fail(STATUS_NO_MEMORY, "write a file");
    }
    uint64_t end_at_ms = clock_monotonic_ms() + WEB_FILE_MS_MAX;
    while (!failed(status) && pages.more && pages.rows < WEB_FILE_ROWS_MAX) {
        status = clock_monotonic_ms() < end_at_ms
                     ? add_page(&pages, out, error)
                     : fail(STATUS_TIMEOUT,
                            "the search takes too long to download\nChoose a shorter period.");
    }
    arena_release(&arena);
    return status;
}

static struct status write_case(struct web_node *node, bool csv, struct slice session,
                                struct slice params, struct buffer *out,
                                struct connection_error *error)
{
    struct arena arena = {0};
    struct rpc_case_id id = {0};
    struct rpc_case casebook = {0};
    const struct connection_request ask = {
        .method = RPC_CASE_SHOW, .params = &id, .options.session = session};
    struct status status = json_params(&rpc_case_id_codec, params, &arena, &id);
    if (!failed(status)) {
        status = web_node_call(node, &ask, &arena, &casebook, error);
    }
    if (!failed(status)) {
        status = csv ? case_file_csv(&casebook, out) : case_file_json(&casebook, out);
    }
    arena_release(&arena);
    return status;
}

static bool print_top(struct buffer *out, const struct rpc_top_value *value)
{
    char time[CLOCK_TEXT_SIZE];
    return csv_text(out, value->value, ",") && csv_text(out, value->label, ",") &&
           buffer_print(out, "%llu,%llu,%llu,", (unsigned long long)value->messages,
                        (unsigned long long)value->threats, (unsigned long long)value->delivered) &&
           csv_text(out, slice_of(clock_format(value->last_seen_ms, time)), "\r\n");
}

static struct status write_report(struct web_node *node, struct slice session, struct slice params,
                                  struct buffer *out, struct connection_error *error)
{
    static const char titles[] =
        CSV_MARK "value,name,messages,threats,threats delivered,last seen\r\n";
    struct arena arena = {0};
    struct rpc_top_query query = {0};
    struct rpc_top top = {0};
    const struct connection_request ask = {
        .method = RPC_REPORT_TOP, .params = &query, .options.session = session};
    struct status status = json_params(&rpc_top_query_codec, params, &arena, &query);
    if (!failed(status)) {
        status = web_node_call(node, &ask, &arena, &top, error);
    }
    const struct rpc_top_value *values = top.values.items;
    bool good = failed(status) || buffer_append(out, titles, sizeof titles - 1);
    for (size_t i = 0; i < top.values.count && good; i++) {
        good = print_top(out, &values[i]);
    }
    arena_release(&arena);
    return good ? status : fail(STATUS_NO_MEMORY, "write a file");
}

struct status web_file_write(struct web_node *node, enum web_file file, struct slice session,
                             struct slice params, struct buffer *out,
                             struct connection_error *error)
{
    switch (file) {
    case WEB_FILE_MESSAGES: return write_messages(node, session, params, out, error);
    case WEB_FILE_REPORT: return write_report(node, session, params, out, error);
    case WEB_FILE_CASE_CSV:
    case WEB_FILE_CASE_JSON: break;
    }
    return write_case(node, file == WEB_FILE_CASE_CSV, session, params, out, error);
}
