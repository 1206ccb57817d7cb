/*
 * Rows of the mailbox for reported mail, in TABLE_META:
 *
 *     mailbox         struct mailbox_view
 *     seen/DIGEST     one byte: what a report, or an alert's reporter, was counted as
 *     seen#PLACE      the digest of such a row, in a ring of STORE_MAILBOX_SEEN_MAX places
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_MAILBOX_ROW_H
#define STORE_MAILBOX_ROW_H

#include "db/txn.h"
#include "store/mailbox.h"

/* Stored: never renumbered. */
enum mailbox_seen {
    MAILBOX_UNSEEN = 0,
    MAILBOX_COUNTED = 1,
    MAILBOX_SET_ASIDE = 2,
};

/* Zero before it was ever put. */
void mailbox_row_get(struct txn *txn, struct mailbox_view *out);
void mailbox_row_put(struct txn *txn, const struct mailbox_view *row);

enum mailbox_seen mailbox_seen_get(struct txn *txn, const uint8_t digest[STORE_HASH_SIZE]);

/* A new digest changes `row`, which the caller must put. */
void mailbox_seen_put(struct txn *txn, struct mailbox_view *row,
                      const uint8_t digest[STORE_HASH_SIZE], enum mailbox_seen seen);

#endif
