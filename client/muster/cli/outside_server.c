/*
 * Logins to outside servers, and waiting for their settings.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "outside_server.h"

#include "base/clock.h"
#include "cmd.h"
#include "protocol/methods.h"

#define PATIENCE_MS 5000U
#define LOOK_MS 20U

bool outside_server_read_login(struct cli *cli, struct slice user, const char *ca_option,
                               const char *prompt, struct outside_server_login *out, int *exit_code)
{
    const char *path = cli_text(cli, ca_option);
    if (user.size == 0 && cli_has(cli, "--password-file")) {
        *exit_code = cli_usage(cli, "--user is missing");
        return false;
    }
    const struct status status =
        path == NULL ? OK : cmd_read_ca(path, out->ca_room, sizeof out->ca_room, &out->ca);
    if (failed(status)) {
        *exit_code = cli_explain_status(cli, status);
        return false;
    }
    return user.size == 0 || cli_secret(cli, "--password-file", prompt, &out->password, exit_code);
}

/* The log index that the leader, or else the node itself, has applied; 0 if it does not answer. */
static uint64_t applied_index(struct cli *cli, bool of_leader)
{
    struct rpc_settings settings = {0};
    struct connection_error error;
    const bool was_stale = cli->stale;
    const uint64_t timeout_ms = cli->timeout_ms;
    cli->stale = !of_leader;
    cli->timeout_ms = timeout_ms > 0 && timeout_ms < PATIENCE_MS ? timeout_ms : PATIENCE_MS;
    const struct status status =
        cli_try(cli, RPC_CLUSTER_SETTINGS, &(struct rpc_empty){0}, &settings, &error);
    cli->stale = was_stale;
    cli->timeout_ms = timeout_ms;
    return failed(status) ? 0 : settings.freshness.index;
}

void outside_server_await_settings(struct cli *cli)
{
    const uint64_t wanted = cli->stale ? 0 : applied_index(cli, true);
    const uint64_t deadline_ms = clock_monotonic_ms() + PATIENCE_MS;
    while (wanted > 0 && clock_monotonic_ms() < deadline_ms) {
        const uint64_t applied = applied_index(cli, false);
        if (applied == 0 || applied >= wanted) {
            return;
        }
        cmd_pause(LOOK_MS);
    }
}
