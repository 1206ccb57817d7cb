/*
 * What `muster setup` does alike on all hosts. Its row is the last command that set it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "apply.h"
#include "precondition.h"
#include "rows/command_fields.h"
#include "store/command.h"

#define SETUP_KEY "setup"

enum refusal precondition_setup_set(struct apply *apply, const struct setup_set *set)
{
    static const enum command_type changes[] = {COMMAND_SETUP_SET, 0};
    return precondition_audit(apply, set->audit_seen, changes);
}

enum refusal apply_setup_set(struct apply *apply, const struct setup_set *set)
{
    struct setup_set row = *set;
    row.audit_seen = 0;
    row_put(apply->txn, TABLE_META, slice_of(SETUP_KEY), &setup_set_codec, &row);
    return REFUSAL_NONE;
}

struct setup_set setup_get(struct txn *txn)
{
    struct setup_set row;
    return row_get(txn, TABLE_META, slice_of(SETUP_KEY), &setup_set_codec, &row)
               ? row
               : (struct setup_set){0};
}
