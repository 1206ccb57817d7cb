/*
 * Counting messages for reports, by the search index and on a worker thread. A report keeps no numbers of its
 * own: each is the count of a search, with the same keys and window of time, so that it opens as many
 * messages as it says.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_REPORT_H
#define SERVER_REPORT_H

#include "protocol/mail_report.h"
#include "protocol/record.h"
#include "store/store.h"

#define REPORT_HOUR_MS UINT64_C(3600000)
/* A report that takes longer fails and says so, and the thread is free for others. */
#define REPORT_MS_MAX 5000

struct report {
    struct store *store;
    struct arena arena; /* Of the answer. */
    uint64_t end_at_ms; /* On the monotonic clock. */
    /* The first failure; after it every count is 0. STATUS_BUSY: the time is up. */
    struct status status;
};

/* Of which messages; what is empty or 0 leaves all mail. Web requests count only under their own direction. */
struct report_scope {
    struct slice serial;
    struct slice direction;
    uint64_t from_ms;
    uint64_t until_ms; /* Before it. */
};

/* All messages of the scope, or those of one record_class(). */
struct record_query report_query(struct report *report, const struct report_scope *scope,
                                 const char *class);

/* And with this key. The value is borrowed. */
void report_add_key(struct record_query *query, enum record_key_kind kind, struct slice value);

uint64_t report_count(struct report *report, const struct record_query *query);

/* False once the report has failed, or its time is up, which is a failure. */
bool report_goes_on(struct report *report);

/* The messages of the scope by class. */
void report_step(struct report *report, const struct report_scope *scope,
                 struct rpc_flow_step *step);

/* `out` has the members in `appliances`; what they sent is filled in. */
void report_flow(struct report *report, const struct rpc_flow_query *asked, struct rpc_flow *out);

/* In report_top.c. */
void report_top(struct report *report, const struct rpc_top_query *asked, struct rpc_top *out);

#endif
