/*
 * `muster cloud`: trying the real service. Stdout is the report for muster's maintainers. What may name the
 * organisation, the cloud's own words and links into its portal, goes to stderr.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>

#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "protocol/methods.h"
#include "protocol/schema/cloud_check.h"

#define POLL_MS 200
#define REMEDY "`muster cloud clean` removes it."

/* Until the run is done. */
static int run_probe(struct cli *cli, const char *mode, struct rpc_probe *out)
{
    char last[CMD_PROGRESS_SIZE] = "";
    int exit_code = cli_call(cli, RPC_CLOUD_CHECK, &(struct rpc_probe_order){slice_of(mode)}, out);
    if (exit_code != 0) {
        return exit_code;
    }
    const uint64_t started_ms = out->started_ms;
    while (exit_code == 0 && out->started_ms == started_ms && !out->done) {
        if (cli->terminal) {
            cmd_progress(last, "calls so far: %zu", out->calls.count);
        }
        cmd_pause(POLL_MS);
        *out = (struct rpc_probe){0};
        exit_code = cli_call(cli, RPC_CLOUD_CHECK, &(struct rpc_probe_order){0}, out);
    }
    cmd_progress_end(last);
    if (exit_code != 0 || out->started_ms != started_ms) {
        (void)fputs("The check was cut short, or its leader has changed. Test data may be left in "
                    "Cisco XDR; " REMEDY "\n",
                    stderr);
        return CLI_EXIT_UNKNOWN;
    }
    return 0;
}

static void move_details_to_stderr(struct cli *cli, const union list_of_rpc_probe_row *list)
{
    struct rpc_probe_row *rows = list->items;
    for (size_t i = 0; i < list->count; i++) {
        if (rows[i].detail.size > 0) {
            (void)fprintf(stderr, "%s\n  %s\n", output_safe(&cli->arena, rows[i].name),
                          output_safe(&cli->arena, rows[i].detail));
        }
        rows[i].detail = (struct slice){0};
    }
}

static size_t count_calls(const struct rpc_probe *probe, const char *outcome)
{
    size_t count = 0;
    for (size_t i = 0; i < probe->calls.count; i++) {
        count += slice_equal(probe->calls.items[i].outcome, slice_of(outcome));
    }
    return count;
}

static void print_report(struct cli *cli, const struct rpc_probe *probe)
{
    const struct rpc_probe_row *calls = probe->calls.items;
    const struct rpc_probe_row *questions = probe->questions.items;
    struct arena *arena = &cli->arena;
    (void)printf("muster %s, region %s\n\n%-8s %-30s %4s %6s  NOTE\n",
                 output_safe(arena, probe->version), output_safe(arena, probe->region), "RESULT",
                 "CALL", "HTTP", "MS");
    for (size_t i = 0; i < probe->calls.count; i++) {
        char status[24] = "-";
        if (calls[i].status != 0) {
            (void)snprintf(status, sizeof status, "%llu", (unsigned long long)calls[i].status);
        }
        (void)printf("%-8s %-30s %4s %6llu%s%s\n", output_safe(arena, calls[i].outcome),
                     output_safe(arena, calls[i].name), status,
                     (unsigned long long)calls[i].took_ms, calls[i].note.size > 0 ? "  " : "",
                     calls[i].note.size > 0 ? output_safe(arena, calls[i].note) : "");
    }
    (void)printf("\n%zu worked, %zu differed from muster's assumptions, %zu failed, %zu skipped.\n",
                 count_calls(probe, "ok"), count_calls(probe, "differs"),
                 count_calls(probe, "failed"), count_calls(probe, "skipped"));
    for (size_t i = 0; i < probe->questions.count; i++) {
        (void)printf("\n%s\n  %s: %s\n", output_safe(arena, questions[i].name),
                     output_safe(arena, questions[i].outcome),
                     output_safe(arena, questions[i].note));
    }
}

static int show_probe(struct cli *cli, const char *mode)
{
    struct rpc_probe probe = {0};
    int exit_code = run_probe(cli, mode, &probe);
    if (exit_code != 0) {
        return exit_code;
    }
    move_details_to_stderr(cli, &probe.calls);
    move_details_to_stderr(cli, &probe.questions);
    if (!output_json(cli, &rpc_probe_codec, &probe, &exit_code)) {
        print_report(cli, &probe);
    }
    (void)fflush(stdout);
    if (probe.data_left) {
        (void)fputs("\nTest data may be left in Cisco XDR; " REMEDY "\n", stderr);
    }
    if (probe.questions.count > 0) {
        (void)fputs("\nThe report on stdout holds no secret and nothing that names your "
                    "organisation.\nTo pass it on, see \"Report a difference\" in the manual's "
                    "guide \"Troubleshooting\".\n",
                    stderr);
    }
    if (count_calls(&probe, "failed") > 0) {
        return CLI_EXIT_ERROR;
    }
    return count_calls(&probe, "differs") > 0 ? CLI_EXIT_WARNING : exit_code;
}

static int run_cloud_check(struct cli *cli)
{
    bool leaves = cli_has(cli, "--leave");
    int exit_code = CLI_EXIT_USAGE;
    if (!cli_confirm(cli, &exit_code,
                     "The leader will make about 35 calls to Cisco XDR. It creates a sighting, a "
                     "casebook and a disabled module, all named \"muster cloud check\", and %s. No "
                     "record of this cluster is sent, and no response action is run.",
                     leaves ? "leaves them there until `muster cloud clean`"
                            : "removes them again")) {
        return exit_code;
    }
    return show_probe(cli, leaves ? "leave" : "check");
}

static int run_cloud_clean(struct cli *cli)
{
    return show_probe(cli, "clean");
}

const struct cli_command cloud_commands[] = {
    {
        .words = "cloud check",
        .summary =
            "Try each call to Cisco XDR (Threat Response) with test data, and report what differs",
        .example = "muster cloud check --leave",
        .options = CLI_OPTIONS(
            CLI_OPTION_YES,
            CLI_FLAG("--leave", "Leave the test data in Cisco XDR, to inspect it in the portal")),
        .run = run_cloud_check,
    },
    {
        .words = "cloud clean",
        .summary = "Remove test data that `cloud check` left in Cisco XDR",
        .example = "muster cloud clean",
        .run = run_cloud_clean,
    },
    {0},
};
