/*
 * The route /api/v1/triage: a mail goes to muster-mime, and what that finds to report.triage.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef WEB_TRIAGE_H
#define WEB_TRIAGE_H

#include <stdatomic.h>

#include "protocol/triage.h"
#include "web_node.h"
#include "web_server.h"

/* Begins as zero. */
struct web_triage {
    /* Processes of muster-mime, up to WEB_UPLOADS_MAX. */
    atomic_uint reading;
};

/* For a caller whose role was checked. As web_node_call(); STATUS_BUSY if too many mails are being
 * read. */
MUST_USE struct status web_triage_call(struct web_triage *triage, struct web_node *node,
                                       const struct web_request *request, struct arena *arena,
                                       struct rpc_triage *out, struct connection_error *error);

#endif
