/*
 * Downloads: answers of the RPC as files for spreadsheets.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef WEB_FILE_H
#define WEB_FILE_H

#include "protocol/record.h"
#include "web_node.h"

#define WEB_FILE_ROWS_MAX 10000
#define WEB_FILE_MS_MAX 100000U /* For finding them. */

enum web_file {
    WEB_FILE_MESSAGES, /* What a search finds, newest first, at most WEB_FILE_ROWS_MAX. */
    WEB_FILE_REPORT,
    WEB_FILE_CASE_CSV,
    WEB_FILE_CASE_JSON,
};

/* `params` are those of records.search, report.top or case.show, as JSON. Fails as web_node_call() does. */
MUST_USE struct status web_file_write(struct web_node *node, enum web_file file,
                                      struct slice session, struct slice params, struct buffer *out,
                                      struct connection_error *error);

#endif
