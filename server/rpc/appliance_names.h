/*
 * Appliances by name. Before a handler sees a search, a report, a watch or records.show, each name of
 * an appliance in it is replaced by the serial number. So nothing else knows of names, and a stored
 * watch stays with its appliance when that is renamed.
 *
 * A value is tried in this order:
 *   1. the serial number of a listed appliance, or of a stored record;
 *   2. in any letter case, a serial number or the name of a login, a member or a host;
 *   3. the first label of such a name.
 *
 * Anything else is refused, with the nearest names. But the archive may still hold records of an
 * appliance that the cluster has forgotten, so a read that can ask the archive decides that itself
 * (`unknown_serials` in node/call.h).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_APPLIANCE_NAMES_H
#define SERVER_APPLIANCE_NAMES_H

#include "node/call.h"

/* On the loop, after call_decode(). If names were replaced, `call->in` points to a changed copy.
 * STATUS_INVALID for an unknown or ambiguous name; a search that is invalid otherwise is left to its handler. */
MUST_USE struct status appliance_names_resolve(struct call *call);

#endif
