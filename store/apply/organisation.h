/*
 * The organisation in use: that of the selected API client.
 *
 * A relay's module and the casebooks stay in the organisation in which they were made, and a client of another one
 * is told that they do not exist. So each remembers its organisation: a relay as its tenant, and a case from the
 * moment at which the cluster changes to another.
 *
 * If the token of the client in use names no organisation, a change of client compares only the regions.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_ORGANISATION_H
#define STORE_ORGANISATION_H

#include "apply.h"

/* Empty if it is not known. */
struct slice organisation_in_use(struct txn *txn);

/* After an API client was selected or verified. */
void organisation_follow(struct apply *apply);

#endif
