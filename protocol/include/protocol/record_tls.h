/*
 * What is known of the TLS with which a message arrived and was delivered.
 *
 * A mail log has a line for every TLS session, so a connection that begins there and has no such line
 * was unencrypted. A CEF line has only the fields that an administrator chose, so its silence proves
 * nothing. Both leave `tls` empty. They differ in their revision, to which the feeds of all releases
 * add RECORD_CEF_OFFSET_MS for a CEF line. So old records and old feeds need no new field.
 *
 * Merging gives a record another revision. Where that would change the answer, `tls_absence` keeps it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_RECORD_TLS_H
#define PROTOCOL_RECORD_TLS_H

#include "protocol/record.h"

/* From the time of a CEF line to its revision. A mail log's times are whole seconds, so both records of one
 * message are kept, and merged. */
#define RECORD_CEF_OFFSET_MS 500U

#define RECORD_TLS_NOT_LOGGED "not_logged"

/* One of KEY_TLS_TERMS for a protocol as logged, which a blank and the cipher may follow. */
const char *record_tls_term(struct slice protocol);

/* Whether a mail log has the beginning of the message's connection, and no TLS. */
bool record_tls_is_plain(const struct message_record *record);

/* Make that the answer of record_tls_is_plain(), after the record's revision or origin has changed. */
void record_tls_set_plain(struct message_record *record, bool is_plain);

/* One of KEY_TLS_TERMS. NULL if the record is no message that arrived over a connection. */
const char *record_tls_in(const struct message_record *record);

/* Whether the message has a delivery of which `tls_out` does not tell. */
bool record_tls_out_is_missing(const struct message_record *record);

#endif
