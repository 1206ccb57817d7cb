/*
 * What a backup of any format takes from the state that it holds: its header, and who can open it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_SNAPSHOT_FACTS_H
#define SERVER_SNAPSHOT_FACTS_H

#include "sealed_snapshot.h"
#include "store/store.h"

/* Fill in the cluster, the index, the version, the counts and the key's epoch. The other fields stay. */
MUST_USE struct status snapshot_facts_describe(struct store *store, struct arena *arena,
                                               struct snapshot_header *header);

/* The keys that are valid in this state. The cluster key is borrowed from `keys`; STATUS_BUSY if they lack it. */
MUST_USE struct status snapshot_facts_sealing(struct store *store, const struct keyring *keys,
                                              uint64_t key_epoch, struct arena *arena,
                                              struct snapshot_sealing *out);

#endif
