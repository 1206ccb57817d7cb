/*
 * Messages of report.triage: from a reported mail to its wave and its people (docs/guides/investigate-phishing.md).
 *
 * A node never parses the mail. muster-mime reads it, and the node gets what it found.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_TRIAGE_H
#define PROTOCOL_TRIAGE_H

#include "base/coded.h"
#include "protocol/affected.h"
#include "protocol/schema/triage.h"

/* ---- What a file says ---- */

/* Of the file. Gateways commonly accept 25 to 35 MB, and a report encodes that once more. */
#define TRIAGE_FILE_SIZE_MAX ((size_t)50 << 20U)

/* A report, the report that it forwards, the mail, and one that the mail quotes. */
#define TRIAGE_MAILS_MAX 4
#define TRIAGE_MIDS_MAX 8
#define TRIAGE_RECIPIENTS_MAX 16
#define TRIAGE_LINKS_MAX 200
/* Bytes of all links of one mail. */
#define TRIAGE_LINKS_SIZE_MAX ((size_t)48 << 10U)

/* The file is the mail itself, its headers alone, a report that attaches it, or a report that quotes its text. */
#define TRIAGE_FORM_WHOLE "whole"
#define TRIAGE_FORM_HEADERS "headers"
#define TRIAGE_FORM_ATTACHED "attached"
#define TRIAGE_FORM_INLINE "inline"

#define TRIAGE_UNREAD_MAX 4

#define TRIAGE_NAME_SIZE_MAX 256
#define TRIAGE_COMMENT_SIZE_MAX 512
#define TRIAGE_COMMENTS_MAX 10
#define TRIAGE_TEXT_SIZE_MAX 65536

/* ---- report.triage ---- */

#define TRIAGE_FEATURES_MAX 64
/* A search has room for so many beside the email's own features. */
#define TRIAGE_SENDERS_MAX 10
#define TRIAGE_MEMBERS_MAX 100
#define TRIAGE_GUESSES_MAX 32
#define TRIAGE_NEARBY_MAX 16
#define TRIAGE_SUMMARY_MAX 16
/* Three are shown, and a fourth tells that there are others. */
#define TRIAGE_MALWARE_MAX 4
/* As many as case.contain takes. */
#define TRIAGE_OBSERVABLES_MAX 100

/* No recipient has reported the email of an alert. A plan that is given this guess preselects nothing. */
#define TRIAGE_GUESS_UNCONFIRMED "unconfirmed"

/* False for a guess that has no sentence, because the plan shows its mail as a group. */
bool triage_guess_word(struct arena *arena, const struct rpc_triage_guess *guess,
                       struct coded *out);

#endif
