/*
 * Problems on the way in: appliances that are silent or not understood, feeds in trouble, and whether
 * new mail is stored at all.
 *
 * An appliance's log is reported as not understood if at least 100 lines of a day are unknown, and these are 90 % of
 * its lines. If the appliance sends no mail log, 20 % are enough, because each unknown line of another log is a lost
 * record.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_PROBLEMS_INTAKE_H
#define SERVER_PROBLEMS_INTAKE_H

#include "problem_list.h"
#include "protocol/schema/appliances.h"

/* So many silent appliances are a problem each. The others share one, so that they all fit. */
#define PROBLEMS_SILENT_MAX 20

/* Add the problems of `appliances` (struct rpc_appliance). */
void problems_appliances(struct problem_list *list, union list_of_rpc_appliance appliances,
                         uint64_t now_ms);

/* Add what feeds have reported to this node. */
void problems_feeds(struct daemon *daemon, struct problem_list *list);

/* The value of rpc_cluster_status.not_storing, from the rest of `view`, its problems included. */
const char *problems_not_storing(const struct rpc_cluster_status *view,
                                 union list_of_rpc_appliance appliances, uint64_t now_ms);

#endif
