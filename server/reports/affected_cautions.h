/*
 * The `caution` of each row in the list of who still has a mail: whether a tool may delete by its Message-ID.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_AFFECTED_CAUTIONS_H
#define SERVER_AFFECTED_CAUTIONS_H

#include "protocol/affected.h"
#include "report.h"

/* Note a message that the list is about. Such messages may share an ID with each other. */
void affected_cautions_add_own(struct buffer *own, const struct message_record *record);

/* `lists` has struct rpc_affected_list. Only AFFECTED_COPIES is changed. */
void affected_cautions_set(struct report *report, struct buffer *own,
                           union list_of_rpc_affected_list lists);

#endif
