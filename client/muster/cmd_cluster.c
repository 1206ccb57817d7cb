/*
 * `muster cluster`: taking nodes out, rebuilding one, moving the leadership, and join tokens.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdarg.h>
#include <stdio.h>

#include "base/address_scope.h"
#include "base/clock.h"
#include "base/secret.h"
#include "cli_output.h"
#include "cmd.h"
#include "stranded.h"

#define TOKEN_TTL_DEFAULT_S 3600U
#define RESET_PATIENCE_MS 30000U /* A node that has no leader asks the members first. */
#define RETURN_PATIENCE_MS 30000U
#define RETURN_LOOK_MS 200U

/* Refused, with what to type instead. */
static int refuse(const struct cli *cli, const char *format, ...) PRINTF_LIKE(2, 3);

static int refuse(const struct cli *cli, const char *format, ...)
{
    struct connection_error error = {.code = RPC_REFUSED};
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(error.message, sizeof(error.message), format, arguments);
    va_end(arguments);
    return cli_explain(cli, &error);
}

/* Only the registered machine has something to hand over. Whoever asks another node to, means another. */
static int hand_over(struct cli *cli)
{
    struct rpc_empty empty = {0};
    struct rpc_node_status node = {0}; /* Which node is asked: it answers itself. */
    struct rpc_registration registration = {0};
    struct rpc_name heir = {.name = cli_value(cli, CLI_HAND_OVER)};
    int exit_code = cli_call(cli, RPC_NODE_STATUS, &empty, &node);
    if (exit_code == 0) {
        exit_code = cli_call(cli, RPC_REGISTRATION_STATUS, &empty, &registration);
    }
    if (exit_code != 0) {
        return exit_code;
    }
    if (!slice_equal(registration.machine, node.name)) {
        const char *name = output_safe(&cli->arena, node.name);
        return refuse(cli,
                      "this is %s, and the registered machine is %s; nothing was changed\nTo make "
                      "another member the registered machine: `muster registration hand-over "
                      "%.*s`. To remove %s from the cluster: `muster cluster leave`.",
                      name,
                      registration.machine.size > 0 ? output_safe(&cli->arena, registration.machine)
                                                    : "none",
                      SLICE_ARG(heir.name), name);
    }
    return cli_call(cli, RPC_REGISTRATION_HAND_OVER, &heir, NULL);
}

/* A node that left is standalone already; until its daemon has started again it answers nothing. Far
 * away nothing is awaited: with another CA it would not know its caller any more. */
void cmd_await_return(struct cli *cli)
{
    char last[CMD_PROGRESS_SIZE] = "";
    uint64_t deadline_ms = clock_monotonic_ms() + RETURN_PATIENCE_MS;
    bool back = cli->connect.address != NULL;
    cli->stale = true; /* What this node is, it knows by itself. */
    while (!back && clock_monotonic_ms() < deadline_ms) {
        struct rpc_cluster_status status = {0};
        struct rpc_empty empty = {0};
        struct connection_error error;
        back = !failed(cli_try(cli, RPC_CLUSTER_STATUS, &empty, &status, &error)) &&
               slice_equal(status.standing, slice_of("standalone")) && status.leader.size > 0;
        if (!back) {
            cmd_progress(last, "Waiting for the node to restart ...");
            cmd_pause(RETURN_LOOK_MS);
        }
    }
    cmd_progress_end(last);
    if (!back) {
        (void)fprintf(stderr, "It has not restarted yet; check the musterd log.\n");
    }
}

static int run_cluster_leave(struct cli *cli)
{
    struct rpc_empty empty = {0};
    int exit_code = 0;
    stranded_warn(cli, (struct slice){0});
    if (!cli_confirm(cli, &exit_code,
                     "This node will leave its cluster and become standalone, without the "
                     "cluster's registration, API clients and records.")) {
        return exit_code;
    }
    if (cli_has(cli, CLI_HAND_OVER)) {
        exit_code = hand_over(cli);
        if (exit_code != 0) {
            return exit_code;
        }
    }
    if (cli->timeout_ms == 0) {
        cli->timeout_ms = RPC_DEADLINE_MAX_MS; /* The node gives up sooner, and says why. */
    }
    exit_code = cli_call(cli, RPC_CLUSTER_LEAVE, &empty, NULL);
    if (exit_code == 0) {
        cmd_await_return(cli);
    }
    return exit_code;
}

void cmd_print_discarded(struct cli *cli, const struct rpc_discarded *discarded)
{
    const struct slice *items = discarded->items.items;
    (void)fprintf(stderr, "%s\nA reset deletes this node's copy of the cluster %s:\n",
                  output_safe(&cli->arena, discarded->reason),
                  output_safe(&cli->arena, discarded->cluster));
    for (size_t i = 0; i < discarded->items.count; i++) {
        (void)fprintf(stderr, "  - %s\n", output_safe(&cli->arena, items[i]));
    }
}

static int run_cluster_reset(struct cli *cli)
{
    struct rpc_reset reset = {.check = true};
    struct rpc_discarded discarded = {0};
    cli->timeout_ms = cli->timeout_ms == 0 ? RESET_PATIENCE_MS : cli->timeout_ms;
    int exit_code = cli_call(cli, RPC_CLUSTER_RESET, &reset, &discarded);
    if (exit_code != 0) {
        return exit_code;
    }
    cmd_print_discarded(cli, &discarded);
    reset.check = cli_has(cli, CLI_CHECK);
    if (!reset.check) {
        if (!cli_confirm(cli, &exit_code, "This node will become standalone.")) {
            return exit_code;
        }
        exit_code = cli_call(cli, RPC_CLUSTER_RESET, &reset, &discarded);
    }
    if (exit_code == 0 && !output_json(cli, &rpc_discarded_codec, &discarded, &exit_code)) {
        (void)printf("%s\n", output_safe(&cli->arena, discarded.message));
    }
    if (exit_code == 0 && !reset.check) {
        cmd_await_return(cli);
    }
    return exit_code;
}

static int run_cluster_rebuild(struct cli *cli)
{
    struct rpc_rebuild rebuild = {.check = cli_has(cli, CLI_CHECK)};
    int exit_code = 0;
    if (!rebuild.check &&
        !cli_confirm(cli, &exit_code,
                     "This node's log and state will be moved aside and fetched again from the "
                     "other members; until then it is suspended.")) {
        return exit_code;
    }
    return cli_call(cli, RPC_CLUSTER_REBUILD, &rebuild, NULL);
}

static int run_cluster_remove(struct cli *cli)
{
    struct rpc_remove removal = {.name = cli_argument(cli, 0), .force = cli_has(cli, CLI_FORCE)};
    struct rpc_node_status node = {0};
    struct rpc_empty empty = {0};
    struct connection_error error;
    int exit_code = 0;
    stranded_warn(cli, removal.name);
    if (!cli_confirm(
            cli, &exit_code, "Node %.64s will be removed from the cluster.%s", cli->arguments[0],
            removal.force ? " It will not be contacted, and data that only it has will be lost."
                          : "")) {
        return exit_code;
    }
    if (!failed(cli_try(cli, RPC_NODE_STATUS, &empty, &node, &error)) &&
        slice_equal(node.name, removal.name)) {
        return refuse(cli,
                      "this is %s itself; nothing was changed\nTo remove it from the cluster: "
                      "`muster cluster leave`.",
                      cli->arguments[0]);
    }
    exit_code = cli_call(cli, RPC_CLUSTER_REMOVE, &removal, NULL);
    if (exit_code == 0 && removal.force && !cli->json) {
        (void)printf("If it was stolen, also revoke the join tokens and check the users:\n"
                     "see \"A stolen machine\" in security.md of the manual.\n");
    }
    return exit_code;
}

static int run_cluster_transfer(struct cli *cli)
{
    struct rpc_name name = {.name = cli_argument(cli, 0)};
    struct rpc_cluster_status status = {0};
    struct rpc_empty empty = {0};
    struct connection_error error;
    int exit_code = cli_call(cli, RPC_CLUSTER_TRANSFER, &name, NULL);
    if (exit_code == 0 && cli->terminal && !cli->json &&
        !failed(cli_try_patiently(cli, RPC_CLUSTER_STATUS, &empty, &status, &error))) {
        (void)printf("leader: %s\n", output_safe(&cli->arena, status.leader));
    }
    return exit_code;
}

/* ---- Join tokens ---- */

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
    struct rpc_token_create create = {.for_name = cli_value(cli, CLI_FOR)};
    struct rpc_token_created created = {0};
    char until[OUTPUT_TEXT_SIZE];
    if (!cli_span_s(cli, CLI_TTL, TOKEN_TTL_DEFAULT_S, &create.ttl_s)) {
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
        {"ID", "token_id", COLUMN_TEXT},     {"STATE", "state", COLUMN_TEXT},
        {"FOR", "for_name", COLUMN_TEXT},    {"CREATED", "created_at_ms", COLUMN_TIME},
        {"BY", "created_by", COLUMN_TEXT},   {"EXPIRES", "expires_at_ms", COLUMN_TIME},
        {"USED", "used_at_ms", COLUMN_TIME},
    };
    const struct rpc_tokens *tokens = result;
    (void)compact;
    return output_list(cli, &rpc_token_codec, &tokens->tokens, columns,
                       sizeof(columns) / sizeof(columns[0]), "There are no join tokens.");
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

const struct cli_command cluster_commands[] = {
    {"cluster leave", NULL, 0, 0, CLI_TAKES(CLI_YES) | CLI_TAKES(CLI_HAND_OVER), NULL,
     "Remove this node from its cluster", run_cluster_leave},
    {"cluster reset", NULL, 0, 0, CLI_TAKES(CLI_YES) | CLI_TAKES(CLI_CHECK), NULL,
     "Make this node standalone after its cluster has removed it", run_cluster_reset},
    {"cluster rebuild", NULL, 0, 0, CLI_TAKES(CLI_YES) | CLI_TAKES(CLI_CHECK), NULL,
     "Replace this node's damaged data with a copy from the other members", run_cluster_rebuild},
    {"cluster remove", "NODE", 1, 1, CLI_TAKES(CLI_YES) | CLI_TAKES(CLI_FORCE), NULL,
     "Remove another node from the cluster", run_cluster_remove},
    {"cluster transfer", "[NODE]", 0, 1, 0, NULL,
     "Transfer leadership to NODE, or to the best voter", run_cluster_transfer},
    {0},
};

const struct cli_command token_commands[] = {
    {"cluster token create", NULL, 0, 0, CLI_TAKES(CLI_FOR) | CLI_TAKES(CLI_TTL), NULL,
     "Create a token that admits one node, once", run_token_create},
    {"cluster token list", NULL, 0, 0, 0, NULL, "List the join tokens, without their secrets",
     run_token_list},
    {"cluster token revoke", "TOKEN-ID", 1, 1, CLI_TAKES(CLI_YES), "a join token",
     "Revoke a join token; `cluster token list` shows its id", run_token_revoke},
    {0},
};
