/*
 * `muster archive`: OpenSearch, which keeps the records for longer than the cluster does.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>

#include "cli_output.h"
#include "cmd.h"
#include "outside_server.h"
#include "protocol/archiving.h"

/* The node tries the archive first. */
#define ENABLE_PATIENCE_MS 60000U

static int show_archive(struct cli *cli, const void *result, bool compact)
{
    static const struct column columns[] = {
        {"url", "url", COLUMN_TEXT},
        {"prefix", "prefix", COLUMN_TEXT},
        {"user", "user", COLUMN_TEXT},
        {"enabled at", "enabled_at_ms", COLUMN_TIME},
        {"last archived", "archived_at_ms", COLUMN_TIME},
        {"waiting", "waiting", COLUMN_COUNT},
        {"failing since", "failing_since_ms", COLUMN_TIME},
        {"error", "error", COLUMN_TEXT},
    };
    const struct rpc_archive *archive = result;
    (void)compact;
    if (!archive->enabled) {
        (void)printf("No archive is enabled: muster archive enable --url URL\n");
        return 0;
    }
    return output_facts(cli, &rpc_archive_codec, archive, columns,
                        sizeof(columns) / sizeof(columns[0]));
}

/* The status knows only how the leader's sending fares, and each node searches the archive itself. */
static int show_and_check(struct cli *cli, const void *result, bool compact)
{
    const struct rpc_archive *archive = result;
    struct rpc_done done = {0};
    struct connection_error error;
    const int exit_code = show_archive(cli, archive, compact);
    if (!archive->enabled || compact || cli->csv) {
        return exit_code;
    }
    (void)fflush(stdout);
    outside_server_await_settings(cli);
    if (failed(cli_try(cli, RPC_ARCHIVE_CHECK, &(struct rpc_empty){0}, &done, &error))) {
        (void)printf("\nThis node cannot use the archive now: %s\n",
                     output_safe(&cli->arena, slice_of(error.message)));
    } else {
        (void)printf("\nThe archive answers this node.\n");
    }
    return exit_code;
}

static int run_status(struct cli *cli)
{
    struct rpc_archive archive = {0};
    return cmd_read(cli, RPC_ARCHIVE_STATUS, &archive, show_and_check);
}

static int run_enable(struct cli *cli)
{
    struct outside_server_login login = {0};
    struct rpc_archive archive = {0};
    struct rpc_archive_enable params = {.url = cli_value(cli, CLI_ARCHIVE_URL),
                                        .prefix = cli_argument(cli, 0),
                                        .user = cli_value(cli, CLI_ARCHIVE_USER)};
    int exit_code = 0;
    if (params.url.size == 0) {
        return cli_usage(cli, "--url is missing");
    }
    if (!outside_server_read_login(cli, params.user, CLI_ARCHIVE_CA, "Password in OpenSearch",
                                   &login, &exit_code)) {
        return exit_code;
    }
    params.ca = login.ca;
    params.password = secret_slice(&login.password);
    cli->timeout_ms = cli->timeout_ms == 0 ? ENABLE_PATIENCE_MS : cli->timeout_ms;
    exit_code = cli_call(cli, RPC_ARCHIVE_ENABLE, &params, &archive);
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

const struct cli_command archive_commands[] = {
    {"archive enable", "[PREFIX]", 0, 1,
     CLI_TAKES(CLI_ARCHIVE_URL) | CLI_TAKES(CLI_ARCHIVE_USER) | CLI_TAKES(CLI_PASSWORD_FILE) |
         CLI_TAKES(CLI_ARCHIVE_CA),
     NULL, "Send all records to OpenSearch, into indices named PREFIX-... (default muster)",
     run_enable},
    {"archive status", NULL, 0, 0, CLI_TAKES(CLI_WATCH), NULL,
     "Show the archive, whether it answers, and how many records it lacks", run_status},
    {"archive disable", NULL, 0, 0, CLI_TAKES(CLI_YES), NULL,
     "Stop using the archive; its indices stay", run_disable},
    {0},
};
