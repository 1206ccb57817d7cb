/*
 * Calls in a cluster that may still have members of release 0.1.0. What such a leader would misunderstand is
 * not passed on: reads are answered from this node's copy, records wait, and other changes are refused.
 *
 * The cluster's level decides, not the leader's version: another node may lead by the time the call is sent. Only
 * refused connections go by the leader, because nearly every mail log has some.
 *
 * A leader of release 0.2.0 lacks some search keys and their forms. Such searches and top lists are
 * answered from this node's copy, too. So are those that a leader of 0.3.0 or 0.4.0 would misread.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mixed.h"

#include "appliance_names.h"
#include "base/number.h"
#include "catalogue/cluster.h"
#include "catalogue/records.h"
#include "health/views.h"
#include "node/daemon.h"
#include "protocol/affected.h"
#include "protocol/alert_messages.h"
#include "protocol/mail_report.h"
#include "protocol/methods.h"
#include "protocol/rpc_level.h"
#include "protocol/search_params.h"
#include "protocol/search_results.h"
#include "protocol/web_messages.h"
#include "protocol/withheld.h"
#include "store/command.h"

#define UNMIXED_LEVEL 2
#define SEARCHING_REPORTS_LEVEL 4
#define AUDIT_ACTION_LEVEL 8

_Static_assert(RECORD_KEYS_LEVEL <= SEARCHING_REPORTS_LEVEL,
               "a leader that lacks the keys lacks the reports");

static bool has_changed(enum rpc_method method)
{
    return method == RPC_RECORDS_SUBMIT || method == RPC_RECORDS_SEARCH ||
           method == RPC_AUDIT_LIST || method == RPC_REGISTRATION_ENABLE ||
           method == RPC_REGISTRATION_REGISTER || method == RPC_CREDENTIALS_ADD ||
           method == RPC_OPERATOR_ADD;
}

static bool changes_role_unasked(struct call *call, const struct rpc_operator_add *add)
{
    struct operator_view present;
    return !add->replace &&
           !failed(store_operator(call->daemon->store, &call->arena, add->name, &present)) &&
           !slice_equal(add->role, slice_of(rpc_role_name((enum rpc_role)present.role)));
}

static bool is_misunderstood(struct call *call, enum rpc_method method, const void *params)
{
    /* Without sse_url, 0.1.0 sends the token to the vendor in a form that only the simulated cloud knows. */
    bool registers = method == RPC_REGISTRATION_ENABLE || method == RPC_REGISTRATION_REGISTER;
    return rpc_needs_level_2(method, params) ||
           (registers && call->daemon->config.sse_url[0] == '\0') ||
           (method == RPC_OPERATOR_ADD && changes_role_unasked(call, params));
}

/* Until a node has applied its own admission, the level in its copy is one of the past. */
static bool knows_level(struct call *call)
{
    struct member self;
    return !failed(
        store_member(call->daemon->store, &call->arena, call->daemon->identity.node_id, &self));
}

/* Let the call go to the present leader or to none. Fails if that one is old. */
static struct status bind_to_leader(struct call *call)
{
    struct daemon *daemon = call->daemon;
    uint64_t leader_id = daemon->event.leader_id;
    struct member leader;
    call->retried = true;
    if (leader_id == 0 || leader_id == daemon->identity.node_id ||
        (!failed(store_member(daemon->store, &call->arena, leader_id, &leader)) &&
         leader.level >= UNMIXED_LEVEL)) {
        return OK;
    }
    return fail_as(STATUS_BUSY, CODED_CONNECTIONS_NEED_UPGRADE());
}

static bool has_older_leader(struct call *call, uint64_t needed)
{
    struct daemon *daemon = call->daemon;
    uint64_t leader_id = daemon->event.leader_id;
    struct member leader;
    uint64_t level;
    return !daemon_leads(daemon) && !failed(store_level(daemon->store, &level)) && level < needed &&
           (failed(store_member(daemon->store, &call->arena, leader_id, &leader)) ||
            leader.level < needed);
}

static bool needs_level_4(enum rpc_method method, const void *in)
{
    if (method == RPC_REPORT_FLOW) {
        return rpc_search_narrows(&((const struct rpc_flow_query *)in)->search);
    }
    if (method == RPC_REPORT_TOP) {
        return rpc_top_needs_level_4(in);
    }
    return search_needs_level_4(
        method == RPC_REPORT_AFFECTED ? &((const struct rpc_affected_query *)in)->search : in);
}

static bool needs_level_3(enum rpc_method method, const void *in)
{
    enum record_key_kind kind;
    if (method == RPC_REPORT_TOP) {
        return record_key_kind_parse(((const struct rpc_top_query *)in)->kind, &kind) &&
               kind > RECORD_KEY_CATEGORY;
    }
    if (method == RPC_RECORDS_SEARCH || method == RPC_REPORT_COUNT) {
        return rpc_search_needs_level_3(in);
    }
    return method == RPC_RECORDS_EXPLAIN || method == RPC_REPORT_AFFECTED ||
           method == RPC_REPORT_HELD;
}

static struct status keep_question_here(struct call *call, enum rpc_method method)
{
    const bool takes_search = call->row->params == &rpc_search_codec ||
                              method == RPC_REPORT_AFFECTED || method == RPC_REPORT_FLOW ||
                              method == RPC_REPORT_TOP;
    if ((!takes_search && method != RPC_REPORT_TRIAGE) ||
        !has_older_leader(call, SEARCHING_REPORTS_LEVEL) || !knows_level(call)) {
        return OK;
    }
    if (method == RPC_REPORT_TRIAGE) {
        call->options.stale = true;
        return OK;
    }
    const struct status status = call_decode(call);
    if (failed(status)) {
        return status;
    }
    if (needs_level_4(method, call->in) ||
        (has_older_leader(call, RECORD_KEYS_LEVEL) && needs_level_3(method, call->in))) {
        call->options.stale = true;
    }
    return OK;
}

/* A leader of 0.4.0 takes any recipient's result, and lists originals. */
static bool needs_result_rules(const struct rpc_search *search, const struct key_row *ranked,
                               struct arena *arena)
{
    struct search_terms terms = {0};
    if (search == NULL || failed(search_terms_of(search, arena, &terms))) {
        return false;
    }
    const struct result_rules rules = search_results_rules(&terms, ranked);
    return (rules.names_recipient && (rules.names_result || rules.names_reason)) ||
           rules.may_repeat_rejection || rules.excludes_finding;
}

/* A leader of 0.4.0 finds nothing for a wildcard or the name of an appliance, and lacks some keys. */
static bool needs_level_5(struct call *call, enum rpc_method method)
{
    const void *typed = call->in;
    const struct search_params params = search_params_copy(call->row->params, typed, &call->arena);
    const struct key_row *ranked =
        method == RPC_REPORT_TOP ? key_row_find_ranked(((const struct rpc_top_query *)typed)->kind)
                                 : NULL;
    if ((ranked != NULL && ranked->level >= RECORD_ANSWERS_LEVEL) ||
        (params.search != NULL && search_needs_level_5(params.search)) ||
        (params.text != NULL && search_needs_level_5(&(struct rpc_search){
                                    .key = slice_of(SEARCH_KEY_QUERY), .value = *params.text}))) {
        return true;
    }
    if (call->row->routing == RPC_READ && needs_result_rules(params.search, ranked, &call->arena)) {
        return true;
    }
    return failed(appliance_names_resolve(call)) || call->in != typed ||
           call->unknown_serials.count > 0;
}

/* Any member may lead later, so each must understand a watch. */
static struct status check_watch(struct call *call)
{
    uint64_t level;
    if (failed(store_level(call->daemon->store, &level)) || level >= RECORD_KEYS_LEVEL_MAX ||
        !knows_level(call)) {
        return OK;
    }
    const struct status status = call_decode(call);
    if (failed(status)) {
        return status;
    }
    const struct slice *text = search_params_copy(call->row->params, call->in, &call->arena).text;
    struct search_terms terms = {0};
    if (text != NULL && !failed(search_terms_parse(*text, &call->arena, &terms)) &&
        ((terms.has_pattern && level < RECORD_ANSWERS_LEVEL) ||
         search_terms_key_level(&terms) > number_max(level, MESSAGE_ROUTE_LEVEL))) {
        return call_refuse(call, REFUSAL_LEVEL);
    }
    return OK;
}

/* A leader of 0.4.0 would record the node in place of the appliance. */
static struct status check_registrant(struct call *call)
{
    if (!has_older_leader(call, RPC_REGISTRANTS_LEVEL) || !knows_level(call)) {
        return OK;
    }
    const struct status status = call_decode(call);
    if (failed(status) || ((const struct rpc_register *)call->in)->appliance.size == 0) {
        return status;
    }
    return call_refuse(call, REFUSAL_LEVEL);
}

/* A leader of 0.5.0 would close the alert, and lose the note. */
static struct status check_alert_note(struct call *call)
{
    if (store_takes(call->daemon->store, COMMAND_ALERT_REOPEN) || !knows_level(call)) {
        return OK;
    }
    const struct status status = call_decode(call);
    if (failed(status) || ((const struct rpc_alert_done *)call->in)->note.size == 0) {
        return status;
    }
    return call_refuse(call, REFUSAL_LEVEL);
}

static bool is_led_below(struct call *call, uint64_t level)
{
    return has_older_leader(call, level) && knows_level(call);
}

/* A leader of 0.6.0 cannot close a list, and one of 0.7.0 would close the alerts and lose the verdict. */
static struct status check_alert_done(struct call *call)
{
    struct status status = check_alert_note(call);
    if (failed(status) || !is_led_below(call, RPC_ALERT_VERDICT_LEVEL)) {
        return status;
    }
    status = call_decode(call);
    const struct rpc_alert_done *done = call->in;
    if (failed(status) ||
        (done->verdict.size == 0 &&
         (done->alerts.count == 0 || !is_led_below(call, RPC_ALERT_QUEUE_LEVEL)))) {
        return status;
    }
    return call_refuse(call, REFUSAL_LEVEL);
}

/* A leader of 0.6.0 would ignore an order and a sender, and one of 0.7.0 a mark. So this node's copy answers. */
static struct status check_alert_list(struct call *call)
{
    if (!is_led_below(call, RPC_ALERT_VERDICT_LEVEL)) {
        return OK;
    }
    const struct status status = call_decode(call);
    if (!failed(status)) {
        const struct rpc_alert_query *query = call->in;
        const bool is_ordered = query->sort.size > 0 || query->reverse || query->sender.size > 0;
        call->options.stale |=
            query->mark.size > 0 || (is_ordered && is_led_below(call, RPC_ALERT_QUEUE_LEVEL));
    }
    return status;
}

/* A leader of 0.7.0 would ignore the action, so this node's copy answers. */
static struct status check_audit_list(struct call *call)
{
    if (!is_led_below(call, AUDIT_ACTION_LEVEL)) {
        return OK;
    }
    const struct status status = call_decode(call);
    if (!failed(status) && ((const struct rpc_audit_query *)call->in)->action.size > 0) {
        call->options.stale = true;
    }
    return status;
}

static struct status check_at_level_4(struct call *call, enum rpc_method method)
{
    if (!search_params_exist(call->row->params) || !has_older_leader(call, RECORD_ANSWERS_LEVEL) ||
        !knows_level(call)) {
        return OK;
    }
    const struct status status = call_decode(call);
    if (failed(status) || !needs_level_5(call, method)) {
        return status;
    }
    if (call->row->routing != RPC_READ) {
        return call_refuse(call, REFUSAL_LEVEL);
    }
    call->options.stale = true;
    return OK;
}

/* As mixed_check_call(), for what a member of 0.1.0 would misunderstand. */
static struct status check_at_level_1(struct call *call, enum rpc_method method)
{
    struct daemon *daemon = call->daemon;
    bool reads = call->row->routing == RPC_READ;
    uint64_t level;
    if (!has_changed(method) ||
        (!failed(store_level(daemon->store, &level)) && level >= UNMIXED_LEVEL)) {
        return OK;
    }
    /* Old members must be able to read a record, whoever leads. */
    bool stays_here =
        daemon_leads(daemon) || daemon->event.leader_id == 0 || (reads && call->options.stale);
    if (stays_here && method != RPC_RECORDS_SUBMIT) {
        return OK;
    }
    struct status status = call_decode(call);
    if (!failed(status) && rpc_needs_new_leader(method, call->in)) {
        status = bind_to_leader(call);
    }
    if (failed(status) || !is_misunderstood(call, method, call->in)) {
        return status;
    }
    if (!knows_level(call)) {
        return fail_as(STATUS_NO_QUORUM, CODED_NODE_CATCHING_UP());
    }
    if (reads) {
        call->options.stale = true;
        return OK;
    }
    if (method == RPC_RECORDS_SUBMIT) {
        return fail_as(STATUS_BUSY, CODED_RECORDS_NEED_UPGRADE());
    }
    return call_refuse(call, REFUSAL_LEVEL);
}

/* An older leader's list would lack some kinds of secrets. */
static struct status check_grants(struct call *call)
{
    call->options.stale |= is_led_below(call, RPC_GRANTS_LEVEL);
    return OK;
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

static struct status (*const method_checks[RPC_METHOD_COUNT])(struct call *call) = {
    [RPC_REGISTRATION_REGISTER] = check_registrant,
    [RPC_ALERT_DONE] = check_alert_done,
    [RPC_ALERT_LIST] = check_alert_list,
    [RPC_WATCH_ADD] = check_watch,
    [RPC_AUDIT_LIST] = check_audit_list,
    [RPC_OPERATOR_GRANTS] = check_grants,
    [RPC_EXPORT_ENABLE] = check_export_enable,
    [RPC_EXPORT_OMIT] = check_export_omit,
};

struct status mixed_check_call(struct call *call)
{
    const enum rpc_method method = (enum rpc_method)(call->row - rpc_methods);
    struct status status = keep_question_here(call, method);
    if (!failed(status)) {
        status = check_at_level_4(call, method);
    }
    if (!failed(status) && method_checks[method] != NULL) {
        status = method_checks[method](call);
    }
    return failed(status) ? status : check_at_level_1(call, method);
}
