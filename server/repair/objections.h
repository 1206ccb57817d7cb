/*
 * What speaks against a recovery or a restore: problems that forbid it, and losses that it brings.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_OBJECTIONS_H
#define SERVER_OBJECTIONS_H

#include "protocol/protocol.h"
#include "protocol/schema/recovery.h"

#define OBJECTIONS_LOSSES_MAX 8

struct objections {
    struct rpc_problem problems[RPC_PROBLEMS_MAX];
    size_t problem_count;
    struct slice losses[OBJECTIONS_LOSSES_MAX];
    size_t loss_count;
};

/* Texts are borrowed. What is too much is left out. */
void objections_problem(struct objections *objections, struct slice what, const char *remedy);
void objections_loss(struct objections *objections, struct slice what);

/* Put both lists into the answer, which borrows them. */
void objections_view(const struct objections *objections, struct rpc_recovery *out);

#endif
