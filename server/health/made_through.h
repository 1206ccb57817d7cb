/*
 * The operators and usable join tokens that were made through one machine: on its socket or its web page.
 * They outlive its removal, so a removal by force names them.
 *
 * The source is the newest STORE_AUDIT_LOOK_MAX lines of the audit. A member reports the origin of a call
 * itself, and a thief who changes its program can lie: an empty answer proves nothing.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_MADE_THROUGH_H
#define SERVER_MADE_THROUGH_H

#include "base/arena.h"
#include "store/store.h"

/* Sentences to append to another, each beginning with ". "; under 330 bytes. Empty if there is nothing to say. */
struct slice made_through(struct store *store, struct arena *arena, struct slice node);

#endif
