/*
 * `muster pivot`: what Cisco XDR says of an observable, and what it can do about it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cmd_pivot.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/array.h"
#include "base/random.h"
#include "cli/cli_notes.h"
#include "cli/cli_output.h"
#include "cli/cli_pasted.h"
#include "cli/cmd.h"
#include "protocol/cases.h"
#include "protocol/methods.h"
#include "protocol/pivot.h"
#include "protocol/withheld.h"

/* Modules of others take their time; the daemon gives up a little earlier. */
#define MENU_PATIENCE_MS 65000U
#define OBSERVE_PATIENCE_MS 95000U

#define COLUMNS(columns) (columns), COUNT(columns)

static void be_patient(struct cli *cli, uint64_t patience_ms)
{
    cli->timeout_ms = cli->timeout_ms == 0 ? patience_ms : cli->timeout_ms;
}

/* The observable that an argument names, defanged or not; false after saying that it is none. */
static bool read_value(struct cli *cli, size_t index, struct record_observable *out, int *exit_code)
{
    struct slice text = cli_argument(cli, index);
    struct rpc_pivot_found found = {0};
    if (text.size > PIVOT_TEXT_SIZE_MAX) {
        *exit_code =
            cli_explain_status(cli, fail(STATUS_INVALID, "an observable has at most 2048 bytes"));
        return false;
    }
    pivot_find(text, &cli->arena, &found);
    if (found.found.count == 0) {
        *exit_code =
            cli_usage(cli, "VALUE must be an IP address, a domain, a URL or a SHA-256, not %s",
                      output_safe(&cli->arena, text));
        return false;
    }
    const struct rpc_found *first = found.found.items;
    *out = (struct record_observable){
        .type = first->type, .value = first->value, .internal = first->internal};
    return true;
}

/* ---- What `export omit` withholds ---- */

static bool is_restored(struct cli *cli)
{
    struct rpc_cluster_status status = {0};
    struct connection_error error;
    bool is_found = false;
    if (failed(cli_try(cli, RPC_CLUSTER_STATUS, &(struct rpc_empty){0}, &status, &error))) {
        return false;
    }
    for (size_t i = 0; i < status.problems.count; i++) {
        const struct rpc_problem *problem = status.problems.items + i;
        is_found = is_found || slice_equal(problem->topic, slice_of("restored"));
    }
    return is_found;
}

/* Everything in the pause after a restore, when the setting may be outdated. 0 also for a node that cannot tell: the command itself then says what is wrong. */
static uint64_t read_omitted(struct cli *cli)
{
    struct rpc_empty empty = {0};
    struct rpc_export export = {0};
    struct connection_error error;
    uint64_t omitted = 0;
    if (failed(cli_try(cli, RPC_EXPORT_STATUS, &empty, &export, &error))) {
        return 0;
    }
    if (export.paused && is_restored(cli)) {
        export.omitted = slice_of("subjects,recipients,internal,web-urls");
    }
    return sighting_omitted_parse(export.omitted, &omitted) ? omitted : 0;
}

/* A person is asked. Scripts of earlier releases keep working, so a script is only told. */
static bool may_send(struct cli *cli, const char *what, uint64_t omitted, int *exit_code)
{
    char words[SIGHTING_OMITTED_SIZE];
    if (omitted == 0) {
        return true;
    }
    (void)fprintf(stderr,
                  "`muster export omit %s` withholds %s, but this command sends it to Cisco XDR.\n",
                  sighting_omitted_words(omitted, words), what);
    return isatty(STDIN_FILENO) == 0 || cli_confirm(cli, exit_code, "It cannot be taken back.");
}

static bool may_send_values(struct cli *cli, const struct record_observable *values, size_t count,
                            int *exit_code)
{
    const struct withheld withheld = {.omitted = read_omitted(cli)};
    for (size_t i = 0; i < count; i++) {
        /* The node sends no private address, not even on request. */
        uint64_t omitted =
            values[i].internal ? 0 : withheld_by(&withheld, values[i].type, values[i].value);
        if (!may_send(cli, output_safe(&cli->arena, values[i].value), omitted, exit_code)) {
            return false;
        }
    }
    return true;
}

/* ---- find ---- */

static int run_pivot_find(struct cli *cli)
{
    static const struct column columns[] = {
        {"TYPE", "type", COLUMN_TEXT},
        {"VALUE", "value", COLUMN_WRAPPED},
        {"INTERNAL", "internal", COLUMN_YES_NO},
        {"AS WRITTEN", "stood", COLUMN_TEXT},
    };
    struct rpc_pivot_find find = {.cloud = cli_has(cli, "--cloud")};
    struct rpc_pivot_found found = {0};
    const char *path = cli->argument_count > 0 ? cli->arguments[0] : "-";
    struct status status = cli_pasted_read(path, &cli->arena, &find.text);
    if (failed(status)) {
        return cli_explain_status(cli, status);
    }
    int exit_code = 0;
    if (find.cloud && !may_send(cli, "what this text may hold", read_omitted(cli), &exit_code)) {
        return exit_code;
    }
    exit_code = cli_call(cli, RPC_PIVOT_FIND, &find, &found);
    if (exit_code == 0 && !output_json(cli, &rpc_pivot_found_codec, &found, &exit_code)) {
        exit_code = output_list(cli, &rpc_found_codec, &found.found.any, COLUMNS(columns),
                                "No IP address, domain, URL or SHA-256 was found.");
    }
    for (size_t i = 0; i < found.found.count; i++) {
        if (slice_is(found.found.items[i].doubt, PIVOT_DOUBT_FRAGMENT)) {
            (void)fprintf(stderr,
                          "note: %s may be only a part of a name, because an encoded character "
                          "stands beside it\n",
                          output_safe(&cli->arena, found.found.items[i].value));
        }
    }
    if (found.more) {
        cli_notes_more(cli, "The text has more observables than these: split it into parts.");
    }
    return exit_code;
}

/* ---- verdicts ---- */

/* A row of the table: how many say so stands in one column. */
struct shown {
    struct slice value;
    struct slice disposition;
    struct slice say;
    uint64_t at_ms;
    struct slice why;
    uint64_t until_ms;
    struct slice what;
};

static const struct codec_field shown_fields[] = {
    CODEC_FIELD(struct shown, 1, value, CODEC_TEXT, 0),
    CODEC_FIELD(struct shown, 2, disposition, CODEC_TEXT, 0),
    CODEC_FIELD(struct shown, 3, say, CODEC_TEXT, 0),
    CODEC_FIELD(struct shown, 4, at_ms, CODEC_U64, 0),
    CODEC_FIELD(struct shown, 5, why, CODEC_TEXT, 0),
    CODEC_FIELD(struct shown, 6, until_ms, CODEC_U64, 0),
    CODEC_FIELD(struct shown, 7, what, CODEC_TEXT, 0),
};
static const struct codec shown_codec = CODEC(struct shown, "shown", shown_fields);

static struct shown shown_of(struct cli *cli, const struct rpc_verdict *verdict)
{
    char say[48] = "";
    if (verdict->sources > 0) {
        (void)snprintf(say, sizeof say, "%llu of %llu", (unsigned long long)verdict->say,
                       (unsigned long long)verdict->sources);
    }
    return (struct shown){
        .value = verdict->value,
        .disposition = verdict->disposition,
        .say = arena_copy(&cli->arena, slice_of(say)),
        .at_ms = verdict->at_ms,
        .why = verdict->why,
        .until_ms = verdict->until_ms,
        .what = verdict->what,
    };
}

static int show_verdicts(struct cli *cli, const union list_of_rpc_verdict *verdicts)
{
    static const struct column columns[] = {
        {"VALUE", "value", COLUMN_WRAPPED},
        {"VERDICT", "disposition", COLUMN_WHOLE},
        {"MODULES", "say", COLUMN_TEXT},
        {"FETCHED", "at_ms", COLUMN_AGE},
        {"NO VERDICT BECAUSE", "why", COLUMN_WRAPPED},
        {"UNTIL", "until_ms", COLUMN_TIME},
        {"NOTE", "what", COLUMN_TEXT},
    };
    struct shown *rows = arena_alloc(&cli->arena, verdicts->count, sizeof *rows);
    for (size_t i = 0; i < verdicts->count; i++) {
        rows[i] = shown_of(cli, verdicts->items + i);
    }
    const struct codec_list list = {.items = rows, .count = verdicts->count};
    return output_list(cli, &shown_codec, &list, COLUMNS(columns), "There are no verdicts.");
}

static int run_pivot_verdicts(struct cli *cli)
{
    struct record_observable observables[CLI_ARGUMENTS_MAX];
    struct rpc_verdicts verdicts = {0};
    int exit_code = 0;
    for (size_t i = 0; i < cli->argument_count; i++) {
        if (!read_value(cli, i, &observables[i], &exit_code)) {
            return exit_code;
        }
    }
    const struct rpc_pivot_ask ask = {
        .observables = {.items = observables, .count = cli->argument_count},
        .again = cli_has(cli, "--again"),
        .links = true};
    if (ask.again && !may_send_values(cli, observables, cli->argument_count, &exit_code)) {
        return exit_code;
    }
    be_patient(cli, MENU_PATIENCE_MS);
    exit_code = cli_call(cli, RPC_PIVOT_VERDICTS, &ask, &verdicts);
    if (exit_code != 0 || output_json(cli, &rpc_verdicts_codec, &verdicts, &exit_code)) {
        return exit_code;
    }
    return show_verdicts(cli, &verdicts.verdicts);
}

/* ---- menu ---- */

static int show_faults(struct cli *cli, const union list_of_rpc_pivot_fault *faults)
{
    const struct rpc_pivot_fault *rows = faults->items;
    for (size_t i = 0; i < faults->count; i++) {
        (void)fprintf(stderr, "%s: %s\n", output_safe(&cli->arena, rows[i].module),
                      output_safe(&cli->arena, rows[i].what));
    }
    return 0;
}

static int run_pivot_menu(struct cli *cli)
{
    static const struct column links[] = {
        {"MODULE", "module", COLUMN_TEXT},
        {"LINK", "title", COLUMN_TEXT},
        {"ADDRESS", "url", COLUMN_WRAPPED},
    };
    static const struct column actions[] = {
        {"MODULE", "module", COLUMN_TEXT},
        {"DESCRIPTION", "title", COLUMN_TEXT},
        {"ACTION", "action", COLUMN_TEXT},
    };
    struct rpc_pivot_one one = {0};
    struct rpc_pivot_menu menu = {0};
    int exit_code = 0;
    if (!read_value(cli, 0, &one.observable, &exit_code) ||
        !may_send_values(cli, &one.observable, 1, &exit_code)) {
        return exit_code;
    }
    be_patient(cli, MENU_PATIENCE_MS);
    exit_code = cli_call(cli, RPC_PIVOT_MENU, &one, &menu);
    if (exit_code != 0 || output_json(cli, &rpc_pivot_menu_codec, &menu, &exit_code)) {
        return exit_code;
    }
    exit_code = output_list(cli, &rpc_pivot_link_codec, &menu.links.any, COLUMNS(links),
                            menu.faults.count > 0 ? "No links were received."
                                                  : "No module has a link for it.");
    (void)printf("\n");
    if (exit_code == 0 && menu.no_actions.size > 0) {
        (void)printf("No actions: %s\n", output_safe(&cli->arena, menu.no_actions));
    } else if (exit_code == 0) {
        exit_code = output_list(cli, &rpc_pivot_action_codec, &menu.actions.any, COLUMNS(actions),
                                menu.faults.count > 0 ? "No actions were received."
                                                      : "No module offers an action for it.");
    }
    (void)printf("\nTo find its held messages: muster records search VALUE result:quarantined\n"
                 "To release or delete one: muster quarantine search QUARANTINE, "
                 "then muster quarantine release or delete\n");
    if (slice_equal(one.observable.type, slice_of("domain")) ||
        slice_equal(one.observable.type, slice_of("url"))) {
        (void)printf("To list it on your gateways: muster blocklist add VALUE --reason TEXT\n");
    }
    (void)printf("\nInvestigate: %s\n", output_safe(&cli->arena, menu.investigate_url));
    (void)show_faults(cli, &menu.faults);
    return exit_code;
}

/* ---- observe ---- */

static int run_pivot_observe(struct cli *cli)
{
    static const struct column judgements[] = {
        {"MODULE", "module", COLUMN_TEXT},
        {"JUDGEMENT", "disposition", COLUMN_TEXT},
        {"SINCE", "at_ms", COLUMN_SPARE_TIME},
        {"REASON", "reason", COLUMN_WRAPPED},
    };
    static const struct column sightings[] = {
        {"MODULE", "module", COLUMN_TEXT},
        {"SEEN", "at_ms", COLUMN_AGE},
        {"TIMES", "count", COLUMN_COUNT},
        {"SIGHTING", "title", COLUMN_TEXT},
    };
    static const struct column indicators[] = {
        {"MODULE", "module", COLUMN_TEXT},
        {"INDICATOR", "title", COLUMN_TEXT},
    };
    struct rpc_pivot_one one = {0};
    struct rpc_pivot_report report = {0};
    int exit_code = 0;
    if (!read_value(cli, 0, &one.observable, &exit_code) ||
        !may_send_values(cli, &one.observable, 1, &exit_code)) {
        return exit_code;
    }
    be_patient(cli, OBSERVE_PATIENCE_MS);
    exit_code = cli_call(cli, RPC_PIVOT_OBSERVE, &one, &report);
    if (exit_code != 0 || output_json(cli, &rpc_pivot_report_codec, &report, &exit_code)) {
        return exit_code;
    }
    exit_code = output_list(cli, &rpc_judgement_codec, &report.judgements.any, COLUMNS(judgements),
                            "No source has judged it.");
    if (exit_code == 0 && report.sightings.count > 0) {
        (void)printf("\n");
        exit_code = output_list(cli, &rpc_pivot_sighting_codec, &report.sightings.any,
                                COLUMNS(sightings), "");
    }
    if (exit_code == 0 && report.indicators.count > 0) {
        (void)printf("\n");
        exit_code =
            output_list(cli, &rpc_indicator_codec, &report.indicators.any, COLUMNS(indicators), "");
    }
    (void)show_faults(cli, &report.faults);
    return exit_code;
}

/* ---- act and actions ---- */

static const struct column answer_columns[] = {
    {"ID", "id", COLUMN_SPARE},
    {"TIME", "at_ms", COLUMN_AGE},
    {"BY", "by", COLUMN_TEXT},
    {"MODULE", "module", COLUMN_TEXT},
    {"DESCRIPTION", "title", COLUMN_TEXT},
    {"VALUE", "value", COLUMN_WRAPPED},
    {"STATE", "state", COLUMN_TEXT},
    {"REASON", "reason", COLUMN_WRAPPED},
    {"ERROR", "error", COLUMN_WRAPPED},
    {"EXPIRES", "expires_ms", COLUMN_TIME},
};

#define ANSWER_COLUMN_COUNT COUNT(answer_columns)

/* The field `error` of a completed action is a warning. CSV keeps the title that programs know. */
static const char *error_title(const struct cli *cli)
{
    return cli->csv ? "ERROR" : "DETAIL";
}

static void title_answer_columns(const struct cli *cli, struct column out[ANSWER_COLUMN_COUNT])
{
    memcpy(out, answer_columns, sizeof(answer_columns));
    out[ANSWER_COLUMN_COUNT - 2].title = error_title(cli);
}

/* The action that the cloud offers under this name; NULL after saying that there is none. */
static const struct rpc_pivot_action *
find_action(struct cli *cli, const struct record_observable *observable, int *exit_code)
{
    const struct rpc_pivot_one one = {.observable = *observable};
    struct rpc_pivot_menu menu = {0};
    *exit_code = cli_call(cli, RPC_PIVOT_MENU, &one, &menu);
    const struct rpc_pivot_action *actions = menu.actions.items;
    for (size_t i = 0; *exit_code == 0 && i < menu.actions.count; i++) {
        if (slice_equal(actions[i].action, cli_argument(cli, 1))) {
            return &actions[i];
        }
    }
    if (*exit_code == 0) {
        const char *why = menu.no_actions.size > 0 ? output_safe(&cli->arena, menu.no_actions)
                                                   : "no module offers this action for it";
        *exit_code = cli_explain_status(
            cli, fail(STATUS_REFUSED, "%s\n`muster pivot menu VALUE` lists the actions.", why));
    }
    return NULL;
}

static int exit_of_state(struct slice state)
{
    if (slice_equal(state, slice_of("done"))) {
        return 0;
    }
    return slice_equal(state, slice_of("failed")) ? CLI_EXIT_ERROR : CLI_EXIT_UNKNOWN;
}

int cmd_show_action(struct cli *cli, const struct rpc_pivot_answer *answer)
{
    const struct column outcome_columns[] = {
        {"APPLIANCE", "appliance", COLUMN_TEXT},
        {"STATE", "state", COLUMN_TEXT},
        {error_title(cli), "error", COLUMN_TEXT},
    };
    struct column columns[ANSWER_COLUMN_COUNT];
    title_answer_columns(cli, columns);
    int exit_code = 0;
    if (output_json(cli, &rpc_pivot_answer_codec, answer, &exit_code)) {
        return exit_code != 0 ? exit_code : exit_of_state(answer->state);
    }
    exit_code = output_facts(cli, &rpc_pivot_answer_codec, answer, COLUMNS(columns));
    /* The module of a release or deletion is its one gateway. */
    const struct rpc_action_outcome *first = answer->outcomes.items;
    if (exit_code == 0 && answer->outcomes.count > 0 &&
        !slice_equal(first->appliance, answer->module)) {
        (void)printf("\n");
        exit_code = output_list(cli, &rpc_action_outcome_codec, &answer->outcomes.any,
                                COLUMNS(outcome_columns), "");
    }
    return exit_code != 0 ? exit_code : exit_of_state(answer->state);
}

/* What somebody should know before confirming the action. */
static void warn_of_action(struct cli *cli, const struct record_observable *observable,
                           const struct rpc_pivot_action *action)
{
    const struct rpc_pivot_history params = {.value = observable->value};
    struct rpc_pivot_answers history = {0};
    struct connection_error error;
    char time[OUTPUT_TEXT_SIZE];
    const bool is_known = !failed(cli_try(cli, RPC_PIVOT_HISTORY, &params, &history, &error));
    const struct rpc_pivot_answer *rows = history.actions.items;
    for (size_t i = 0; is_known && i < history.actions.count; i++) {
        if (slice_equal(rows[i].module, action->module) &&
            slice_equal(rows[i].state, slice_of(ACTION_STATE_DONE))) {
            (void)fprintf(stderr, "Already done: \"%s\", %s.\n",
                          output_safe(&cli->arena, rows[i].title),
                          output_time(rows[i].at_ms, time));
            return;
        }
    }
}

static int run_pivot_act(struct cli *cli)
{
    struct rpc_pivot_act act = {.reason = cli_value(cli, "--reason")};
    struct rpc_pivot_answer answer = {0};
    uint8_t request_id[PIVOT_REQUEST_SIZE];
    int exit_code = 0;
    if (act.reason.size == 0) {
        return cli_usage(cli, "a response action needs --reason, for the audit log");
    }
    if (!read_value(cli, 0, &act.observable, &exit_code) ||
        !may_send_values(cli, &act.observable, 1, &exit_code)) {
        return exit_code;
    }
    be_patient(cli, MENU_PATIENCE_MS);
    const struct rpc_pivot_action *action = find_action(cli, &act.observable, &exit_code);
    if (action != NULL) {
        warn_of_action(cli, &act.observable, action);
    }
    if (action == NULL || !cli_confirm(cli, &exit_code, "%s: \"%s\" for %s. muster cannot undo it.",
                                       output_safe(&cli->arena, action->module),
                                       output_safe(&cli->arena, action->title),
                                       output_safe(&cli->arena, act.observable.value))) {
        return exit_code;
    }
    random_bytes(request_id, sizeof request_id);
    act.module = action->module;
    act.action = action->action;
    act.request_id = (struct slice){request_id, sizeof request_id};
    exit_code = cli_call(cli, RPC_PIVOT_ACT, &act, &answer);
    return exit_code != 0 ? exit_code : cmd_show_action(cli, &answer);
}

static int show_one_action(struct cli *cli)
{
    struct rpc_pivot_answers answers = {0};
    char *end = NULL;
    const struct rpc_page page = {.after = strtoull(cli->arguments[0], &end, 10) + 1};
    if (*end != '\0' || end == cli->arguments[0]) {
        return cli_usage(cli, "ID must be a number that `muster pivot actions` shows");
    }
    const int exit_code = cli_call(cli, RPC_PIVOT_ACTIONS, &page, &answers);
    if (exit_code != 0) {
        return exit_code;
    }
    for (size_t i = 0; i < answers.actions.count; i++) {
        if (slice_equal(answers.actions.items[i].id, cli_argument(cli, 0))) {
            return cmd_show_action(cli, &answers.actions.items[i]);
        }
    }
    return cli_explain_status(cli, fail(STATUS_NOT_FOUND, "there is no such action"));
}

/* One page, or all as one. */
static int read_actions(struct cli *cli, struct rpc_page query, struct rpc_pivot_answers *out)
{
    union list_of_rpc_pivot_answer all = {0};
    for (;;) {
        *out = (struct rpc_pivot_answers){0};
        const int exit_code = cli_call(cli, RPC_PIVOT_ACTIONS, &query, out);
        if (exit_code != 0 || !cmd_wants_all(cli)) {
            return exit_code;
        }
        cmd_append_rows(cli, &all.any, out->actions.any, sizeof(struct rpc_pivot_answer));
        if (!out->more || out->actions.count == 0) {
            out->actions = all;
            return 0;
        }
        const struct slice id = all.items[all.count - 1].id;
        query.after = strtoull(output_safe(&cli->arena, id), NULL, 10);
    }
}

static int run_pivot_actions(struct cli *cli)
{
    struct rpc_page page = {0};
    struct rpc_pivot_answers answers = {0};
    if (cli->argument_count > 0) {
        return show_one_action(cli);
    }
    if (!cli_number(cli, "--after", 0, &page.after) || !cmd_read_page_size(cli, &page.limit)) {
        return CLI_EXIT_USAGE;
    }
    int exit_code = read_actions(cli, page, &answers);
    if (exit_code != 0 || output_json(cli, &rpc_pivot_answers_codec, &answers, &exit_code)) {
        return exit_code;
    }
    struct column columns[ANSWER_COLUMN_COUNT];
    title_answer_columns(cli, columns);
    exit_code = output_list(cli, &rpc_pivot_answer_codec, &answers.actions.any, COLUMNS(columns),
                            "No response actions have been requested.");
    if (answers.more) {
        const struct rpc_pivot_answer *rows = answers.actions.items;
        (void)fprintf(stderr, "More results: --after %s\n",
                      output_safe(&cli->arena, rows[answers.actions.count - 1].id));
    }
    return exit_code;
}

const struct cli_command pivot_commands[] = {
    {
        .words = "pivot find",
        .arguments = {"[FILE]", 0, 1},
        .summary = "List the addresses, domains, URLs and SHA-256 in a text (default: stdin)",
        .example = "muster pivot find report.txt",
        .options =
            CLI_OPTIONS(CLI_FLAG("--cloud", "Also check with Cisco XDR, which is sent the text"),
                        CLI_OPTION_YES),
        .run = run_pivot_find,
    },
    {
        .words = "pivot verdicts",
        .arguments = {"VALUE ...", 1, CLI_ARGUMENTS_MAX},
        .summary = "Show Cisco XDR's verdicts on observables",
        .example = "muster pivot verdicts sender.example 192.0.2.7",
        .options = CLI_OPTIONS(CLI_FLAG("--again", "Query Cisco XDR even if a verdict is cached"),
                               CLI_OPTION_YES),
        .run = run_pivot_verdicts,
    },
    {
        .words = "pivot menu",
        .arguments = {"VALUE", 1, 1},
        .summary = "List links and response actions for an observable",
        .example = "muster pivot menu sender.example",
        .options = CLI_OPTIONS(CLI_OPTION_YES),
        .run = run_pivot_menu,
    },
    {
        .words = "pivot observe",
        .arguments = {"VALUE", 1, 1},
        .summary = "Show judgements, sightings and indicators of an observable (up to 90 s)",
        .example = "muster pivot observe sender.example",
        .options = CLI_OPTIONS(CLI_OPTION_YES),
        .run = run_pivot_observe,
    },
    {
        .words = "pivot act",
        .arguments = {"VALUE ACTION", 2, 2},
        .summary = "Run a response action that `pivot menu` lists",
        .example = "muster pivot act sender.example ACTION --reason 'phishing of 3 May'",
        .options =
            CLI_OPTIONS(CLI_OPTION_YES, CLI_OPTION("--reason", "TEXT", "Reason for the audit log")),
        .run = run_pivot_act,
    },
    {
        .words = "pivot actions",
        .arguments = {"[ID]", 0, 1},
        .summary = "List the response actions, or show one with each gateway's outcome",
        .example = "muster pivot actions --limit 10",
        .options =
            CLI_OPTIONS(CLI_OPTION("--after", "SEQUENCE", "Next page: rows after this one"),
                        CLI_OPTION("--limit", "COUNT",
                                   "Maximum number of rows (default 50; all in a CSV file)")),
        .run = run_pivot_actions,
    },
    {0},
};
