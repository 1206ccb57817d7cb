/*
 * The roster (protocol/roster.h) of a draft: every outcome that is set for a large mailing is noted,
 * since the list of outcomes keeps only some.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef MAIL_ROSTER_H
#define MAIL_ROSTER_H

#include "mail_facts.h"

/* It does nothing unless the draft is of a large mailing. */
void mail_roster_note(struct mail_draft *draft, uint64_t rid,
                      const struct message_outcome *outcome);

/* Likewise. The record must have its times. */
void mail_roster_finish(struct mail_draft *draft);

#endif
