/*
 * Purging: taking the entries of expired records out of the runs (docs/developers/adr/0014-retention.md).
 *
 * No answer depends on it. Deletions are counted for each group of 2^20 sequences, which is a run of the
 * highest level. A group is purged when it has many, or a day after its first. The pass rewrites its runs in
 * place, page by page, the lowest level first. Merges go on meanwhile: they move entries only upwards, so none
 * escapes the pass.
 *
 * The pages that are rewritten count fewer entries before them than the others do. The row of the seam says
 * by how many, so that a missing page is still noticed.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_SEARCH_PURGE_H
#define STORE_SEARCH_PURGE_H

#include "search_run.h"

/* After `count` records in the group of this sequence have expired. */
void search_purge_note(struct txn *txn, uint64_t sequence, uint64_t count, uint64_t now_ms);

bool search_purge_due(struct txn *txn, uint64_t now_ms);

/* Read about `entries_max` entries, at least one page. */
void search_purge_step(struct txn *txn, uint64_t now_ms, uint64_t entries_max);

/* Whether a pass has begun and not ended. */
bool search_purge_has_begun(struct txn *txn);

#endif
