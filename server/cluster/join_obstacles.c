/*
 * The wording of the addresses that keep a node from joining.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "join_obstacles.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/address_scope.h"
#include "base/array.h"
#include "catalogue/stream.h"
#include "node/call.h"
#include "node/config.h"

#define SETUP_HINT "`muster setup --host ADDRESS` sets both addresses."
#define JOINER "the joining node"

/* The beginnings of the settings' names. */
static const char *const prefixes[JOIN_PORT_COUNT] = {
    [JOIN_PORT_PEER] = "peer", [JOIN_PORT_RPC] = "rpc"};

static const char *own_address(const struct config *config, enum join_port port)
{
    return port == JOIN_PORT_PEER ? config->peer_address : config->rpc_address;
}

static struct join_obstacle *add(struct join_obstacles *obstacles)
{
    assert(obstacles->count < COUNT(obstacles->all));
    return &obstacles->all[obstacles->count++];
}

/* The joining node and the leader word this alike, so that a check lists it once. */
static void add_if_local(struct join_obstacles *obstacles, const char *node, enum join_port port,
                         const char *address)
{
    const char *kind = address_local_kind(address);
    if (kind == NULL) {
        return;
    }
    struct join_obstacle *obstacle = add(obstacles);
    (void)snprintf(
        obstacle->what, sizeof obstacle->what,
        "The %s_address of %.64s is %.127s, a %s address, which other hosts cannot reach.",
        prefixes[port], node, address, kind);
    (void)snprintf(obstacle->remedy, sizeof obstacle->remedy,
                   "On %.64s, set %s_%s to an address of its host on the network, and restart "
                   "musterd. " SETUP_HINT,
                   node, prefixes[port],
                   address_scope_of(address) == ADDRESS_WILDCARD ? "address" : "listen");
}

void join_obstacles_of_self(struct join_obstacles *obstacles, const struct config *config,
                            const struct join_token *token)
{
    bool is_elsewhere = false;
    for (size_t i = 0; i < token->address_count; i++) {
        is_elsewhere = is_elsewhere || address_is_remote(token->addresses[i]);
    }
    for (enum join_port port = 0; is_elsewhere && port < JOIN_PORT_COUNT; port++) {
        add_if_local(obstacles, JOINER, port, own_address(config, port));
    }
}

void join_obstacles_of_leader(struct join_obstacles *obstacles, const struct config *config,
                              const char *joiner_address)
{
    const bool is_elsewhere = address_is_remote(joiner_address);
    for (enum join_port port = 0; is_elsewhere && port < JOIN_PORT_COUNT; port++) {
        add_if_local(obstacles, config->name, port, own_address(config, port));
    }
}

static struct slice cause_of(const struct status *reason)
{
    if (reason->code == STATUS_UNAUTHORIZED) {
        return slice_of("another node or program answers there");
    }
    return failed_as(*reason, CODE_STREAM_CONNECT) ? coded_failure_of_status(reason).values[0]
                                                   : slice_of(reason->message);
}

void join_obstacles_add_unreached(struct join_obstacles *obstacles, const struct config *config,
                                  enum join_port port, const char *address, struct status reason)
{
    if (address_scope_of(address) != ADDRESS_NETWORK &&
        address_scope_of(config->rpc_address) == ADDRESS_NETWORK) {
        add_if_local(obstacles, JOINER, port, address);
        return;
    }
    struct join_obstacle *obstacle = add(obstacles);
    (void)snprintf(obstacle->what, sizeof obstacle->what,
                   "The leader %.64s cannot reach " JOINER " at its %s_address, %.127s: %.*s.",
                   config->name, prefixes[port], address,
                   SLICE_ARG(slice_cut(cause_of(&reason), 200)));
    (void)snprintf(obstacle->remedy, sizeof obstacle->remedy,
                   "Check %s_listen and %s_address on " JOINER
                   ", and that firewalls let the members connect to %s. " SETUP_HINT,
                   prefixes[port], prefixes[port], address);
}

void join_obstacles_add_no_route(struct join_obstacles *obstacles, const char *address,
                                 struct status reason)
{
    struct join_obstacle *obstacle = add(obstacles);
    (void)snprintf(obstacle->what, sizeof obstacle->what,
                   "This node cannot reach the leader at its peer_address, %.127s: %.*s.", address,
                   SLICE_ARG(slice_cut(cause_of(&reason), 200)));
    (void)snprintf(obstacle->remedy, sizeof obstacle->remedy,
                   "Check that firewalls let this host connect to that port of every member.");
}

void join_obstacles_append(const struct join_obstacles *obstacles, struct arena *arena,
                           union list_of_rpc_problem *problems)
{
    if (obstacles->count == 0) {
        return;
    }
    const size_t count = problems->count + obstacles->count;
    struct rpc_problem *all = arena_alloc(arena, count, sizeof *all);
    for (size_t i = 0; i < problems->count; i++) {
        all[i] = problems->items[i];
    }
    for (size_t i = 0; i < obstacles->count; i++) {
        all[problems->count + i] = (struct rpc_problem){
            .what = slice_of(obstacles->all[i].what), .remedy = slice_of(obstacles->all[i].remedy)};
    }
    *problems = (union list_of_rpc_problem){.items = all, .count = count};
}

void join_obstacles_message(const struct join_obstacles *obstacles, char out[RPC_ERROR_SIZE_MAX])
{
    struct buffer text = {0};
    for (size_t i = 0; i < obstacles->count; i++) {
        buffer_print(&text, "%s ", obstacles->all[i].what);
    }
    buffer_print(&text, "Nothing was changed.\n");
    for (size_t i = 0; i < obstacles->count; i++) {
        buffer_print(&text, "%s ", obstacles->all[i].remedy);
    }
    (void)snprintf(out, RPC_ERROR_SIZE_MAX, "%.*sThen join with the same token.",
                   SLICE_ARG(buffer_slice(&text)));
    buffer_release(&text);
}

void join_obstacles_refuse(const struct join_obstacles *obstacles, struct call *call)
{
    char message[RPC_ERROR_SIZE_MAX];
    join_obstacles_message(obstacles, message);
    call_error(call, RPC_REFUSED, slice_of(message));
}

static void print_remedy_for_token(const struct join_token *token, struct buffer *text)
{
    for (size_t i = 0; i < token->address_count; i++) {
        const char *kind = address_local_kind(token->addresses[i]);
        if (kind != NULL) {
            buffer_print(text,
                         "%s is a %s address, which leads to this host. If the cluster is on "
                         "another one, set rpc_address and peer_address there (by default "
                         "rpc_listen and peer_listen), restart musterd, and create a new "
                         "token. ",
                         token->addresses[i], kind);
            return;
        }
    }
}

void join_obstacles_explain_token(const struct join_token *token, struct status reason,
                                  char out[RPC_ERROR_SIZE_MAX])
{
    struct buffer text = {0};
    const bool is_impostor = reason.code == STATUS_UNAUTHORIZED;
    if (is_impostor) {
        buffer_print(&text, "%s; nothing secret was sent\n", reason.message);
    } else {
        for (size_t i = 0; i < token->address_count; i++) {
            buffer_print(&text, "%s%s, ", i == 0 ? "cannot reach " : "", token->addresses[i]);
        }
        buffer_print(&text, "%s %.*s; nothing was changed\n",
                     token->address_count == 1 ? "the address in the token:"
                                               : "the addresses in the token; at the last:",
                     SLICE_ARG(cause_of(&reason)));
    }
    print_remedy_for_token(token, &text);
    (void)snprintf(
        out, RPC_ERROR_SIZE_MAX, "%.*s%s", SLICE_ARG(buffer_slice(&text)),
        is_impostor
            ? "Check that address, and what may be intercepting it. Then join with a new token."
            : "Check that musterd runs there, and that firewalls let this host connect to its "
              "rpc_address and peer_address.");
    buffer_release(&text);
}
