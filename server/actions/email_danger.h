/*
 * What is known against a whole email: against any of its MIDs (protocol/record_email.h),
 * at any gateway, and against any of its files.
 *
 * A gateway splits MID 1 into MID 2 for Ann and MID 3 for Bob. Only Bob's policy scans for viruses, and finds one.
 * Ann's copy has no verdict, but it has the same content, so it is malware too.
 *
 * The verdicts on files are read from the store, so they count before a sweep has brought them to the message.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_EMAIL_DANGER_H
#define SERVER_EMAIL_DANGER_H

#include "archive/archive_reach.h"
#include "protocol/record_danger.h"

/* On a worker thread. `*out` gets the worst verdict and the judgement, but no case and no alert. It is unchecked if
 * some MIDs of the email could not be read within ten seconds, or from the archive. */
MUST_USE struct status email_danger_read(struct store *store, struct archive_reach *reach,
                                         const struct message_record *held, struct danger *out);

#endif
