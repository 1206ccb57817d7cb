/*
 * Aliases: the addresses that a gateway has replaced by others, by its alias table or by LDAP.
 *
 * An alias is among a record's `recipients`, but has no outcome. `aliases` names its members, which may be aliases
 * in turn. A split or rewritten copy has those aliases of its original that lead to one of its own recipients.
 *
 * A record keeps the members of up to MESSAGE_ALIASES_MAX aliases, from 3 KiB of lines. Beyond that, and in records
 * from before level 6 or from an older feed, an alias has the results of all accepted recipients. A search for that
 * alias may then find only the original, and not its copies.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_RECORD_ALIAS_H
#define PROTOCOL_RECORD_ALIAS_H

#include "protocol/record.h"

/* A bit for each item of the list that leads to the address. */
uint64_t message_aliases_reaching(union list_of_message_alias aliases, struct slice address);

/* Give the copy those aliases of its original that lead to its recipients. New lists lie in `arena`. */
void message_aliases_inherit(struct message_record *copy, union list_of_message_alias aliases,
                             struct arena *arena);

#endif
