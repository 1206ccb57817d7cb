/*
 * The order of the list of alerts, and its pages.
 *
 * Anybody can write to the mailbox, so its alerts follow all others, and those that were set aside follow the rest. No
 * choice of a column changes that: a flood of reports must not push delivered malware off the first page. Within each of
 * these parts the chosen column decides. Ties, and a list without a column, go by clicks, then reporters, then the newest.
 *
 * Only recipients count as either. People click on newsletters too, so where clicks decide, known senders and then
 * graymail come last of all. A report that needs a check by hand is then not closed along with them.
 *
 * A page continues after the place that its `before` alert has now. If that alert is gone, the page may repeat alerts,
 * but omits none.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ALERT_QUEUE_H
#define SERVER_ALERT_QUEUE_H

#include "protocol/alert_messages.h"
#include "store/alerts.h"

struct alert_page {
    /* They point into the list that was given. */
    const struct alert_view *alerts[RPC_ALERTS_MAX];
    /* For each, as in struct rpc_alert. */
    uint64_t sender_alerts[RPC_ALERTS_MAX];
    size_t count;
    /* 0: there are no more. */
    uint64_t next;
};

/* Sort `all`, a list of struct alert_view, and take the page that `query` asks for. STATUS_INVALID: no such column or mark. */
MUST_USE struct status alert_queue_read(union list_of_alert_view all,
                                        const struct rpc_alert_query *query,
                                        struct alert_page *out);

#endif
