/*
 * Messages of the admin RPC about alerts and watches (docs/guides/alerts.md). The methods stand in
 * method_table.h.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_ALERT_MESSAGES_H
#define PROTOCOL_ALERT_MESSAGES_H

#include "protocol/deliveries.h"
#include "protocol/protocol.h"
#include "protocol/schema/alerts.h"
#include "protocol/triage.h"

/* So many of the largest alerts fit into one answer. */
#define RPC_ALERTS_MAX 50
#define RPC_CLOSED_ALERTS_MAX 128
#define RPC_ALERT_PEOPLE_MAX 20
#define RPC_ALERT_UNCONFIRMED_MAX 5
#define RPC_ALERT_SEARCH_SIZE_MAX 4352
#define RPC_WATCHES_MAX 50
#define RPC_WATCH_SEARCH_SIZE_MAX 2048
#define RPC_INDICATORS_SIZE_MAX (900U << 10U)

/* Whether the problem is delivered malware that the cluster also has alerts for. Such a problem stays in
 * cluster.status for programs; people are shown the alert. */
bool rpc_problem_is_alert(const struct rpc_problem *problem);

/* "ann" of "EXAMPLE\ann@realm"; any other name as it is. Borrows. */
struct slice alert_user_name(struct slice user);

#endif
