/*
 * The admin RPC's tables about the pivot menu. How they are written: see protocol_common.c.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/pivot.h"

/* ---- pivot.find ---- */

static const struct codec_field find_fields[] = {
    CODEC_FIELD(struct rpc_pivot_find, 1, text, CODEC_TEXT, PIVOT_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_pivot_find, 2, cloud, CODEC_BOOL, 1),
};
const struct codec rpc_pivot_find_codec = CODEC(struct rpc_pivot_find, "pivot_find", find_fields);

static const struct codec_field found_fields[] = {
    CODEC_FIELD(struct rpc_found, 1, type, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_FIELD(struct rpc_found, 2, value, CODEC_TEXT, RECORD_KEY_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_found, 3, internal, CODEC_BOOL, 1),
    CODEC_FIELD(struct rpc_found, 4, stood, CODEC_TEXT, RECORD_KEY_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_found, 5, doubt, CODEC_TEXT, RPC_WORD_SIZE_MAX),
};
const struct codec rpc_found_codec = CODEC(struct rpc_found, "found", found_fields);

static const struct codec_field all_found_fields[] = {
    CODEC_NESTED_OPTIONAL(struct rpc_pivot_found, 1, found, CODEC_LIST, PIVOT_FOUND_MAX,
                          &rpc_found_codec),
    CODEC_OPTIONAL(struct rpc_pivot_found, 2, more, CODEC_BOOL, 1),
};
const struct codec rpc_pivot_found_codec =
    CODEC(struct rpc_pivot_found, "pivot_found", all_found_fields);

/* ---- pivot.verdicts ---- */

static const struct codec_field ask_fields[] = {
    CODEC_NESTED_OPTIONAL(struct rpc_pivot_ask, 1, observables, CODEC_LIST, PIVOT_OBSERVABLES_MAX,
                          &record_observable_codec),
    CODEC_OPTIONAL(struct rpc_pivot_ask, 2, again, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_pivot_ask, 3, links, CODEC_BOOL, 1),
};
const struct codec rpc_pivot_ask_codec = CODEC(struct rpc_pivot_ask, "pivot_ask", ask_fields);

static const struct codec_field verdict_fields[] = {
    CODEC_FIELD(struct rpc_verdict, 1, type, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_FIELD(struct rpc_verdict, 2, value, CODEC_TEXT, RECORD_KEY_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_verdict, 3, disposition, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_verdict, 4, say, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_verdict, 5, sources, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_verdict, 6, at_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_verdict, 7, why, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_verdict, 8, until_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_verdict, 9, what, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_verdict, 10, withheld, CODEC_TEXT, RPC_NAME_SIZE_MAX),
};
const struct codec rpc_verdict_codec = CODEC(struct rpc_verdict, "verdict", verdict_fields);

static const struct codec_field verdicts_fields[] = {
    CODEC_NESTED_OPTIONAL(struct rpc_verdicts, 1, verdicts, CODEC_LIST, PIVOT_OBSERVABLES_MAX,
                          &rpc_verdict_codec),
};
const struct codec rpc_verdicts_codec = CODEC(struct rpc_verdicts, "verdicts", verdicts_fields);

/* ---- pivot.menu and pivot.observe ---- */

static const struct codec_field one_fields[] = {
    CODEC_NESTED(struct rpc_pivot_one, 1, observable, CODEC_MESSAGE, 0, &record_observable_codec),
    CODEC_OPTIONAL(struct rpc_pivot_one, 2, unless_withheld, CODEC_BOOL, 1),
};
const struct codec rpc_pivot_one_codec = CODEC(struct rpc_pivot_one, "pivot_one", one_fields);

static const struct codec_field link_fields[] = {
    CODEC_FIELD(struct rpc_pivot_link, 1, module, CODEC_TEXT, PIVOT_MODULE_SIZE_MAX),
    CODEC_FIELD(struct rpc_pivot_link, 2, title, CODEC_TEXT, PIVOT_TITLE_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_pivot_link, 3, about, CODEC_TEXT, PIVOT_ABOUT_SIZE_MAX),
    CODEC_FIELD(struct rpc_pivot_link, 4, url, CODEC_TEXT, PIVOT_URL_SIZE_MAX),
};
const struct codec rpc_pivot_link_codec = CODEC(struct rpc_pivot_link, "pivot_link", link_fields);

static const struct codec_field action_fields[] = {
    CODEC_FIELD(struct rpc_pivot_action, 1, module, CODEC_TEXT, PIVOT_MODULE_SIZE_MAX),
    CODEC_FIELD(struct rpc_pivot_action, 2, action, CODEC_TEXT, PIVOT_ACTION_SIZE_MAX),
    CODEC_FIELD(struct rpc_pivot_action, 3, title, CODEC_TEXT, PIVOT_TITLE_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_pivot_action, 4, about, CODEC_TEXT, PIVOT_ABOUT_SIZE_MAX),
};
const struct codec rpc_pivot_action_codec =
    CODEC(struct rpc_pivot_action, "pivot_action", action_fields);

static const struct codec_field fault_fields[] = {
    CODEC_FIELD(struct rpc_pivot_fault, 1, module, CODEC_TEXT, PIVOT_MODULE_SIZE_MAX),
    CODEC_FIELD(struct rpc_pivot_fault, 2, what, CODEC_TEXT, PIVOT_ABOUT_SIZE_MAX),
    CODED_FIELD(struct rpc_pivot_fault, 3, what_coded),
};
const struct codec rpc_pivot_fault_codec =
    CODEC(struct rpc_pivot_fault, "pivot_fault", fault_fields);

static const struct codec_field menu_fields[] = {
    CODEC_NESTED_OPTIONAL(struct rpc_pivot_menu, 1, links, CODEC_LIST, PIVOT_ROWS_MAX,
                          &rpc_pivot_link_codec),
    CODEC_NESTED_OPTIONAL(struct rpc_pivot_menu, 2, actions, CODEC_LIST, PIVOT_ROWS_MAX,
                          &rpc_pivot_action_codec),
    CODEC_NESTED_OPTIONAL(struct rpc_pivot_menu, 3, faults, CODEC_LIST, PIVOT_ROWS_MAX,
                          &rpc_pivot_fault_codec),
    CODEC_OPTIONAL(struct rpc_pivot_menu, 4, no_actions, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_pivot_menu, 5, investigate_url, CODEC_TEXT,
                   (uint64_t)CODEC_TEXTS_SIZE_MAX * 2),
    CODEC_OPTIONAL(struct rpc_pivot_menu, 6, withheld, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODED_FIELD(struct rpc_pivot_menu, 7, no_actions_coded),
};
const struct codec rpc_pivot_menu_codec = CODEC(struct rpc_pivot_menu, "pivot_menu", menu_fields);

static const struct codec_field judgement_fields[] = {
    CODEC_FIELD(struct rpc_judgement, 1, module, CODEC_TEXT, PIVOT_MODULE_SIZE_MAX),
    CODEC_FIELD(struct rpc_judgement, 2, disposition, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_judgement, 3, reason, CODEC_TEXT, PIVOT_ABOUT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_judgement, 4, at_ms, CODEC_U64, UINT64_MAX),
};
const struct codec rpc_judgement_codec = CODEC(struct rpc_judgement, "judgement", judgement_fields);

static const struct codec_field sighting_fields[] = {
    CODEC_FIELD(struct rpc_pivot_sighting, 1, module, CODEC_TEXT, PIVOT_MODULE_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_pivot_sighting, 2, title, CODEC_TEXT, PIVOT_ABOUT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_pivot_sighting, 3, count, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_pivot_sighting, 4, at_ms, CODEC_U64, UINT64_MAX),
};
const struct codec rpc_pivot_sighting_codec =
    CODEC(struct rpc_pivot_sighting, "pivot_sighting", sighting_fields);

static const struct codec_field indicator_fields[] = {
    CODEC_FIELD(struct rpc_indicator, 1, module, CODEC_TEXT, PIVOT_MODULE_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_indicator, 2, title, CODEC_TEXT, PIVOT_ABOUT_SIZE_MAX),
};
const struct codec rpc_indicator_codec = CODEC(struct rpc_indicator, "indicator", indicator_fields);

static const struct codec_field report_fields[] = {
    CODEC_NESTED_OPTIONAL(struct rpc_pivot_report, 1, judgements, CODEC_LIST, PIVOT_ROWS_MAX,
                          &rpc_judgement_codec),
    CODEC_NESTED_OPTIONAL(struct rpc_pivot_report, 2, sightings, CODEC_LIST, PIVOT_ROWS_MAX,
                          &rpc_pivot_sighting_codec),
    CODEC_NESTED_OPTIONAL(struct rpc_pivot_report, 3, indicators, CODEC_LIST, PIVOT_ROWS_MAX,
                          &rpc_indicator_codec),
    CODEC_NESTED_OPTIONAL(struct rpc_pivot_report, 4, faults, CODEC_LIST, PIVOT_ROWS_MAX,
                          &rpc_pivot_fault_codec),
};
const struct codec rpc_pivot_report_codec =
    CODEC(struct rpc_pivot_report, "pivot_report", report_fields);

/* ---- pivot.act and pivot.actions ---- */

static const struct codec_field act_fields[] = {
    CODEC_NESTED(struct rpc_pivot_act, 1, observable, CODEC_MESSAGE, 0, &record_observable_codec),
    CODEC_FIELD(struct rpc_pivot_act, 2, module, CODEC_TEXT, PIVOT_MODULE_SIZE_MAX),
    CODEC_FIELD(struct rpc_pivot_act, 3, action, CODEC_TEXT, PIVOT_ACTION_SIZE_MAX),
    CODEC_FIELD(struct rpc_pivot_act, 4, reason, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_pivot_act, 5, request_id, CODEC_BYTES, PIVOT_REQUEST_SIZE),
};
const struct codec rpc_pivot_act_codec = CODEC(struct rpc_pivot_act, "pivot_act", act_fields);

static const struct codec_field outcome_fields[] = {
    CODEC_FIELD(struct rpc_action_outcome, 1, appliance, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_FIELD(struct rpc_action_outcome, 2, state, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_action_outcome, 3, error, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODED_FIELD(struct rpc_action_outcome, 4, error_coded),
};
const struct codec rpc_action_outcome_codec =
    CODEC(struct rpc_action_outcome, "action_outcome", outcome_fields);

static const struct codec_field answer_fields[] = {
    CODEC_FIELD(struct rpc_pivot_answer, 1, id, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_FIELD(struct rpc_pivot_answer, 2, state, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_FIELD(struct rpc_pivot_answer, 3, at_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_pivot_answer, 4, by, CODEC_TEXT, RPC_ACTOR_SIZE_MAX),
    CODEC_FIELD(struct rpc_pivot_answer, 5, module, CODEC_TEXT, PIVOT_MODULE_SIZE_MAX),
    CODEC_FIELD(struct rpc_pivot_answer, 6, action, CODEC_TEXT, PIVOT_ACTION_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_pivot_answer, 7, title, CODEC_TEXT, PIVOT_TITLE_SIZE_MAX),
    CODEC_FIELD(struct rpc_pivot_answer, 8, type, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_FIELD(struct rpc_pivot_answer, 9, value, CODEC_TEXT, RECORD_KEY_SIZE_MAX),
    CODEC_FIELD(struct rpc_pivot_answer, 10, reason, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_pivot_answer, 11, error, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_NESTED_OPTIONAL(struct rpc_pivot_answer, 12, outcomes, CODEC_LIST, PIVOT_ROWS_MAX,
                          &rpc_action_outcome_codec),
    CODEC_OPTIONAL(struct rpc_pivot_answer, 13, quarantine, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_pivot_answer, 14, number, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_pivot_answer, 15, mid, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_pivot_answer, 16, gateway, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODED_FIELD(struct rpc_pivot_answer, 17, error_coded),
    CODEC_OPTIONAL(struct rpc_pivot_answer, 18, expires_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_pivot_answer, 19, batch, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    DANGER_FIELD(struct rpc_pivot_answer, 20),
};
const struct codec rpc_pivot_answer_codec =
    CODEC(struct rpc_pivot_answer, "pivot_answer", answer_fields);

static const struct codec_field answers_fields[] = {
    CODEC_NESTED_OPTIONAL(struct rpc_pivot_answers, 1, actions, CODEC_LIST, PIVOT_ROWS_MAX,
                          &rpc_pivot_answer_codec),
    CODEC_OPTIONAL(struct rpc_pivot_answers, 2, more, CODEC_BOOL, 1),
    CODEC_NESTED(struct rpc_pivot_answers, 3, freshness, CODEC_MESSAGE, 0, &rpc_freshness_codec),
};
const struct codec rpc_pivot_answers_codec =
    CODEC(struct rpc_pivot_answers, "pivot_answers", answers_fields);
