/*
 * The latest changes that let more data leave the cluster. Each becomes a notice. From level 5 on.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_WIDENING_H
#define STORE_WIDENING_H

#include "store/schema/export.h"
#include "store/store.h"

#define STORE_WIDENINGS_LEVEL 5
#define STORE_WIDENINGS_MAX 16

/* Stored, so never renumbered. */
enum widening_kind {
    WIDENING_THREATS = 0,
    WIDENING_ALL_RECORDS = 1,
    WIDENING_OMISSIONS = 2,
    WIDENING_OWN_DOMAIN = 3,
    WIDENING_ORGANISATION = 4,
    WIDENING_RELAY = 5,
    WIDENING_ARCHIVE = 6,
    WIDENING_KIND_COUNT,
};

/* Of struct widening, the oldest first. */
MUST_USE struct status store_widenings(struct store *store, struct arena *arena,
                                       union list_of_widening *out);

#endif
