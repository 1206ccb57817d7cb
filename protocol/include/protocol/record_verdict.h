/*
 * The words by which verdicts are searched.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_RECORD_VERDICT_H
#define PROTOCOL_RECORD_VERDICT_H

#include "protocol/record.h"

/* The verdict of a record with a line whose end is missing. It is stored, so it never changes. */
#define RECORD_VERDICT_LINE_CUT "The log's line was cut: recipients and the outcome may be missing"
/* The same for a message of whose archives not all files are kept. */
#define RECORD_VERDICT_FILES_CUT "Further files inside an archive are not stored"

/* "MALICIOUS (file SHA256)" tells which of a message's several files AMP has found malicious. */
#define RECORD_VERDICT_FILE_BEGIN " (file "

/* A feed adds this to a verdict that it does not understand. The class follows from this stored text alone, so a
 * release that learns more words changes no search key. */
#define RECORD_VERDICT_UNCLEAR "A scanner's verdict was not understood"

/*
 * A message never loses a verdict, so a later one on a file is added: "Verdict of 2026-05-03T09:00:00Z: clean, for the
 * file SHA256", or the same with "malicious". The leader writes these from RECORD_WITHDRAWAL_LEVEL on.
 *
 * AMP's verdicts on a message are withdrawn once the newest of these says "clean" for every file that has one. The
 * message's own scan stands if it does not tell which of several files it means.
 */
#define RECORD_WITHDRAWAL_LEVEL 9
#define RECORD_VERDICT_LATEST "Verdict of "
#define RECORD_VERDICT_CLEAN ": clean, for the file "
#define RECORD_VERDICT_MALICIOUS ": malicious, for the file "

enum file_state { FILE_STATE_NONE, FILE_STATE_CLEAN, FILE_STATE_MALICIOUS };

/* What the newest such verdict on this file says. */
enum file_state record_file_state(const struct message_record *record, struct slice sha256);

/* When that verdict was logged, as its text has it. Empty if there is none. */
struct slice record_file_state_time(const struct message_record *record, struct slice sha256);

/* Whether such a verdict calls one of its files clean, or once did. */
bool record_has_withdrawal(const struct message_record *record);

/* What an export of threats sends. Cisco XDR must also learn that a message is no longer one. */
bool record_is_or_was_threat(const struct message_record *record);

/* The record_verdict_class() of the verdict at this index; NULL also if it is withdrawn. */
const char *record_finding(const struct message_record *record, size_t index);

/* A verdict of phishing also says who judged so: "sender" for the reputation of the sender's domain, or "outbreak".
 * NULL for other verdicts. */
const char *record_verdict_second_class(struct slice verdict);

/* Whether record_verdict_class() gives this word for any verdict. */
bool record_verdict_is_class(struct slice word);

/* The verdicts by which a scanner says that it has found nothing. */
enum verdict_blank {
    VERDICT_OTHER,
    VERDICT_NO_SPAM,
    VERDICT_NO_VIRUS,
    VERDICT_UNKNOWN_FILE,
};
#define VERDICT_BLANK_COUNT (VERDICT_UNKNOWN_FILE + 1)

enum verdict_blank record_verdict_blank(struct slice verdict);

#endif
