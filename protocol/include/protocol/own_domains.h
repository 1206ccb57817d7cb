/*
 * The site's own domains (docs/guides/block-sender.md). own_domains.schema has the messages.
 *
 * A domain is learnt if it received at least one in 200 of the newest 2,000 delivered incoming messages. Mail for an
 * alias counts for the alias, and not for its members.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_OWN_DOMAINS_H
#define PROTOCOL_OWN_DOMAINS_H

#include "protocol/protocol.h"
#include "protocol/schema/own_domains.h"

/* The own domain that a domain is, or lies below or above; for a URL, the same of its host. NULL if
 * there is none, and for other types. */
const struct rpc_own_domain *own_domain_find(const struct rpc_own_domains *own,
                                             const struct record_observable *observable);

#endif
