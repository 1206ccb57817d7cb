/*
 * The ways in which a cluster registers, as docs/guides/connect-xdr.md has them: what each gives and needs, how it is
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
    const char *consent; /* What a person confirms in place of giving a token, or NULL. */
    bool is_recorded;    /* An appliance registers itself. */
    bool needs_module;   /* The portal lists a device, for which a person adds the module. */
};

#define WAY_COUNT 4
extern const struct way ways[WAY_COUNT];

/* A way that only a newer node knows has an empty row, whose name is NULL. */
const struct way *way_get(struct slice name);

/* rpc_registration.verified in words; empty if that is. */
const char *way_verification(struct slice verified);

#endif
