/*
 * Finding the logged message that a release or deletion was about, and the part that tells it so.
 *
 * A gateway uses a MID again after a reset, and a management appliance may name no gateway. So the MID counts only
 * together with time and sender. The spam quarantine tells no envelope sender, so there the recipient counts instead,
 * and the quarantine's number is the MID, or stands in the log as "ok: Message 7 accepted". A CEF log lacks that line;
 * then the message is the spam of that minute with the same sender and recipient. If two fit equally, none is taken.
 *
 * Spam may have several copies. The log tells whose copy a number is; without that line, the quarantine does.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ACTION_TARGET_H
#define SERVER_ACTION_TARGET_H

#include "archive/archive_reach.h"
#include "protocol/record.h"

/*
 * On a worker thread. `*out` lies in `arena`, and is to be submitted; its MID is 0 if the message has the action
 * already. STATUS_NOT_FOUND: no stored or archived message fits.
 */
MUST_USE struct status action_target_part(struct store *store, struct archive_reach *reach,
                                          const struct action_view *action, struct arena *arena,
                                          struct message_record *out);

#endif
