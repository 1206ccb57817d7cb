/*
 * Alerts: the leader looks at each new record, on a worker thread, and raises an alert for each thing
 * that happened.
 *
 *     records after the mark ──► alert_look.h ──► findings ──► alerts_raise ──► alerts, and the new mark
 *                                  ├── delivered malware, and delivered mail that the gateway calls phishing
 *                                  ├── watch_set.h       searches, indicators and cases
 *                                  ├── case_watches.h    the news of the open cases
 *                                  ├── account_habit.h   an account that sends far beyond its habit
 *                                  └── domain_look.h     partners, and domains that resemble them
 *
 * A record counts for what it changes: the message is put together without it and with it. So further
 * revisions of a message count nothing twice, and a log that is read again, which stores nothing, counts
 * nothing at all. A record is passed over if its last line is older than a week, or of an import and older
 * than a day. That does not hold if the verdict on one of its files is newer.
 *
 * The state adds a finding to the open alert of the same thing, if one was raised within a day. So a campaign is
 * one alert, and what arrives after "done" is a new one. No open alert is deleted: store/alert_commands.h says
 * where a finding goes if the list is full.
 *
 * A change of leader:
 *   1. The leader proposes the findings of the records 101 to 200, with the mark that it started from, 100.
 *   2. If that is applied, the next leader starts at 200. If it is lost, the next leader starts at 100.
 *   3. Should both be applied, the second is refused, because the mark is no longer at 100.
 *
 * Without findings the mark follows only now and then, which spares the log an entry every second. A new
 * leader looks at those records again, and finds nothing either.
 *
 * The mark begins at the last record that was stored when the cluster rose to level 4.
 *
 * An alert names the people who received the mail or reached the site. If everything was stopped, it names those who
 * would have. When a held message is released and its delivery is logged, its recipients count as having received it.
 * Retrying a dead letter and upgrading raise no alert. After a restore, only lines that the backup lacked can raise
 * one.
 *
 * Incoming mail that went to another gateway waits up to 30 seconds for that gateway's log. If the log arrives later,
 * the alert calls the mail delivered.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ALERTER_H
#define SERVER_ALERTER_H

#include "alert_look.h"
#include "node/chore.h"

struct alerter {
    struct chore chore;
    struct alert_look look;
    struct alert_watches watches;
    struct domain_look domains;
    struct account_memory accounts;
    /* So many records had been deleted at the last look. */
    uint64_t deleted;

    /* In this term, and with this mark, the records up to `position` have no findings. */
    uint64_t term;
    uint64_t mark;
    uint64_t position;

    /* Monotonic: from then on the mark follows without findings. */
    uint64_t mark_at_ms;
};

void alerter_init(struct alerter *alerter, struct chore_runner *runner);

/* How many records are not known to have been looked at. */
uint64_t alerter_waiting(const struct alerter *alerter, struct daemon *daemon,
                         const struct alert_counters *counters);

#endif
