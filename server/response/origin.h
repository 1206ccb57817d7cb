/*
 * From which gateway a message in a central quarantine came. A management appliance gives only a host
 * name, and records have only a serial number.
 *
 * A gateway goes by its entry's name, its entry's `machine`, and the host name in its log. Whole names
 * are compared first; then a host without a domain with the first label of the names that have one. A
 * host that fits two gateways stands for none. A host with a domain must be known whole.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ORIGIN_H
#define SERVER_ORIGIN_H

#include "store/store.h"

struct origins {
    struct origin *all;
    size_t count;
};

/* `*out` is in `arena`. */
MUST_USE struct status origins_load(struct store *store, struct arena *arena, struct origins *out);

/* The serial number of the gateway called `host`; empty if that is not known. */
struct slice origins_find(const struct origins *origins, struct slice host);

#endif
