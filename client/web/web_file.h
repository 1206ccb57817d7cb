/*
 * Downloads: answers of the RPC as files for spreadsheets.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef WEB_FILE_H
#define WEB_FILE_H

#include "protocol/methods.h"
#include "protocol/record.h"
#include "web_node.h"
#include "web_server.h"

enum web_file {
    WEB_FILE_MESSAGES, /* All that a search finds, newest first. */
    WEB_FILE_REPORT,
    WEB_FILE_AFFECTED,
    WEB_FILE_AUDIT,
    WEB_FILE_TRIAGE, /* All its lists. The params may also be the body of a POST. */
    WEB_FILE_CASE_CSV,
    WEB_FILE_CASE_JSON,
};
#define WEB_FILE_COUNT (WEB_FILE_CASE_JSON + 1)

struct web_file_row {
    const char *path;
    const char *name;
    const char *type;
    enum rpc_method method;
};
extern const struct web_file_row web_files[WEB_FILE_COUNT];

/* Fill the answer's body, or for messages its stream. The request's `params` are those of
 * records.search, report.top, report.affected, report.triage or case.show, as JSON. Fails as
 * web_node_call() does, and then sets no stream. */
MUST_USE struct status web_file_write(struct web_node *node, enum web_file file,
                                      const struct web_request *request, struct web_answer *answer,
                                      struct connection_error *error);

#endif
