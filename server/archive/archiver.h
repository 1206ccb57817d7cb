/*
 * The archiver: on the leader, sends every record to the archive (docs/guides/archive.md).
 *
 * The state has the mark: the archive has every record up to that sequence. A round reads the next
 * records on a worker thread, sends their messages (archive_batch.h), and proposes archive_advance
 * for as many as OpenSearch has confirmed. After a failure the next round begins at the mark again,
 * with a pause, and after a 429 with half as many records.
 *
 * Why a message is one document, in its latest state:
 *   - A document's index and id follow from the message's serial, id and start.
 *   - Its version is the message's highest sequence. OpenSearch refuses a version that is not above
 *     the one it has, so a repeated request, or a late one of a former leader, changes nothing.
 *   - When an earlier part arrives, the start moves. The document at the old start is emptied, with
 *     the same version.
 *   - When a part arrives after the cluster has deleted the others, they are read from the archive
 *     and merged with it.
 *
 * A change of leader while a request is on its way:
 *   1. Leader A sends message M, with version 5. The request is delayed.
 *   2. B becomes leader. The mark has not moved, and M gets a revision with sequence 9.
 *   3. B sends M with version 9, and moves the mark.
 *   4. A's request arrives, and is answered with 409. A cannot propose any more.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ARCHIVER_H
#define SERVER_ARCHIVER_H

#include "archive_batch.h"
#include "archive_checker.h"
#include "archive_gap.h"
#include "archive_recall.h"
#include "node/chore.h"

struct archiver {
    struct chore chore;
    struct archive_shared shared;
    struct archive_checker checker;
    struct archive_recall recall;
    struct archive_gap_walk gap_walk;
    /* Monotonic. Until then an undoing may take documents whose records the cluster still has (archive_undo.h). */
    atomic_uint_least64_t undoing_until_ms;
    /* Kept between rounds, for its connection. It is of this generation of the archive. */
    struct archive_link *link;
    uint64_t generation;

    struct archive_batch batch;

    /* Rounds in a row that failed, and how often the batch has been halved. */
    unsigned failure_count;
    unsigned halved_count;
};

/* Also the checker, the recall and the walk through a gap. */
void archiver_init(struct archiver *archiver, struct chore_runner *runner);

/* Tell the readers' threads the mark. With every tick, on every node, also while a round is under way. */
void archiver_share_mark(struct archiver *archiver);

/* End all calls to the archive, the readers' too. The loop ends when their threads are back. */
void archiver_stop(struct archiver *archiver);

/* After the loop has ended. */
void archiver_release(struct archiver *archiver);

#endif
