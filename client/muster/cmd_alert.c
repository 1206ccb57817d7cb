/*
 * `muster alert` and `muster watch`; and what `muster status` shows of alerts.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "cli_output.h"
#include "cli_terms.h"
#include "cmd.h"
#include "cmd_indicators.h"
#include "cmd_records.h"
#include "protocol/alert_messages.h"
#include "protocol/search_terms.h"

static bool read_number(struct cli *cli, const char *text, const char *what, uint64_t *out)
{
    const size_t size = strlen(text);
    *out = size < 19 && strspn(text, "0123456789") == size ? strtoull(text, NULL, 10) : 0;
    if (*out == 0) {
        (void)cli_usage(cli, "%s is given by its number, as `muster %s list` shows it",
                        strcmp(what, "alert") == 0 ? "an alert" : "a case", what);
    }
    return *out != 0;
}

/* ---- In `muster status` ---- */

void cmd_print_alerts_line(struct cli *cli, const struct rpc_cluster_status *status)
{
    const unsigned long long count = status->open_alerts;
    if (count > 0) {
        (void)printf("\n%s%llu alert%s open%s: muster alert list\n",
                     output_colour(cli, COLOUR_WARN), count, count == 1 ? " is" : "s are",
                     output_plain(cli));
    }
}

struct codec_list cmd_problems_shown(struct cli *cli, const struct rpc_cluster_status *status)
{
    const struct rpc_problem *all = status->problems.items;
    struct rpc_problem *shown = arena_try_alloc(&cli->arena, status->problems.count, sizeof *shown);
    size_t count = 0;
    if (shown == NULL) {
        return status->problems;
    }
    for (size_t i = 0; i < status->problems.count; i++) {
        if (!rpc_problem_is_alert(status, &all[i])) {
            shown[count++] = all[i];
        }
    }
    return (struct codec_list){shown, count};
}

/* ---- Alerts ---- */

/* All pages, as one. */
static int read_alerts(struct cli *cli, struct rpc_alerts *out)
{
    struct rpc_alert_query query = {.done = cli_has(cli, CLI_ALERTS_DONE)};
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
    const bool is_done = cli_has(cli, CLI_ALERTS_DONE);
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
    if (!read_number(cli, cli->arguments[0], "alert", &params.number)) {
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
        if (!read_number(cli, cli->arguments[i], "alert", &params[i].number)) {
            return CLI_EXIT_USAGE;
        }
    }
    for (size_t i = 0; i < cli->argument_count && exit_code == 0; i++) {
        exit_code = cli_call(cli, RPC_ALERT_DONE, &params[i], NULL);
    }
    return exit_code;
}

/* ---- Watches ---- */

static struct status read_indicators(const char *path, struct arena *arena, struct slice *out)
{
    struct buffer text = {0};
    struct status status = cmd_indicators_read(path, &text);
    *out = arena_try_copy(arena, buffer_slice(&text));
    buffer_release(&text);
    if (failed(status)) {
        return wrap(status, "read the indicators");
    }
    if (out->data == NULL) {
        return fail(STATUS_NO_MEMORY, "read the indicators");
    }
    if (out->size > RPC_INDICATORS_SIZE_MAX) {
        return fail(STATUS_INVALID,
                    "the list is larger than %u KiB\nKeep only the column with the indicators.",
                    RPC_INDICATORS_SIZE_MAX >> 10U);
    }
    return out->size > 0 ? OK : fail(STATUS_INVALID, "the list of indicators is empty");
}

/* The arguments after the name, read as `records search` reads them, as one text. */
static bool read_search(struct cli *cli, struct slice *out)
{
    struct rpc_search search;
    cli->argument_count--;
    memmove((void *)cli->arguments, (const void *)(cli->arguments + 1),
            cli->argument_count * sizeof *cli->arguments);
    if (!record_search_read(cli, &search)) {
        return false;
    }
    if (!slice_equal(search.key, slice_of(SEARCH_KEY_QUERY))) {
        (void)cli_usage(cli, "give the search as a text, such as: class:threat result:delivered");
        return false;
    }
    *out = search.value;
    return true;
}

static int run_watch_add(struct cli *cli)
{
    struct rpc_watch_add params = {.name = cli_argument(cli, 0)};
    const char *casebook = cli->values[CLI_CASE];
    const char *path = cli->values[CLI_WATCH_INDICATORS];
    if ((cli->argument_count > 1) + (casebook != NULL) + (path != NULL) != 1) {
        return cli_usage(cli, "after the name, give one of a search, --indicators and --case");
    }
    if ((cli->argument_count > 1 && !read_search(cli, &params.search)) ||
        (casebook != NULL && !read_number(cli, casebook, "case", &params.case_id))) {
        return CLI_EXIT_USAGE;
    }
    const struct status status =
        path != NULL ? read_indicators(path, &cli->arena, &params.indicators) : OK;
    return failed(status) ? cli_explain_status(cli, status)
                          : cli_call(cli, RPC_WATCH_ADD, &params, NULL);
}

static int show_watches(struct cli *cli, const void *result, bool compact)
{
    static const struct column columns[] = {
        {"NAME", "name", COLUMN_TEXT},
        {"WATCHES", "search", COLUMN_TEXT},
        {"ADDED", "created_ms", COLUMN_TIME},
        {"BY", "created_by", COLUMN_TEXT},
    };
    const struct codec_list *list = &((const struct rpc_watches *)result)->watches;
    (void)compact;
    for (size_t i = 0; i < list->count; i++) {
        struct rpc_watch *watch = (struct rpc_watch *)list->items + i;
        const unsigned long long count = watch->indicators;
        if (watch->case_id != 0) {
            watch->search = record_text(cli, "case %llu%s", (unsigned long long)watch->case_id,
                                        watch->idle ? " (not open, so not watched)" : "");
        } else if (count > 0) {
            watch->search = record_text(cli, "%llu indicator%s", count, count == 1 ? "" : "s");
        }
    }
    return output_list(cli, &rpc_watch_codec, list, columns, sizeof columns / sizeof columns[0],
                       "There are no watches. Delivered malware and unusual sending need none.");
}

static int run_watch_list(struct cli *cli)
{
    struct rpc_watches watches = {0};
    return cmd_read(cli, RPC_WATCH_LIST, &watches, show_watches);
}

static int run_watch_remove(struct cli *cli)
{
    return cli_call(cli, RPC_WATCH_REMOVE, &(struct rpc_name){cli_argument(cli, 0)}, NULL);
}

const struct cli_command alert_commands[] = {
    {"alert list", NULL, 0, 0, CLI_TAKES(CLI_ALERTS_DONE), NULL,
     "List the open alerts: delivered malware, unusual sending, and what matches a watch",
     run_alert_list},
    {"alert show", "ALERT", 1, 1, 0, NULL, "Show an alert's people, and how to find its messages",
     run_alert_show},
    {"alert done", "ALERT...", 1, CLI_ARGUMENTS_MAX, 0, NULL, "Mark alerts as done",
     run_alert_done},
    {"watch add", "NAME [SEARCH]...", 1, CLI_ARGUMENTS_MAX,
     CLI_TAKES(CLI_CASE) | CLI_TAKES(CLI_WATCH_INDICATORS), NULL,
     "Raise an alert when new mail or web requests match a search, indicators or a case",
     run_watch_add},
    {"watch list", NULL, 0, 0, 0, NULL, "List the watches", run_watch_list},
    {"watch remove", "NAME", 1, 1, 0, NULL, "Remove a watch; its alerts stay", run_watch_remove},
    {0},
};
