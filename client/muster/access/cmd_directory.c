/*
 * `muster directory`: the LDAP or Active Directory servers that users sign in with.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>

#include "base/array.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "cli/outside_server.h"
#include "protocol/methods.h"
#include "protocol/schema/directory.h"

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
                                       columns, COUNT(columns));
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

static int run_enable(struct cli *cli)
{
    struct outside_server_login login = {0};
    struct rpc_directory_enable params = {
        .settings = {.url = cli_value(cli, "--url"),
                     .user = cli_value(cli, "--user"),
                     .base = cli_value(cli, "--base"),
                     .attribute = cli_value(cli, "--attribute"),
                     .filter = cli_value(cli, "--filter"),
                     .active_directory = cli_has(cli, "--active-directory"),
                     .admins = cli_value(cli, "--admins"),
                     .operators = cli_value(cli, "--operators"),
                     .viewers = cli_value(cli, "--viewers"),
                     .helpdesk = cli_value(cli, "--helpdesk")}};
    int exit_code = 0;
    if (params.settings.url.size == 0 || params.settings.base.size == 0) {
        return cli_usage(cli, "--url and --base are required");
    }
    if (!cli_span_s(cli, "--recheck", RPC_DIRECTORY_RECHECK_S, &params.settings.recheck_s)) {
        return CLI_EXIT_USAGE;
    }
    if (params.settings.recheck_s == 0 || params.settings.recheck_s > RPC_DIRECTORY_RECHECK_MAX_S) {
        return cli_usage(cli, "--recheck must be 1 to %u s", RPC_DIRECTORY_RECHECK_MAX_S);
    }
    if (!outside_server_read_login(cli, params.settings.user, "--directory-ca",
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
    {
        .words = "directory enable",
        .secret = "a password",
        .summary = "Let users of LDAP or Active Directory sign in to the web interface",
        .example = "muster directory enable --url ldaps://ldap.example.com \\\n"
                   "    --base dc=example,dc=com --viewers cn=soc,dc=example,dc=com",
        .options = CLI_OPTIONS(
            CLI_OPTION("--url", "URL",
                       "ldaps://HOST, or ldap://HOST for StartTLS; commas between servers"),
            CLI_OPTION("--directory-ca", "FILE", "CA of the servers (default: the system's CAs)"),
            CLI_OPTION("--user", "DN",
                       "Account that muster searches with; its password is asked for"),
            CLI_OPTION_PASSWORD_FILE,
            CLI_OPTION("--base", "DN", "Base DN below which users are searched"),
            CLI_OPTION("--attribute", "NAME",
                       "Attribute with the name to sign in with (default uid or sAMAccountName)"),
            CLI_OPTION("--filter", "FILTER", "LDAP filter that users must match as well"),
            CLI_FLAG("--active-directory",
                     "Use sAMAccountName, follow nested groups, refuse disabled accounts"),
            CLI_OPTION("--admins", "GROUP", "Group whose members get the role admin"),
            CLI_OPTION("--operators", "GROUP", "Group whose members get the role operator"),
            CLI_OPTION("--viewers", "GROUP", "Group whose members get the role viewer"),
            CLI_OPTION("--helpdesk", "GROUP", "Group whose members get the role helpdesk"),
            CLI_OPTION("--recheck", "SPAN",
                       "How often signed-in users are looked up again (default 60s)")),
        .run = run_enable,
    },
    {
        .words = "directory status",
        .summary = "Show the directory's settings",
        .example = "muster directory status",
        .run = run_status,
    },
    {
        .words = "directory check",
        .arguments = {"[NAME]", 0, 1},
        .summary = "Try the directory from this node, and show the role that NAME would get",
        .example = "muster directory check anna",
        .run = run_check,
    },
    {
        .words = "directory disable",
        .summary = "Stop using the directory, and sign its users out",
        .example = "muster directory disable",
        .options = CLI_OPTIONS(CLI_OPTION_YES),
        .run = run_disable,
    },
    {0},
};
