/*
 * The ways in which a cluster registers, as docs/reference/registration.md has them: what each gives and needs, how it is
 * undone, and what it was tried with.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CLIENT_WAY_H
#define CLIENT_WAY_H

#include "base/slice.h"

struct way {
    const char *name; /* Of `--through`; "" is muster's own contract. */
    const char *gives;
    const char *needs;
    const char *undone;
    const char *tried;
    const char *watched; /* What muster can see of a registration. */
};

#define WAY_COUNT 4
extern const struct way ways[WAY_COUNT];

/* NULL: a newer node knows another. */
const struct way *way_find(struct slice name);

/* rpc_registration.verified in words; empty if that is. */
const char *way_verification(struct slice verified);

#endif
