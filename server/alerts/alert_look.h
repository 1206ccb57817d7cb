/*
 * One look at new records: which findings they have. From any thread, of what was flushed last. The
 * overview is in alerter.h.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ALERT_LOOK_H
#define SERVER_ALERT_LOOK_H

#include "account_habit.h"
#include "archive/archive_reach.h"
#include "case_watches.h"
#include "domain_look.h"
#include "store/alert_commands.h"
#include "store/alerts.h"

/* What records are compared with. It is kept from look to look, until a watch or a case changes. It begins as zero. */
struct alert_watches {
    /* The result of store_watched_version() before they were read. */
    uint64_t version;
    bool is_read;
    struct watch_set stored;
    struct case_watches cases;
    struct search_terms phishing;
    struct arena arena;
};

void alert_watches_release(struct alert_watches *watches);

struct alert_look {
    /* The caller sets these, and zeroes the rest. */
    struct store *store;
    struct archive_reach reach;
    struct alert_watches *watches;
    struct account_memory *accounts;
    /* NULL below LOOKALIKE_LEVEL. */
    struct domain_look *domains;
    /* Wall clock. */
    uint64_t now_ms;
    /* The cluster's feature level. */
    uint64_t level;
    /* The look begins after this sequence, and moves it on, at most to `last`. */
    uint64_t through;
    uint64_t last;

    /* It ended before `last`, at a limit. */
    bool has_more;
    struct alert_finding findings[STORE_FINDINGS_MAX];
    size_t finding_count;
    /* Holds what the findings point to. The caller releases it. */
    struct arena arena;
};

MUST_USE struct status alert_look_run(struct alert_look *look);

#endif
