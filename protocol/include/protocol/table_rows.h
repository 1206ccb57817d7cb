/*
 * The columns and words of a list of messages, of web requests, and of a top list. The tool's tables, its CSV files and
 * flat JSON, and the web interface's downloads all come from here. csv.h says how a codec is a table.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_TABLE_ROWS_H
#define PROTOCOL_TABLE_ROWS_H

#include "protocol/csv.h"
#include "protocol/mail_report.h"
#include "protocol/methods.h"

struct table_row {
    struct rpc_record found;
    uint64_t time_ms;
    struct slice name; /* "4711", or "request 7". */
    struct slice from;
    struct slice to;
    struct slice result;
    struct slice export;
    struct slice verdicts;
    struct slice files;
    struct slice header_from;
    struct slice deliveries;
    uint64_t delivered_at_ms;
    struct slice category;
};

/* Two tables of struct table_row. A list that has both kinds takes that of mail. */
extern const struct codec table_of_mail;
extern const struct codec table_of_requests;

/* The table for all that a search can find. It is that of requests only if the search asks for their class. */
const struct codec *table_of_search(const struct rpc_search *search);

/* Take out of a row with its `outcome` what no table shows, so that it is cheap to send. */
void table_row_shorten(struct rpc_record *found);

/* The row borrows from `found`, and lies in `arena`. False when memory runs out. */
bool table_row_fill(const struct rpc_record *found, struct arena *arena, struct table_row *out);

/* Append the rows of a CSV file, without its titles. False when memory runs out. */
bool table_csv_rows(struct buffer *out, const struct codec *table, union list_of_rpc_record found,
                    struct csv_zone zone);

/* Append a top list as a CSV file, with its titles. */
bool table_csv_top(struct buffer *out, const struct rpc_top_query *query, const struct rpc_top *top,
                   struct csv_zone zone);

/* The audit log as a CSV file: its table, and rows without titles. False when memory runs out. */
extern const struct codec table_of_audit;
bool table_csv_audit(struct buffer *out, union list_of_rpc_audit_line lines, struct csv_zone zone);

/* An `outcome` or a step's `what` in English: "partly delivered" for `partial`. */
struct slice table_outcome_text(struct slice outcome);

/* The same for a `fate`: "exported" for `delivered`. */
struct slice table_export_text(struct slice fate);

#endif
