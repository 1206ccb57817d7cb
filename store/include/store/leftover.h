/*
 * Leftovers: registrations that the cloud may still have, other than the cluster's own.
 *
 * `deregister --forget` makes one. The others come with a node: it packs what it knows before it gives its state up, and
 * the command that begins its next state (cluster_init, member_admit or cluster_recover) adopts that. For example:
 *
 *   1. A snapshot is saved, and then b is registered.
 *   2. The snapshot is restored on a, which knows of no registration.
 *   3. b is reset. Its standalone state begins with the registration as a leftover.
 *   4. b joins a, whose cluster reports the leftover until an administrator confirms that it is gone.
 *   5. c is reset and joins, too. The cluster recognises the registration by its mark, and does not report it again.
 *
 * A leftover is in a place: an appliance or the connector program of a machine, known by the serial number, or a cluster's
 * module in an organisation. A place holds one registration. So a leftover also ends when the cluster is registered or
 * deregistered in the same place, or sees that the appliance is not registered.
 *
 * A registration also becomes a leftover if muster last saw it on an appliance whose login is then removed or replaced,
 * and it was not the cluster's own. When a registration that names a server is corrected, a serial number that was set
 * by hand stays as a leftover, because it could belong to a second registered appliance.
 *
 * A node that was reinstalled, or whose store cannot be opened, brings no leftovers.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_LEFTOVER_H
#define STORE_LEFTOVER_H

#include "base/codec.h"
#include "store/schema/registration.h"

struct store;

#define STORE_LEFTOVERS_SIZE_MAX 8192 /* Bytes, when they are packed. */

/* Append all registrations that this state knows of: its leftovers, those seen at appliances, and its own. With `serial`,
 * only those on that machine. If there are none, nothing is appended. */
MUST_USE struct status store_leftovers_pack(struct store *store, struct slice serial,
                                            uint64_t now_ms, struct buffer *out);

/* A list of struct registration_leftover, which borrows from `packed`. STATUS_INVALID for other bytes. */
MUST_USE struct status store_leftovers_unpack(struct slice packed, struct arena *arena,
                                              union list_of_registration_leftover *out);

/* Take those out of the list that this state would not adopt, because it knows them. */
MUST_USE struct status store_leftovers_filter(struct store *store, struct arena *arena,
                                              union list_of_registration_leftover *leftovers);

#endif
