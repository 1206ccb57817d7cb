/*
 * Finding the logged message that a release or deletion is about, and the part that tells it so.
 *
 * A gateway uses a MID again after a reset, and a management appliance may name no gateway. So the MID counts only
 * together with time and sender. The spam quarantine tells no envelope sender, so there the recipient counts instead,
 * and the quarantine's number is the MID, or stands in the log as "ok: Message 7 accepted". That number outranks a
 * MID that the action names. A CEF log lacks that line; then the message is the spam of that minute with the same
 * sender and recipient. If two fit equally, neither is told of the action.
 *
 * Spam may have several copies. The log tells whose copy a number is; without that line, the quarantine does.
 *
 * The quarantine is searched a second time for that. The action is recorded for the whole message if that search fails,
 * if it shows more than REMEDY_RECIPIENTS_MAX recipients or an address that is not in the log, or if the message is a
 * large mailing.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ACTION_TARGET_H
#define SERVER_ACTION_TARGET_H

#include "archive/archive_reach.h"

struct action_target {
    struct slice serial;
    /* 0 if no stored or archived message fits. */
    uint64_t mid;
    struct slice sender;
    /* Several messages fit equally, and this is the one with the worst verdict. */
    bool is_tied;
    /* The whole message, or NULL. */
    const struct message_record *record;
};

/* On a worker thread, also for an action that is not stored yet. The texts of `*out` lie in `arena`. */
MUST_USE struct status action_target_find(struct store *store, struct archive_reach *reach,
                                          const struct action_view *action, struct arena *arena,
                                          struct action_target *out);

/*
 * On a worker thread. `*out` lies in `arena`, and is to be submitted; its MID is 0 if the message has the action
 * already. STATUS_NOT_FOUND: no stored or archived message fits. `*is_archived`: only the archive has the message.
 */
MUST_USE struct status action_target_part(struct store *store, struct archive_reach *reach,
                                          const struct action_view *action, struct arena *arena,
                                          struct message_record *out, bool *is_archived);

#endif
