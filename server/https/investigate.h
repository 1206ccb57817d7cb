/*
 * The address at which the cloud's own page investigates observables, for a browser.
 *
 * KNOWN: the portal has "/investigate"; that of the retired product took `q`, any text that observables are found
 * in, or `spid`, the UUID of a casebook, in at most 2,083 bytes. INFERRED: today's portal takes the same.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_INVESTIGATE_H
#define SERVER_INVESTIGATE_H

#include "base/arena.h"
#include "base/slice.h"

#define INVESTIGATE_URL_SIZE_MAX 2083

struct investigated {
    struct slice type;
    struct slice value;
};

/* Append a text as it may stand in the path or query of a URL. */
void url_escape(struct slice text, struct buffer *out);

/* Of a casebook, "casebook-<uuid>"; in the arena, empty if that is not one. */
struct slice investigate_casebook(const char *portal, struct slice cloud_id, struct arena *arena);

/* Of exactly these observables; empty if there are none, or more than an address can hold. */
struct slice investigate_observables(const char *portal, const struct investigated *observables,
                                     size_t count, struct arena *arena);

#endif
