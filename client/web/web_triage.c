/*
 * Triage of an uploaded mail.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "web_triage.h"

#include "catalogue/mail.h"
#include "catalogue/web.h"
#include "protocol/mail_reader.h"
#include "protocol/methods.h"
#include "web_params.h"

struct status web_triage_call(struct web_triage *triage, struct web_node *node,
                              const struct web_request *request, struct arena *arena,
                              struct rpc_triage *out, struct connection_error *error)
{
    struct rpc_triage_query query = {0};
    if (request->argument_count > 0) {
        return fail_as(STATUS_INVALID, CODED_WEB_TRIAGE_ARGUMENT());
    }
    const struct status status = atomic_fetch_add(&triage->reading, 1) < WEB_UPLOADS_MAX
                                     ? mail_reader_read(request->body, arena, &query)
                                     : fail_as(STATUS_BUSY, CODED_MAIL_READERS_BUSY());
    (void)atomic_fetch_sub(&triage->reading, 1);
    query.pictures = true;
    const struct connection_request ask = {
        .method = RPC_REPORT_TRIAGE, .params = &query, .options = web_params_caller(request)};
    return failed(status) ? status : web_node_call(node, &ask, arena, out, error);
}
