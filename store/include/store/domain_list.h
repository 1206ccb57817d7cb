/*
 * The domains that an administrator has named as the site's own.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_DOMAIN_LIST_H
#define STORE_DOMAIN_LIST_H

#include "store/store.h"

/* As own_domains_set stored them; empty if it never did. */
MUST_USE struct status store_own_domains(struct store *store, struct arena *arena,
                                         struct slice *out);

#endif
