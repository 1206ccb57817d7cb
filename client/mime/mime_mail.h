/*
 * Reading a reported mail (docs/guides/investigate-phishing.md) with GMime. It opens no file and no
 * connection. For one thread, of a process that may crash.
 *
 * mime_parse.h limits the headers and parts of one file, and the constants below its depth and texts. Links are read as
 * a browser would read them, also in attached web pages and calendar files, and lose their wrappers. The SHA-256 of a
 * text attachment is computed with CR LF line endings, as the gateway saw it, however the mail was saved. A mail with a
 * separate signature is read in full. A report that holds nothing but a damaged .msg file or a ZIP archive is refused.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef MIME_MAIL_H
#define MIME_MAIL_H

#include "protocol/triage.h"

/* Parts within parts, and mails within those. */
#define MIME_DEPTH_MAX 20
/* Of the text of one part. */
#define MIME_TEXT_SIZE_MAX ((size_t)2 << 20U)

/* Once, before the first mail. */
void mime_mail_init(void);

/* A list of struct rpc_reported_mail, with at least one, in `arena`. STATUS_INVALID says what to do
 * instead. STATUS_NO_MEMORY. `number` is as for mail_reader_read_one(), or 0 for all mails. */
MUST_USE struct status mime_mail_read(struct slice file, size_t number, struct arena *arena,
                                      union list_of_rpc_reported_mail *out);

/* The text of the mail that has this index in that list. */
MUST_USE struct status mime_mail_read_text(struct slice file, size_t number, size_t index,
                                           struct arena *arena, struct rpc_email_text *out);

#endif
