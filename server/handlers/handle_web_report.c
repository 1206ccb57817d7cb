/*
 * Handler of web.report. A gateway calls it every minute; the log gets only changes, and one note a day.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/clock.h"
#include "handlers.h"
#include "node/call.h"
#include "node/daemon.h"
#include "protocol/schema/web.h"
#include "store/command.h"
#include "store/web_access.h"

static bool is_known(const struct web_note_view *known, const struct rpc_web_report *report)
{
    const bool has_none = report->page_not_after_ms == 0 && report->relay_not_after_ms == 0;
    return known->page_not_after_ms == report->page_not_after_ms &&
           known->relay_not_after_ms == report->relay_not_after_ms &&
           (has_none || clock_now_ms() < known->at_ms + WEB_NOTE_RENEW_MS);
}

struct status handle_web_report(struct call *call, const struct rpc_web_report *in)
{
    struct web_note_view known;
    const uint64_t node_id = call->caller.node_id;
    const struct status status = store_web_note(call->daemon->store, &call->arena, node_id, &known);
    if (failed(status)) {
        return status;
    }
    if (is_known(&known, in)) {
        return call_done(call, "known");
    }
    struct command command = {
        .type = COMMAND_WEB_NOTE,
        .body.web_note = {node_id, in->page_not_after_ms, in->relay_not_after_ms}};
    return call_change(call, &command, "noted");
}
