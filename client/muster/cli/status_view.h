/*
 * What several commands read from a cluster's status, and how they print problems.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STATUS_VIEW_H
#define STATUS_VIEW_H

#include "cli.h"

#define STATUS_VIEW_TITLE_WIDTH 14 /* The left column of `muster status`. */

bool status_view_is_removed(const struct rpc_member *member);
size_t
status_view_count_members(const union list_of_rpc_member *members); /* Without the removed ones. */

/* How much the node that answered knows; the rest of its status is zero, and must not be shown. Only a
 * leader hears the other members. A suspended node knows nothing of leader, quorum, log and cloud. If it
 * has no readable state either, it knows only its own problems. */
bool status_view_is_from_leader(const struct rpc_cluster_status *status);
bool status_view_is_suspended(const struct rpc_cluster_status *status);
bool status_view_has_state(const struct rpc_cluster_status *status);

/* The problems that are not shown as alerts instead. */
union list_of_rpc_problem status_view_problems(struct cli *cli,
                                               const struct rpc_cluster_status *status);

/* Each struct rpc_problem with its remedy: all alike, or the failures before the warnings. */
void status_view_print_problems(struct cli *cli, const union list_of_rpc_problem *problems);
void status_view_print_by_severity(struct cli *cli, const union list_of_rpc_problem *problems);

#endif
