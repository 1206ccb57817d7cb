/*
 * From a reported mail to its people (docs/guides/investigate-phishing.md). On a worker thread:
 *
 * 1. triage_identify.h finds the mail among the stored messages.
 * 2. The index is asked which of its features are new here, and those make a search (triage_features.h has the parts).
 * 3. affected_people.h walks through that search, its clicks and its replies.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_TRIAGE_CAMPAIGN_H
#define SERVER_TRIAGE_CAMPAIGN_H

#include "protocol/own_domains.h"
#include "protocol/triage.h"
#include "reports/affected_tally.h"
#include "reports/report.h"

/* `asked` has at least one mail, and the answer borrows from it. A failure becomes the report's;
 * lack of time is none, but an incomplete answer. Its `guesses` have space for TRIAGE_GUESSES_MAX. `kept` is as for
 * affected_people(). */
void triage_mail(struct report *report, const struct rpc_triage_query *asked,
                 const struct rpc_own_domains *own, struct affected_tally *kept,
                 struct rpc_triage *out);

#endif
