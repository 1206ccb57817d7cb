/*
 * Casebooks of the private-intel family, as strict as the public source of the real service (CTIA): unknown keys
 * and types are refused, lengths count UTF-16 units, `add` does not dedupe, `remove` needs the exact map and adds
 * to an array that is not there, writers overwrite each other, and what was written is found only after the
 * index was refreshed, unless the request waits for it. All KNOWN.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SIM_CASEBOOK_H
#define SIM_CASEBOOK_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#define SIM_CASEBOOKS_MAX 4096

struct sim_casebook {
    char place[192]; /* "org|region": nobody else sees it. */
    json_t *content; /* As written last. */
    json_t *indexed; /* As it was before, and is found until `found_ms`; NULL: not at all. */
    uint64_t found_ms;
    bool foreign; /* Nobody may write but its owner. */
};

struct sim_casebooks {
    struct sim_casebook *all;
    size_t count;
};

void sim_casebooks_release(struct sim_casebooks *casebooks);

#endif
