/*
 * Reading a cluster's status, and printing its problems.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "status_view.h"

#include <stdio.h>

#include "base/text.h"
#include "cli_manual.h"
#include "cli_output.h"
#include "cli_wrap.h"
#include "protocol/alert_messages.h"

bool status_view_is_removed(const struct rpc_member *member)
{
    return slice_is(member->standing, NODE_STANDING_REMOVED);
}

size_t status_view_count_members(const union list_of_rpc_member *members)
{
    size_t count = 0;
    for (size_t i = 0; i < members->count; i++) {
        count += !status_view_is_removed(&members->items[i]);
    }
    return count;
}

bool status_view_has_state(const struct rpc_cluster_status *status)
{
    return status->store_max > 0;
}

bool status_view_is_suspended(const struct rpc_cluster_status *status)
{
    return !status_view_has_state(status) || slice_is(status->export.state, EXPORT_STATE_SUSPENDED);
}

bool status_view_is_from_leader(const struct rpc_cluster_status *status)
{
    return !status->freshness.stale || slice_equal(status->leader, status->node_name);
}

union list_of_rpc_problem status_view_problems(struct cli *cli,
                                               const struct rpc_cluster_status *status)
{
    const struct rpc_problem *all = status->problems.items;
    struct rpc_problem *shown = arena_alloc(&cli->arena, status->problems.count, sizeof *shown);
    size_t count = 0;
    for (size_t i = 0; i < status->problems.count; i++) {
        if (!rpc_problem_is_alert(&all[i])) {
            shown[count++] = all[i];
        }
    }
    return (union list_of_rpc_problem){.items = shown, .count = count};
}

static void print_problem(struct cli *cli, const struct rpc_problem *problem, enum colour colour,
                          const char *mark)
{
    struct cli_wrap wrap;
    cli_wrap_begin(cli, &wrap);
    (void)printf("%s%s%s %s\n", output_colour(cli, colour), mark, output_plain(cli),
                 output_safe(&cli->arena, problem->what));
    if (problem->remedy.size > 0) {
        (void)printf("  %s\n", output_safe(&cli->arena, problem->remedy));
    }
    if (cli->terminal) {
        cli_manual_print_entry(stdout, 2, "problem", problem->code);
    }
    cli_wrap_end(&wrap, 2);
}

void status_view_print_problems(struct cli *cli, const union list_of_rpc_problem *problems)
{
    for (size_t i = 0; i < problems->count; i++) {
        print_problem(cli, &problems->items[i], COLOUR_BAD, "!");
    }
}

void status_view_print_by_severity(struct cli *cli, const union list_of_rpc_problem *problems)
{
    const struct rpc_problem *items = problems->items;
    for (size_t i = 0; i < problems->count; i++) {
        if (items[i].severe) {
            print_problem(cli, &items[i], COLOUR_BAD, "! FAILURE:");
        }
    }
    for (size_t i = 0; i < problems->count; i++) {
        if (!items[i].severe) {
            print_problem(cli, &items[i], COLOUR_WARN, "! warning:");
        }
    }
}
