/*
 * Giving a scanner's findings to the split and rewritten copies of a message.
 *
 * A scanner's log names only the MID that it scanned. So each supplement of an original is stored
 * once more as a supplement of each copy that may have been made after it. Its identity follows from those two,
 * so doing this again stores nothing. Ingest does it when a submission has been applied, and before it
 * is acknowledged: whichever of scan, original and copy comes last finds the others.
 *
 * The copies of a split have one content, but each is scanned by its own policy. Bob's finds a virus and drops his copy,
 * and Ann's does not scan. The virus then becomes a scan of the original, and so reaches Ann's copy. A verdict of spam
 * depends on the policy, and stays with its copy. CEF names no original, so hand_over_parts.c does this for its copies.
 *
 * A copy gets the finding even if a filter has removed the file. If only the scanner names a threat, the original gets
 * one more record, which says that its copies have it, so that reports do not count both.
 *
 * This covers the copies of message_successors.h, MESSAGE_GENERATIONS_MAX generations, and the scans among
 * MESSAGE_PARTS_MAX revisions. It does not cover copies by `bcc`, copies that were made over a day before the scan, or
 * messages that only the archive has.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_COPY_SCANS_H
#define SERVER_COPY_SCANS_H

#include "record_lookup.h"

/* Zero-initialised has nothing to do. */
struct copy_scans {
    /* A sweep has made the submission. A later step of it reaches each copy that has the file's hash. */
    bool is_of_sweep;
    /* The messages of one generation that may have scans and copies, and the next to examine. */
    struct buffer originals;
    size_t next;
    unsigned generation;
    /* Those of the following generation. */
    struct buffer waiting;
    /* The result of a step, and its memory. */
    struct buffer parts;
    struct arena arena;
};

/* Note the originals that an applied batch concerns. Borrows the serials of its records. */
void copy_scans_note(struct copy_scans *scans, const struct record_batch *batch);

bool copy_scans_is_done(const struct copy_scans *scans);

/* Examine some of them. `out` gets the supplements that are missing, perhaps none. They are valid until the next
 * step, and must be applied before it. */
MUST_USE struct status copy_scans_step(struct copy_scans *scans, struct store *store,
                                       struct codec_list *out);

/* What the log of `message` tells of its malware, as a scan. It has no verdicts if there is no malware. It borrows from
 * the message and from `arena`. */
struct message_record copy_scans_malware(const struct message_record *message, struct arena *arena);

void copy_scans_release(struct copy_scans *scans);

#endif
