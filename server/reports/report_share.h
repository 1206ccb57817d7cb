/*
 * The shares of a top list with a search: 12 of this domain's 40 messages came without TLS.
 *
 * The 40 are counted in the list's *base*: the messages of its period, appliance and direction. Criteria of the search
 * that name appliances or a direction say where to look, so they narrow the base, too. All others say what to look for.
 * A message cannot match a fact that its log leaves out, so it is not in the base of a question about that fact.
 *
 * For verdict:dmarc, verdict:spf and verdict:dkim, the base has only the gateways that log this check: those with a
 * failure in the period, or with any result in their 200 newest messages.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_REPORT_SHARE_H
#define SERVER_REPORT_SHARE_H

#include "report.h"

/* Give every row its `total` and `percent`. If the base cannot be counted in the report's time, no row gets them, the
 * list has `shares_unknown`, and the report does not fail. A search that only says where to look has no shares.
 * Neither has a list of reasons: "10 of 18" beside a reason would be read as 10 of 18 bounces. */
void report_share_add(struct report *report, const struct search_plan *plan,
                      const struct key_row *key, struct rpc_top *top);

/* For a list that turns out to lack messages. */
void report_share_withdraw(struct rpc_top *top);

#endif
