/*
 * Lists of problems and losses.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "objections.h"

#include <stdint.h>

void objections_problem(struct objections *objections, struct slice what, const char *remedy)
{
    if (objections->problem_count < RPC_PROBLEMS_MAX) {
        objections->problems[objections->problem_count++] =
            (struct rpc_problem){.what = what, .remedy = slice_of(remedy)};
    }
}

void objections_loss(struct objections *objections, struct slice what)
{
    if (objections->loss_count < OBJECTIONS_LOSSES_MAX) {
        objections->losses[objections->loss_count++] = what;
    }
}

void objections_view(const struct objections *objections, struct rpc_recovery *out)
{
    out->problems = (union list_of_rpc_problem){.items = (void *)(uintptr_t)objections->problems,
                                                .count = objections->problem_count};
    out->losses = (union codec_texts){.items = (void *)(uintptr_t)objections->losses,
                                      .count = objections->loss_count};
}
