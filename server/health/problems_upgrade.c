/*
 * Problems of an upgrade that has not ended: members of two versions, and a level that is held.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "problem_list.h"

#include "base/text.h"
#include "node/level_gate.h"

/* What its program knows. A member that holds the level announces less. */
static uint64_t known_level(const struct rpc_member *member)
{
    return slice_is(member->version, MUSTER_VERSION) ? STORE_LEVEL : member->level;
}

/* Until all members know it, what a newer version brings is refused. */
static void look_at_versions(struct problem_list *list, const struct rpc_cluster_status *view)
{
    const struct rpc_member *newest = NULL;
    const struct rpc_member *oldest = NULL;
    for (size_t i = 0; i < view->members.count; i++) {
        const struct rpc_member *member = &view->members.items[i];
        if (slice_is(member->standing, NODE_STANDING_REMOVED)) {
            continue;
        }
        newest = newest == NULL || known_level(member) > known_level(newest) ? member : newest;
        oldest = oldest == NULL || known_level(member) < known_level(oldest) ? member : oldest;
    }
    if (newest != NULL && known_level(newest) > known_level(oldest)) {
        topic(list, "versions");
        add(list, CODE_PROBLEM_TWO_VERSIONS,
            VALUES(.node = oldest->name, .version = oldest->version, .other = newest->name,
                   .other_version = newest->version));
    }
}

static void look_at_hold(struct problem_list *list, const struct rpc_cluster_status *view)
{
    const struct rpc_member *members = view->members.items;
    const struct rpc_member *first = NULL;
    size_t count = 0;
    for (size_t i = 0; i < view->members.count; i++) {
        if (!slice_is(members[i].standing, NODE_STANDING_REMOVED) &&
            members[i].level < known_level(&members[i])) {
            first = first == NULL ? &members[i] : first;
            count++;
        }
    }
    if (first == NULL) {
        return;
    }
    topic(list, "level-held");
    add(list, CODE_PROBLEM_LEVEL_HELD,
        VALUES(.number = view->level, .node = first->name,
               .part = count > 1 ? CODE_PHRASE_AND_OTHERS : NULL));
}

void problems_upgrade(struct daemon *daemon, struct problem_list *list,
                      const struct rpc_cluster_status *view)
{
    if (!level_gate_is_closed(daemon)) {
        look_at_versions(list, view);
        look_at_hold(list, view);
        return;
    }
    const struct slice awaited = level_gate_awaited(daemon, list->arena);
    if (awaited.size > 0) {
        topic(list, "upgrade-waits");
        add(list, CODE_PROBLEM_UPGRADE_WAITS, VALUES(.node = awaited));
        severe(list);
    }
}
