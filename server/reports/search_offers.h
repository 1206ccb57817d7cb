/*
 * How the text of a search was understood, and which similar searches find something.
 *
 * A value whose key was guessed is always tried under its other keys. If the search finds nothing,
 * so are values with a key, and the search is tried without each term, and without its period.
 * A name is offered its addresses; a sender or recipient that finds nothing, its near misses.
 *
 * An empty search is also offered the domain of a From or Reply-To address, because a log often has no more than that.
 * Names and near misses come from the newest 2,000 messages that fit the rest of the search, and never from the
 * archive. The help desk gets no offers.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_SEARCH_OFFERS_H
#define SERVER_SEARCH_OFFERS_H

#include "protocol/schema/search.h"
#include "report.h"

/* `asked` has the text as its first key. Its other keys hold for every offer, too. */
void search_explain(struct report *report, const struct rpc_search *asked,
                    struct rpc_explanation *out);

#endif
