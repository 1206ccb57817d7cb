/*
 * What follows when a member goes: gateways that still send to it, members that would know nobody, a level that would
 * rise, and the loss of the last copy.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "stranded.h"

#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/text.h"
#include "cli/cli_output.h"
#include "protocol/appliances.h"
#include "protocol/methods.h"

static bool stays(const struct rpc_member *member, struct slice leaving)
{
    return slice_equal(member->standing, slice_of(NODE_STANDING_MEMBER)) &&
           !slice_equal(member->name, leaving);
}

/* True if others stay, and all of them joined after `down` was last heard. */
static bool is_stranded(const union list_of_rpc_member *list, const struct rpc_member *down,
                        struct slice leaving)
{
    const struct rpc_member *members = list->items;
    const uint64_t now_ms = clock_now_ms();
    /* A leader that has never heard it can be sure only of those that were there before it. */
    const uint64_t heard_at_ms =
        down->heard_ms_ago < now_ms ? now_ms - down->heard_ms_ago : down->since_ms;
    bool others_stay = false;
    for (size_t i = 0; i < list->count; i++) {
        if (&members[i] == down || !stays(&members[i], leaving)) {
            continue;
        }
        if (members[i].since_ms <= heard_at_ms) {
            return false;
        }
        others_stay = true;
    }
    return others_stay;
}

/* A member that holds the level announces the cluster's, as one of an older version does. */
static bool is_last_at_level(const struct rpc_cluster_status *status, struct slice leaving)
{
    const struct rpc_member *members = status->members.items;
    bool is_at_level = false;
    bool others_stay = false;
    for (size_t i = 0; i < status->members.count; i++) {
        const bool keeps_level = members[i].level <= status->level;
        if (stays(&members[i], leaving) && keeps_level) {
            return false;
        }
        if (stays(&members[i], leaving)) {
            others_stay = true;
        } else if (slice_equal(members[i].standing, slice_of(NODE_STANDING_MEMBER))) {
            is_at_level = keeps_level;
        }
    }
    return is_at_level && others_stay;
}

/* A node that is still joining has no whole copy yet. */
static bool is_only_member(const struct rpc_cluster_status *status, struct slice leaving)
{
    for (size_t i = 0; i < status->members.count; i++) {
        if (stays(&status->members.items[i], leaving)) {
            return false;
        }
    }
    return status->name.size > 0;
}

/* A feed is named "HOST:PATH", by the host's name without its domain. */
static bool is_on_host(struct slice feed, const char *host)
{
    const size_t size = strcspn(host, ".");
    return feed.size > size && ((const char *)feed.data)[size] == ':' &&
           strncasecmp(feed.data, host, size) == 0;
}

static size_t warn_of_feeds(struct cli *cli, const struct rpc_appliance *appliance,
                            const char *host)
{
    size_t count = 0;
    const struct rpc_silent_log *feeds = appliance->feeds.items;
    for (size_t k = 0; k < appliance->feeds.count; k++) {
        char at[OUTPUT_TEXT_SIZE];
        if (is_on_host(feeds[k].feed, host)) {
            (void)fprintf(stderr, "muster: warning: %s sends %s to %s (last: %s)\n",
                          output_safe(&cli->arena, rpc_appliance_name(appliance)),
                          output_safe(&cli->arena, feeds[k].log),
                          output_safe(&cli->arena, feeds[k].feed),
                          output_time(feeds[k].last_arrival_ms, at));
            count++;
        }
    }
    return count;
}

static void warn_of_senders(struct cli *cli, const char *node, bool is_here)
{
    char host[HOST_NAME_MAX + 1] = "";
    struct rpc_appliances list = {0};
    struct connection_error error;
    if (failed(cli_try(cli, RPC_APPLIANCE_LIST, &(struct rpc_empty){0}, &list, &error))) {
        return;
    }
    (void)gethostname(host, sizeof host - 1);
    const struct rpc_appliance *appliances = list.appliances.items;
    size_t count = 0;
    for (size_t i = 0; i < list.appliances.count; i++) {
        count += warn_of_feeds(cli, &appliances[i], is_here ? host : node);
    }
    if (count > 0) {
        (void)fprintf(stderr,
                      "  how to fix: send these logs to another member, or set their feeds up "
                      "again on the host that replaces %s\n",
                      node);
    }
}

void stranded_warn(struct cli *cli, struct slice leaving)
{
    const struct rpc_empty empty = {0};
    struct rpc_node_status node = {.name = leaving};
    struct rpc_cluster_status status = {0};
    struct connection_error error;
    if ((leaving.size == 0 && failed(cli_try(cli, RPC_NODE_STATUS, &empty, &node, &error))) ||
        failed(cli_try(cli, RPC_CLUSTER_STATUS, &empty, &status, &error))) {
        return;
    }
    warn_of_senders(cli, output_safe(&cli->arena, node.name),
                    leaving.size == 0 && cli->connect.address == NULL);
    if (is_only_member(&status, node.name)) {
        (void)fprintf(stderr,
                      "muster: warning: %s is the only member, so leaving deletes the last copy of "
                      "the cluster's records, users and settings. To keep them, first save a "
                      "backup with `muster backup save`, or let another node join.\n",
                      output_safe(&cli->arena, node.name));
    }
    /* No hold keeps the level for which an upgrade waits. */
    if (!slice_is(status.not_storing, NOT_STORING_UPGRADE) &&
        is_last_at_level(&status, node.name)) {
        (void)fprintf(stderr,
                      "muster: warning: %s is the last member that keeps the cluster at level "
                      "%llu. Without it the level rises, and no node can go back to the older "
                      "version. To prevent that, first set hold_level on another member.\n",
                      output_safe(&cli->arena, node.name), (unsigned long long)status.level);
    }
    const struct rpc_member *members = status.members.items;
    for (size_t i = 0; i < status.members.count; i++) {
        if (stays(&members[i], node.name) && !members[i].connected && !members[i].leader &&
            is_stranded(&status.members, &members[i], node.name)) {
            const char *name = output_safe(&cli->arena, members[i].name);
            (void)fprintf(
                stderr,
                "muster: warning: %s is down, and may know none of the members that stay, "
                "which joined later. Start %s first, or it has to be removed and to join "
                "again.\n",
                name, name);
        }
    }
}
