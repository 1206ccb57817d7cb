/*
 * What the quarantines hold, and which mail is waiting for delivery, as far as the logs tell. On a
 * worker thread.
 *
 * The index counts most messages (held_mail.c), so a server's last response comes from a sample of those that were
 * stored last. Mail that has probably expired still counts as held, with a note.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_HELD_MAIL_H
#define SERVER_HELD_MAIL_H

#include "protocol/affected.h"
#include "report.h"
#include "search/search_plan.h"

/* Among the messages of a search. Lack of time is no failure, but an incomplete answer. */
void held_mail(struct report *report, const struct search_plan *plan, struct rpc_held *out);

#endif
