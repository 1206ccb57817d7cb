/*
 * The limit on pending records.
 *
 * Up to level 2 each node applies its own option outbox_max, whether or not the export is enabled.
 * From level 3 on the leader writes its option into the state, and the limit holds only for an
 * enabled export: a cluster that exports nothing never refuses a record for the export's sake.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "apply.h"
#include "rows/rows.h"
#include "search/inventory.h"
#include "store/command.h"

bool export_is_enabled(uint64_t consent, const struct registration_view *registration)
{
    return consent == CONSENT_GIVEN ||
           (consent == CONSENT_UNSAID &&
            registration_method(registration->through)->enables_export &&
            registration->state == REGISTRATION_REGISTERED);
}

bool outbox_is_exported(struct txn *txn, const struct export_row *row)
{
    struct registration_view registration = {0};
    if (row->consent == CONSENT_UNSAID) {
        registration_row_get(txn, &registration);
    }
    return export_is_enabled(row->consent, &registration);
}

uint64_t outbox_limit_in_force(struct txn *txn, const struct export_row *row, uint64_t node_limit)
{
    if (row->outbox_limit == 0) {
        return node_limit;
    }
    if (row->outbox_limit == OUTBOX_CLOSED) {
        return export_pending(&txn->head->export);
    }
    return row->outbox_limit != OUTBOX_UNLIMITED && outbox_is_exported(txn, row) ? row->outbox_limit
                                                                                 : OUTBOX_UNLIMITED;
}

bool outbox_may_lose(struct txn *txn, const struct export_row *row, bool for_space)
{
    return !outbox_is_exported(txn, row) || (for_space && row->outbox_limit == OUTBOX_UNLIMITED);
}

uint64_t outbox_move_mark(struct txn *txn, uint64_t to)
{
    struct export_counters *export = &txn->head->export;
    const uint64_t expired =
        export->expired_pending == 0 ? 0 : inventory_count_expired(txn, export->mark, to);
    const uint64_t passed = to - export->mark - expired;
    export->mark = to;
    export->expired_pending -= expired;
    if (export_pending(export) == 0) {
        export->mark = export->last_sequence;
        export->expired_pending = 0;
    }
    return passed;
}

uint64_t outbox_space(struct apply *apply)
{
    const struct export_counters *export = &apply->txn->head->export;
    struct export_row row;
    export_row_get(apply->txn, &row);
    uint64_t limit = outbox_limit_in_force(apply->txn, &row, apply->outbox_max);
    uint64_t pending = export_pending(export);
    return pending < limit ? limit - pending : 0;
}

enum refusal apply_outbox_limit(struct apply *apply, const struct outbox_limit *limit)
{
    struct export_row row;
    if (limit->limit == 0) {
        return REFUSAL_FIELD;
    }
    export_row_get(apply->txn, &row);
    row.outbox_limit = limit->limit;
    export_row_put(apply->txn, &row);
    return REFUSAL_NONE;
}
