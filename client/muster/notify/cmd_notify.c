/*
 * `muster notify`: tells people of the problems that `muster status` lists, and of alerts. It runs beside the daemon, so that
 * the daemon starts no sendmail or shell, and its own death is reported, too.
 *
 * Each channel has its own books (notices.h): one that fails is tried again without repeating the others.
 * Between two looks the books are JSON, in memory and in the state file.
 *
 * The node is told how each channel fares. So a failure is a problem of the cluster, and another member takes over.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "alert_webhook.h"
#include "base/clock.h"
#include "base/crc32c.h"
#include "base/file.h"
#include "base/typed_text.h"
#include "base/units.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "cli/status_view.h"
#include "client/json_params.h"
#include "client/json_view.h"
#include "investigate/cmd_records_search.h"
#include "investigate/result_text.h"
#include "investigate/text_defang.h"
#include "notice_channel.h"
#include "notices.h"
#include "protocol/alert_messages.h"
#include "protocol/methods.h"

#define LOOK_MS 10000U
#define DELAY_DEFAULT_S 120 /* Longer than a restart or an upgrade of a node. */
#define DELAY_MAX_S 86400
/* Messages of the watched search: so many are named, if they were stored within the hour and their
 * last line is not older than a day. An old log that is fed late raises no notice. */
#define MATCHES_MAX 20
#define MATCH_STORED_MS HOUR_MS
#define MATCH_LOGGED_MS DAY_MS

/* An open alert is reported for so long after it last changed. */
#define ALERT_NEWS_MS DAY_MS

#define STATE_SIZE_MAX (16U << 20U)

/* How long the report of a watching notifier counts: a look, and an attempt that times out. */
#define REPORT_LASTS_MS 90000U

/* A relay that hangs must not hold up the first look for long. */
#define TLS_CHECK_MS 10000U

/* Greylisting has ended by then. */
#define DEFERRAL_ALARM_MS HOUR_MS

struct state {
    struct codec_list channels; /* struct notices, by enum notice_channel */
    struct alert_books alerts;
};
static const struct codec_field state_fields[] = {
    CODEC_NESTED(struct state, 1, channels, CODEC_LIST, NOTICE_CHANNEL_COUNT, &notices_codec),
    CODEC_NESTED_OPTIONAL(struct state, 2, alerts, CODEC_MESSAGE, 0, &alert_books_codec),
};
static const struct codec state_codec = CODEC(struct state, "state", state_fields);

struct notifier {
    struct cli *cli;
    uint64_t delay_ms;
    char node[HOST_NAME_MAX + 1];     /* The host's name, until the node has said its own. */
    const char *path;                 /* NULL: no state file. */
    struct buffer text;               /* The state. */
    struct rpc_problem trouble;       /* Why the cluster could not be asked. */
    uint64_t lasts_ms;                /* Of its reports to the node. */
    struct rpc_cluster_status status; /* Of this look; without a leader if none answered. */
    bool
        has_restarted; /* Its options may have been corrected, so a failed channel is tried at once. */
    bool has_checked_relay;

    /* The open alerts, asked for again only after a change: each question is a line of the access log. */
    struct arena alerts_arena;
    struct rpc_alerts alerts;
    /* A page that has the latest replies to look-alikes, however old their alerts are. */
    struct rpc_alerts replied;
    uint64_t alert_changes;
};

/* ---- The state ---- */

static struct status decode_state(struct notifier *notifier, struct state *out)
{
    struct arena *arena = &notifier->cli->arena;
    struct notices *channels = arena_alloc(arena, NOTICE_CHANNEL_COUNT, sizeof *channels);
    struct state kept = {0};
    out->channels = (struct codec_list){channels, NOTICE_CHANNEL_COUNT};
    if (notifier->text.size == 0) {
        return OK;
    }
    struct status status = json_params(&state_codec, buffer_slice(&notifier->text), arena, &kept);
    if (status.code == STATUS_INVALID ||
        (!failed(status) && kept.channels.count < NOTICE_WEBHOOK)) {
        return fail(STATUS_INVALID,
                    "the state file holds something else; remove it, or name another one");
    }
    if (!failed(status)) {
        memcpy(channels, kept.channels.items, kept.channels.count * sizeof *channels);
        out->alerts = kept.alerts;
    }
    return status;
}

static struct status load_state(struct notifier *notifier)
{
    struct state state = {0};
    struct status status = notifier->path == NULL
                               ? OK
                               : typed_text_read(notifier->path, STATE_SIZE_MAX, &notifier->text);
    return failed(status) && status.code != STATUS_NOT_FOUND ? status
                                                             : decode_state(notifier, &state);
}

static struct status keep_state(struct notifier *notifier, struct state *state)
{
    struct buffer text = {0};
    struct codec codec = state_codec;
    /* Earlier releases refuse a state with the books of a webhook that they do not know. */
    if (!notice_channel_is_chosen(notifier->cli, NOTICE_ALERT_WEBHOOK)) {
        codec.field_count = 1;
        state->channels.count =
            NOTICE_WEBHOOK + (size_t)notice_channel_is_chosen(notifier->cli, NOTICE_WEBHOOK);
    }
    struct status status = json_view(&codec, state, true, &text);
    if (failed(status) || slice_equal(buffer_slice(&text), buffer_slice(&notifier->text))) {
        buffer_release(&text);
        return status;
    }
    buffer_release(&notifier->text);
    notifier->text = text; /* Moved. */
    if (notifier->path == NULL) {
        return OK;
    }
    return file_replace(notifier->path, buffer_slice(&notifier->text),
                        &(struct file_options){.is_ordinary = true});
}

/* ---- Looking ---- */

/* Without a leader, the voters report, and one other member in case all voters are lost. */
static bool speaks_without_leader(const struct rpc_cluster_status *own)
{
    const struct rpc_member *members = own->members.items;
    bool first_other = true;
    for (size_t i = 0; i < own->members.count; i++) {
        bool other = slice_equal(members[i].standing, slice_of(NODE_STANDING_MEMBER)) &&
                     !slice_equal(members[i].role, slice_of(RAFT_ROLE_VOTER));
        if (members[i].self) {
            return !other || first_other ||
                   !slice_equal(own->standing, slice_of(NODE_STANDING_MEMBER));
        }
        first_other = first_other && !other;
    }
    return true;
}

static void explain_trouble(struct notifier *notifier, const struct connection_error *error,
                            bool answers)
{
    char text[RPC_ERROR_SIZE_MAX + 128];
    (void)snprintf(text, sizeof text, "musterd on %s %s: %.*s", notifier->node,
                   answers ? "cannot reach a leader" : "reports no status",
                   (int)strcspn(error->message, "\n"), error->message);
    struct slice what = slice_cut(slice_of(text), RPC_TEXT_SIZE_MAX);
    notifier->trouble = (struct rpc_problem){
        .what = slice_is_text(what) ? arena_copy(&notifier->cli->arena, what)
                                    : slice_of("musterd reports no status"),
        .remedy =
            slice_of(answers ? "`muster status` on that node says what to do."
                             : "On that node: `systemctl status musterd`, then `muster doctor`."),
        .severe = true,
        .topic = slice_of(answers ? "no-leader" : "no-daemon"),
    };
}

static struct rpc_problem event_of(struct cli *cli, struct slice topic, struct slice what,
                                   struct slice remedy)
{
    return (struct rpc_problem){
        .what = slice_cut(slice_of(output_safe(&cli->arena, what)), RPC_TEXT_SIZE_MAX),
        .remedy = slice_cut(slice_of(output_safe(&cli->arena, remedy)), RPC_TEXT_SIZE_MAX),
        .about = slice_of(PROBLEM_ABOUT_MAIL),
        .topic = topic};
}

/* It names the host alone: a notice must not carry a phishing link. */
static struct slice describe_request(struct cli *cli, const struct message_record *record)
{
    const struct slice user = alert_user_name(record->request.user);
    const struct slice who = slice_cut(user.size > 0 ? user : record->sender_ip, 80);
    const struct slice host = slice_cut(record_url_host(record->request.url), 120);
    const bool has_reached = record_answers(record, RECORD_KEY_DISPOSITION, slice_of("allowed"));
    return record_text(cli, "%.*s %s %.*s, which matches the watched search", SLICE_ARG(who),
                       has_reached ? "opened" : "requested, but did not reach,",
                       SLICE_ARG(host.size > 0 ? host : slice_of("a site")));
}

static struct slice describe_mail(struct cli *cli, const struct rpc_record *row)
{
    const struct message_record *record = &row->record;
    const struct record_result *results = row->results.items;
    size_t shown = 0;
    for (size_t i = 0; i < row->results.count; i++) {
        shown = slice_equal(results[i].disposition, slice_of(MESSAGE_DISPOSITION_DELIVERED))
                    ? i
                    : shown;
    }
    const struct slice result =
        results != NULL
            ? result_text(cli, &results[shown].what, &results[shown].why, results[shown].remarks)
            : record->disposition;
    const struct slice from = record->sender.size > 0 ? record->sender : record->from;
    const bool is_clean = slice_equal(row->class, slice_of(RECORD_CLASS_CLEAN)) ||
                          slice_equal(row->class, slice_of(RECORD_CLASS_STOPPED));
    return record_text(cli, "%.*s from %.*s, \"%.*s%s\": %.*s",
                       SLICE_ARG(is_clean ? slice_of("mail") : row->class),
                       SLICE_ARG(slice_cut(from, 80)), SLICE_ARG(slice_cut(record->subject, 80)),
                       record->subject.size > 80 ? "..." : "", SLICE_ARG(result));
}

static struct rpc_problem event_of_match(struct cli *cli, const struct rpc_record *row)
{
    const struct message_record *record = &row->record;
    const bool is_web = slice_equal(record->direction, slice_of(RECORD_DIRECTION_WEB));
    const struct slice name = record_name(cli, record);
    const struct slice identity =
        record_text(cli, "%.*s %.*s", SLICE_ARG(record->serial), SLICE_ARG(name));
    return event_of(cli, record_text(cli, "match:%08x", (unsigned)crc32c(0, identity)),
                    is_web ? describe_request(cli, record) : describe_mail(cli, row),
                    record_text(cli, "%sSee `muster records show %.*s --serial %.*s`.",
                                is_web ? "" : "It matches the watched search. ", SLICE_ARG(name),
                                SLICE_ARG(record->serial)));
}

static struct rpc_problem event_of_alert(struct cli *cli, const struct rpc_alert *alert)
{
    const unsigned long long number = alert->number;
    const char *advice = "";
    if (slice_equal(alert->kind, slice_of(ALERT_KIND_MALWARE))) {
        advice = "Remove it from their mailboxes. ";
    } else if (slice_equal(alert->kind, slice_of(ALERT_KIND_ACCOUNT))) {
        advice = "If its owner did not send them, change its password. ";
    } else if (alert->replies > 0) {
        advice = "Call those who wrote, and stop any payment. ";
    }
    return event_of(
        cli, record_text(cli, "alert:%llu", number), alert->what,
        record_text(cli, "%sSee `muster alert show %llu`, or Alerts on the page.", advice, number));
}

/* After a failure those of the last answer stay, and the next look asks again. */
static void ask_for_alerts(struct notifier *notifier, const struct rpc_cluster_status *status)
{
    /* Only the first page is read, which must have the news. */
    const struct rpc_alert_query newest = {.sort = slice_of(ALERT_ORDER_TIME)};
    struct rpc_alerts alerts = {0};
    struct arena arena = {0};
    struct connection_error error;
    size_t size = 0;
    if (status->alert_changes == notifier->alert_changes) {
        return;
    }
    if (status->open_alerts > 0 &&
        failed(cli_try_patiently(notifier->cli, RPC_ALERT_LIST, &newest, &alerts, &error))) {
        (void)cli_explain(notifier->cli, &error);
        return;
    }
    struct rpc_alerts replied = alerts;
    if (alerts.next != 0 &&
        failed(cli_try_patiently(notifier->cli, RPC_ALERT_LIST, &(struct rpc_alert_query){0},
                                 &replied, &error))) {
        (void)cli_explain(notifier->cli, &error);
        return;
    }
    if (failed(codec_keep(&rpc_alerts_codec, &alerts, &arena, &size)) ||
        failed(codec_keep(&rpc_alerts_codec, &replied, &arena, &size))) {
        arena_release(&arena);
        return;
    }
    arena_release(&notifier->alerts_arena);
    notifier->alerts_arena = arena; /* Moved. */
    notifier->alerts = alerts;
    notifier->replied = replied;
    notifier->alert_changes = status->alert_changes;
}

static bool is_news(const struct rpc_alert *alert)
{
    return alert->changed_ms + ALERT_NEWS_MS > clock_now_ms();
}

/* Anybody can write to the mailbox. So its alerts of one kind share an event, which notices.c repeats too seldom to
 * use up the notices. The event tells of the alert that has changed last. False if none is news. */
static bool event_of_reports(struct notifier *notifier, const char *kind, struct rpc_problem *out)
{
    const struct rpc_alert *all = notifier->alerts.alerts.items;
    const struct rpc_alert *last = NULL;
    size_t count = 0;
    for (size_t i = 0; i < notifier->alerts.alerts.count; i++) {
        if (is_news(&all[i]) && !all[i].reports.quiet && slice_equal(all[i].kind, slice_of(kind))) {
            last = last == NULL || all[i].changed_ms > last->changed_ms ? &all[i] : last;
            count++;
        }
    }
    if (last == NULL) {
        return false;
    }
    *out = event_of_alert(notifier->cli, last);
    out->topic = record_text(notifier->cli, "alert:%s", kind);
    if (count > 1) {
        out->remedy = record_text(notifier->cli, "%.*s More reported mail waits there.",
                                  SLICE_ARG(out->remedy));
    }
    return true;
}

/* The problems that people are shown, the events, and an event for each alert that is news. */
static union list_of_rpc_problem problems_and_alerts(struct notifier *notifier,
                                                     const struct rpc_cluster_status *status)
{
    struct cli *cli = notifier->cli;
    const union list_of_rpc_problem shown = status_view_problems(cli, status);
    struct rpc_problem *all = arena_alloc(
        &cli->arena, shown.count + status->events.count + 2 * (size_t)RPC_ALERTS_MAX + 1,
        sizeof *all);
    size_t count = shown.count;
    if (count > 0) {
        memcpy(all, shown.items, count * sizeof *all);
    }
    for (size_t i = 0; i < status->events.count; i++) {
        all[count++] = status->events.items[i];
    }
    ask_for_alerts(notifier, status);
    for (size_t i = 0; i < notifier->replied.alerts.count; i++) {
        const struct rpc_alert *alert = notifier->replied.alerts.items + i;
        if (is_news(alert) && alert->replies > 0) {
            all[count++] = event_of_alert(cli, alert);
        }
    }
    for (size_t i = notifier->alerts.alerts.count; i-- > 0;) {
        const struct rpc_alert *alert = notifier->alerts.alerts.items + i;
        if (is_news(alert) && alert->reports.count == 0 && alert->replies == 0) {
            all[count++] = event_of_alert(cli, alert);
        }
    }
    count += event_of_reports(notifier, "reported", &all[count]);
    count += event_of_reports(notifier, "set_aside", &all[count]);
    if (notifier->alerts.next != 0) {
        all[count++] = event_of(cli, slice_of("alert:more"),
                                record_text(cli, "more than %d alerts are open", RPC_ALERTS_MAX),
                                slice_of("`muster alert list` lists them all."));
    }
    return (union list_of_rpc_problem){.items = all, .count = count};
}

static bool has_topic(const union list_of_rpc_problem *problems, struct slice topic)
{
    bool found = false;
    for (size_t i = 0; i < problems->count && !found; i++) {
        found = slice_equal(problems->items[i].topic, topic);
    }
    return found;
}

/* Add an event for each new message of the search in the arguments. */
static void add_matches(struct cli *cli, union list_of_rpc_problem *problems)
{
    const uint64_t now_ms = clock_now_ms();
    const size_t end = problems->count + MATCHES_MAX;
    struct rpc_problem *all = arena_alloc(&cli->arena, end + 1, sizeof *all);
    struct rpc_search search;
    struct rpc_records page = {0};
    if (!record_search_read_strictly(cli, &search)) {
        return;
    }
    search.each_revision = true;
    search.limit = (uint64_t)5 * MATCHES_MAX;
    if (cli_call(cli, RPC_RECORDS_SEARCH, &search, &page) != 0) {
        return;
    }
    if (problems->count > 0) {
        memcpy(all, problems->items, problems->count * sizeof *all);
    }
    problems->items = all;
    for (size_t i = 0; i < page.records.count && problems->count <= end; i++) {
        const struct rpc_record *row = page.records.items + i;
        const struct rpc_problem event = event_of_match(cli, row);
        if (row->stored_at_ms + MATCH_STORED_MS < now_ms ||
            row->record.last_ms + MATCH_LOGGED_MS < now_ms || has_topic(problems, event.topic)) {
            continue;
        }
        all[problems->count] =
            problems->count < end
                ? event
                : event_of(cli, slice_of("match:more"),
                           record_text(cli,
                                       "more than %d messages of the last hour match the "
                                       "watched search",
                                       MATCHES_MAX),
                           slice_of("`muster report affected` lists their recipients."));
        problems->count++;
    }
}

static struct notices_look look_at_cluster(struct notifier *notifier)
{
    struct cli *cli = notifier->cli;
    struct rpc_empty empty = {0};
    struct rpc_cluster_status own = {0};
    struct rpc_cluster_status whole = {0};
    struct connection_error error;
    struct notices_look look = {.now_ms = clock_now_ms(),
                                .sender.settled_at_ms = UINT64_MAX,
                                .delay_ms = notifier->delay_ms,
                                .speaks = cli_has(cli, "--alone")};
    notifier->status = (struct rpc_cluster_status){0};
    cli->stale = true;
    bool answers = !failed(cli_try(cli, RPC_CLUSTER_STATUS, &empty, &own, &error));
    cli->stale = false;
    if (answers) {
        (void)slice_to_text(own.node_name, notifier->node, sizeof notifier->node);
    }
    if (answers && !failed(cli_try_patiently(cli, RPC_CLUSTER_STATUS, &empty, &whole, &error))) {
        look.problems = problems_and_alerts(notifier, &whole);
        if (cli->argument_count > 0) {
            add_matches(cli, &look.problems);
        }
        notifier->status = whole;
    } else if (look.speaks || !answers || speaks_without_leader(&own)) {
        explain_trouble(notifier, &error, answers);
        look.problems = (union list_of_rpc_problem){.items = &notifier->trouble, .count = 1};
        look.speaks = true;
    }
    return look;
}

/* ---- Reporting ---- */

static struct rpc_channel view_channel(struct cli *cli, enum notice_channel channel,
                                       const struct notices *notices)
{
    const struct notice *deferred = notices->deferred.items;
    const struct status obstacle = notice_channel_inspect(cli, channel);
    struct rpc_channel view = {.name = notice_channel_name(channel),
                               .sent_at_ms = notices->sent_ms,
                               .failing = failed(obstacle) || notices->failed_ms != 0,
                               .reason = notices->reason};
    if (failed(obstacle)) {
        view.reason = arena_copy(&cli->arena, slice_of(obstacle.message));
    } else if (view.failing && view.reason.size == 0) {
        view.reason = slice_of("the last attempt failed");
    } else if (view.reason.size == 0 && notices->deferred.count > 0 &&
               notices->deferred_tried_ms > deferred->reported_ms + DEFERRAL_ALARM_MS) {
        char text[RPC_HOST_TEXT_SIZE_MAX];
        (void)snprintf(text, sizeof text, "the relay keeps deferring %.*s",
                       SLICE_ARG(notices->deferred_to));
        view.reason = arena_copy(&cli->arena, slice_of(text));
    }
    return view;
}

static void choose_sender(struct notifier *notifier, enum notice_channel channel,
                          const struct notices *notices, struct notices_look *look)
{
    const struct slice self = slice_of(notifier->node);
    look->sender.name = notifier->status.leader;
    if (channel != NOTICE_STDOUT) {
        const struct rpc_channel own = view_channel(notifier->cli, channel, notices);
        look->sender = notice_sender_choose(&notifier->status, self, &own);
    }
    look->speaks |= slice_equal(look->sender.name, self);
}

/* A notifier that reaches no leader cannot send the cluster's notices, and so lets its reports expire. */
static void tell_node(struct notifier *notifier, enum notice_channel channel,
                      const struct notices *notices, uint64_t now_ms)
{
    struct rpc_channel_report report = {view_channel(notifier->cli, channel, notices),
                                        notifier->lasts_ms};
    struct rpc_done done;
    struct connection_error error;
    if (channel != NOTICE_STDOUT && notifier->status.leader.size > 0) {
        report.channel.settled_at_ms = notices_is_waiting(notices) ? 0 : now_ms;
        (void)!failed(cli_try(notifier->cli, RPC_NOTICE_REPORT, &report, &done, &error));
    }
}

/* A failure here is not the channel's, which may work for everybody else. */
static void send_deferred(struct notifier *notifier, struct notices *notices, uint64_t now_ms)
{
    struct cli *cli = notifier->cli;
    struct notice_recipients recipients = {.only = notices->deferred_to};
    const struct status status = notice_channel_send(cli, NOTICE_MAIL, slice_of(notifier->node),
                                                     &notices->deferred, &recipients);
    notices->deferred_tried_ms = now_ms;
    if (failed(status)) {
        (void)cli_explain_status(cli, status);
    }
    if (!failed(status) || status.code == STATUS_REFUSED) {
        notices->deferred_to = arena_copy(&cli->arena, slice_of(recipients.deferred));
    }
    if (notices->deferred_to.size == 0) {
        notices->deferred.count = 0;
    }
}

/* Any sentence may quote a stranger. A remedy is muster's own, and has commands to copy. */
static struct status send_due(struct notifier *notifier, enum notice_channel channel,
                              struct notices *notices, const struct notices_look *look,
                              struct codec_list due)
{
    struct cli *cli = notifier->cli;
    struct notice *items = due.items;
    for (size_t i = 0; i < due.count && !cli_has(cli, "--no-defang"); i++) {
        items[i].problem.what = text_defang(&cli->arena, items[i].problem.what);
    }
    struct notice_recipients recipients = {0};
    (void)slice_to_text(notices->deferred_to, recipients.deferred, sizeof recipients.deferred);
    const struct status status =
        notice_channel_send(cli, channel, slice_of(notifier->node), &due, &recipients);
    const bool is_sent = !failed(status) || status.code == STATUS_REFUSED;
    if (is_sent && recipients.deferred[0] != '\0') {
        notices->deferred_to = arena_copy(&cli->arena, slice_of(recipients.deferred));
        notices_defer(notices, look, due, &cli->arena);
    }
    const char *reason = output_safe(&cli->arena, slice_of(status.message + status.wrapped_size));
    notices_settle(notices, look, is_sent);
    notices->reason = slice_cut(slice_of(reason), RPC_HOST_TEXT_SIZE_MAX);
    return status;
}

static bool has_untried_settings(const struct notifier *notifier, const struct notices *mail,
                                 uint64_t now_ms)
{
    const uint64_t written_ms =
        notifier->has_restarted
            ? notice_settings_written_ms(cli_text(notifier->cli, "--test-if-new"))
            : 0;
    return written_ms > mail->sent_ms && written_ms + NOTICE_SETTINGS_NEW_MS > now_ms;
}

/* A relay without trusted TLS becomes a problem of `muster status` before a notice fails. */
static void check_relay(struct notifier *notifier, struct notices *mail, uint64_t now_ms)
{
    struct cli *cli = notifier->cli;
    const struct status status = notice_smtp_check_tls(cli_value(cli, "--smtp"), TLS_CHECK_MS);
    notifier->has_checked_relay = true;
    if (failed(status)) {
        mail->failed_ms = now_ms;
        mail->reason = slice_of(output_safe(&cli->arena, slice_of(status.message)));
    }
}

static struct status report_alerts(struct notifier *notifier, struct alert_books *books,
                                   struct notices *channel, const struct notices_look *look)
{
    const struct rpc_cluster_status *cluster = &notifier->status;
    const struct alert_webhook webhook = {notifier->cli, cluster, notifier->alerts.alerts, look};
    /* New books need the open alerts, which this look may have failed to get. */
    if (cluster->leader.size == 0 || cluster->alert_changes != notifier->alert_changes) {
        return OK;
    }
    const struct status status = alert_webhook_update(&webhook, books, channel);
    tell_node(notifier, NOTICE_ALERT_WEBHOOK, channel,
              books->posted >= cluster->last_alert ? look->now_ms : 0);
    return status;
}

static struct status report(struct notifier *notifier, enum notice_channel channel,
                            struct state *state, struct notices_look look)
{
    struct cli *cli = notifier->cli;
    struct notices *notices = (struct notices *)state->channels.items + channel;
    struct codec_list due = {0};
    if (!notice_channel_is_chosen(cli, channel)) {
        *notices = (struct notices){0};
        return OK;
    }
    if (notifier->has_restarted) {
        notices->reason = (struct slice){0};
        notices->failed_ms = notices->failed_ms != 0 ? 1 : 0;
    }
    look.is_test = channel == NOTICE_MAIL && has_untried_settings(notifier, notices, look.now_ms);
    choose_sender(notifier, channel, notices, &look);
    if (channel == NOTICE_ALERT_WEBHOOK) {
        return report_alerts(notifier, &state->alerts, notices, &look);
    }
    struct status status = OK;
    notices_update(notices, &look, &cli->arena, &due);
    /* Only a message that arrives shows that a channel works again. */
    struct notice test = {
        .problem = {.what = slice_of("this host could not send notices; this test has arrived"),
                    .topic = slice_of("notices-test")},
        .since_ms = look.now_ms,
        .gone_ms = look.now_ms};
    if (look.is_test) {
        test.problem.what = slice_of("this host can send notices by mail");
        test.problem.topic = slice_of(NOTICE_TEST_TOPIC);
        test.gone_ms = 0;
    }
    if (notices_is_retry_due(notices, &look)) {
        due = (struct codec_list){&test, 1};
    }
    /* The end of a problem must not overtake its beginning. */
    if ((notices_update_deferred(notices, &look) || due.count > 0) && notices->deferred.count > 0) {
        send_deferred(notifier, notices, look.now_ms);
    }
    if (due.count > 0) {
        status = send_due(notifier, channel, notices, &look, due);
    } else if (channel == NOTICE_MAIL && notices->failed_ms == 0 && !notifier->has_checked_relay) {
        check_relay(notifier, notices, look.now_ms);
    }
    tell_node(notifier, channel, notices, look.now_ms);
    return status;
}

static int look_and_report(struct notifier *notifier)
{
    struct state state = {0};
    struct status status = decode_state(notifier, &state);
    if (failed(status)) {
        return cli_explain_status(notifier->cli, status);
    }
    int exit_code = 0;
    struct notices_look look = look_at_cluster(notifier);
    for (enum notice_channel channel = 0; channel < NOTICE_CHANNEL_COUNT; channel++) {
        status = report(notifier, channel, &state, look);
        exit_code = failed(status) ? cli_explain_status(notifier->cli, status) : exit_code;
    }
    notifier->has_restarted = false;
    /* A daemon that restarts between two looks must not seem dead. */
    connection_close(notifier->cli->connection);
    notifier->cli->connection = NULL;
    status = keep_state(notifier, &state);
    return failed(status) ? cli_explain_status(notifier->cli, status) : exit_code;
}

/* ---- Commands ---- */

static bool read_options(struct cli *cli, struct notifier *out)
{
    uint64_t delay_s = 0;
    if (!notice_channel_check(cli) || !cli_span_s(cli, "--delay", DELAY_DEFAULT_S, &delay_s)) {
        return false;
    }
    if (delay_s > DELAY_MAX_S) {
        (void)cli_usage(cli, "--delay must be at most 1d");
        return false;
    }
    *out = (struct notifier){.cli = cli,
                             .lasts_ms = RPC_CHANNEL_LASTS_MS_MAX,
                             .delay_ms = delay_s * 1000,
                             .path = cli_text(cli, "--state-file")};
    (void)gethostname(out->node, sizeof out->node - 1);
    return true;
}

/* No trouble with the state file ends it: a bad disk is just when notices are needed. */
static int run_notify_watch(struct cli *cli)
{
    struct notifier notifier;
    struct rpc_search search;
    if (!read_options(cli, &notifier) || !record_search_read_strictly(cli, &search)) {
        return CLI_EXIT_USAGE;
    }
    struct status status = load_state(&notifier);
    if (failed(status)) {
        (void)cli_explain_status(cli, wrap(status, "continuing without a state file"));
        notifier.path = NULL;
        buffer_clear(&notifier.text);
    }
    notifier.lasts_ms = REPORT_LASTS_MS;
    notifier.has_restarted = true;
    while (ferror(stdout) == 0) {
        (void)look_and_report(&notifier);
        arena_release(&cli->arena);
        cmd_pause(LOOK_MS);
    }
    buffer_release(&notifier.text);
    arena_release(&notifier.alerts_arena);
    return CLI_EXIT_ERROR;
}

static int run_notify_once(struct cli *cli)
{
    struct notifier notifier;
    struct rpc_search search;
    if (!read_options(cli, &notifier) || !record_search_read_strictly(cli, &search)) {
        return CLI_EXIT_USAGE;
    }
    if (notifier.path == NULL) {
        return cli_usage(cli, "--state-file is missing");
    }
    struct status status = load_state(&notifier);
    int exit_code = failed(status) ? cli_explain_status(cli, status) : look_and_report(&notifier);
    buffer_release(&notifier.text);
    arena_release(&notifier.alerts_arena);
    return exit_code;
}

static int run_notify_send(struct cli *cli)
{
    struct notifier notifier;
    if (!read_options(cli, &notifier)) {
        return CLI_EXIT_USAGE;
    }
    int exit_code = 0;
    struct notice notice = {.problem.what = cli_argument(cli, 0), .since_ms = clock_now_ms()};
    struct codec_list one = {.items = &notice, .count = 1};
    for (enum notice_channel channel = 0; channel < NOTICE_CHANNEL_COUNT; channel++) {
        if (notice_channel_is_chosen(cli, channel)) {
            struct status status =
                notice_channel_send(cli, channel, slice_of(notifier.node), &one, NULL);
            exit_code = failed(status) ? cli_explain_status(cli, status) : exit_code;
        }
    }
    return exit_code;
}

#define CHANNELS                                                                                   \
    CLI_OPTION("--mail", "ADDRESS", "Send mail; separate addresses with commas"),                  \
        CLI_OPTION("--mail-from", "ADDRESS", "The sender of that mail"),                           \
        CLI_OPTION("--smtp", "RELAY",                                                              \
                   "Use [starttls://|smtps://]HOST[:PORT] in place of sendmail"),                  \
        CLI_OPTION("--smtp-login-file", "FILE",                                                    \
                   "User and password for the relay, on a line each"),                             \
        CLI_OPTION("--run", "COMMAND", "Run this shell command, with the notice on its stdin"),    \
        CLI_FLAG("--syslog", "Write to syslog, with the facility daemon"),                         \
        CLI_OPTION("--webhook-file", "FILE", "Post notices as JSON to the URL in FILE")
#define NOTIFY                                                                                     \
    CHANNELS,                                                                                      \
        CLI_OPTION("--alert-webhook-file", "FILE", "Post each alert as JSON to the URL in FILE"),  \
        CLI_OPTION("--delay", "SPAN", "How long a problem, or its end, must last (default 2m)"),   \
        CLI_FLAG("--alone", "Report everything from this node, whatever other members send"),      \
        CLI_FLAG("--no-defang", "Leave links as they are, if only programs read the notices"),     \
        CLI_OPTION("--state-file", "FILE", "Keep track of reported problems in FILE")

const struct cli_command notify_commands[] = {
    {
        .words = "notify watch",
        .arguments = {"[SEARCH]...", 0, CLI_ARGUMENTS_MAX},
        .summary = "Keep checking the cluster, and report problems, their end, alerts, and new "
                   "mail that matches "
                   "SEARCH",
        .example = "muster notify watch --syslog --mail postmaster@example.com",
        .options = CLI_OPTIONS(
            NOTIFY,
            CLI_OPTION("--test-if-new", "FILE",
                       "Send a test mail first, if this file of settings has just changed")),
        .run = run_notify_watch,
        .is_hidden = true,
    },
    {
        .words = "notify once",
        .arguments = {"[SEARCH]...", 0, CLI_ARGUMENTS_MAX},
        .summary = "Check once, and report what has changed; needs --state-file",
        .example = "muster notify once --state-file notify.json --syslog",
        .options = CLI_OPTIONS(NOTIFY),
        .run = run_notify_once,
    },
    {
        .words = "notify send",
        .arguments = {"TEXT", 1, 1},
        .summary = "Send TEXT as a notice, for example as a test",
        .example = "muster notify send 'This is a test' --mail postmaster@example.com",
        .options = CLI_OPTIONS(CHANNELS),
        .run = run_notify_send,
    },
    {0},
};
