/*
 * `muster directory`: the LDAP or Active Directory servers that users sign in with.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>

#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "cli/outside_server.h"
#include "protocol/directory_messages.h"

#define HELPDESK_LEVEL 4

static int show_directory(struct cli *cli, const void *result, bool compact)
{
    static const struct column columns[] = {
        {"url", "url", COLUMN_TEXT},
        {"active directory", "active_directory", COLUMN_YES_NO},
        {"user", "user", COLUMN_TEXT},
        {"base", "base", COLUMN_TEXT},
        {"attribute", "attribute", COLUMN_TEXT},
        {"filter", "filter", COLUMN_TEXT},
        {"admins", "admins", COLUMN_TEXT},
        {"operators", "operators", COLUMN_TEXT},
        {"viewers", "viewers", COLUMN_TEXT},
        {"helpdesk", "helpdesk", COLUMN_TEXT},
        {"recheck (s)", "recheck_s", COLUMN_COUNT},
    };
    const struct rpc_directory *directory = result;
    (void)compact;
    if (!directory->enabled) {
        (void)printf("No directory is enabled: muster directory enable --help\n");
        return 0;
    }
    const int exit_code = output_facts(cli, &rpc_directory_settings_codec, &directory->settings,
                                       columns, sizeof columns / sizeof columns[0]);
    if (directory->error.size > 0) {
        (void)printf("This node's last attempt failed: %s\n",
                     output_safe(&cli->arena, directory->error));
    }
    return exit_code;
}

static int run_status(struct cli *cli)
{
    struct rpc_directory directory = {0};
    outside_server_await_settings(cli);
    return cmd_read(cli, RPC_DIRECTORY_STATUS, &directory, show_directory);
}

/* An older leader would ignore the help desk's group, and store the other settings. */
static int check_helpdesk_is_known(struct cli *cli)
{
    struct rpc_cluster_status cluster = {0};
    const int exit_code = cli_call(cli, RPC_CLUSTER_STATUS, &(struct rpc_empty){0}, &cluster);
    return exit_code == 0 && cluster.level < HELPDESK_LEVEL
               ? cli_usage(cli, "--helpdesk needs version 0.4.0 on all members")
               : exit_code;
}

static int run_enable(struct cli *cli)
{
    struct outside_server_login login = {0};
    struct rpc_directory_enable params = {
        .settings = {.url = cli_value(cli, CLI_DIRECTORY_URL),
                     .user = cli_value(cli, CLI_DIRECTORY_USER),
                     .base = cli_value(cli, CLI_DIRECTORY_BASE),
                     .attribute = cli_value(cli, CLI_DIRECTORY_ATTRIBUTE),
                     .filter = cli_value(cli, CLI_DIRECTORY_FILTER),
                     .active_directory = cli_has(cli, CLI_ACTIVE_DIRECTORY),
                     .admins = cli_value(cli, CLI_ADMINS),
                     .operators = cli_value(cli, CLI_OPERATORS),
                     .viewers = cli_value(cli, CLI_VIEWERS),
                     .helpdesk = cli_value(cli, CLI_HELPDESK)}};
    int exit_code = 0;
    if (params.settings.url.size == 0 || params.settings.base.size == 0) {
        return cli_usage(cli, "--url and --base are required");
    }
    if (!cli_span_s(cli, CLI_RECHECK, RPC_DIRECTORY_RECHECK_S, &params.settings.recheck_s)) {
        return CLI_EXIT_USAGE;
    }
    if (params.settings.recheck_s == 0 || params.settings.recheck_s > RPC_DIRECTORY_RECHECK_MAX_S) {
        return cli_usage(cli, "--recheck must be 1 to %u s", RPC_DIRECTORY_RECHECK_MAX_S);
    }
    exit_code = params.settings.helpdesk.size > 0 ? check_helpdesk_is_known(cli) : 0;
    if (exit_code != 0) {
        return exit_code;
    }
    if (!outside_server_read_login(cli, params.settings.user, CLI_DIRECTORY_CA,
                                   "Password in the directory", &login, &exit_code)) {
        return exit_code;
    }
    params.ca = login.ca;
    params.password = secret_slice(&login.password);
    exit_code = cli_call(cli, RPC_DIRECTORY_ENABLE, &params, NULL);
    secret_release(&login.password);
    return exit_code;
}

static int run_check(struct cli *cli)
{
    outside_server_await_settings(cli);
    return cli_call(cli, RPC_DIRECTORY_CHECK, &(struct rpc_name){cli_argument(cli, 0)}, NULL);
}

static int run_disable(struct cli *cli)
{
    int exit_code = 0;
    if (!cli_confirm(cli, &exit_code, "All users of the directory will be signed out.")) {
        return exit_code;
    }
    return cli_call(cli, RPC_DIRECTORY_DISABLE, &(struct rpc_empty){0}, NULL);
}

const struct cli_command directory_commands[] = {
    {"directory enable", NULL, 0, 0,
     CLI_TAKES(CLI_DIRECTORY_URL) | CLI_TAKES(CLI_DIRECTORY_CA) | CLI_TAKES(CLI_DIRECTORY_USER) |
         CLI_TAKES(CLI_PASSWORD_FILE) | CLI_TAKES(CLI_DIRECTORY_BASE) |
         CLI_TAKES(CLI_DIRECTORY_ATTRIBUTE) | CLI_TAKES(CLI_DIRECTORY_FILTER) |
         CLI_TAKES(CLI_ACTIVE_DIRECTORY) | CLI_TAKES(CLI_ADMINS) | CLI_TAKES(CLI_OPERATORS) |
         CLI_TAKES(CLI_VIEWERS) | CLI_TAKES(CLI_HELPDESK) | CLI_TAKES(CLI_RECHECK),
     "a password", "Let users of LDAP or Active Directory sign in to the web page", run_enable},
    {"directory status", NULL, 0, 0, 0, NULL, "Show the directory's settings", run_status},
    {"directory check", "[NAME]", 0, 1, 0, NULL,
     "Try the directory from this node, and show the role that NAME would get", run_check},
    {"directory disable", NULL, 0, 0, CLI_TAKES(CLI_YES), NULL,
     "Stop using the directory, and sign its users out", run_disable},
    {0},
};
