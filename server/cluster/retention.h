/*
 * Retention: which records the leader deletes (docs/adr/0014-retention.md).
 *
 * First those that are older than the setting of their class. Then, while there are more than
 * records_max, or while the store is more than RETENTION_FULL_PERCENT full and they take most of it:
 * the oldest allowed web requests, then the oldest blocked ones, and last the mail that was stored
 * first. What happens to a record that is still pending depends on the export:
 *
 *   export    outbox_max  too old  more than records_max                store full
 *   disabled  not set     deleted  deleted                              deleted
 *   disabled  set         deleted  deleted once outbox_max are pending  deleted
 *   enabled   not set     kept     kept                                 deleted
 *   enabled   set         kept     kept                                 kept; new ones are refused
 *
 * A pending record that is deleted counts as discarded. Only in the last row can the export stop the
 * storing: records are refused at outbox_max (store/apply/apply_outbox.c). A record that an enabled
 * archive lacks is always kept, and new ones are refused if the store is full of those.
 *
 * Below level 3 pending records are always kept, and nothing is deleted for space. Until index_rekey
 * has ended, all classes go in the order of storing.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_RETENTION_H
#define SERVER_RETENTION_H

#include "node/config.h"
#include "store/retention_view.h"

/* The rest is for LMDB's free pages, and for records that arrive before the next step. */
#define RETENTION_FULL_PERCENT 90

/* While neither records_max nor any retention is set. */
#define RETENTION_RECORDS_DEFAULT 5000000

/* False if there is nothing to do; otherwise `command` is the next small step. */
bool retention_next(struct store *store, const struct config *config, uint64_t now_ms,
                    struct arena *arena, struct command *command);

/* Was any class given a retention, be it "forever"? */
bool retention_is_set(const struct retention_view *view);

/* The limit on the number of records that is in force; UINT64_MAX if there is none. */
uint64_t retention_records_max(const struct config *config, const struct retention_view *view);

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
