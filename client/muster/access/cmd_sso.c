/*
 * `muster sso`: single sign-on through a reverse proxy.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>

#include "base/array.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "protocol/methods.h"
#include "protocol/schema/web.h"

/* Standard output has the secret alone, so that it can be redirected into a file. */
static int run_enable(struct cli *cli)
{
    const struct rpc_proxy_groups groups = {.operators = cli_value(cli, "--operators"),
                                            .viewers = cli_value(cli, "--viewers"),
                                            .helpdesk = cli_value(cli, "--helpdesk"),
                                            .sign_out = cli_value(cli, "--sign-out"),
                                            .allow_delete = cli_has(cli, "--allow-delete")};
    struct rpc_proxy proxy = {0};
    int exit_code = cli_call(cli, RPC_PROXY_ENABLE, &groups, &proxy);
    if (exit_code != 0 || output_json(cli, &rpc_proxy_codec, &proxy, &exit_code)) {
        return exit_code;
    }
    if (proxy.secret.size == 0) {
        (void)fprintf(stderr, "The groups are replaced. The proxy's secret stays the same.\n");
        return 0;
    }
    (void)printf("%s\n", output_safe(&cli->arena, proxy.secret));
    (void)fprintf(stderr, "This secret is not shown again. The proxy must send it in the header "
                          "X-Muster-Proxy-Secret.\n");
    return 0;
}

static int show_proxy(struct cli *cli, const void *result, bool compact)
{
    static const struct column columns[] = {
        {"operators", "operators", COLUMN_TEXT},         {"viewers", "viewers", COLUMN_TEXT},
        {"helpdesk", "helpdesk", COLUMN_TEXT},           {"sign-out", "sign_out", COLUMN_TEXT},
        {"allow-delete", "allow_delete", COLUMN_YES_NO},
    };
    const struct rpc_proxy *proxy = result;
    (void)compact;
    if (!proxy->enabled) {
        (void)printf("No reverse proxy is enabled: muster sso enable --help\n");
        return 0;
    }
    (void)printf("A reverse proxy is enabled.\n");
    return output_facts(cli, &rpc_proxy_groups_codec, &proxy->groups, columns, COUNT(columns));
}

static int run_status(struct cli *cli)
{
    struct rpc_proxy proxy = {0};
    return cmd_read(cli, RPC_PROXY_STATUS, &proxy, show_proxy);
}

static int run_disable(struct cli *cli)
{
    int exit_code = 0;
    if (!cli_confirm(cli, &exit_code, "Nobody will be able to use the page through the proxy.")) {
        return exit_code;
    }
    return cli_call(cli, RPC_PROXY_DISABLE, &(struct rpc_empty){0}, NULL);
}

const struct cli_command sso_commands[] = {
    {
        .words = "sso enable",
        .summary = "Trust a reverse proxy, give its groups roles, and print its secret",
        .example = "muster sso enable --operators soc --viewers mail-team",
        .options = CLI_OPTIONS(
            CLI_OPTION("--operators", "GROUP", "Group whose members get the role operator"),
            CLI_OPTION("--viewers", "GROUP", "Group whose members get the role viewer"),
            CLI_OPTION("--helpdesk", "GROUP", "Group whose members get the role helpdesk"),
            CLI_FLAG("--allow-delete", "Let its operators delete held mail, without a password"),
            CLI_OPTION("--sign-out", "URL", "Where the proxy signs users out")),
        .run = run_enable,
    },
    {
        .words = "sso status",
        .summary = "Show the groups that have roles",
        .example = "muster sso status",
        .run = run_status,
    },
    {
        .words = "sso disable",
        .summary = "Stop trusting the reverse proxy, and forget its secret",
        .example = "muster sso disable",
        .options = CLI_OPTIONS(CLI_OPTION_YES),
        .run = run_disable,
    },
    {0},
};
