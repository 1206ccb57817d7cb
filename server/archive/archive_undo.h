/*
 * Taking the messages of an undone import out of the archive. On a worker thread.
 *
 * This comes before the cluster deletes them. If that then fails, the cluster still answers for them, and the proof
 * (archive_proof.h) sends them again before retention may delete them.
 *
 * A document stays whole if it has a revision that was stored in another way: it may be the only copy of that.
 *
 * Each document that is freed gets an empty substitute beside it. The next import may fill the freed place with a
 * higher sequence, and the ledger (archive_ledger.h) would then miss a document.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ARCHIVE_UNDO_H
#define SERVER_ARCHIVE_UNDO_H

#include "archive_proof.h"

/* `messages` has a struct codec_list for each: its revisions, as struct record_view. They need no bodies, and none is
 * above the mark. `end_at_ms` is monotonic. Fails as archive_link_call() does, and can be repeated. */
MUST_USE struct status archive_undo(const struct archive_proof *proof, struct codec_list messages,
                                    uint64_t end_at_ms);

#endif
