/*
 * The names of quarantines. The messages are in protocol/schema/remedy.schema.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_REMEDY_H
#define PROTOCOL_REMEDY_H

#include "protocol/pivot.h"
#include "protocol/schema/remedy.h"

/* Take the next name off a message's `quarantines`. That commas separate them is inferred. */
bool remedy_quarantine_next(struct slice *rest, struct slice *out);

/* Whether `asked`, the quarantine of a search, is the one that an appliance calls `name`. */
bool remedy_quarantine_is(struct slice asked, struct slice name);

#endif
