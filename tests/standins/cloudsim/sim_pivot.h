/*
 * What the organisation's modules say of observables, as the admin listener sets it, and which response actions they
 * have carried out.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SIM_PIVOT_H
#define SIM_PIVOT_H

#include <jansson.h>

struct sim_pivot {
    json_t *script;     /* See README.md, "Modules". NULL: the default answers. */
    json_t *executions; /* Of response actions: an array. */
};

void sim_pivot_release(struct sim_pivot *pivot);

#endif
