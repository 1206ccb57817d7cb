/*
 * `muster cluster token`: the tokens with which nodes join.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>

#include "base/address_scope.h"
#include "base/array.h"
#include "base/secret.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "protocol/methods.h"

#define TOKEN_TTL_DEFAULT_S 3600U

static void warn_of_local_address(struct cli *cli, struct slice text)
{
    struct join_token token;
    const size_t count = failed(join_token_parse(text, &token)) ? 0 : token.address_count;
    for (size_t i = 0; i < count; i++) {
        const char *kind = address_local_kind(token.addresses[i]);
        if (kind != NULL) {
            (void)fprintf(stderr,
                          "Warning: the token names %s, a %s address, which other hosts cannot "
                          "reach.\n  how to fix: set rpc_address and peer_address of that member "
                          "(by default rpc_listen and peer_listen), restart musterd, and create "
                          "a new token\n",
                          output_safe(&cli->arena, slice_of(token.addresses[i])), kind);
            break;
        }
    }
    secret_wipe(&token, sizeof token);
}

static int run_token_create(struct cli *cli)
{
    struct rpc_token_create create = {.for_name = cli_value(cli, "--for")};
    struct rpc_token_created created = {0};
    char until[OUTPUT_TEXT_SIZE];
    if (!cli_span_s(cli, "--ttl", TOKEN_TTL_DEFAULT_S, &create.ttl_s)) {
        return CLI_EXIT_USAGE;
    }
    if (create.ttl_s == 0) { /* To the node that is none, and the default. */
        return cli_usage(cli, "--ttl must be at least a minute");
    }
    int exit_code = cli_call(cli, RPC_CLUSTER_TOKEN_CREATE, &create, &created);
    if (exit_code != 0 || output_json(cli, &rpc_token_created_codec, &created, &exit_code)) {
        return exit_code;
    }
    warn_of_local_address(cli, created.token);
    const char *token = output_safe(&cli->arena, created.token);
    (void)fprintf(stderr, "Single use, valid until %s; id %s. On the joining node:\n",
                  output_time(created.expires_at_ms, until),
                  output_safe(&cli->arena, created.token_id));
    /* The token is no argument: those can be read by everybody on that node. A shell that heeds
     * HISTCONTROL keeps no line that begins with a space. */
    (void)printf(cli->terminal ? " muster cluster join --yes --token-file - <<'END'\n%s\nEND\n"
                               : "%s\n",
                 token);
    if (cli->terminal) {
        (void)fflush(stdout);
        (void)fprintf(stderr, "On a host that is not set up yet, run `muster setup --join -` and "
                              "paste the token.\n");
    }
    return 0;
}

static int show_tokens(struct cli *cli, const void *result, bool compact)
{
    static const struct column columns[] = {
        {"ID", "token_id", COLUMN_SPARE},   {"STATE", "state", COLUMN_TEXT},
        {"FOR", "for_name", COLUMN_TEXT},   {"CREATED", "created_at_ms", COLUMN_SPARE_TIME},
        {"BY", "created_by", COLUMN_SPARE}, {"EXPIRES", "expires_at_ms", COLUMN_TIME},
        {"USED", "used_at_ms", COLUMN_AGE}, {"REFUSAL", "refusal", COLUMN_WRAPPED},
    };
    const struct rpc_tokens *tokens = result;
    (void)compact;
    return output_list(cli, &rpc_token_codec, &tokens->tokens.any, columns, COUNT(columns),
                       "There are no join tokens.");
}

static int run_token_list(struct cli *cli)
{
    struct rpc_tokens tokens = {0};
    return cmd_read(cli, RPC_CLUSTER_TOKEN_LIST, &tokens, show_tokens);
}

static int run_token_revoke(struct cli *cli)
{
    struct rpc_token_id token = {.token_id = cli_argument(cli, 0)};
    int exit_code = 0;
    if (!cli_confirm(cli, &exit_code, "Join token %.16s will be revoked.", cli->arguments[0])) {
        return exit_code;
    }
    return cli_call(cli, RPC_CLUSTER_TOKEN_REVOKE, &token, NULL);
}

const struct cli_command token_commands[] = {
    {
        .words = "cluster token create",
        .summary = "Create a token that admits one node, once",
        .example = "muster cluster token create --for mx2 --ttl 15m",
        .options =
            CLI_OPTIONS(CLI_OPTION("--for", "NODE", "Allow only the node with this name to use it"),
                        CLI_OPTION("--ttl", "SPAN", "Lifetime: 90s, 15m, 2h, 7d (default 1h)")),
        .run = run_token_create,
    },
    {
        .words = "cluster token list",
        .summary = "List the join tokens, without their secrets",
        .example = "muster cluster token list",
        .run = run_token_list,
    },
    {
        .words = "cluster token revoke",
        .arguments = {"TOKEN-ID", 1, 1},
        .secret = "a join token",
        .summary = "Revoke a join token; `cluster token list` shows its id",
        .example = "muster cluster token revoke TOKEN-ID",
        .options = CLI_OPTIONS(CLI_OPTION_YES),
        .run = run_token_revoke,
    },
    {0},
};
