/*
 * `muster alert`: what needs somebody to look at it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <time.h>

#include "cli/cli_output.h"
#include "cli/cli_terms.h"
#include "cli/cmd.h"
#include "protocol/alert_messages.h"

/* All pages, as one. */
static int read_alerts(struct cli *cli, struct rpc_alerts *out)
{
    struct rpc_alert_query query = {.done = cli_has(cli, "--done")};
    struct buffer rows = {0};
    int exit_code = 0;
    do {
        *out = (struct rpc_alerts){0};
        exit_code = cli_call(cli, RPC_ALERT_LIST, &query, out);
        if (exit_code == 0 && !buffer_try_append(&rows, out->alerts.items,
                                                 out->alerts.count * sizeof(struct rpc_alert))) {
            exit_code = cli_explain_status(cli, fail(STATUS_NO_MEMORY, "list the alerts"));
        }
        query.before = out->next;
    } while (exit_code == 0 && query.before != 0);
    out->alerts = (struct codec_list){arena_try_alloc(&cli->arena, rows.size, 1),
                                      rows.size / sizeof(struct rpc_alert)};
    if (out->alerts.items == NULL) {
        exit_code = cli_explain_status(cli, fail(STATUS_NO_MEMORY, "list the alerts"));
    } else if (rows.size > 0) {
        memcpy(out->alerts.items, rows.data, rows.size);
    }
    buffer_release(&rows);
    return exit_code;
}

static int run_alert_list(struct cli *cli)
{
    static const struct column columns[] = {
        {"ALERT", "number", COLUMN_TEXT}, {"RAISED", "raised_ms", COLUMN_TIME},
        {"WHAT", "what", COLUMN_TEXT},    {"DONE", "done_ms", COLUMN_TIME},
        {"BY", "done_by", COLUMN_TEXT},
    };
    const bool is_done = cli_has(cli, "--done");
    struct rpc_alerts alerts;
    int exit_code = read_alerts(cli, &alerts);
    if (exit_code != 0 || output_json(cli, &rpc_alerts_codec, &alerts, &exit_code)) {
        return exit_code;
    }
    exit_code =
        output_list(cli, &rpc_alert_codec, &alerts.alerts, columns, is_done ? 5 : 3,
                    is_done ? "No alert was done in the last 30 days." : "No alert is open.");
    if (alerts.dropped > 0) {
        (void)fprintf(stderr, "note: %llu open alerts were deleted because there were too many\n",
                      (unsigned long long)alerts.dropped);
    }
    return exit_code;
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

static void print_alert(struct cli *cli, const struct rpc_alert *alert)
{
    char time[OUTPUT_TEXT_SIZE];
    (void)printf("Alert %llu: %s\n\n", (unsigned long long)alert->number,
                 output_safe(&cli->arena, alert->what));
    (void)printf("raised    %s\n", output_time(alert->raised_ms, time));
    if (alert->done_ms != 0) {
        (void)printf("done      %s, by %s\n", output_time(alert->done_ms, time),
                     output_safe(&cli->arena, terms_on_screen("done_by", alert->done_by)));
    }
    for (size_t i = 0; i < alert->people.count; i++) {
        (void)printf("%-10s%s\n", i == 0 ? "people" : "",
                     output_safe(&cli->arena, ((const struct slice *)alert->people.items)[i]));
    }
    if (alert->more_people) {
        (void)printf("%-10sand others\n", alert->people.count == 0 ? "people" : "");
    }
    const struct rpc_alert wide = {.search = alert->indicator_search};
    print_command(cli, "messages", "records search", alert);
    print_command(cli, "affected", "report affected", wide.search.size > 0 ? &wide : alert);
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

static int run_alert_done(struct cli *cli)
{
    struct rpc_alert_number params[CLI_ARGUMENTS_MAX];
    int exit_code = 0;
    for (size_t i = 0; i < cli->argument_count; i++) {
        if (!cli_listed_number(cli, cli->arguments[i], "alert", &params[i].number)) {
            return CLI_EXIT_USAGE;
        }
    }
    for (size_t i = 0; i < cli->argument_count && exit_code == 0; i++) {
        exit_code = cli_call(cli, RPC_ALERT_DONE, &params[i], NULL);
    }
    return exit_code;
}

const struct cli_command alert_commands[] = {
    {
        .words = "alert list",
        .summary =
            "List the open alerts: delivered malware, unusual sending, and what matches a watch",
        .example = "muster alert list --done",
        .options =
            CLI_OPTIONS(CLI_FLAG("--done", "List the alerts that are done, not the open ones")),
        .run = run_alert_list,
    },
    {
        .words = "alert show",
        .arguments = {"ALERT", 1, 1},
        .summary = "Show an alert's people, and how to find its messages",
        .example = "muster alert show 2",
        .run = run_alert_show,
    },
    {
        .words = "alert done",
        .arguments = {"ALERT...", 1, CLI_ARGUMENTS_MAX},
        .summary = "Mark alerts as done",
        .example = "muster alert done 2 3",
        .run = run_alert_done,
    },
    {0},
};
