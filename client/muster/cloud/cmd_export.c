/*
 * `muster export`: what became of records in the cloud.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "cloud_lines.h"
#include "protocol/methods.h"
#include "protocol/record.h"

static int show_export(struct cli *cli, const void *result, bool compact)
{
    static const struct column columns[] = {
        {"state", "state", COLUMN_TEXT},
        {"enabled", "enabled", COLUMN_TEXT},
        {"only", "only", COLUMN_TEXT},
        {"omitted", "omitted", COLUMN_TEXT},
        {"to Cisco XDR", "sends", COLUMN_TEXT},
        {"exporter", "exporter", COLUMN_TEXT},
        {"paused", "paused", COLUMN_YES_NO},
        {"paused because", "pause_reason", COLUMN_TEXT},
        {"last export", "delivered_at_ms", COLUMN_TIME},
        {"last error", "last_error", COLUMN_TEXT},
        {"cloud calls paused until", "cloud_pause_until_ms", COLUMN_TIME},
        {"cloud calls paused because", "cloud_pause_reason", COLUMN_TEXT},
        {"duplicates", "duplicates", COLUMN_COUNT},
        {"bundles sent", "bundles_sent", COLUMN_COUNT},
        {"calls left", "quota_remaining", COLUMN_COUNT},
        {"calls in the last hour", "calls_last_hour", COLUMN_COUNT},
        {"hourly call limit", "quota_limit", COLUMN_COUNT},
        /* The last, so that it can be left out. */
        {"pending limit", "outbox_max", COLUMN_COUNT},
    };
    const struct rpc_export *export = result;
    if (compact) {
        cloud_lines_export(cli, export, false);
        return 0;
    }
    cloud_lines_balance(export);
    (void)printf("\n");
    struct rpc_export shown = *export;
    shown.sends = cloud_lines_sent(cli, export);
    shown.quota_limit = export->quota_limit == 0 ? UINT64_MAX : export->quota_limit;
    bool unlimited = export->outbox_max == RECORD_NUMBER_MAX;
    return output_facts(cli, &rpc_export_codec, &shown, columns, COUNT(columns) - unlimited);
}

static int run_export_status(struct cli *cli)
{
    struct rpc_export export = {0};
    return cmd_read(cli, RPC_EXPORT_STATUS, &export, show_export);
}

static int run_export_enable(struct cli *cli)
{
    const struct rpc_export_enable enable = {.all = cli_has(cli, "--all")};
    const struct rpc_select select = {.only = cli_value(cli, "--only")};
    const bool selects = cli_has(cli, "--only");
    if (selects && (enable.all || !slice_is(select.only, EXPORT_ONLY_THREATS))) {
        return cli_usage(cli, "give either --all or --only threats");
    }
    struct rpc_export export = {.only = select.only};
    int exit_code = 0;
    if (!selects && !enable.all && !cli_has(cli, "--yes")) {
        exit_code = cli_call(cli, RPC_EXPORT_STATUS, &(struct rpc_empty){0}, &export);
    }
    const bool is_all = export.only.size == 0;
    if (exit_code != 0 ||
        !cli_confirm(cli, &exit_code,
                     "For every message that %s, the sender, recipients, subject, addresses, "
                     "links, and file names and hashes will be sent to your organisation's private "
                     "intelligence store in Cisco XDR, and so will the full URL of every web "
                     "request%s. `muster export omit` leaves some of it out.",
                     is_all ? "the appliances handle" : "is a threat",
                     is_all ? ""
                            : " that is one. Other records, even those pending now, will never be "
                              "sent")) {
        return exit_code;
    }
    return selects ? cli_call(cli, RPC_EXPORT_SELECT, &select, NULL)
                   : cli_call(cli, RPC_EXPORT_ENABLE, &enable, NULL);
}

static int run_export_disable(struct cli *cli)
{
    struct rpc_empty empty = {0};
    return cli_call(cli, RPC_EXPORT_DISABLE, &empty, NULL);
}

static int run_export_omit(struct cli *cli)
{
    struct rpc_omit omit = {.omitted = cli_argument(cli, 0)};
    return cli_call(cli, RPC_EXPORT_OMIT, &omit, NULL);
}

static int run_export_pause(struct cli *cli)
{
    struct rpc_pause pause = {.reason = cli_value(cli, "--reason")};
    return cli_call(cli, RPC_EXPORT_PAUSE, &pause, NULL);
}

static int run_export_resume(struct cli *cli)
{
    struct rpc_empty empty = {0};
    return cli_call(cli, RPC_EXPORT_RESUME, &empty, NULL);
}

static int run_export_discard_pending(struct cli *cli)
{
    struct rpc_empty empty = {0};
    struct rpc_export export = {0};
    char count[OUTPUT_TEXT_SIZE];
    int exit_code = cli_call(cli, RPC_EXPORT_STATUS, &empty, &export);
    if (exit_code != 0 ||
        !cli_confirm(cli, &exit_code,
                     "The pending records (currently %s) will never be exported. They stay "
                     "searchable until retention deletes them. This cannot be undone.",
                     output_count(export.pending, count))) {
        return exit_code;
    }
    if (cli->timeout_ms == 0) {
        cli->timeout_ms = RPC_DEADLINE_MAX_MS; /* There may be millions. */
    }
    return cli_call(cli, RPC_EXPORT_DISCARD_PENDING, &empty, NULL);
}

/* One page, or all as one. Only an empty page shows the end. */
static int read_dead_letters(struct cli *cli, struct rpc_page page, struct rpc_dead_letters *out)
{
    union list_of_rpc_dead_letter all = {0};
    for (;;) {
        *out = (struct rpc_dead_letters){0};
        const int exit_code = cli_call(cli, RPC_EXPORT_DEAD_LETTERS, &page, out);
        if (exit_code != 0 || !cmd_wants_all(cli)) {
            return exit_code;
        }
        if (out->dead_letters.count == 0) {
            out->dead_letters = all;
            return 0;
        }
        cmd_append_rows(cli, &all.any, out->dead_letters.any, sizeof(struct rpc_dead_letter));
        page.after = all.items[all.count - 1].sequence;
    }
}

static int run_dead_letters_list(struct cli *cli)
{
    static const struct column columns[] = {
        {"SEQUENCE", "sequence", COLUMN_TEXT}, {"REFUSED", "at_ms", COLUMN_TIME},
        {"SERIAL", "serial", COLUMN_SPARE},    {"RECORD", "id", COLUMN_TEXT},
        {"REASON", "reason", COLUMN_WRAPPED},
    };
    struct rpc_page page = {0};
    struct rpc_dead_letters letters = {0};
    if (!cli_number(cli, "--after", 0, &page.after) || !cmd_read_page_size(cli, &page.limit)) {
        return CLI_EXIT_USAGE;
    }
    int exit_code = read_dead_letters(cli, page, &letters);
    if (exit_code != 0 || output_json(cli, &rpc_dead_letters_codec, &letters, &exit_code)) {
        return exit_code;
    }
    return output_list(cli, &rpc_dead_letter_codec, &letters.dead_letters.any, columns,
                       COUNT(columns), "There are no dead letters.");
}

/* "all" is 0 on the wire, so that a forgotten number cannot mean it. */
static bool read_sequence(struct cli *cli, struct rpc_sequence *out)
{
    const char *text = cli->arguments[0];
    char *end = NULL;
    *out = (struct rpc_sequence){0};
    if (strcmp(text, "all") == 0) {
        return true;
    }
    out->sequence = strtoull(text, &end, 10);
    if (end == text || *end != '\0' || out->sequence == 0 || text[0] == '-') {
        (void)cli_usage(cli,
                        "SEQUENCE must be a number from `muster export dead-letters list`, or all");
        return false;
    }
    return true;
}

static int run_dead_letters_retry(struct cli *cli)
{
    struct rpc_sequence sequence;
    return read_sequence(cli, &sequence) ? cli_call(cli, RPC_EXPORT_RETRY, &sequence, NULL)
                                         : CLI_EXIT_USAGE;
}

static int run_dead_letters_discard(struct cli *cli)
{
    struct rpc_sequence sequence;
    int exit_code = CLI_EXIT_USAGE;
    if (!read_sequence(cli, &sequence) ||
        !cli_confirm(cli, &exit_code, "%s will be discarded permanently.",
                     sequence.sequence == 0 ? "All dead letters" : "This dead letter")) {
        return exit_code;
    }
    return cli_call(cli, RPC_EXPORT_DISCARD, &sequence, NULL);
}

const struct cli_command export_commands[] = {
    {
        .words = "export status",
        .summary = "Show the export's state and totals",
        .example = "muster export status --watch",
        .options = CLI_OPTIONS(CLI_OPTION_WATCH),
        .run = run_export_status,
    },
    {
        .words = "export enable",
        .summary = "Export threats to Cisco XDR, or whatever was chosen earlier",
        .example = "muster export enable",
        .options = CLI_OPTIONS(CLI_OPTION_YES,
                               CLI_FLAG("--all", "Also send clean mail and ordinary web requests"),
                               CLI_OPTION("--only", "threats", "Go back from --all to threats")),
        .run = run_export_enable,
    },
    {
        .words = "export disable",
        .summary = "Stop sending records, cases and automatic lookups to Cisco XDR",
        .example = "muster export disable",
        .run = run_export_disable,
    },
    {
        .words = "export omit",
        .arguments = {"WHAT[,WHAT]", 1, 1},
        .summary = "Withhold more from Cisco XDR: subjects, recipients, internal, web-urls; "
                   "`nothing` clears the list",
        .example = "muster export omit subjects,recipients",
        .options = CLI_OPTIONS(CLI_OPTION_YES),
        .run = run_export_omit,
    },
    {
        .words = "export pause",
        .summary = "Pause the export; records are kept",
        .example = "muster export pause --reason 'change 42'",
        .options = CLI_OPTIONS(CLI_OPTION("--reason", "TEXT", "Reason, shown in the status")),
        .run = run_export_pause,
    },
    {
        .words = "export resume",
        .summary = "Resume the export",
        .example = "muster export resume",
        .run = run_export_resume,
    },
    {
        .words = "export discard-pending",
        .summary = "Discard the pending records from the export; they stay searchable",
        .example = "muster export discard-pending",
        .options = CLI_OPTIONS(CLI_OPTION_YES),
        .run = run_export_discard_pending,
    },
    {
        .words = "export dead-letters list",
        .summary = "List records that Cisco XDR permanently refused, with the reason",
        .example = "muster export dead-letters list --limit 10",
        .options =
            CLI_OPTIONS(CLI_OPTION("--after", "SEQUENCE", "Next page: rows after this one"),
                        CLI_OPTION("--limit", "COUNT",
                                   "Maximum number of rows (default 100; all in a CSV file)")),
        .run = run_dead_letters_list,
    },
    {
        .words = "export dead-letters retry",
        .arguments = {"SEQUENCE|all", 1, 1},
        .summary = "Retry dead letters",
        .example = "muster export dead-letters retry all",
        .run = run_dead_letters_retry,
    },
    {
        .words = "export dead-letters discard",
        .arguments = {"SEQUENCE|all", 1, 1},
        .summary = "Discard dead letters",
        .example = "muster export dead-letters discard 4711",
        .options = CLI_OPTIONS(CLI_OPTION_YES),
        .run = run_dead_letters_discard,
    },
    {0},
};
