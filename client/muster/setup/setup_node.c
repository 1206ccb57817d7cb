/*
 * The steps of `muster setup` for the node: musterd.conf, musterd, and forming or joining the cluster.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/address_scope.h"
#include "base/clock.h"
#include "base/text.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "cli/status_view.h"
#include "cluster/cmd_cluster_join.h"
#include "protocol/methods.h"
#include "setup.h"
#include "setup_address.h"
#include "setup_file.h"
#include "setup_unit.h"

#define CONFIG_PATH SETUP_FOLDER "/musterd.conf"
#define DATA_PATH "/var/lib/muster/CURRENT"
#define START_PATIENCE_MS 60000U
#define LOOK_MS 100U

static bool stands(const struct setup *setup, const char *standing)
{
    return slice_equal(setup->node.standing, slice_of(standing));
}

bool setup_has_cluster(const struct setup *setup)
{
    return setup->node.standing.size > 0 && !stands(setup, "standalone");
}

bool setup_has_data(void)
{
    return access(DATA_PATH, F_OK) == 0;
}

bool setup_wrote_config(struct setup *setup)
{
    struct setup_file file;
    return !failed(setup_file_read(setup, CONFIG_PATH, &file)) && file.origin == SETUP_OURS;
}

bool setup_is_joining(const struct setup *setup)
{
    return setup->token.size > 0 &&
           (setup->is_left_behind || !stands(setup, "member") ||
            !slice_equal(setup->node.cluster_id, slice_of(setup->token_cluster)));
}

/* The node asks the members that the token names. The check of a reset passes only if they deny its membership.
 * A denial may come from a restored copy, and stops a leaderless node. So a working cluster does not ask, nor does --check. */
static void check_membership(struct setup *setup)
{
    const struct rpc_reset reset = {.check = true, .token = secret_slice(&setup->token)};
    struct rpc_discarded discarded = {0};
    struct rpc_joined checked;
    struct connection_error error;
    const bool is_in_doubt =
        setup->token.size > 0 && !setup_is_joining(setup) && setup->node.leader.size == 0;
    if (is_in_doubt && cli_has(setup->cli, "--check")) {
        (void)fputs(
            "Warning: this node has no leader, and the token is NOT checked. If the cluster "
            "went on without this node, setup will delete the node's copy and join again.\n",
            stderr);
    } else if (is_in_doubt) {
        /* Not an error: a member may repeat its setup with the token that it has used. */
        if (failed(cmd_join_check_member(setup->cli, reset.token, &checked, &error))) {
            error.message[strcspn(error.message, "\n")] = '\0';
            (void)fprintf(
                stderr,
                "Warning: this node has no leader, and cannot join again with this token: %s\n",
                output_safe(&setup->cli->arena, slice_of(error.message)));
            return;
        }
        setup->is_left_behind =
            !failed(cli_try(setup->cli, RPC_CLUSTER_RESET, &reset, &discarded, &error));
    }
}

static struct status look_at_node(struct setup *setup)
{
    struct cli *cli = setup->cli;
    struct connection_error error;
    setup->node = (struct rpc_cluster_status){0};
    cli->stale = true;
    const struct status status =
        cli_try(cli, RPC_CLUSTER_STATUS, &(struct rpc_empty){0}, &setup->node, &error);
    cli->stale = false;
    if (failed(status)) {
        setup->node = (struct rpc_cluster_status){0};
    }
    return status;
}

/* The address that the configuration has for other hosts; NULL if it has none. */
static const char *configured_host(struct setup *setup, const struct setup_file *file)
{
    const char *address = setup_file_value(setup, file->text, "rpc_address");
    if (address == NULL || address[0] == '\0') {
        address = setup_file_value(setup, file->text, "rpc_listen");
    }
    const bool is_usable = address != NULL && (file->origin == SETUP_OURS ||
                                               address_scope_of(address) == ADDRESS_NETWORK);
    return is_usable ? setup_address_host(setup, address) : NULL;
}

int setup_look_at_host(struct setup *setup)
{
    struct cli *cli = setup->cli;
    struct setup_file file;
    const struct status status = setup_file_read(setup, CONFIG_PATH, &file);
    if (failed(status)) {
        return setup_result(setup, status);
    }
    /* Whatever the environment names, the node to set up is the one that systemd starts. */
    cli->connect.socket_path = setup_file_value(setup, file.text, "socket");
    setup->host = cli_text(cli, "--host");
    if (setup->host == NULL) {
        setup->host = configured_host(setup, &file);
    }
    if (setup->host == NULL) {
        setup->host = setup_address_find(setup, setup->token_address);
    }
    (void)!failed(look_at_node(setup)); /* It need not run yet. */
    check_membership(setup);
    return 0;
}

/* ---- musterd ---- */

/* A node keeps its name, unless it is yet to join: the cluster may have refused the name. */
static const char *choose_name(struct setup *setup, const struct setup_file *file)
{
    char host[HOST_NAME_MAX + 1] = "";
    const char *name = setup_file_value(setup, file->text, "name");
    if (name != NULL && !(setup->token.size > 0 && stands(setup, "standalone"))) {
        return name;
    }
    if (setup->token.size == 0 && setup->node.node_name.size > 0) {
        return output_safe(&setup->cli->arena, setup->node.node_name);
    }
    (void)gethostname(host, sizeof host - 1);
    return setup_text(setup, "%.*s", (int)strcspn(host, ".\"\\"), host);
}

static const char *compose(struct setup *setup, const struct setup_file *file)
{
    const char *serial = cli_text(setup->cli, "--serial");
    const char *size = cli_text(setup->cli, "--store-size");
    const char *text = "";
    /* A foreign file is compared only with what it must have. */
    if (file->origin != SETUP_FOREIGN) {
        text = setup_text(setup, "name = \"%s\"\n", choose_name(setup, file));
        serial = serial != NULL ? serial : setup_file_value(setup, file->text, "serial");
        size = size != NULL ? size : setup_file_value(setup, file->text, "store_size_max_mib");
    }
    if (size != NULL) {
        text = setup_text(setup, "%sstore_size_max_mib = \"%s\"\n", text, size);
    }
    if (serial != NULL) {
        text = setup_text(setup, "%sserial = \"%s\"\n", text, serial);
    }
    text = setup_text(setup, "%s%s", text,
                      setup_compose_proxy(setup, file->origin == SETUP_OURS ? file->text : ""));
    const char *host = configured_host(setup, file);
    if (file->origin == SETUP_FOREIGN && host != NULL && strcmp(host, setup->host) == 0) {
        return text;
    }
    return setup_text(setup, "%srpc_listen = \"%s\"\npeer_listen = \"%s\"\n", text,
                      setup_address_join(setup, setup->host, SETUP_RPC_PORT),
                      setup_address_join(setup, setup->host, SETUP_PEER_PORT));
}

static const struct rpc_member *find_self(const struct setup *setup)
{
    const struct rpc_member *members = setup->node.members.items;
    for (size_t i = 0; i < setup->node.members.count; i++) {
        if (members[i].self) {
            return &members[i];
        }
    }
    return NULL;
}

/* Only a join takes a node's serial number from its configuration again. */
static struct status check_serial(struct setup *setup)
{
    const struct slice serial = cli_value(setup->cli, "--serial");
    const struct rpc_member *self = find_self(setup);
    if (serial.size == 0 || self == NULL || setup_is_joining(setup) ||
        slice_equal(self->serial, serial)) {
        return OK;
    }
    return fail(
        STATUS_REFUSED,
        "this node began with another serial number, and keeps it\nLet it leave its "
        "cluster, or empty it (docs/guides/recovery.md#empty-a-node); then run setup again.");
}

static bool is_settled(const struct setup *setup)
{
    return status_view_is_suspended(&setup->node) ||
           (!stands(setup, "joining") &&
            (!stands(setup, "standalone") || setup->node.leader.size > 0));
}

struct status setup_await_node(struct setup *setup)
{
    const uint64_t deadline_ms = clock_monotonic_ms() + START_PATIENCE_MS;
    while (failed(look_at_node(setup)) || !is_settled(setup)) {
        if (clock_monotonic_ms() > deadline_ms) {
            return fail(STATUS_UNREACHABLE,
                        "musterd is not ready after a minute\nSee `muster "
                        "doctor` and `journalctl -u musterd`, then run setup again.");
        }
        cmd_pause(LOOK_MS);
    }
    return OK;
}

int setup_node(struct setup *setup)
{
    struct setup_file file;
    if (setup->host == NULL) {
        return cli_usage(setup->cli, "this host has no address, or several: name one with --host");
    }
    struct status status = check_serial(setup);
    if (!failed(status)) {
        status = setup_file_read(setup, CONFIG_PATH, &file);
    }
    if (failed(status)) {
        return setup_result(setup, status);
    }
    const char *size = cli_text(setup->cli, "--store-size");
    const char *present = setup_file_value(setup, file.text, "store_size_max_mib");
    if (size != NULL && present != NULL && strtoul(size, NULL, 10) < strtoul(present, NULL, 10)) {
        return cli_usage(setup->cli, "--store-size only raises the size, since a smaller store may "
                                     "delete records. To lower it, edit " CONFIG_PATH);
    }
    const bool has_proxy = cli_has(setup->cli, "--cloud-proxy");
    struct setup_unit unit = {
        .name = "musterd",
        .path = CONFIG_PATH,
        .text = compose(setup, &file),
        .former = slice_of(has_proxy ? "cloud_proxy,cloud_proxy_login_file" : ""),
        .is_asked = cli_has(setup->cli, "--host") || cli_has(setup->cli, "--serial") ||
                    cli_has(setup->cli, "--store-size") || has_proxy,
        .ports = "tcp:" SETUP_RPC_PORT ",tcp:" SETUP_PEER_PORT,
    };
    status = setup_write_proxy_login(setup, &unit.is_stopped);
    if (!failed(status)) {
        status = setup_write_root_secret(setup, file.text, &unit.is_stopped);
    }
    if (failed(status)) {
        return setup_result(setup, status);
    }
    const int exit_code = setup_unit_provide(setup, &unit);
    if (exit_code != 0 || setup->is_plan) {
        return exit_code;
    }
    const bool is_join_planned = setup_is_joining(setup);
    status = setup_await_node(setup);
    if (!failed(status) && is_join_planned) {
        check_membership(setup);
    }
    return setup_result(setup, failed(status) ? status : check_serial(setup));
}

/* ---- The cluster ---- */

static const char *join_warning(const struct setup *setup)
{
    if (setup_has_cluster(setup) || (setup->node.standing.size == 0 && setup_has_data())) {
        return "\n    If its old cluster went on without this node, its copy of that is deleted.";
    }
    return setup->node.export.produced > 0 ? "\n    This node's own records are set aside." : "";
}

static bool is_appliance(struct setup *setup)
{
    struct setup_file file;
    return cli_has(setup->cli, "--serial") || failed(setup_file_read(setup, CONFIG_PATH, &file)) ||
           setup_file_value(setup, file.text, "serial") != NULL;
}

/* Only a node that runs with its final configuration can ask the cluster. */
static int check_join(struct setup *setup, bool is_node_ready)
{
    if (!is_node_ready) {
        (void)printf("    The token and the network are NOT checked yet. The join checks them\n"
                     "    first, and a refusal leaves the token usable.\n");
        return 0;
    }
    struct cli call = setup_begin_call(setup, "cluster join", NULL);
    cli_set(&call, "--check", "");
    return setup_end_call(&call, cmd_join(&call, secret_slice(&setup->token)));
}

static int join(struct setup *setup)
{
    const bool is_node_ready = setup->change_count == 0 && stands(setup, "standalone");
    if (!setup_will(setup, "join the cluster at %s, as %s%s",
                    output_safe(&setup->cli->arena, slice_of(setup->token_address)),
                    is_appliance(setup) ? "an appliance.\n    You confirm that it is not "
                                          "registered with Cisco XDR on its own."
                                        : "a server (an appliance needs --serial)",
                    join_warning(setup))) {
        return cli_has(setup->cli, "--check") ? check_join(setup, is_node_ready) : 0;
    }
    struct cli call = setup_begin_call(setup, "cluster join", NULL);
    const int exit_code = setup_end_call(&call, cmd_join(&call, secret_slice(&setup->token)));
    return exit_code != 0 ? exit_code : setup_result(setup, setup_await_node(setup));
}

/* A token that was created for another node stays usable for that one. */
static bool is_token_spare(const struct setup *setup, const union list_of_rpc_token *tokens)
{
    const struct rpc_token *all = tokens->items;
    for (size_t i = 0; i < tokens->count; i++) {
        if (slice_is(all[i].token_id, setup->token_id)) {
            return slice_is(all[i].state, JOIN_TOKEN_STATE_USABLE) &&
                   (all[i].for_name.size == 0 ||
                    slice_equal(all[i].for_name, setup->node.node_name));
        }
    }
    return false;
}

/* Each repeat of `muster cluster token create | muster setup --join -` creates a token. Revoking that token only
 * undoes the first half of the pipe, so it does not count as a change. */
void setup_revoke_spare_token(struct setup *setup)
{
    const struct rpc_token_id id = {slice_of(setup->token_id)};
    struct rpc_tokens list = {0};
    struct rpc_done done;
    struct connection_error error;
    if (setup->token.size == 0) {
        return;
    }
    struct status status = cli_try_patiently(setup->cli, RPC_CLUSTER_TOKEN_LIST,
                                             &(struct rpc_empty){0}, &list, &error);
    if (!failed(status) && !is_token_spare(setup, &list.tokens)) {
        return;
    }
    if (!failed(status)) {
        status = cli_try_patiently(setup->cli, RPC_CLUSTER_TOKEN_REVOKE, &id, &done, &error);
    }
    if (failed(status)) {
        (void)fprintf(stderr,
                      "Warning: the join token may still be usable.\n"
                      "  how to fix: muster cluster token revoke %s\n",
                      setup->token_id);
    } else {
        (void)printf("This host is a member already, so the unused join token was revoked.\n");
    }
}

int setup_membership(struct setup *setup)
{
    const char *name = cli_text(setup->cli, "--cluster");
    if (cli_has(setup->cli, "--restore")) {
        return setup_restore(setup);
    }
    if (setup_is_joining(setup)) {
        return join(setup);
    }
    if (setup_has_cluster(setup) && name != NULL &&
        !slice_equal(setup->node.name, slice_of(name))) {
        return setup_result(setup,
                            fail(STATUS_REFUSED,
                                 "this node belongs to the cluster %.64s\nLeave out --cluster.",
                                 output_safe(&setup->cli->arena, setup->node.name)));
    }
    const bool is_unknown = setup->is_plan && setup->is_blind;
    if (setup_has_cluster(setup) || (is_unknown && name == NULL)) {
        return 0;
    }
    if (name == NULL) {
        return cli_usage(setup->cli, "give --cluster NAME on the first host, --join on the others, "
                                     "or --restore FILE to bring back a lost cluster");
    }
    if (!setup_will(setup, "form the cluster %s%s", name,
                    is_unknown ? ", unless this node has one" : "")) {
        return 0;
    }
    struct rpc_done done;
    return cli_call(setup->cli, RPC_CLUSTER_INIT,
                    &(struct rpc_cluster_init){.name = slice_of(name)}, &done);
}
