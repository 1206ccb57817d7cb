/*
 * Which calls pass the closed gate, and whom it waits for.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "level_gate.h"

#include "catalogue/cluster.h"
#include "daemon.h"
#include "view_text.h"

/* So many names fit into an error, however long they are. */
#define NAMED_MAX 3

/* Beside the members' own methods, and those that even a suspended node answers. */
static const bool passes[RPC_METHOD_COUNT] = {
    [RPC_CLUSTER_MEMBERS] = true,      [RPC_CLUSTER_STANDING] = true,
    [RPC_CLUSTER_POSITION] = true,     [RPC_CLUSTER_REMOVE] = true,
    [RPC_CLUSTER_RECOVER] = true,      [RPC_CLUSTER_RESET] = true,
    [RPC_NODE_DIGEST] = true,          [RPC_SNAPSHOT_FOLDER] = true,
    [RPC_SNAPSHOT_BEGIN] = true,       [RPC_SNAPSHOT_NOTE] = true,
    [RPC_SNAPSHOT_KNOWN] = true,       [RPC_SNAPSHOT_READ] = true,
    [RPC_SNAPSHOT_SAVED] = true,       [RPC_SNAPSHOT_COPIED] = true,
    [RPC_CLUSTER_RECOVERY_KEY] = true, [RPC_CLUSTER_RECOVERY_KEY_SAVED] = true,
    [RPC_SESSION_SHOW] = true, /* A token that reads the metrics is checked by it. */
};

bool level_gate_is_closed(const struct daemon *daemon)
{
    uint64_t level = 0;
    return daemon->store != NULL && !failed(store_level(daemon->store, &level)) &&
           level < STORE_LEVEL_MIN;
}

struct slice level_gate_awaited(const struct daemon *daemon, struct arena *arena)
{
    union list_of_member members = {0};
    struct slice names = {0};
    size_t count = 0;
    if (failed(store_members(daemon->store, arena, &members))) {
        return names;
    }
    for (size_t i = 0; i < members.count && count < NAMED_MAX; i++) {
        const struct member *member = members.items + i;
        if (member->standing != STANDING_REMOVED && member->level < STORE_LEVEL_MIN &&
            member->node_id != daemon->identity.node_id) {
            names = count++ == 0
                        ? member->name
                        : view_text(arena, "%.*s, %.*s", SLICE_ARG(names), SLICE_ARG(member->name));
        }
    }
    return names;
}

struct status level_gate_check(const struct daemon *daemon, enum rpc_method method)
{
    const struct rpc_method_row *row = &rpc_methods[method];
    if (passes[method] || row->role == RPC_ROLE_PEER || row->suspended == RPC_WHEN_ALWAYS ||
        !level_gate_is_closed(daemon)) {
        return OK;
    }
    struct arena arena = {0};
    const struct slice names = level_gate_awaited(daemon, &arena);
    const struct status status = names.size > 0 ? fail_as(STATUS_BUSY, CODED_UPGRADE_WAITS(names))
                                                : fail_as(STATUS_BUSY, CODED_UPGRADE_UNDER_WAY());
    arena_release(&arena);
    return status;
}
