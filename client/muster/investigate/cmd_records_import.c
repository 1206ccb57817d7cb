/*
 * `muster records import`, `imports` and `undo`: reading logs into a running node, and taking them out again.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>

#include "base/array.h"
#include "cli/cli_notes.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "import_expiry.h"
#include "protocol/import_messages.h"
#include "protocol/methods.h"
#include "protocol/setup_messages.h"
#include "tail/feed_exit.h"
#include "try/try_programs.h"
#include "try/try_read.h"

/* Without an answer, as from an older node, the feed says what it lacks or assumes. */
static void recall_gateways(struct cli *cli, struct try_sources *sources)
{
    struct rpc_setup_view view = {0};
    struct connection_error error = {0};
    cli->stale = true; /* The feed outlasts an election, so this must not fail in one. */
    if (failed(cli_try(cli, RPC_SETUP_SHOW, &(struct rpc_empty){0}, &view, &error))) {
        if (error.code == RPC_UNAUTHORIZED && !sources->has_zone_option) {
            (void)fputs("Note: this role may not read the gateways' time zones. Logs that state "
                        "none need --timezone.\n",
                        stderr);
        }
    } else if (view.setup.gateways.size > 0) {
        sources->gateways = output_safe(&cli->arena, view.setup.gateways);
        sources->gateway_zones = output_safe(&cli->arena, view.setup.timezone);
    }
}

static int run_imports(struct cli *cli)
{
    static const struct column columns[] = {
        {"IMPORT", "id", COLUMN_TEXT},        {"STORED", "stored_ms", COLUMN_AGE},
        {"APPLIANCE", "serial", COLUMN_TEXT}, {"RECORDS", "records", COLUMN_COUNT},
        {"REFUSED", "refused", COLUMN_TALLY}, {"OLDEST", "oldest_ms", COLUMN_TIME},
        {"NEWEST", "newest_ms", COLUMN_TIME}, {"UNDONE", "undone", COLUMN_YES_NO},
    };
    struct rpc_import_query query = {0};
    struct rpc_imports found = {0};
    if (!cli_time_ms(cli, "--until", &query.until_ms)) {
        return CLI_EXIT_USAGE;
    }
    int exit_code = cli_call(cli, RPC_RECORDS_IMPORTS, &query, &found);
    if (exit_code != 0 || output_json(cli, &rpc_imports_codec, &found, &exit_code)) {
        return exit_code;
    }
    exit_code = output_list(
        cli, &rpc_import_codec, &found.imports.any, columns, COUNT(columns),
        "No import is recorded. For what a service has read, see `muster records undo --help`.");
    if (found.more) {
        cli_notes_more(cli, "older imports: --until TIME");
    }
    return exit_code;
}

static void add_step(struct rpc_undone *sum, const struct rpc_undone *step)
{
    if (step->records > 0 && (sum->records == 0 || step->oldest_ms < sum->oldest_ms)) {
        sum->oldest_ms = step->oldest_ms;
    }
    if (step->newest_ms > sum->newest_ms) {
        sum->newest_ms = step->newest_ms;
    }
    sum->messages += step->messages;
    sum->requests += step->requests;
    sum->records += step->records;
    sum->added += step->added;
    sum->exported += step->exported;
    sum->archived += step->archived;
    sum->live += step->live;
    sum->merged += step->merged;
    sum->dead_lettered += step->dead_lettered;
    sum->refused += step->refused;
    sum->through = step->through;
}

static int run_steps(struct cli *cli, struct rpc_undo undo, struct rpc_undone *sum)
{
    *sum = (struct rpc_undone){0};
    do {
        struct rpc_undone step = {0};
        struct connection_error error;
        /* A step is refused if one of its messages has just changed, and can safely be repeated. */
        const bool is_done =
            !undo.trial && !failed(cli_try(cli, RPC_RECORDS_UNDO, &undo, &step, &error));
        const int exit_code = is_done ? 0 : cli_call(cli, RPC_RECORDS_UNDO, &undo, &step);
        if (exit_code != 0) {
            return exit_code;
        }
        add_step(sum, &step);
        undo.through = step.through;
        undo.after = step.next;
    } while (undo.after != 0);
    return 0;
}

/* The messages that only this import has brought may all have wrong times. */
static int take_back(struct cli *cli, const char *run)
{
    struct rpc_undo undo = {.id = slice_of(run), .trial = true};
    struct rpc_undone sum = {0};
    struct connection_error error = {0};
    cli->stale = false;
    const struct status status = cli_try_patiently(cli, RPC_RECORDS_UNDO, &undo, &sum, &error);
    if (status.code == STATUS_NOT_FOUND) {
        return CLI_EXIT_REFUSED; /* The import has stored nothing. */
    }
    undo = (struct rpc_undo){.id = undo.id, .through = sum.through};
    if (failed(status) || run_steps(cli, undo, &sum) != 0) {
        (void)fprintf(stderr,
                      "This import's new messages may have wrong times, and could not be deleted. "
                      "Have an admin run `muster records undo %s`.\n",
                      run);
    } else {
        (void)fputs("This import has been undone, because its times may be wrong.\n", stderr);
    }
    return CLI_EXIT_REFUSED;
}

static int run_import(struct cli *cli)
{
    static struct try_sources sources;
    int exit_code = 0;
    char run[RPC_RUN_SIZE_MAX + 1];
    rpc_run_make(run);
    struct status status = try_read_arguments(cli, &sources);
    if (!failed(status)) {
        recall_gateways(cli, &sources);
        try_catch_signals();
        status = try_read(cli, &sources, run, NULL, &exit_code);
    }
    if (!failed(status) && try_is_interrupted()) {
        status = fail(STATUS_IO, "interrupted; it is safe to import the same logs again");
    }
    if (!failed(status) && exit_code == FEED_EXIT_OTHER_ZONE) {
        return take_back(cli, run);
    }
    if (!failed(status)) {
        import_expiry_print(cli, &sources, run);
    }
    return failed(status) ? cli_explain_status(cli, status) : exit_code;
}

static void print_figures(const struct rpc_undone *sum, FILE *out)
{
    const struct {
        const char *title;
        uint64_t count;
        const char *remark;
    } rows[] = {
        {"Messages to delete", sum->messages, ""},
        {"Web requests to delete", sum->requests, ""},
        {"Records that go with them", sum->added,
         " (later verdicts, deliveries and scans; read their logs again, too)"},
        {"Records already exported", sum->exported, " (Cisco XDR keeps the sightings that it got)"},
        {"Records in the archive", sum->archived,
         " (they go there, too; messages that it had before stay)"},
        {"Live records that stay", sum->live, " (--live deletes them, too)"},
        {"Records that stay with other messages", sum->merged,
         " (those were stored in another way)"},
        {"Records that stay for dead letters", sum->dead_lettered,
         " (run `muster export dead-letters discard`, then this again)"},
        {"Refused records to forget", sum->refused,
         " (answers no longer say that they are missing)"},
    };
    char one[OUTPUT_TEXT_SIZE];
    char other[OUTPUT_TEXT_SIZE];
    if (sum->records > 0) {
        (void)fprintf(out, "Dated from %s to %s\n", output_time(sum->oldest_ms, one),
                      output_time(sum->newest_ms, other));
    } else {
        (void)fputs("There is nothing to delete.\n", out);
    }
    for (size_t i = 0; i < COUNT(rows); i++) {
        if (rows[i].count > 0) {
            (void)fprintf(out, "%s: %s%s\n", rows[i].title, output_count(rows[i].count, one),
                          rows[i].remark);
        }
    }
    (void)fflush(out);
}

/* The steps see only what the cluster still has. */
static void print_gone(struct cli *cli, const struct rpc_undo *undo, const struct rpc_undone *sum)
{
    const uint64_t found = sum->records - sum->added + sum->merged + sum->dead_lettered;
    struct rpc_imports list = {0};
    struct connection_error error;
    char count[OUTPUT_TEXT_SIZE];
    uint64_t stored = 0;
    if (failed(cli_try(cli, RPC_RECORDS_IMPORTS, &(struct rpc_import_query){0}, &list, &error))) {
        return;
    }
    const struct rpc_import *lines = list.imports.items;
    for (size_t i = 0; i < list.imports.count; i++) {
        if (!lines[i].undone && slice_equal(lines[i].id, undo->id) &&
            (undo->serial.size == 0 || slice_equal(lines[i].serial, undo->serial))) {
            stored += lines[i].records;
        }
    }
    if (stored > found) {
        (void)fprintf(stderr,
                      "Records that the cluster no longer has: %s (an archive keeps those that "
                      "retention or a limit has deleted)\n",
                      output_count(stored - found, count));
    }
}

static int run_undo(struct cli *cli)
{
    struct rpc_undo undo = {.id = cli_argument(cli, 0),
                            .serial = cli_value(cli, "--serial"),
                            .live = cli_has(cli, "--live"),
                            .trial = true};
    struct rpc_undone sum;
    char count[OUTPUT_TEXT_SIZE];
    if (!cli_time_ms(cli, "--stored-since", &undo.since_ms) ||
        !cli_time_ms(cli, "--stored-until", &undo.until_ms)) {
        return CLI_EXIT_USAGE;
    }
    int exit_code = run_steps(cli, undo, &sum);
    if (exit_code != 0) {
        return exit_code;
    }
    print_figures(&sum, cli->json ? stderr : stdout);
    print_gone(cli, &undo, &sum);
    if (cli_has(cli, "--check") || sum.records + sum.refused == 0) {
        (void)output_json(cli, &rpc_undone_codec, &sum, &exit_code);
        return exit_code;
    }
    if (!cli_confirm(cli, &exit_code,
                     "This deletes %s stored records. Only their logs can bring them back.",
                     output_count(sum.records, count))) {
        return exit_code;
    }
    undo.trial = false;
    undo.through = sum.through;
    exit_code = run_steps(cli, undo, &sum);
    if (exit_code != 0 && sum.records > 0) {
        (void)fprintf(stderr, "Records deleted so far: %s. The same command deletes the rest.\n",
                      output_count(sum.records, count));
    }
    if (exit_code == 0 && !output_json(cli, &rpc_undone_codec, &sum, &exit_code)) {
        (void)printf("Records deleted: %s. To read the logs again, use `muster records import`: a "
                     "feed with --state skips what it has read.\n",
                     output_count(sum.records, count));
    }
    return exit_code;
}

const struct cli_command import_commands[] = {
    {
        .words = "records import",
        .arguments = {"LOG...", 1, CLI_ARGUMENTS_MAX},
        .summary = "Read log files or folders once, whatever their formats are",
        .example = "muster records import --serial 564D0A1B2C3D-FFFF logs.zip",
        .options = CLI_OPTIONS(TRY_READ_OPTIONS),
        .run = run_import,
    },
    {
        .words = "records imports",
        .summary = "List what each import has stored, and what a limit has refused",
        .example = "muster records imports",
        .options = CLI_OPTIONS(CLI_OPTION_UNTIL),
        .run = run_imports,
    },
    {
        .words = "records undo",
        .arguments = {"[IMPORT]", 0, 1},
        .summary = "Delete what an import has stored, as after a wrong time zone or year",
        .example = "muster records undo 5f0c2a9be417\n"
                   "muster records undo --serial esa1 --stored-since 3h --check",
        .options = CLI_OPTIONS(
            CLI_OPTION("--serial", "SERIAL", "Only the records of this appliance"),
            CLI_OPTION("--stored-since", "TIME",
                       "In place of IMPORT: the appliance's old logs that were stored since TIME"),
            CLI_OPTION("--stored-until", "TIME", "With --stored-since: and up to TIME"),
            CLI_FLAG("--live",
                     "With --stored-since: also what was stored within two days of its time"),
            CLI_OPTION_CHECK, CLI_OPTION_YES),
        .run = run_undo,
    },
    {0},
};
