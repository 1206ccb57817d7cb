/*
 * Announcing: a member whose addresses or version are not what the state says of it (its configuration
 * was changed, it was upgraded) tells the others, until the leader has written it down. And a member
 * without a leader asks the others where everybody is now, for it may be the others who moved.
 *
 * Any member that can be reached will do: it takes the news (address_book.h), and answers with what it
 * knows of all, which leads to the others and to the leader. Only when no member stands where another
 * one knows it, nobody can be found: then the option `contact` names one.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ANNOUNCE_H
#define SERVER_ANNOUNCE_H

#include <stdint.h>

#include "base/status.h"

struct announcer;
struct call;
struct config;
struct daemon;
struct rpc_announce;
struct store;

/* The level that this node says it knows. With `hold_level` that is the cluster's, which no leader of any
 * version can then raise: the state refuses a level above a member's. Nothing is held below
 * STORE_LEVEL_MIN. */
uint64_t announce_level(const struct config *config, struct store *store);

/* Its row in musterd/workers.c. */
void announcer_start(struct daemon *daemon);
void announcer_stop(struct daemon *daemon);

void announcer_on_tick(struct announcer *announcer);

/* peer.announce, from another member. */
MUST_USE struct status handle_announce(struct call *call, const struct rpc_announce *in);

#endif
