/*
 * The calls that a leader of release 0.8.0 would misunderstand.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mixed.h"

#include "health/views.h"
#include "node/daemon.h"
#include "protocol/mail_report.h"
#include "protocol/methods.h"
#include "protocol/withheld.h"
#include "store/command.h"

/* From this level on, a leader gives a message's steps and long top lists. */
enum { FULL_ANSWER_LEVEL = 9 };

/* Until a node has applied its own admission, the level in its copy is one of the past. */
static bool knows_level(struct call *call)
{
    struct member self;
    return !failed(
        store_member(call->daemon->store, &call->arena, call->daemon->identity.node_id, &self));
}

static bool is_led_below(struct call *call, uint64_t needed)
{
    struct daemon *daemon = call->daemon;
    struct member leader;
    uint64_t level;
    return !daemon_leads(daemon) && !failed(store_level(daemon->store, &level)) && level < needed &&
           (failed(store_member(daemon->store, &call->arena, daemon->event.leader_id, &leader)) ||
            leader.level < needed) &&
           knows_level(call);
}

/* A leader of 0.8.0 would export all records, although nobody has chosen that. */
static struct status check_export_enable(struct call *call)
{
    struct export_view export;
    if (!is_led_below(call, EXPORT_KEEPING_LEVEL)) {
        return OK;
    }
    const struct status status = call_decode(call);
    if (failed(status) || ((const struct rpc_export_enable *)call->in)->all ||
        (!failed(store_export(call->daemon->store, &call->arena, &export)) &&
         view_export_selects_all(&export))) {
        return status;
    }
    return call_refuse(call, REFUSAL_LEVEL);
}

/* A leader of 0.8.0 would replace the list, and send what is withheld now. */
static struct status check_export_omit(struct call *call)
{
    struct export_view export;
    uint64_t omitted = 0;
    if (!is_led_below(call, EXPORT_KEEPING_LEVEL)) {
        return OK;
    }
    const struct status status = call_decode(call);
    if (failed(status) ||
        !sighting_omitted_parse(((const struct rpc_omit *)call->in)->omitted, &omitted) ||
        omitted == 0 ||
        (!failed(store_export(call->daemon->store, &call->arena, &export)) &&
         (export.omitted & ~omitted) == 0)) {
        return status;
    }
    return call_refuse(call, REFUSAL_LEVEL);
}

/* A leader of 0.8.0 refuses a top list of over 100 rows, as a CSV file asks for. So this node's own copy answers. */
static struct status keep_long_top(struct call *call)
{
    enum { SHORT_TOP_MAX = 100 };
    if (!is_led_below(call, FULL_ANSWER_LEVEL)) {
        return OK;
    }
    const struct status status = call_decode(call);
    if (!failed(status) && ((const struct rpc_top_query *)call->in)->limit > SHORT_TOP_MAX) {
        call->options.stale = true;
    }
    return status;
}

struct status mixed_check_call(struct call *call)
{
    /* A leader of 0.8.0 would leave out the steps, and the timeline would be empty. */
    if (call->row == &rpc_methods[RPC_RECORDS_SHOW] && is_led_below(call, FULL_ANSWER_LEVEL)) {
        call->options.stale = true;
    }
    if (call->row == &rpc_methods[RPC_REPORT_TOP]) {
        return keep_long_top(call);
    }
    if (call->row == &rpc_methods[RPC_EXPORT_ENABLE]) {
        return check_export_enable(call);
    }
    return call->row == &rpc_methods[RPC_EXPORT_OMIT] ? check_export_omit(call) : OK;
}
