/*
 * What `muster setup` does alike on all hosts, so that a further or replaced host inherits it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_SETUP_VIEW_H
#define STORE_SETUP_VIEW_H

#include "store/store.h"

struct setup_set;

/* As setup_set stored it; empty texts if it never did. */
MUST_USE struct status store_setup(struct store *store, struct arena *arena, struct setup_set *out);

#endif
