/*
 * Query on what `muster setup` does alike on all hosts.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "apply/apply.h"
#include "store/command.h"
#include "store/setup_view.h"
#include "store_state.h"

struct status store_setup(struct store *store, struct arena *arena, struct setup_set *out)
{
    struct txn txn;
    reader_begin(&txn, store, arena);
    *out = setup_get(&txn);
    return reader_end(&txn, store, true, "setup");
}
