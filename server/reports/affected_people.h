/*
 * Who is affected by what a search finds (docs/affected.md). On a worker thread, in three walks:
 *
 * 1. The search itself. A message adds its recipients, those of its split or rewritten copies, and
 *    its links. A web request adds its user.
 * 2. For each link, the web requests for it since the first message that had it.
 * 3. For each host of a link, the connections to it in which the proxy saw no URL.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_AFFECTED_PEOPLE_H
#define SERVER_AFFECTED_PEOPLE_H

#include "protocol/affected.h"
#include "report.h"
#include "search/search_plan.h"

/* Of `asked`, only `list` and `after` count. Lack of time is no failure, but an incomplete answer. */
void affected_people(struct report *report, const struct search_plan *plan,
                     const struct rpc_affected_query *asked, struct rpc_affected *out);

#endif
