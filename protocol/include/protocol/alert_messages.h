/*
 * Messages of the admin RPC about alerts and watches (docs/guides/alerts.md). The methods stand in
 * method_table.h.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_ALERT_MESSAGES_H
#define PROTOCOL_ALERT_MESSAGES_H

#include "protocol/deliveries.h"
#include "protocol/protocol.h"
#include "protocol/triage.h"

/* A leader of this level sorts and filters the list, and closes several alerts in one call. */
#define RPC_ALERT_QUEUE_LEVEL 7

/* So many of the largest alerts fit into one answer. */
#define RPC_ALERTS_MAX 50
#define RPC_CLOSED_ALERTS_MAX 128
#define RPC_ALERT_PEOPLE_MAX 20
#define RPC_ALERT_UNCONFIRMED_MAX 5
#define RPC_ALERT_SEARCH_SIZE_MAX 4352
#define RPC_WATCHES_MAX 50
#define RPC_WATCH_SEARCH_SIZE_MAX 2048
#define RPC_INDICATORS_SIZE_MAX (900U << 10U)

struct rpc_alert_query {
    /* Those that are done, instead of the open ones. */
    bool done;
    /* `next` of the answer before. */
    uint64_t before;
    /* A column: "clicks", "reporters" or "recipients", the most first; "time", the newest first; or "sender". */
    struct slice sort;
    bool reverse;
    /* Only the reported mail of this sender. */
    struct slice sender;
    /* Only the reported mail with this mark: "graymail", "known_sender", or "none" for neither. */
    struct slice mark;
};
extern const struct codec rpc_alert_query_codec;

struct rpc_alert_number {
    uint64_t number;
};
extern const struct codec rpc_alert_number_codec;
CODEC_LIST_OF(alert_numbers, struct rpc_alert_number);

/* Either `number` or `alerts`. */
struct rpc_alert_done {
    uint64_t number;
    union alert_numbers alerts;
    /* For the next shift. The help desk reads the note of a declined request. */
    struct slice note;
    /* "harmless", "spam" or "phishing". A request for a release takes none. */
    struct slice verdict;
};
extern const struct codec rpc_alert_done_codec;

/* What only an alert from the mailbox has. Its `people` are the reporters, and its `value` is the sender. */
struct rpc_alert_reports {
    uint64_t count;
    /* For the kind "reported", only recipients count. With 0 the alert is "not reported by a recipient". */
    uint64_t reporters;
    /* The people of the campaign. With `at_least` there may be more. */
    uint64_t delivered;
    uint64_t clicked;
    bool at_least;
    /* Why the reports were set aside. */
    struct coded cause;
    /* report.triage takes this alert's number. */
    bool has_mail;
    /* The gateway called the email graymail. */
    bool graymail;
    /* The logs have much earlier mail of its sender. */
    bool known_sender;
    /* So many of `count` are not by a recipient of the email, until alert.accept. Texts: the first of their senders. */
    uint64_t unconfirmed;
    struct codec_list unconfirmed_by;
    /* The one alert, of the kind "set_aside", for automatic replies, bounces and other mail that reports nothing. */
    bool quiet;
    /* The name in the email's From header, which its sender chose. */
    struct slice sender_name;
    /* People who opened a link, but are no recipients. They are not in `clicked`. */
    uint64_t visitors;
    /* The items are struct rpc_report_comment. alert.list gives only the first. */
    struct codec_list comments;
};

struct rpc_alert {
    uint64_t number;
    /* "malware", "mail" or "web" (of a watch), "account", "release", "reported" or "set_aside". */
    struct slice kind;
    /* One sentence, made of the fields below. */
    struct slice what;
    uint64_t raised_ms;
    uint64_t changed_ms;
    /* Messages or web requests. */
    uint64_t count;
    /* Texts: those who were reached if `reached`, else those who would have been. */
    struct codec_list people;
    bool more_people;
    bool reached;
    /* The account was judged by a part of its earlier mail, a watched Reply-To by its domain, or a link by its host. */
    bool guess;
    struct slice watch;
    uint64_t case_id;
    /* The file's name, the indicator or the account. */
    struct slice value;
    /* Of the first message: the threat, the subject or the host. */
    struct slice detail;
    /* The text of a search that finds its messages in this period. */
    struct slice search;
    uint64_t since_ms;
    uint64_t until_ms;
    /* For requests of an indicator: a search that also finds the mail that led there, at any time. For a watch of
     * delivered mail: one that also finds the held copies, and names its own period. */
    struct slice indicator_search;
    uint64_t done_ms;
    struct slice done_by;
    struct slice done_note;
    /* Only of the kind "release". */
    struct rpc_release release;
    struct slice note;
    struct rpc_alert_reports reports;
    /* Only of reported mail in alert.list: so many alerts on all pages of this list have its sender. */
    uint64_t sender_alerts;
    /* As in struct rpc_alert_done. An open alert has one if a later report has reopened it. */
    struct slice verdict;
};
extern const struct codec rpc_alert_codec;

struct rpc_alerts {
    /* A list of struct rpc_alert, in the order of server/alerts/alert_queue.h. */
    struct codec_list alerts;
    /* 0: there are no more. */
    uint64_t next;
    uint64_t open;
    /* Open alerts that were ever deleted because there were too many. */
    uint64_t dropped;
    /* Records that the node does not know to have been looked at. */
    uint64_t waiting;
    struct rpc_freshness freshness;
};
extern const struct codec rpc_alerts_codec;

struct rpc_report_period {
    uint64_t since_ms;
    uint64_t until_ms;
};
extern const struct codec rpc_report_period_codec;

struct rpc_report_count {
    /* Collected in the quarter hours that begin in the period. */
    uint64_t reports;
    /* If not 0, reports of the period that were collected before this time are missing from the count. */
    uint64_t counted_since_ms;
    struct rpc_freshness freshness;
};
extern const struct codec rpc_report_count_codec;

/* Exactly one of `search`, `indicators` and `case_id`. */
struct rpc_watch_add {
    struct slice name;
    struct slice search;
    /* A text with one on each line. */
    struct slice indicators;
    uint64_t case_id;
};
extern const struct codec rpc_watch_add_codec;

struct rpc_watch_added {
    /* One sentence. */
    struct slice message;
    /* With the notes of the watch's search. A node before 0.6.0 leaves it out. */
    struct rpc_freshness freshness;
};
extern const struct codec rpc_watch_added_codec;

struct rpc_watch {
    struct slice name;
    struct slice search;
    uint64_t indicators;
    uint64_t case_id;
    /* Its case is closed or gone. */
    bool idle;
    uint64_t created_ms;
    struct slice created_by;
};
extern const struct codec rpc_watch_codec;

/* A watch that suits most organisations, as watch.add takes it. */
struct rpc_watch_offer {
    struct slice name;
    struct slice search;
};

struct rpc_watches {
    struct codec_list watches; /* struct rpc_watch */
    struct rpc_freshness freshness;
    /* Of struct rpc_watch_offer, the best first. Empty once there is a watch that was not offered. */
    struct codec_list offers;
};
extern const struct codec rpc_watches_codec;

/* Whether the problem is delivered malware that the cluster also has alerts for. Such a problem stays in
 * cluster.status for programs; people are shown the alert. */
bool rpc_problem_is_alert(const struct rpc_problem *problem);

/* "ann" of "EXAMPLE\ann@realm"; any other name as it is. Borrows. */
struct slice alert_user_name(struct slice user);

#endif
