/*
 * `muster alert`: what needs somebody to look at it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/array.h"
#include "base/text.h"
#include "cli/cli_output.h"
#include "cli/cli_terms.h"
#include "cli/cmd.h"
#include "cmd_quarantine.h"
#include "cmd_records_search.h"
#include "email_view.h"
#include "protocol/alert_messages.h"
#include "protocol/campaign.h"
#include "protocol/methods.h"
#include "protocol/schema/search.h"
#include "remedy_call.h"

/* All pages, as one. */
static int read_alerts(struct cli *cli, struct rpc_alerts *out)
{
    struct rpc_alert_query query = {.done = cli_has(cli, "--done"),
                                    .sort = cli_value(cli, "--sort"),
                                    .reverse = cli_has(cli, "--reverse"),
                                    .sender = cli_value(cli, "--sender"),
                                    .mark = cli_value(cli, "--mark")};
    struct buffer rows = {0};
    int exit_code = 0;
    do {
        *out = (struct rpc_alerts){0};
        exit_code = cli_call(cli, RPC_ALERT_LIST, &query, out);
        if (exit_code == 0) {
            buffer_append(&rows, out->alerts.items, out->alerts.count * sizeof(struct rpc_alert));
        }
        query.before = out->next;
    } while (exit_code == 0 && query.before != 0);
    out->alerts = (union list_of_rpc_alert){.items = arena_alloc(&cli->arena, rows.size, 1),
                                            .count = rows.size / sizeof(struct rpc_alert)};
    if (rows.size > 0) {
        memcpy(out->alerts.items, rows.data, rows.size);
    }
    buffer_release(&rows);
    return exit_code;
}

/* The figures are empty for the quiet row, and for an alert that is not of reported mail. */
struct alert_row {
    struct rpc_alert alert;
    struct slice reporters;
    struct slice recipients;
    struct slice clicks;
    struct slice sender;
    struct slice mark;
};

static struct alert_row make_row(struct cli *cli, const struct rpc_alert *alert)
{
    const struct rpc_alert_reports *reports = &alert->reports;
    const char *bound = reports->at_least ? "+" : "";
    struct alert_row row = {.alert = *alert};
    if (reports->count > 0 && !reports->quiet) {
        row.reporters = record_text(cli, "%llu", (unsigned long long)reports->reporters);
        row.sender = alert->value;
    }
    if (slice_is(alert->kind, ALERT_KIND_REPORTED)) {
        row.recipients = record_text(cli, "%llu%s", (unsigned long long)reports->delivered, bound);
    }
    if (reports->graymail || reports->known_sender) {
        row.mark = slice_of(reports->graymail ? "graymail" : "known_sender");
    }
    /* No click may also mean that there are no web logs. */
    if (reports->clicked > 0) {
        row.clicks = record_text(cli, "%llu%s", (unsigned long long)reports->clicked, bound);
    }
    return row;
}

static const char *describe_none(const struct cli *cli, bool is_done)
{
    if (cli_has(cli, "--sender")) {
        return "No alert in this list has that sender.";
    }
    if (cli_has(cli, "--mark")) {
        return "No alert in this list has that mark.";
    }
    return is_done ? "No alert was done in the last 30 days." : "No alert is open.";
}

static int print_alerts(struct cli *cli, union list_of_rpc_alert alerts, bool is_done)
{
    static const struct codec_field more[] = {
        CODEC_FIELD(struct alert_row, 1, reporters, CODEC_TEXT, 0),
        CODEC_FIELD(struct alert_row, 2, recipients, CODEC_TEXT, 0),
        CODEC_FIELD(struct alert_row, 3, clicks, CODEC_TEXT, 0),
        CODEC_FIELD(struct alert_row, 4, sender, CODEC_TEXT, 0),
        CODEC_FIELD(struct alert_row, 5, mark, CODEC_TEXT, 0),
    };
    static const struct column closing[] = {
        {"DONE", "done_ms", COLUMN_AGE},
        {"BY", "done_by", COLUMN_TEXT},
        {"NOTE", "done_note", COLUMN_WRAPPED},
    };
    const struct column figures[] = {
        {"REPORTERS", "reporters", COLUMN_TEXT},
        {"RECIPIENTS", "recipients", COLUMN_TEXT},
        {"CLICKS", "clicks", COLUMN_TEXT},
        {cli->csv ? "SENDER" : "FROM", "sender", COLUMN_ADDRESS},
    };
    struct column columns[CODEC_FIELDS_MAX] = {
        {"ALERT", "number", COLUMN_TEXT},
        {"RAISED", "raised_ms", COLUMN_AGE},
        {"WHAT", "what", COLUMN_WRAPPED},
    };
    size_t column_count = 3;
    struct alert_row *rows = arena_alloc(&cli->arena, alerts.count, sizeof *rows);
    bool has_figures = cli->csv;
    bool has_marks = cli->csv;
    bool has_verdicts = cli->csv && is_done;
    for (size_t i = 0; i < alerts.count; i++) {
        rows[i] = make_row(cli, alerts.items + i);
        has_figures |= rows[i].reporters.size > 0;
        has_marks |= rows[i].mark.size > 0;
        has_verdicts |= rows[i].alert.verdict.size > 0;
    }
    for (size_t i = 0; is_done && i < COUNT(closing); i++) {
        columns[column_count++] = closing[i];
    }
    for (size_t i = 0; has_figures && i < COUNT(figures); i++) {
        columns[column_count++] = figures[i];
    }
    if (has_marks) {
        columns[column_count++] = (struct column){"MARK", "mark", COLUMN_TEXT};
    }
    if (has_verdicts) {
        columns[column_count++] = (struct column){"VERDICT", "verdict", COLUMN_WHOLE};
    }
    struct codec_field fields[CODEC_FIELDS_MAX];
    const struct codec codec =
        output_extend(&rpc_alert_codec, more, COUNT(more), sizeof *rows, fields);
    return output_list(cli, &codec, &(struct codec_list){rows, alerts.count}, columns, column_count,
                       describe_none(cli, is_done));
}

static int run_alert_list(struct cli *cli)
{
    struct rpc_alerts alerts;
    int exit_code = read_alerts(cli, &alerts);
    if (exit_code != 0 || output_json(cli, &rpc_alerts_codec, &alerts, &exit_code)) {
        return exit_code;
    }
    return print_alerts(cli, alerts.alerts, cli_has(cli, "--done"));
}

static void print_utc(const char *option, uint64_t at_s)
{
    char text[OUTPUT_TEXT_SIZE] = "";
    struct tm parts;
    if (gmtime_r(&(time_t){(time_t)at_s}, &parts) != NULL) {
        (void)strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%SZ", &parts);
    }
    (void)printf(" --%s %s", option, text);
}

/* The search may hold a sender's words, so it is quoted for the shell. */
static void print_command(struct cli *cli, const char *title, const char *command,
                          const struct rpc_alert *alert)
{
    (void)printf("%-10smuster %s '", title, command);
    for (const char *at = output_safe(&cli->arena, alert->search); *at != '\0'; at++) {
        (void)(*at == '\'' ? fputs("'\\''", stdout) : putchar(*at));
    }
    (void)putchar('\'');
    if (alert->since_ms != 0) {
        print_utc("since", alert->since_ms / 1000);
        print_utc("until", (alert->until_ms + 999) / 1000);
    }
    (void)putchar('\n');
}

static void print_request(struct cli *cli, const struct rpc_alert *alert)
{
    const unsigned long long number = alert->number;
    (void)printf("asked by  %s\n",
                 output_safe(&cli->arena, terms_on_screen("done_by", alert->release.asked_by)));
    if (alert->note.size > 0) {
        (void)printf("note      %s\n", output_safe(&cli->arena, alert->note));
    }
    if (alert->done_ms == 0) {
        (void)printf("release   muster alert release %llu\ndecline   muster alert done %llu\n",
                     number, number);
    }
}

static void print_reports(struct cli *cli, const struct rpc_alert *alert)
{
    (void)printf("reports   %llu\n", (unsigned long long)alert->reports.count);
    for (size_t i = 0; i < alert->reports.unconfirmed_by.count; i++) {
        const struct slice *senders = alert->reports.unconfirmed_by.items;
        (void)printf("%-10s%s (no recipient)\n", i == 0 ? "sent by" : "",
                     output_safe(&cli->arena, senders[i]));
    }
    if (alert->reports.unconfirmed > 0) {
        (void)printf("accept    muster alert accept %llu\n", (unsigned long long)alert->number);
    }
    if (alert->reports.has_mail) {
        (void)printf("text      muster alert read %llu\ntriage    muster triage --alert %llu\n",
                     (unsigned long long)alert->number, (unsigned long long)alert->number);
    }
}

static void print_searches(struct cli *cli, const struct rpc_alert *alert)
{
    const struct rpc_alert wide = {.search = alert->indicator_search};
    print_command(cli, "messages", "records search", alert);
    if (alert->release.alert != 0) {
        print_request(cli, alert);
    } else {
        print_command(cli, "affected", "report affected", wide.search.size > 0 ? &wide : alert);
    }
}

static void print_people(struct cli *cli, const char *title, const struct rpc_alert *alert)
{
    for (size_t i = 0; i < alert->people.count; i++) {
        (void)printf("%-10s%s\n", i == 0 ? title : "",
                     output_safe(&cli->arena, alert->people.items[i]));
    }
    if (alert->more_people) {
        (void)printf("%-10sand others\n", alert->people.count == 0 ? title : "");
    }
}

/* The alert is shown even if its triage fails; `muster triage` then says why. */
static void print_email(struct cli *cli, const struct rpc_alert *alert)
{
    const struct rpc_triage_query query = {.alert = alert->number};
    struct rpc_triage triage = {0};
    struct connection_error error;
    if (alert->reports.has_mail &&
        !failed(cli_try(cli, RPC_REPORT_TRIAGE, &query, &triage, &error))) {
        email_view_print(cli, "", &triage);
        (void)putchar('\n');
    } else if (alert->value.size + alert->detail.size > 0) {
        (void)printf("sender    %s\nsubject   %s\n\n", output_safe(&cli->arena, alert->value),
                     output_safe(&cli->arena, alert->detail));
    }
}

static void print_lookalike(struct cli *cli, const struct rpc_alert *alert)
{
    const char *domain = output_safe(&cli->arena, alert->lookalike.domain);
    (void)printf("domain    %s\n", output_safe(&cli->arena, alert->lookalike.marked));
    (void)printf("imitates  %s\n", output_safe(&cli->arena, alert->lookalike.imitated_marked));
    if (alert->replies > 0) {
        (void)printf("replies   muster records search 'to:@%s'\n", domain);
    }
    (void)printf("clear     muster domain clear %s\n", domain);
}

static void print_alert(struct cli *cli, const struct rpc_alert *alert)
{
    char time[OUTPUT_TEXT_SIZE];
    (void)printf("Alert %llu: %s\n\n", (unsigned long long)alert->number,
                 output_safe(&cli->arena, alert->what));
    if (alert->reports.count > 0) {
        print_email(cli, alert);
    }
    (void)printf("raised    %s\n", output_time(alert->raised_ms, time));
    if (alert->done_ms != 0) {
        (void)printf("done      %s%s%s\n", output_time(alert->done_ms, time),
                     alert->done_by.size > 0 ? ", by " : "",
                     output_safe(&cli->arena, terms_on_screen("done_by", alert->done_by)));
    }
    if (alert->verdict.size > 0) {
        (void)printf("verdict   %s\n", output_safe(&cli->arena, alert->verdict));
    }
    if (alert->done_note.size > 0) {
        (void)printf("done note %s\n", output_safe(&cli->arena, alert->done_note));
    }
    if (alert->reports.count > 0) {
        print_people(cli, "reporters", alert);
        print_reports(cli, alert);
    } else {
        print_people(cli, "people", alert);
        print_searches(cli, alert);
    }
    if (alert->lookalike.domain.size > 0) {
        print_lookalike(cli, alert);
    }
    if (alert->case_id != 0) {
        (void)printf("case      muster case show %llu\n", (unsigned long long)alert->case_id);
    }
}

static int run_alert_show(struct cli *cli)
{
    struct rpc_alert_number params;
    struct rpc_alerts answer = {0};
    if (!cli_listed_number(cli, cli->arguments[0], "alert", &params.number)) {
        return CLI_EXIT_USAGE;
    }
    int exit_code = cli_call(cli, RPC_ALERT_SHOW, &params, &answer);
    if (exit_code == 0 && answer.alerts.count == 1 &&
        !output_json(cli, &rpc_alert_codec, answer.alerts.items, &exit_code)) {
        print_alert(cli, answer.alerts.items);
    }
    return exit_code;
}

static int run_alert_read(struct cli *cli)
{
    struct rpc_alert_number params;
    struct rpc_email_text email = {0};
    if (!cli_listed_number(cli, cli->arguments[0], "alert", &params.number)) {
        return CLI_EXIT_USAGE;
    }
    int exit_code = cli_call(cli, RPC_ALERT_READ, &params, &email);
    if (exit_code == 0 && !output_json(cli, &rpc_email_text_codec, &email, &exit_code)) {
        email_view_print_text(cli, &email);
    }
    return exit_code;
}

static int run_alert_done(struct cli *cli)
{
    struct rpc_alert_number numbers[CLI_ARGUMENTS_MAX];
    struct rpc_alert_done params = {.note = cli_value(cli, "--note"),
                                    .verdict = cli_value(cli, "--verdict")};
    for (size_t i = 0; i < cli->argument_count; i++) {
        if (!cli_listed_number(cli, cli->arguments[i], "alert", &numbers[i].number)) {
            return CLI_EXIT_USAGE;
        }
    }
    if (cli->argument_count > 1 || params.verdict.size > 0) {
        params.alerts =
            (union list_of_rpc_alert_number){.items = numbers, .count = cli->argument_count};
    } else {
        params.number = numbers[0].number;
    }
    return cli_call(cli, RPC_ALERT_DONE, &params, NULL);
}

static int run_alert_reopen(struct cli *cli)
{
    struct rpc_alert_number params;
    if (!cli_listed_number(cli, cli->arguments[0], "alert", &params.number)) {
        return CLI_EXIT_USAGE;
    }
    return cli_call(cli, RPC_ALERT_REOPEN, &params, NULL);
}

static int run_alert_accept(struct cli *cli)
{
    struct rpc_alert_number params;
    if (!cli_listed_number(cli, cli->arguments[0], "alert", &params.number)) {
        return CLI_EXIT_USAGE;
    }
    return cli_call(cli, RPC_ALERT_ACCEPT, &params, NULL);
}

/* The copy as its appliance shows it, if it is for this recipient; else `*out` stays. The exit code. */
static int read_copy(struct cli *cli, const struct rpc_held_copy *copy, struct slice recipient,
                     const struct rpc_quarantine_message **out)
{
    struct rpc_quarantine_messages found = {0};
    const int exit_code = remedy_call(cli, RPC_QUARANTINE_SEARCH, &copy->search, &found);
    const struct rpc_quarantine_message *all = found.messages.items;
    for (size_t i = 0; i < found.messages.count; i++) {
        const struct slice *listed = all[i].recipients.items;
        bool is_theirs = all[i].recipient_count > all[i].recipients.count;
        for (size_t k = 0; k < all[i].recipients.count; k++) {
            is_theirs = is_theirs || slice_compare_caseless(listed[k], recipient) == 0;
        }
        if (all[i].id == copy->id && is_theirs) {
            *out = &all[i];
        }
    }
    return remedy_call_explain_faults(cli, &found.faults, exit_code);
}

static struct rpc_search search_of(const struct rpc_alert *alert)
{
    return (struct rpc_search){.key = slice_of(SEARCH_KEY_QUERY),
                               .value = alert->search,
                               .since_ms = alert->since_ms,
                               .until_ms = alert->until_ms};
}

/* Read now, because a verdict may have come after the request. The exit code. */
static int print_findings(struct cli *cli, const struct rpc_alert *alert, struct slice quarantine)
{
    const struct rpc_search search = search_of(alert);
    struct rpc_records found = {0};
    const int exit_code = cli_call(cli, RPC_RECORDS_SEARCH, &search, &found);
    if (exit_code != 0 || found.records.count == 0) {
        return exit_code;
    }
    const struct rpc_record *row = found.records.items;
    (void)fprintf(stderr, "Held in the quarantine %s", output_safe(&cli->arena, quarantine));
    for (size_t i = 0; i < row->findings.count; i++) {
        (void)fprintf(stderr, "%s%s", i == 0 ? ". Flagged: " : ", ",
                      output_safe(&cli->arena, row->findings.items[i]));
    }
    (void)fputs(".\n", stderr);
    return 0;
}

static int release_copy(struct cli *cli, const struct rpc_alert *alert,
                        const struct rpc_held_copy *copy,
                        const struct rpc_quarantine_message *message)
{
    struct rpc_quarantine_act act = {.search = copy->search,
                                     .id = copy->id,
                                     .generation = copy->generation,
                                     .reason = cli_value(cli, "--reason")};
    if (act.reason.size == 0) {
        act.reason = record_text(cli, "requested in alert %llu", (unsigned long long)alert->number);
    }
    const int exit_code = print_findings(cli, alert, copy->quarantine);
    if (exit_code != 0) {
        return exit_code;
    }
    if (!copy->sure) {
        (void)fputs(
            "Warning: this is a possible match. The quarantine shows too little to be sure.\n",
            stderr);
    }
    return cmd_quarantine_act(cli, RPC_QUARANTINE_RELEASE, &act, message);
}

static int release_requested(struct cli *cli, const struct rpc_alert *alert)
{
    const struct rpc_campaign_query query = {.search = search_of(alert)};
    struct rpc_campaign_plan plan = {0};
    int exit_code = remedy_call(cli, RPC_CASE_PLAN, &query, &plan);
    const struct rpc_held_copy *copies = plan.copies.items;
    struct slice why = plan.no_actions.size > 0
                           ? plan.no_actions
                           : slice_of("no appliance shows the message as held");
    for (size_t i = 0; exit_code == 0 && i < plan.copies.count; i++) {
        const struct rpc_quarantine_message *message = NULL;
        if (copies[i].error.size > 0) {
            why = copies[i].error;
        } else if (copies[i].id != 0 && copies[i].mid == alert->release.mid) {
            exit_code = read_copy(cli, &copies[i], alert->release.recipient, &message);
        }
        if (exit_code == 0 && message != NULL) {
            return release_copy(cli, alert, &copies[i], message);
        }
    }
    if (exit_code != 0) {
        return exit_code;
    }
    const bool has_remedy = memchr(why.data, '\n', why.size) != NULL;
    return cli_explain_status(
        cli, fail(STATUS_REFUSED, "%.*s%s", SLICE_ARG(why),
                  has_remedy ? "" : "\nLook for it with `muster quarantine search`."));
}

static int run_alert_release(struct cli *cli)
{
    struct rpc_alert_number params;
    struct rpc_alerts answer = {0};
    if (!cli_listed_number(cli, cli->arguments[0], "alert", &params.number)) {
        return CLI_EXIT_USAGE;
    }
    const int exit_code = cli_call(cli, RPC_ALERT_SHOW, &params, &answer);
    if (exit_code != 0) {
        return exit_code;
    }
    const struct rpc_alert *alert = answer.alerts.items;
    if (answer.alerts.count != 1 || alert->release.alert == 0) {
        return cli_usage(cli, "this alert does not ask for a release");
    }
    return release_requested(cli, alert);
}

const struct cli_command alert_commands[] = {
    {
        .words = "alert list",
        .summary = "List the open alerts: malware, unusual sending, watches and reported mail",
        .example = "muster alert list --done",
        .options = CLI_OPTIONS(
            CLI_FLAG("--done", "List the alerts that are done, not the open ones"),
            CLI_OPTION("--sort", "COLUMN",
                       "Sort reported mail by clicks (the default), reporters, recipients, sender "
                       "or time"),
            CLI_FLAG("--reverse", "Reverse the order of that column"),
            CLI_OPTION("--sender", "ADDRESS", "List only the reported mail of this sender"),
            CLI_OPTION(
                "--mark", "MARK",
                "List only the reported mail with this mark: graymail, known_sender or none")),
        .run = run_alert_list,
    },
    {
        .words = "alert show",
        .arguments = {"ALERT", 1, 1},
        .summary = "Show an alert's email and people, and how to find its messages",
        .example = "muster alert show 2",
        .run = run_alert_show,
    },
    {
        .words = "alert read",
        .arguments = {"ALERT", 1, 1},
        .summary = "Fetch the text of an alert's reported email from the mailbox",
        .example = "muster alert read 2",
        .run = run_alert_read,
    },
    {
        .words = "alert done",
        .arguments = {"ALERT...", 1, CLI_ARGUMENTS_MAX},
        .summary = "Mark alerts as done; this declines a request for a release",
        .example = "muster alert done 2 3 --verdict harmless",
        .options = CLI_OPTIONS(
            CLI_OPTION("--verdict", "VERDICT", "What the mail is: harmless, spam or phishing"),
            CLI_OPTION("--note", "TEXT",
                       "Say why; the help desk reads the note of a declined request")),
        .run = run_alert_done,
    },
    {
        .words = "alert reopen",
        .arguments = {"ALERT", 1, 1},
        .summary = "Open an alert again that was marked as done",
        .example = "muster alert reopen 2",
        .run = run_alert_reopen,
    },
    {
        .words = "alert accept",
        .arguments = {"ALERT", 1, 1},
        .summary = "Trust the reports that no recipient has sent, such as the help desk's",
        .example = "muster alert accept 2",
        .run = run_alert_accept,
    },
    {
        .words = "alert release",
        .arguments = {"ALERT", 1, 1},
        .summary = "Release the message that the help desk has asked for",
        .example = "muster alert release 4",
        .options =
            CLI_OPTIONS(CLI_OPTION_YES, CLI_OPTION("--reason", "TEXT", "Reason for the audit log"),
                        CMD_OPTION_FALSE_POSITIVE),
        .run = run_alert_release,
    },
    {0},
};
