/*
 * The help desk's page, on which an email has one result for each person. On a worker thread.
 *
 * A message that the search finds is shown as the MIDs at which it ended for the people who were asked for. The search
 * mostly finds those MIDs too. Their row is then the one that was made from the longest way, because only the earlier
 * MIDs tell who released the mail, and what an outer gateway found in it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_MAIL_ROWS_H
#define SERVER_MAIL_ROWS_H

#include "protocol/schema/deliveries.h"
#include "record_page.h"
#include "search_plan.h"

struct mail_rows {
    /* Its limit is at most RPC_DELIVERIES_MAX. */
    struct record_page *page;
    const struct search_plan *plan;
    /* Where the page before has ended; zero for the first. */
    struct record_position start;
    /* Monotonic. */
    uint64_t end_at_ms;
    /* Set if a result for somebody who was asked for may be missing. */
    bool is_cut;

    /* Private: the number of MIDs that each row was made from. */
    size_t lengths[RPC_DELIVERIES_MAX];
};

/* As record_page_add(). */
MUST_USE struct status mail_rows_add(struct mail_rows *rows, const struct message_story *story);

#endif
