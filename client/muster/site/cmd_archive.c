/*
 * `muster archive`: OpenSearch, which keeps the records for longer than the cluster does.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cmd_archive.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/number.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "cli/outside_server.h"
#include "protocol/methods.h"
#include "protocol/retention_messages.h"
#include "protocol/schema/archive.h"

/* The node tries the archive first. */
#define ENABLE_PATIENCE_MS 60000U

#define VERIFY_LOOK_MS 200U

/* Ten seconds: several turns of the leader's walk through the gap. */
#define GAP_LOOKS_MAX 50U

static int show_archive(struct cli *cli, const void *result, bool compact)
{
    static const struct column columns[] = {
        {"url", "url", COLUMN_TEXT},
        {"prefix", "prefix", COLUMN_TEXT},
        {"user", "user", COLUMN_TEXT},
        {"enabled at", "enabled_at_ms", COLUMN_TIME},
        {"last archived", "archived_at_ms", COLUMN_TIME},
        {"waiting", "waiting", COLUMN_COUNT},
        {"lost", "loss", COLUMN_TEXT},
        {"failing since", "failing_since_ms", COLUMN_TIME},
        {"error", "error", COLUMN_TEXT},
    };
    const struct rpc_archive *archive = result;
    (void)compact;
    if (!archive->enabled) {
        (void)printf("No archive is enabled: muster archive enable --url URL\n");
        return 0;
    }
    return output_facts(cli, &rpc_archive_codec, archive, columns, COUNT(columns));
}

void cmd_print_unfetched(const struct rpc_archive *archive, FILE *out)
{
    char count[OUTPUT_TEXT_SIZE];
    char since[OUTPUT_TEXT_SIZE];
    if (archive->unfetched > 0) {
        (void)fprintf(out,
                      "The archive has records that the cluster lacks: up to %s, since %s.\n"
                      "  how to fix: muster archive fetch\n",
                      output_count(archive->unfetched, count),
                      output_time(archive->unfetched_since_ms, since));
    }
}

/* The status knows only how the leader's sending fares, and each node searches the archive itself. */
static int run_status(struct cli *cli)
{
    struct rpc_archive archive = {0};
    struct rpc_done done = {0};
    struct connection_error error;
    const int exit_code = cmd_read(cli, RPC_ARCHIVE_STATUS, &archive, show_archive);
    if (exit_code != 0 || !archive.enabled) {
        return exit_code;
    }
    const bool is_text = !cli->json && !cli->csv;
    if (is_text && archive.retention_days != 0) {
        (void)printf("\nA month is deleted %llu days after its end.\n",
                     (unsigned long long)archive.retention_days);
    }
    (void)fflush(stdout);
    cmd_print_unfetched(&archive, stderr);
    outside_server_await_settings(cli);
    if (failed(cli_try(cli, RPC_ARCHIVE_CHECK, &(struct rpc_empty){0}, &done, &error))) {
        (void)fprintf(is_text ? stdout : stderr, "\nThis node cannot use the archive now: %s\n",
                      output_safe(&cli->arena, slice_of(error.message)));
        return CLI_EXIT_UNREACHABLE;
    }
    if (is_text) {
        (void)printf("\nThe archive answers this node.\n");
    }
    return archive.error.size > 0 ? CLI_EXIT_UNREACHABLE : 0;
}

static int run_enable(struct cli *cli)
{
    struct outside_server_login login = {0};
    struct rpc_archive archive = {0};
    struct rpc_archive_enable params = {.url = cli_value(cli, "--url"),
                                        .prefix = cli_argument(cli, 0),
                                        .user = cli_value(cli, "--user"),
                                        .confirmed = cli_has(cli, "--yes")};
    int exit_code = 0;
    if (params.url.size == 0) {
        return cli_usage(cli, "--url is missing");
    }
    if (!outside_server_read_login(cli, params.user, "--archive-ca", "Password in OpenSearch",
                                   &login, &exit_code)) {
        return exit_code;
    }
    params.ca = login.ca;
    params.password = secret_slice(&login.password);
    cli->timeout_ms = cli->timeout_ms == 0 ? ENABLE_PATIENCE_MS : cli->timeout_ms;
    exit_code = cli_call(cli, RPC_ARCHIVE_ENABLE, &params, &archive);
    if (exit_code == 0 && archive.question.size > 0 &&
        cli_confirm(cli, &exit_code, "%s", output_safe(&cli->arena, archive.question))) {
        params.confirmed = true;
        archive = (struct rpc_archive){0};
        exit_code = cli_call(cli, RPC_ARCHIVE_ENABLE, &params, &archive);
    }
    secret_release(&login.password);
    if (exit_code != 0 || output_json(cli, &rpc_archive_codec, &archive, &exit_code)) {
        return exit_code;
    }
    return show_archive(cli, &archive, false);
}

static int run_disable(struct cli *cli)
{
    int exit_code = 0;
    if (!cli_confirm(cli, &exit_code,
                     "Searches will end where the cluster's records do, and old records will be "
                     "deleted without being archived.")) {
        return exit_code;
    }
    return cli_call(cli, RPC_ARCHIVE_DISABLE, &(struct rpc_empty){0}, NULL);
}

static int run_verify(struct cli *cli)
{
    struct rpc_archive_verify params = {.begins = true};
    struct rpc_archive_verified found = {0};
    char compared[OUTPUT_TEXT_SIZE];
    char repaired[OUTPUT_TEXT_SIZE];
    int exit_code = cli_call(cli, RPC_ARCHIVE_VERIFY, &params, &found);
    params.begins = false;
    while (exit_code == 0 && !found.finished) {
        cmd_pause(VERIFY_LOOK_MS);
        found = (struct rpc_archive_verified){0};
        exit_code = cli_call(cli, RPC_ARCHIVE_VERIFY, &params, &found);
    }
    if (exit_code == 0 && !output_json(cli, &rpc_archive_verified_codec, &found, &exit_code)) {
        (void)printf("Records compared: %s. Messages sent again: %s.\n",
                     output_count(found.compared, compared),
                     output_count(found.repaired, repaired));
    }
    if (exit_code != 0 || found.lost == 0) {
        return exit_code;
    }
    (void)fflush(stdout);
    (void)fprintf(
        stderr,
        "incomplete: the archive has lost %s that the cluster does not have\n"
        "  how to fix: restore them in OpenSearch, or give them up with `muster archive forget`\n",
        output_safe(&cli->arena, found.loss));
    return CLI_EXIT_UNREACHABLE;
}

/* Stores one page, and moves `asked` on. Its memory goes with it, since there may be millions. */
static int fetch_page(struct cli *cli, struct rpc_archive_fetch *asked, struct rpc_submitted *sum)
{
    const struct arena kept = cli->arena;
    struct rpc_archive_fetched page = {0};
    struct rpc_submitted stored = {0};
    cli->arena = (struct arena){0};
    int exit_code = cli_call(cli, RPC_ARCHIVE_FETCH, asked, &page);
    if (exit_code == 0 && page.records.count > 0) {
        exit_code = cli_call(cli, RPC_RECORDS_SUBMIT, &(struct rpc_submit){.records = page.records},
                             &stored);
    }
    arena_release(&cli->arena);
    cli->arena = kept;
    sum->accepted += stored.accepted;
    sum->duplicates += stored.duplicates;
    asked->before_time_ms = page.next_time_ms;
    asked->before_sequence = page.next_sequence;
    return exit_code;
}

/* Answers are called incomplete until the leader has seen the fetched records. */
static int await_closed_gap(struct cli *cli, struct rpc_archive archive)
{
    int exit_code = 0;
    unsigned idle_count = 0;
    while (exit_code == 0 && archive.unfetched > 0 && idle_count < GAP_LOOKS_MAX) {
        const uint64_t before = archive.unfetched;
        cmd_pause(VERIFY_LOOK_MS);
        archive = (struct rpc_archive){0};
        exit_code = cli_call(cli, RPC_ARCHIVE_STATUS, &(struct rpc_empty){0}, &archive);
        idle_count = archive.unfetched == before ? idle_count + 1 : 0;
    }
    cmd_print_unfetched(&archive, stderr);
    return exit_code;
}

static int run_fetch(struct cli *cli)
{
    struct rpc_archive_fetch asked = {0};
    struct rpc_submitted sum = {0};
    char accepted[OUTPUT_TEXT_SIZE];
    char duplicates[OUTPUT_TEXT_SIZE];
    struct rpc_archive archive = {0};
    if (!cli_time_ms(cli, "--since", &asked.since_ms)) {
        return CLI_EXIT_USAGE;
    }
    int exit_code = cli_call(cli, RPC_ARCHIVE_STATUS, &(struct rpc_empty){0}, &archive);
    if (exit_code != 0) {
        return exit_code;
    }
    if (asked.since_ms == 0) {
        asked.since_ms = archive.unfetched_since_ms;
        asked.skips_deleted = true;
    }
    if (asked.since_ms == 0) {
        return cli_usage(
            cli, "no restore has left a known gap; give --since, as after `cluster recover`");
    }
    do {
        exit_code = fetch_page(cli, &asked, &sum);
    } while (exit_code == 0 && asked.before_sequence != 0);
    if (exit_code == 0) {
        exit_code = await_closed_gap(cli, archive);
    }
    if (exit_code == 0 && !output_json(cli, &rpc_submitted_codec, &sum, &exit_code)) {
        (void)printf("Records stored: %s. Already stored: %s.\n",
                     output_count(sum.accepted, accepted),
                     output_count(sum.duplicates, duplicates));
    }
    return exit_code;
}

static bool read_days(const char *text, uint64_t *out)
{
    if (strcmp(text, "forever") == 0) {
        *out = 0;
        return true;
    }
    return number_parse(slice_of(text), RPC_RETENTION_DAYS_MAX, out) && *out >= 1;
}

static int run_retention(struct cli *cli)
{
    struct rpc_archive_retention params = {.trial = true};
    struct rpc_archive_expiry expiry = {0};
    char now[OUTPUT_TEXT_SIZE];
    if (!read_days(cli->arguments[0], &params.days)) {
        return cli_usage(cli, "give the days as a number from 1 to %d, or \"forever\"",
                         RPC_RETENTION_DAYS_MAX);
    }
    int exit_code = cli_call(cli, RPC_ARCHIVE_RETENTION, &params, &expiry);
    const struct slice lost = expiry.past_both.size > 0 ? expiry.past_both : expiry.what;
    if (exit_code != 0 ||
        (lost.size > 0 &&
         !cli_confirm(cli, &exit_code,
                      "By the leader's clock it is %s. This deletes %s from the archive. It is "
                      "their last copy.",
                      output_time(expiry.now_ms, now), output_safe(&cli->arena, lost)))) {
        return exit_code;
    }
    params.trial = false;
    params.documents = expiry.documents;
    expiry = (struct rpc_archive_expiry){0};
    exit_code = cli_call(cli, RPC_ARCHIVE_RETENTION, &params, &expiry);
    if (exit_code != 0 || output_json(cli, &rpc_archive_expiry_codec, &expiry, &exit_code)) {
        return exit_code;
    }
    if (params.days == 0) {
        (void)printf("The archive keeps everything.\n");
    } else {
        (void)printf("The archive keeps a month for %llu days after its end, and while the cluster "
                     "has records as old.\n",
                     (unsigned long long)params.days);
    }
    if (expiry.documents > 0) {
        (void)printf("Deleting %s.\n", output_safe(&cli->arena, expiry.what));
    }
    if (expiry.past_archive.size > 0 && !slice_equal(expiry.past_archive, expiry.what)) {
        (void)printf("Past this retention already: %s. Their last copy goes when the cluster "
                     "deletes their month.\n",
                     output_safe(&cli->arena, expiry.past_archive));
    }
    return 0;
}

static int run_forget(struct cli *cli)
{
    struct rpc_archive archive = {0};
    int exit_code = cli_call(cli, RPC_ARCHIVE_STATUS, &(struct rpc_empty){0}, &archive);
    if (exit_code == 0 && archive.lost == 0) {
        (void)fprintf(stderr, "The archive is not known to have lost anything.\n");
        return 0;
    }
    if (exit_code != 0 ||
        !cli_confirm(cli, &exit_code,
                     "The archive has lost %s. Answers will no longer say that they are missing.",
                     output_safe(&cli->arena, archive.loss))) {
        return exit_code;
    }
    return cli_call(cli, RPC_ARCHIVE_FORGET, &(struct rpc_archive_forget){archive.lost}, NULL);
}

const struct cli_command archive_commands[] = {
    {
        .words = "archive enable",
        .arguments = {"[PREFIX]", 0, 1},
        .summary =
            "Send all records to OpenSearch, into indices named PREFIX-... (at first muster)",
        .example = "muster archive enable --url https://search.example.com:9200 --user muster",
        .options = CLI_OPTIONS(
            CLI_OPTION("--url", "URL", "https URL of OpenSearch; separate its nodes with commas"),
            CLI_OPTION("--user", "NAME", "User in OpenSearch; its password is asked for"),
            CLI_OPTION_PASSWORD_FILE,
            CLI_OPTION("--archive-ca", "FILE", "CA of OpenSearch (default: the system's CAs)"),
            CLI_OPTION_YES),
        .run = run_enable,
    },
    {
        .words = "archive status",
        .summary = "Show the archive, whether it answers, and how many records it lacks",
        .example = "muster archive status --watch",
        .options = CLI_OPTIONS(CLI_OPTION_WATCH),
        .run = run_status,
    },
    {
        .words = "archive verify",
        .summary = "Compare the cluster's records with the archive, and send again what differs",
        .example = "muster archive verify",
        .run = run_verify,
    },
    {
        .words = "archive fetch",
        .summary = "After a restore: store again what only the archive has",
        .example = "muster archive fetch --since 2026-08-23",
        .options = CLI_OPTIONS(CLI_OPTION_SINCE),
        .run = run_fetch,
    },
    {
        .words = "archive retention",
        .arguments = {"DAYS|forever", 1, 1},
        .summary = "Set how long the archive keeps a month, and delete the older ones",
        .example = "muster archive retention 1825",
        .options = CLI_OPTIONS(CLI_OPTION_YES),
        .run = run_retention,
    },
    {
        .words = "archive forget",
        .summary = "Give up the documents that the archive has lost",
        .example = "muster archive forget",
        .options = CLI_OPTIONS(CLI_OPTION_YES),
        .run = run_forget,
    },
    {
        .words = "archive disable",
        .summary = "Stop using the archive; its indices stay",
        .example = "muster archive disable",
        .options = CLI_OPTIONS(CLI_OPTION_YES),
        .run = run_disable,
    },
    {0},
};
