/*
 * What commands do to the leftovers. store/leftover.h has the overview.
 *
 * The functions that are given a view change it; the caller stores it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_LEFTOVERS_H
#define STORE_LEFTOVERS_H

#include "apply.h"

/* The present registration becomes a leftover. */
void leftovers_add(struct apply *apply, struct registration_view *registration);

/* muster stops looking at this appliance. Store a registration that was seen there, other than the cluster's own. */
void leftovers_keep_seen(struct apply *apply, const struct appliance_entry *entry);

/* Drop the leftover in the place of the present registration. */
void leftovers_drop(struct apply *apply, struct registration_view *registration);

/* Keep the mark of the present registration, which ends, so that no node brings it back as a leftover. */
void leftovers_note_end(struct apply *apply, struct registration_view *registration);

/* Store those that a node brings, and that the state does not know. */
void leftovers_adopt(struct apply *apply, union list_of_registration_leftover brought);

#endif
