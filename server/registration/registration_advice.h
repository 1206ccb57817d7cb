/*
 * What an administrator is told about ending or losing a registration, by problems, refusals and dry runs alike.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_REGISTRATION_ADVICE_H
#define SERVER_REGISTRATION_ADVICE_H

#include "base/arena.h"
#include "store/store.h"

struct daemon;

/* Sentences: how to end a registration that cannot be handed over. */
const char *registration_advice_end(const struct registration_view *registration);

/* A line of a dry run: what becomes of the registration if this node goes on alone, or restores a snapshot. */
struct slice registration_advice_recovery(struct daemon *daemon, struct arena *arena);
extern const char registration_advice_restore[];

#endif
