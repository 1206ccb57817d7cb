/*
 * `muster cluster leave`, `reset`, `rebuild`, `remove` and `transfer`: taking nodes out, rebuilding one, and
 * moving the leadership.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cmd_cluster.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/clock.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "protocol/methods.h"
#include "stranded.h"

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
    struct rpc_name heir = {.name = cli_value(cli, "--hand-over")};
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
               slice_equal(status.standing, slice_of(NODE_STANDING_STANDALONE)) &&
               status.leader.size > 0;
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
    if (!cli_confirm(
            cli, &exit_code,
            "This node will leave its cluster and become standalone, without the "
            "cluster's registration, API clients and records. It will take no more logs.")) {
        return exit_code;
    }
    if (cli_has(cli, "--hand-over")) {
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
    if (discarded->items.count == 0) {
        return;
    }
    (void)fprintf(stderr, "%s\nA reset deletes this node's copy of the cluster %s:\n",
                  output_safe(&cli->arena, discarded->reason),
                  output_safe(&cli->arena, discarded->cluster));
    for (size_t i = 0; i < discarded->items.count; i++) {
        (void)fprintf(stderr, "  - %s\n", output_safe(&cli->arena, discarded->items.items[i]));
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
    reset.check = cli_has(cli, "--check") || discarded.items.count == 0;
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
    struct rpc_rebuild rebuild = {.check = cli_has(cli, "--check")};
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
    struct rpc_remove removal = {.name = cli_argument(cli, 0), .force = cli_has(cli, "--force")};
    struct rpc_node_status node = {0};
    struct rpc_empty empty = {0};
    struct connection_error error;
    int exit_code = 0;
    stranded_warn(cli, removal.name);
    if (!cli_confirm(cli, &exit_code,
                     "Node %.64s will be removed from the cluster. When it learns of this, it "
                     "erases its records and takes no more logs. "
                     "Afterwards, change the passwords and keys that it could read.%s",
                     cli->arguments[0],
                     removal.force
                         ? " It will not be contacted, and data that only it has will be lost."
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
                     "see docs/reference/security.md#a-stolen-machine in the manual.\n");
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

const struct cli_command cluster_commands[] = {
    {
        .words = "cluster leave",
        .summary = "Remove this node from its cluster",
        .example = "muster cluster leave --hand-over mx2",
        .options =
            CLI_OPTIONS(CLI_OPTION_YES, CLI_OPTION("--hand-over", "NODE",
                                                   "Make NODE the registered machine first")),
        .run = run_cluster_leave,
    },
    {
        .words = "cluster reset",
        .summary = "Make this node standalone after its cluster has gone on without it",
        .example = "muster cluster reset --check",
        .options = CLI_OPTIONS(CLI_OPTION_YES, CLI_OPTION_CHECK),
        .run = run_cluster_reset,
    },
    {
        .words = "cluster rebuild",
        .summary = "Replace this node's damaged data with a copy from the other members",
        .example = "muster cluster rebuild --check",
        .options = CLI_OPTIONS(CLI_OPTION_YES, CLI_OPTION_CHECK),
        .run = run_cluster_rebuild,
    },
    {
        .words = "cluster remove",
        .arguments = {"NODE", 1, 1},
        .summary = "Remove another node from the cluster",
        .example = "muster cluster remove mx3 --force",
        .options =
            CLI_OPTIONS(CLI_OPTION_YES,
                        CLI_FLAG("--force", "The node is lost: remove it without contacting it")),
        /* "cluster delete" would seem to delete the cluster. */
        .has_exact_verb = true,
        .run = run_cluster_remove,
    },
    {
        .words = "cluster transfer",
        .arguments = {"[NODE]", 0, 1},
        .summary = "Transfer leadership to NODE, or to the best voter",
        .example = "muster cluster transfer mx2",
        .run = run_cluster_transfer,
    },
    {0},
};
