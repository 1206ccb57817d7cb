/*
 * Whether the logged From and Reply-To headers show that a message has another author than the reported mail.
 *
 * Logs differ in what they have: From with or without its name, often only once the mail is delivered; either
 * header as a domain, or not at all. All that is logged of a message must be true of the reported mail.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_WAVE_AUTHOR_H
#define SERVER_WAVE_AUTHOR_H

#include "wave_reading.h"

/* Stands for the address in `other_header`. */
#define WAVE_NO_REPLY_TO "<>"

/* Give `out` the headers of the reported mail: as logged, or else as its file has them. It borrows. */
void wave_author_find(const struct message_record *record, const struct rpc_reported_mail *file,
                      struct rpc_triage_member *out);

/* Set `other_header` and `other_author` of each member and nearby message. */
void wave_author_mark(struct report *report, struct wave_reading *reading,
                      const struct rpc_triage_member *reported);

#endif
