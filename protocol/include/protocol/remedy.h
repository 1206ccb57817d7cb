/*
 * The messages of remedies: muster's dictionaries on the gateways, and their quarantines. A remedy is
 * a response action, and is answered as one (pivot.h).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_REMEDY_H
#define PROTOCOL_REMEDY_H

#include "protocol/pivot.h"
#include "protocol/schema/remedy.h"

#define REMEDY_TERMS_MAX 2000    /* In one answer. */
#define REMEDY_MESSAGES_MAX 200  /* In one answer. */
#define REMEDY_RECIPIENTS_MAX 16 /* Of one message. */

/* The name of the spam quarantine. */
#define REMEDY_SPAM "spam"

/* A policy quarantine may be called "Spam", as users call the spam quarantine. This before such a name tells it apart. */
#define QUARANTINE_POLICY_MARK "policy:"

/* ---- quarantine.search, quarantine.release and quarantine.delete ---- */

/* Take the next name off a message's `quarantines`. That commas separate them is inferred. */
bool remedy_quarantine_next(struct slice *rest, struct slice *out);

/* Whether `asked`, the quarantine of a search, is the one that an appliance calls `name`. */
bool remedy_quarantine_is(struct slice asked, struct slice name);

/* ---- quarantine.headers ---- */

#define REMEDY_HEADERS_SIZE_MAX 32768

#endif
