/*
 * The proof that the archive holds some records, each message in its latest state. On a worker thread.
 *
 * Their indices must have muster's mappings (archive_template.h). The messages are searched by name, as a reader
 * would, and the revisions in their documents are compared with the cluster's, byte for byte. What differs is sent
 * again, and searched once more.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ARCHIVE_PROOF_H
#define SERVER_ARCHIVE_PROOF_H

#include "archive_entry.h"

struct daemon;

struct archive_proof {
    struct store *store;
    struct archive_link *link;
    uint64_t generation;
    uint64_t version_base;
    /* See archive_claim_renew(). */
    uint64_t claim;
    /* Revisions above it are not expected yet. */
    uint64_t mark;
    /* The last sequence that was flushed: the version of what is sent again. */
    uint64_t last_sequence;
    /* Also send the emptied documents, which no search finds, and which the ledger counts. */
    bool sends_vacated;
    /* Monotonic. A proof that began before the end of an undoing sends nothing, and fails instead. */
    uint64_t began_ms;
    const atomic_uint_least64_t *undoing_until_ms;

    /* What differed, and is in the archive now; and what differed and is not. */
    struct archive_difference repaired;
    struct archive_difference unrepaired;
};

/* On the loop. After OK the caller destroys `link`. STATUS_NOT_FOUND without an archive. */
MUST_USE struct status archive_proof_init(struct archive_proof *proof, struct daemon *daemon);

/* OK if the archive holds the records now: a list of struct record_view. */
MUST_USE struct status archive_proof_records(struct archive_proof *proof,
                                             const struct codec_list *records);

/* archive_proof_records() for the records of a deletion. It first makes sure which archive answers, and ends
 * after some seconds if none does. */
MUST_USE struct status archive_proof_deletion(struct archive_proof *proof,
                                              const struct records_delete *command);

/* For the versions of this cluster's documents: see archive_entry_read(). */
MUST_USE struct status archive_version_base(struct store *store, const struct archive_view *view,
                                            uint64_t *out);

#endif
