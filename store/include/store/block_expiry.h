/*
 * When blocklist entries expire. The last listing of an entry decides: one with `expires_ms` sets the expiry, and
 * one without cancels it. The expiry goes when a later unlisting is done at all gateways.
 *
 * A listing sets it when its last gateway is settled, if it is done at one, or was marked `may_be_sent` because one
 * lacked the term. A mark with the code block_permanent takes `expires_ms` from the listing instead.
 *
 * A containment never puts an expiry on a block that was permanent.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_BLOCK_EXPIRY_H
#define STORE_BLOCK_EXPIRY_H

#include "store/schema/actions.h"
#include "store/store.h"

#define STORE_EXPIRIES_MAX 20000

/* STATUS_NOT_FOUND from all three: that of a term, the one that is due first, and one whose removal has failed. */
MUST_USE struct status store_block_expiry(struct store *store, struct arena *arena,
                                          struct slice term_id, struct block_expiry *out);
MUST_USE struct status store_block_expiry_next(struct store *store, struct arena *arena,
                                               struct block_expiry *out);
MUST_USE struct status store_block_expiry_failed(struct store *store, struct arena *arena,
                                                 struct block_expiry *out, uint64_t *count);

#endif
