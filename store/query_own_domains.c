/*
 * Query on the site's own domains.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "apply/apply.h"
#include "store/domain_list.h"
#include "store_state.h"

struct status store_own_domains(struct store *store, struct arena *arena, struct slice *out)
{
    struct txn txn;
    reader_begin(&txn, store, arena);
    *out = own_domains_get(&txn);
    return reader_end(&txn, store, true, "own domains");
}
