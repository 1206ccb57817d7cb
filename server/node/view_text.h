/*
 * Text for people, made in an arena: for answers, plans and lists.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_VIEW_TEXT_H
#define SERVER_VIEW_TEXT_H

#include "base/arena.h"
#include "base/status.h"

struct store_digest;

/* Formatted, RPC_TEXT_SIZE_MAX at most. */
struct slice view_text(struct arena *arena, const char *format, ...) PRINTF_LIKE(2, 3);

/* "INDEX:hex" */
struct slice view_digest(const struct store_digest *digest, struct arena *arena);

/* A user by name, without the "operator" that the audit log puts before it and that would read as the role. Other
 * actors stay as they are. */
struct slice view_actor_name(struct slice actor);

#endif
