/*
 * The query on changes that let more data leave.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "apply/exposure.h"
#include "store/widening.h"
#include "store_state.h"

struct status store_widenings(struct store *store, struct arena *arena, union list_of_widening *out)
{
    struct txn txn;
    reader_begin(&txn, store, arena);
    *out = exposure_widenings(&txn);
    return reader_end(&txn, store, true, "widenings");
}
