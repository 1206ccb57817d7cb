/*
 * `muster cluster key` and `muster cluster rotate-key`.
 *
 *     key 2 is being introduced, waiting for esa3
 *     reason     asked for, since 2026-01-31T08:00:00Z
 *     sealed     3 secrets under key 1
 *
 *     MEMBER  GIVEN  HOLDS  SILENT
 *     esa1    yes    yes    no
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>

#include "base/array.h"
#include "base/clock.h"
#include "cli/cli_output.h"
#include "cli/cli_terms.h"
#include "cli/cmd.h"
#include "protocol/methods.h"
#include "protocol/schema/cluster_key.h"

#define LOOK_MS 500U
#define CALL_DEADLINE_MS 10000U
#define WAIT_DEFAULT_MS 60000U /* A member that is down may take for ever. */

static int show_key(struct cli *cli, const void *result, bool compact)
{
    static const struct column columns[] = {
        {"MEMBER", "name", COLUMN_TEXT},
        {"KEY SENT", "given", COLUMN_YES_NO},
        {"KEY CONFIRMED", "held", COLUMN_YES_NO},
        {"UNREACHABLE", "silent", COLUMN_YES_NO},
    };
    const struct rpc_cluster_key *key = result;
    char at[OUTPUT_TEXT_SIZE];
    int exit_code = 0;
    if (output_json(cli, &rpc_cluster_key_codec, key, &exit_code)) {
        return exit_code;
    }
    (void)printf("%s\n", output_safe(&cli->arena, key->message));
    if (compact) {
        return 0;
    }
    if (key->reason.size > 0) {
        (void)printf("reason     %s%s%s\n", output_safe(&cli->arena, key->reason),
                     key->began_at_ms == 0 ? "" : ", since ",
                     key->began_at_ms == 0 ? "" : output_time(key->began_at_ms, at));
    }
    (void)printf("encrypted  %llu secrets with key %llu\n", (unsigned long long)key->sealed,
                 (unsigned long long)key->key_epoch);
    const struct rpc_lasting_key *lasting = key->recovery_keys.items;
    for (size_t i = 0; i < key->recovery_keys.count; i++) {
        (void)printf("recovery   key %s, saved %s by %s\n", output_safe(&cli->arena, lasting[i].id),
                     output_time(lasting[i].added_at_ms, at),
                     output_safe(&cli->arena, terms_on_screen("actor", lasting[i].added_by)));
    }
    if (key->next_epoch == 0) { /* Nobody is waited for. */
        return 0;
    }
    (void)printf("\n");
    return output_list(cli, &rpc_key_holder_codec, &key->holders.any, columns, COUNT(columns),
                       "There are no members.");
}

static int run_cluster_key(struct cli *cli)
{
    struct rpc_cluster_key key = {0};
    return cmd_read(cli, RPC_CLUSTER_KEY, &key, show_key);
}

/* Follow the rotation until it is done, or our patience ends: it goes on without us. */
static struct status follow(struct cli *cli, uint64_t deadline_ms, struct rpc_cluster_key *key)
{
    char last[CMD_PROGRESS_SIZE] = "";
    struct status status = OK;
    while (key->next_epoch != 0) {
        cmd_progress(last, "%.150s", output_safe(&cli->arena, key->message));
        if (clock_monotonic_ms() >= deadline_ms) {
            status = fail(STATUS_UNKNOWN, "the rotation continues in the background; `muster "
                                          "cluster key` says which members it waits for");
            break;
        }
        cmd_pause(LOOK_MS);
        struct rpc_empty empty = {0};
        struct rpc_cluster_key next = {0};
        struct connection_error error;
        /* A change of leader in between is no reason to give up. */
        if (!failed(cli_try(cli, RPC_CLUSTER_KEY, &empty, &next, &error))) {
            *key = next;
        }
    }
    cmd_progress_end(last);
    return status;
}

static int run_cluster_rotate_key(struct cli *cli)
{
    struct rpc_rotate_key rotate = {.check = cli_has(cli, "--check")};
    struct rpc_cluster_key key = {0};
    int exit_code = 0;
    uint64_t patience_ms = cli->timeout_ms > 0 ? cli->timeout_ms : WAIT_DEFAULT_MS;
    uint64_t deadline_ms = clock_monotonic_ms() + patience_ms;
    if (!rotate.check && !cli_confirm(cli, &exit_code, "The cluster key will be replaced.")) {
        return exit_code;
    }
    if (cli->timeout_ms == 0 || cli->timeout_ms > CALL_DEADLINE_MS) {
        cli->timeout_ms = CALL_DEADLINE_MS;
    }
    exit_code = cli_call(cli, RPC_CLUSTER_ROTATE_KEY, &rotate, &key);
    if (exit_code != 0) {
        return exit_code;
    }
    if (!rotate.check && !cli_has(cli, "--no-wait")) {
        struct status status = follow(cli, deadline_ms, &key);
        if (failed(status)) {
            return cli_explain_status(cli, status);
        }
        if (!cli->json && key.recovery_keys.count == 0) {
            (void)fprintf(stderr, "Save a new recovery key: muster cluster recovery-key FILE\n");
        }
    }
    return show_key(cli, &key, false);
}

const struct cli_command key_commands[] = {
    {
        .words = "cluster key",
        .summary =
            "Show the cluster key in use, the progress of its rotation, and the recovery keys",
        .example = "muster cluster key --watch",
        .options = CLI_OPTIONS(CLI_OPTION_WATCH),
        .run = run_cluster_key,
    },
    {
        .words = "cluster rotate-key",
        .summary = "Replace the key that encrypts the cluster's secrets",
        .example = "muster cluster rotate-key --check",
        .options = CLI_OPTIONS(
            CLI_OPTION_YES, CLI_FLAG("--wait", "Show progress until it is done (default)"),
            CLI_FLAG("--no-wait", "Do not wait for the outcome"), CLI_OPTION_CHECK),
        .run = run_cluster_rotate_key,
    },
    {0},
};
