/*
 * `muster api token`: the tokens of the HTTP API.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>

#include "base/array.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "protocol/methods.h"
#include "protocol/schema/web.h"

/* Standard output has the token alone, so that it can be redirected into a file. */
static int run_create(struct cli *cli)
{
    struct rpc_api_token_create params = {.name = cli_argument(cli, 0),
                                          .role = cli_argument(cli, 1)};
    struct rpc_api_token created = {0};
    char until[OUTPUT_TEXT_SIZE];
    if (!cli_number(cli, "--days", RPC_API_TOKEN_DAYS, &params.days)) {
        return CLI_EXIT_USAGE;
    }
    if (params.days == 0 || params.days > RPC_API_TOKEN_DAYS_MAX) {
        return cli_usage(cli, "--days must be 1 to %d", RPC_API_TOKEN_DAYS_MAX);
    }
    int exit_code = cli_call(cli, RPC_API_TOKEN_CREATE, &params, &created);
    if (exit_code == 0 && !output_json(cli, &rpc_api_token_codec, &created, &exit_code)) {
        (void)printf("%s\n", output_safe(&cli->arena, created.token));
        (void)fprintf(stderr, "This token is not shown again. It is valid until %s.\n",
                      output_time(created.expires_at_ms, until));
    }
    return exit_code;
}

static int show_tokens(struct cli *cli, const void *result, bool compact)
{
    static const struct column columns[] = {
        {"NAME", "name", COLUMN_TEXT},
        {"ROLE", "role", COLUMN_TEXT},
        {"UNTIL", "expires_at_ms", COLUMN_TIME},
        {"EXPIRED", "expired", COLUMN_YES_NO},
        {"CREATED", "created_at_ms", COLUMN_SPARE_TIME},
        {"BY", "created_by", COLUMN_TEXT},
        {"USED", "used_at_ms", COLUMN_AGE},
    };
    const struct rpc_api_tokens *tokens = result;
    (void)compact;
    return output_list(cli, &rpc_api_token_codec, &tokens->tokens.any, columns, COUNT(columns),
                       "There are no API tokens.");
}

static int run_list(struct cli *cli)
{
    struct rpc_api_tokens tokens = {0};
    return cmd_read(cli, RPC_API_TOKEN_LIST, &tokens, show_tokens);
}

static int run_revoke(struct cli *cli)
{
    return cli_call(cli, RPC_API_TOKEN_REVOKE, &(struct rpc_name){cli_argument(cli, 0)}, NULL);
}

const struct cli_command api_token_commands[] = {
    {
        .words = "api token create",
        .arguments = {"NAME ROLE", 2, 2},
        .summary =
            "Create a token (role monitor, helpdesk, viewer, operator or admin) and print it",
        .example = "muster api token create grafana monitor --days 90",
        .options = CLI_OPTIONS(CLI_OPTION("--days", "COUNT", "Lifetime in days (default 365)")),
        .run = run_create,
    },
    {
        .words = "api token list",
        .summary = "List the tokens of the HTTP API",
        .example = "muster api token list",
        .run = run_list,
    },
    {
        .words = "api token revoke",
        .arguments = {"NAME", 1, 1},
        .summary = "Revoke a token of the HTTP API",
        .example = "muster api token revoke grafana",
        .run = run_revoke,
    },
    {0},
};
