/*
 * Counting messages for reports, on a worker thread. A report keeps no numbers of its own: each is
 * the size of a set of messages (store/selection.h) with the keys and the window of time of a
 * search, so that it opens as many messages as it says.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_REPORT_H
#define SERVER_REPORT_H

#include "protocol/mail_report.h"
#include "protocol/record.h"
#include "store/selection.h"

#define REPORT_HOUR_MS UINT64_C(3600000)
/* A report that takes longer fails and says so, and the thread is free for others. */
#define REPORT_MS_MAX 5000

/* Serial numbers that are looked at for the shares of appliances. */
#define REPORT_SERIALS_MAX 1000

struct archive_reach;

struct report {
    struct store *store;
    /* NULL: the cluster alone is counted. */
    struct archive_reach *reach;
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

/* False once the report has failed, or its time is up, which is a failure. */
bool report_goes_on(struct report *report);

/* Begin a selection with the report's time limit; both times are included, 0 is no bound. Its sets
 * lie in `arena`. Ending it releases that arena, and makes its failure the report's. */
struct selection report_selection_begin(struct report *report, struct arena *arena,
                                        uint64_t since_ms, uint64_t until_ms);
void report_selection_end(struct report *report, struct selection *selection);

/* A new set of the scope's messages, in a selection of its window. */
uint64_t *report_messages(struct selection *selection, const struct report_scope *scope);

/* A new set of those in `set` that have this record_class(), or this disposition. */
uint64_t *report_class(struct selection *selection, const struct report_scope *scope,
                       const uint64_t *set, const char *class);
uint64_t *report_disposition(struct selection *selection, const uint64_t *set,
                             enum message_disposition disposition);

/* A new set of the web requests in `set`. */
uint64_t *report_requests(struct selection *selection, const uint64_t *set);

/* The value is borrowed. */
void report_add_key(struct record_query *query, enum record_key_kind kind, struct slice value);

/* The messages in the query's window that have all its keys. Nothing else of the query counts. */
uint64_t report_count(struct report *report, const struct record_query *query);

/* The messages of the scope by class. */
void report_step(struct report *report, const struct report_scope *scope,
                 struct rpc_flow_step *step);

/* `out` has the members in `appliances`. Their shares are filled in, and other appliances added. */
void report_flow(struct report *report, const struct rpc_flow_query *asked, struct rpc_flow *out);

/* In report_top.c. */
void report_top(struct report *report, const struct rpc_top_query *asked, struct rpc_top *out);

/* What a message calls a value of a top list, for the kinds that have labels. It borrows. */
bool report_top_has_labels(enum record_key_kind kind);
struct slice report_top_label(const struct message_record *record, enum record_key_kind kind,
                              struct slice value);

#endif
