/*
 * What monitoring asks: /readyz and /metrics. Names of nodes, never of people or senders.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef WEB_METRICS_H
#define WEB_METRICS_H

#include <pthread.h>

#include "base/slice.h"
#include "protocol/schema/web.h"
#include "web_node.h"

#define WEB_READY_MS 1000U

/* The node's last answer. However often clients ask, the node is asked at most once in WEB_READY_MS. */
struct web_ready {
    pthread_mutex_t lock;
    const char *word; /* NULL: not asked yet. */
    uint64_t until_ms;
};

/* The node answers, takes part and sees a quorum that can write. `*word` says what is missing: "ready", "silent",
 * "suspended", "no-quorum", "cannot-write". */
bool web_metrics_ready(struct web_node *node, struct web_ready *ready, const char **word);

/* Prometheus' text format (0.0.4). */
void web_metrics_print(struct web_node *node, struct buffer *out);
void web_metrics_print_certificates(const struct rpc_web_report *report, struct buffer *out);

#endif
