/*
 * The site's own domains: those that an administrator has set, and those that the newest incoming mail was delivered to.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_DOMAIN_LISTING_H
#define SERVER_DOMAIN_LISTING_H

#include "protocol/own_domains.h"
#include "store/store.h"

struct domain_listing;

/* On the loop. The listing and its result lie in `arena`. */
MUST_USE struct status domain_listing_begin(struct store *store, struct arena *arena,
                                            struct domain_listing **out);

/* Once, on a worker thread. */
MUST_USE struct status domain_listing_learn(struct domain_listing *listing,
                                            struct rpc_own_domains *out);

#endif
