/*
 * The problem of a state transfer that keeps failing. Both ends report it, under the topic of the receiving node.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "problem_list.h"

/* A restart or a new leader ends an attempt or two, and the transfer then continues by itself. */
#define FAILURES_MIN 3

void problems_transfer(struct daemon *daemon, struct problem_list *list,
                       const struct consensus_status *raft)
{
    for (size_t i = 0; i < raft->transfer_failure_count; i++) {
        const struct consensus_transfer_failure *failure = &raft->transfer_failures[i];
        if (failure->count < FAILURES_MIN) {
            continue;
        }
        const struct slice own = slice_of(daemon->config.name);
        const struct slice peer = daemon_name_of(daemon, list->arena, failure->node_id);
        const struct slice receiver = failure->sending ? peer : own;
        topic_of(list, "transfer", receiver);
        add(list, CODE_PROBLEM_TRANSFER_FAILS,
            VALUES(.node = receiver, .other = failure->sending ? own : peer,
                   .count = failure->count, .cause = coded_of_status(list->arena, &failure->reason),
                   .reason = slice_of(failure->reason.message)));
        severe(list);
    }
}
