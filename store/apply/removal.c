/*
 * What follows from a record's deletion.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "removal.h"

#include "apply.h"
#include "base/number.h"
#include "rows/archive_row.h"
#include "rows/record_store.h"
#include "search/search_index.h"
#include "search/search_purge.h"

/* Expired sequences that one command trims. */
#define PASSED_MAX 16384U

void removal_begin(struct removal *removal, struct txn *txn, uint64_t now_ms)
{
    *removal = (struct removal){.now_ms = now_ms};
    inventory_open(&removal->inventory, txn);
}

static void note_for_purge(struct removal *removal)
{
    if (removal->unnoted > 0) {
        search_purge_note(removal->inventory.txn, removal->unnoted_at, removal->unnoted,
                          removal->now_ms);
    }
    removal->unnoted = 0;
}

void removal_take(struct removal *removal, uint64_t sequence, const struct record_row *row)
{
    struct txn *txn = removal->inventory.txn;
    struct export_counters *export = &txn->head->export;
    inventory_expire(&removal->inventory, sequence, row);
    if (lot_of(sequence) != lot_of(removal->unnoted_at)) {
        note_for_purge(removal);
    }
    removal->unnoted_at = sequence;
    removal->unnoted++;
    (void)record_delete(txn, sequence);
    if (sequence > export->mark) {
        export->expired_pending++;
        export->discarded++;
    }
}

uint64_t removal_gap_end(struct txn *txn)
{
    const struct export_counters *export = &txn->head->export;
    if (export->expired == 0) {
        return export->trimmed;
    }
    const uint64_t next = record_next(txn, export->trimmed + 1);
    const uint64_t last =
        number_min(next == 0 ? export->last_sequence : next - 1, archive_row_limit(txn));
    return last < export->trimmed ? export->trimmed
                                  : number_min(last, export->trimmed + PASSED_MAX);
}

void removal_end(struct removal *removal)
{
    struct txn *txn = removal->inventory.txn;
    struct export_counters *export = &txn->head->export;
    note_for_purge(removal);
    const uint64_t gap_end = removal_gap_end(txn);
    (void)outbox_move_mark(txn, gap_end > export->mark ? gap_end : export->mark);
    while (export->trimmed < gap_end) {
        inventory_trim(&removal->inventory, ++export->trimmed);
        search_index_trim(txn, export->trimmed);
    }
}
