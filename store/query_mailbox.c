/*
 * Queries on the mailbox for reported mail.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "rows/alert_row.h"
#include "rows/case_row.h"
#include "rows/mailbox_row.h"
#include "rows/report_count_row.h"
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

struct status store_report_count(struct store *store, uint64_t since_ms, uint64_t until_ms,
                                 uint64_t now_ms, struct report_count *out)
{
    struct arena arena = {0};
    struct txn txn;
    reader_begin(&txn, store, &arena);
    *out = report_count_get(&txn, since_ms, until_ms, now_ms);
    arena_release(&arena);
    return reader_end(&txn, store, true, "mailbox");
}

struct status store_case_reporters(struct store *store, struct arena *arena, uint64_t id,
                                   uint64_t *out)
{
    struct txn txn;
    reader_begin(&txn, store, arena);
    *out = case_reporters_get(&txn, id);
    return reader_end(&txn, store, true, "case");
}
