/*
 * One reported email: what muster-mime has found in the report, and the email's record in the logs. On a worker
 * thread; everything lies in the report's arena.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_REPORT_EMAIL_H
#define SERVER_REPORT_EMAIL_H

#include "campaign/triage_identify.h"

struct report_email {
    /* An alert stores this query's `mails` and `senders`. */
    struct rpc_triage_query query;
    struct triage_identity identity;
};

/* Give the next step of the work its own REPORT_MS_MAX. */
void report_email_renew_time(struct report *report);

struct report_email report_email_identify(struct report *report, struct rpc_triage_query query);

static inline bool report_email_is_logged(const struct report_email *email)
{
    return email->identity.key != TRIAGE_NOT_FOUND;
}

/* The one among the report's mails that was reported. */
const struct rpc_reported_mail *report_email_mail(const struct report_email *email);

/* The stored form. STATUS_INVALID if it is too large for an alert. */
MUST_USE struct status report_email_encode(struct report *report,
                                           const struct rpc_triage_query *query, struct slice *out);

/* False if the bytes hold no mail. */
bool report_email_decode(struct report *report, struct slice stored, struct rpc_triage_query *out);

/* Whether the logs say that this address got the email, itself or as the member of an alias. */
bool report_email_was_sent_to(struct report *report, const struct report_email *email,
                              struct slice address);

/* The same email without the links, files and Reply-To that only its report claims. */
struct report_email report_email_strip(struct report *report, const struct report_email *email);

/* Whether `one` has more links; or as many, and is attached where the other is quoted; or else more files. */
bool report_email_is_more_complete(const struct report_email *one,
                                   const struct report_email *other);

#endif
