/*
 * The reports that wait in the mailbox for their logs, and when each is worth another download. Providers limit the
 * bytes that an account may fetch, so a report is due again only after one of these:
 *
 *   - Mail was stored that is not younger than the report. It may be the reported email.
 *   - Mail was stored of a gateway whose log ended before the report. That log may now have passed the report.
 *   - The time has run out for which a report waits for each gateway.
 *
 * Web requests, and the current mail of gateways that are not behind, make no report due. The list is in the leader's
 * memory, so a new leader downloads each report once more. One thread at a time may use the list.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_WAITING_REPORTS_H
#define SERVER_WAITING_REPORTS_H

#include "base/units.h"
#include "store/store.h"

/* A gateway may push its log every hour. It may also be a standby that has nothing to say. */
#define WAITING_GATEWAY_LAG_MS (4 * HOUR_MS)

/* Further reports are not remembered, so they are due in each check. */
#define WAITING_REPORTS_MAX 100000

/* Zero is an empty list. */
struct waiting_reports {
    /* struct waiting_report, by descending UID. */
    struct buffer items;
    /* The folder's UIDVALIDITY, without which a UID means nothing. */
    uint64_t validity;
    /* The last record of mail that was stored when the check began, and the time of that beginning. */
    uint64_t sequence;
    uint64_t began_ms;
};

/* Begin a check of the folder: read what was flushed since the last one began, and mark the reports that it concerns. */
MUST_USE struct status waiting_reports_begin(struct waiting_reports *reports, struct store *store,
                                             uint64_t validity, uint64_t now_ms);

/* Whether a message of the folder waits and is not due. Such a message stays in the list beyond this check. */
bool waiting_reports_keep(struct waiting_reports *reports, uint64_t uid);

/* The message was downloaded in this check, and waits. */
void waiting_reports_put(struct waiting_reports *reports, uint64_t uid, uint64_t arrived_ms);

/* After a check of the whole folder: forget the reports that were neither kept nor put. */
void waiting_reports_end(struct waiting_reports *reports);

void waiting_reports_release(struct waiting_reports *reports);

#endif
