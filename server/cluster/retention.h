/*
 * Retention: which records the leader deletes. The oldest always go first.
 *
 * Records are deleted while there are more than records_max, or while the store is more than
 * RETENTION_FULL_PERCENT full and they take most of it. What happens when the oldest record is
 * still pending depends on the export:
 *
 *   export    outbox_max  more than records_max                  store full
 *   disabled  not set     deleted                                deleted
 *   disabled  set         deleted once outbox_max are pending    deleted
 *   enabled   not set     kept                                   deleted
 *   enabled   set         kept                                   kept; new ones are refused
 *
 * A pending record that is deleted counts as discarded. Only in the last row can the export stop the
 * storing: records are refused at outbox_max (store/apply/apply_outbox.c). Below level 3 pending
 * records are always kept, and nothing is deleted for space.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_RETENTION_H
#define SERVER_RETENTION_H

#include "node/config.h"
#include "store/store.h"

/* The rest is for LMDB's free pages, and for records that arrive before the next step. */
#define RETENTION_FULL_PERCENT 90

/* False if there is nothing to do; otherwise `command` is the next small step. */
bool retention_next(struct store *store, const struct config *config, struct arena *arena,
                    struct command *command);

/* What goes when the store reaches RETENTION_FULL_PERCENT. */
enum retention_outlook {
    /* Records that are exported, or that need not be. */
    RETENTION_DELETES_OLDEST,
    /* Records that wait for an enabled export. */
    RETENTION_DELETES_UNEXPORTED,
    /* Nothing: new records will be refused, or the store will fill up. */
    RETENTION_DELETES_NOTHING,
};

enum retention_outlook retention_outlook(struct store *store, const struct export_view *view);

#endif
