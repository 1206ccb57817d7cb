/*
 * Queries on the mailbox for reported mail.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "rows/alert_row.h"
#include "rows/case_row.h"
#include "rows/mailbox_row.h"
#include "store_state.h"

struct status store_mailbox(struct store *store, struct arena *arena, struct mailbox_view *out)
{
    struct txn txn;
    reader_begin(&txn, store, arena);
    mailbox_row_get(&txn, out);
    return reader_end(&txn, store, true, "mailbox");
}

struct status store_alert_mails(struct store *store, struct arena *arena, uint64_t number,
                                struct alert_mails *out)
{
    struct txn txn;
    struct head head;
    flushed_begin(&txn, store, arena, &head);
    *out = (struct alert_mails){0};
    if (alert_row_get(&txn, number, &out->alert)) {
        out->mails = arena_copy(arena, alert_mails_get(&txn, number));
        out->claimed_mails = arena_copy(arena, alert_claim_get(&txn, number));
    }
    return flushed_end(&txn, store);
}

struct status store_case_reporters(struct store *store, struct arena *arena, uint64_t id,
                                   uint64_t *out)
{
    struct txn txn;
    reader_begin(&txn, store, arena);
    *out = case_reporters_get(&txn, id);
    return reader_end(&txn, store, true, "case");
}
