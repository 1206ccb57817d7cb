/*
 * muster-decide: case.decide for the mock of muster-web, with its params on stdin and its result on stdout, as JSON.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>

#include "base/clock.h"
#include "client/json_params.h"
#include "client/json_view.h"
#include "protocol/containment.h"

int main(void)
{
    struct arena arena = {0};
    struct buffer in = {0};
    struct buffer out = {0};
    struct rpc_plan_choice params;
    struct rpc_decision decision;
    char block[BUFSIZ];
    while (feof(stdin) == 0 && ferror(stdin) == 0) {
        buffer_append(&in, block, fread(block, 1, sizeof block, stdin));
    }
    struct status status = json_params(&rpc_plan_choice_codec, buffer_slice(&in), &arena, &params);
    if (!failed(status)) {
        status =
            containment_decide(&params.plan, &params.choice, clock_now_ms(), &arena, &decision);
    }
    if (!failed(status)) {
        status = json_view(&rpc_decision_codec, &decision, false, &out);
    }
    if (failed(status)) {
        (void)fprintf(stderr, "muster-decide: %s\n", status.message);
    } else {
        (void)fwrite(out.data, 1, out.size, stdout);
    }
    buffer_release(&in);
    buffer_release(&out);
    arena_release(&arena);
    return failed(status) ? 1 : 0;
}
