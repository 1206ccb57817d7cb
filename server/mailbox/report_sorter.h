/*
 * What becomes of one report. On a worker thread; it reads the logs, and changes nothing.
 *
 *     "not junk"                        it is only counted
 *     its mail is in the logs           it joins the newest alert of that mail's campaign, or raises one
 *     the logs end before it arrived    it waits in the mailbox
 *     anything else                     it is set aside, in one alert for each cause, sender and subject
 *
 * An alert keeps what muster-mime has found in its first report, and the links that later ones add. Its figures are
 * those of that triage.
 * A report opens an alert that is new or done only if the campaign has grown, and no case has dealt with all of it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_REPORT_SORTER_H
#define SERVER_REPORT_SORTER_H

#include "imap_link.h"
#include "reports/domain_listing.h"
#include "reports/report.h"

/* What one check of the mailbox reads once. */
struct sorter_site {
    /* The mailbox's user. */
    struct slice login;
    struct codec_list appliances; /* struct appliance_view */
    /* NULL once `own` is learnt. */
    struct domain_listing *listing;
    struct rpc_own_domains own;
};

/* The caller zeroes it, sets `site` and the report's store and reach, and releases the report's arena. */
struct report_sorter {
    struct report report;
    struct sorter_site *site;
    /* The command to propose, if `has_command`. */
    struct mailbox_take take;
    bool has_command;
};

/* Without a command, the report waits. A failure is not the report's fault. */
MUST_USE struct status report_sorter_sort(struct report_sorter *sorter,
                                          const struct imap_message *message);

/* Count the campaign of the next open alert after `*number` again, which becomes that alert, or 0 at the end. */
MUST_USE struct status report_sorter_recount(struct report_sorter *sorter, uint64_t *number);

/* The stored mails of an alert. STATUS_NOT_FOUND if it has none. */
MUST_USE struct status report_sorter_load(struct report *report, uint64_t alert,
                                          struct codec_list *out);

#endif
