/*
 * The admin RPC's tables about alerts and watches. How they are written: see protocol_common.c.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/alert_messages.h"

static const struct codec_field query_fields[] = {
    CODEC_OPTIONAL(struct rpc_alert_query, 1, done, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_alert_query, 2, before, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_alert_query, 3, sort, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_alert_query, 4, reverse, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_alert_query, 5, sender, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_alert_query, 6, mark, CODEC_TEXT, RPC_WORD_SIZE_MAX),
};
const struct codec rpc_alert_query_codec =
    CODEC(struct rpc_alert_query, "alert_query", query_fields);

static const struct codec_field number_fields[] = {
    CODEC_FIELD(struct rpc_alert_number, 1, number, CODEC_U64, UINT64_MAX),
};
const struct codec rpc_alert_number_codec =
    CODEC(struct rpc_alert_number, "alert_number", number_fields);

static const struct codec_field done_fields[] = {
    CODEC_OPTIONAL(struct rpc_alert_done, 1, number, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_alert_done, 2, note, CODEC_TEXT, RPC_RELEASE_NOTE_SIZE_MAX),
    CODEC_NESTED_OPTIONAL(struct rpc_alert_done, 3, alerts, CODEC_LIST, RPC_CLOSED_ALERTS_MAX,
                          &rpc_alert_number_codec),
    CODEC_OPTIONAL(struct rpc_alert_done, 4, verdict, CODEC_TEXT, RPC_WORD_SIZE_MAX),
};
const struct codec rpc_alert_done_codec = CODEC(struct rpc_alert_done, "alert_done", done_fields);

static const struct codec_field reports_fields[] = {
    CODEC_OPTIONAL(struct rpc_alert_reports, 1, count, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_alert_reports, 2, reporters, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_alert_reports, 3, delivered, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_alert_reports, 4, clicked, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_alert_reports, 5, at_least, CODEC_BOOL, 1),
    CODEC_NESTED_OPTIONAL(struct rpc_alert_reports, 6, cause, CODEC_MESSAGE, 0, &coded_codec),
    CODEC_OPTIONAL(struct rpc_alert_reports, 7, has_mail, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_alert_reports, 8, graymail, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_alert_reports, 9, known_sender, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_alert_reports, 10, unconfirmed, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_alert_reports, 11, unconfirmed_by, CODEC_TEXTS,
                   RPC_ALERT_UNCONFIRMED_MAX),
    CODEC_OPTIONAL(struct rpc_alert_reports, 12, quiet, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_alert_reports, 13, sender_name, CODEC_TEXT, TRIAGE_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_alert_reports, 14, visitors, CODEC_U64, UINT64_MAX),
    CODEC_NESTED_OPTIONAL(struct rpc_alert_reports, 15, comments, CODEC_LIST, TRIAGE_COMMENTS_MAX,
                          &rpc_report_comment_codec),
};
static const struct codec reports_codec =
    CODEC(struct rpc_alert_reports, "alert_reports", reports_fields);

static const struct codec_field alert_fields[] = {
    CODEC_FIELD(struct rpc_alert, 1, number, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_alert, 2, kind, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_FIELD(struct rpc_alert, 3, what, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_FIELD(struct rpc_alert, 4, raised_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_alert, 5, changed_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_alert, 6, count, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_alert, 7, people, CODEC_TEXTS, RPC_ALERT_PEOPLE_MAX),
    CODEC_OPTIONAL(struct rpc_alert, 8, more_people, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_alert, 9, reached, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_alert, 10, watch, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_alert, 11, case_id, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_alert, 12, value, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_alert, 13, detail, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_FIELD(struct rpc_alert, 14, search, CODEC_TEXT, RPC_ALERT_SEARCH_SIZE_MAX),
    CODEC_FIELD(struct rpc_alert, 15, since_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_alert, 16, until_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_alert, 17, done_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_alert, 18, done_by, CODEC_TEXT, RPC_ACTOR_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_alert, 19, guess, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_alert, 20, indicator_search, CODEC_TEXT, RPC_ALERT_SEARCH_SIZE_MAX),
    CODEC_NESTED_OPTIONAL(struct rpc_alert, 21, release, CODEC_MESSAGE, 0, &rpc_release_codec),
    CODEC_OPTIONAL(struct rpc_alert, 22, note, CODEC_TEXT, RPC_RELEASE_NOTE_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_alert, 23, done_note, CODEC_TEXT, RPC_RELEASE_NOTE_SIZE_MAX),
    CODEC_NESTED_OPTIONAL(struct rpc_alert, 24, reports, CODEC_MESSAGE, 0, &reports_codec),
    CODEC_OPTIONAL(struct rpc_alert, 25, sender_alerts, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_alert, 26, verdict, CODEC_TEXT, RPC_WORD_SIZE_MAX),
};
const struct codec rpc_alert_codec = CODEC(struct rpc_alert, "alert", alert_fields);

static const struct codec_field alerts_fields[] = {
    CODEC_NESTED_OPTIONAL(struct rpc_alerts, 1, alerts, CODEC_LIST, RPC_ALERTS_MAX,
                          &rpc_alert_codec),
    CODEC_OPTIONAL(struct rpc_alerts, 2, next, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_alerts, 3, open, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_alerts, 4, dropped, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_alerts, 5, waiting, CODEC_U64, UINT64_MAX),
    CODEC_NESTED(struct rpc_alerts, 6, freshness, CODEC_MESSAGE, 0, &rpc_freshness_codec),
};
const struct codec rpc_alerts_codec = CODEC(struct rpc_alerts, "alerts", alerts_fields);

static const struct codec_field period_fields[] = {
    CODEC_FIELD(struct rpc_report_period, 1, since_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_report_period, 2, until_ms, CODEC_U64, UINT64_MAX),
};
const struct codec rpc_report_period_codec =
    CODEC(struct rpc_report_period, "report_period", period_fields);

static const struct codec_field count_fields[] = {
    CODEC_FIELD(struct rpc_report_count, 1, reports, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_report_count, 2, counted_since_ms, CODEC_U64, UINT64_MAX),
    CODEC_NESTED(struct rpc_report_count, 3, freshness, CODEC_MESSAGE, 0, &rpc_freshness_codec),
};
const struct codec rpc_report_count_codec =
    CODEC(struct rpc_report_count, "report_count", count_fields);

static const struct codec_field add_fields[] = {
    CODEC_FIELD(struct rpc_watch_add, 1, name, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_watch_add, 2, search, CODEC_TEXT, RPC_WATCH_SEARCH_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_watch_add, 3, indicators, CODEC_TEXT, RPC_INDICATORS_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_watch_add, 4, case_id, CODEC_U64, UINT64_MAX),
};
const struct codec rpc_watch_add_codec = CODEC(struct rpc_watch_add, "watch_add", add_fields);

static const struct codec_field added_fields[] = {
    CODEC_FIELD(struct rpc_watch_added, 1, message, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_NESTED_OPTIONAL(struct rpc_watch_added, 2, freshness, CODEC_MESSAGE, 0,
                          &rpc_freshness_codec),
};
const struct codec rpc_watch_added_codec =
    CODEC(struct rpc_watch_added, "watch_added", added_fields);

static const struct codec_field watch_fields[] = {
    CODEC_FIELD(struct rpc_watch, 1, name, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_watch, 2, search, CODEC_TEXT, RPC_WATCH_SEARCH_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_watch, 3, indicators, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_watch, 4, case_id, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_watch, 5, idle, CODEC_BOOL, 1),
    CODEC_FIELD(struct rpc_watch, 6, created_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_watch, 7, created_by, CODEC_TEXT, RPC_ACTOR_SIZE_MAX),
};
const struct codec rpc_watch_codec = CODEC(struct rpc_watch, "watch", watch_fields);

static const struct codec_field offer_fields[] = {
    CODEC_FIELD(struct rpc_watch_offer, 1, name, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_FIELD(struct rpc_watch_offer, 2, search, CODEC_TEXT, RPC_WATCH_SEARCH_SIZE_MAX),
};
static const struct codec offer_codec = CODEC(struct rpc_watch_offer, "watch_offer", offer_fields);

static const struct codec_field watches_fields[] = {
    CODEC_NESTED_OPTIONAL(struct rpc_watches, 1, watches, CODEC_LIST, RPC_WATCHES_MAX,
                          &rpc_watch_codec),
    CODEC_NESTED(struct rpc_watches, 2, freshness, CODEC_MESSAGE, 0, &rpc_freshness_codec),
    CODEC_NESTED_OPTIONAL(struct rpc_watches, 3, offers, CODEC_LIST, RPC_WATCHES_MAX, &offer_codec),
};
const struct codec rpc_watches_codec = CODEC(struct rpc_watches, "watches", watches_fields);

bool rpc_problem_is_alert(const struct rpc_problem *problem)
{
    return slice_equal(problem->code, slice_of("malware")) ||
           slice_equal(problem->code, slice_of("more_malware"));
}

struct slice alert_user_name(struct slice user)
{
    const char *backslash = user.size == 0 ? NULL : memchr(user.data, '\\', user.size);
    if (backslash == NULL) {
        return user;
    }
    const char *name = backslash + 1;
    const size_t size = user.size - (size_t)(name - (const char *)user.data);
    const char *at = memchr(name, '@', size);
    return size == 0 || at == name ? user
                                   : (struct slice){name, at != NULL ? (size_t)(at - name) : size};
}
