/*
 * The checker: on the leader, watches that the archive keeps what it was given, and lets months expire.
 *
 * A round runs on a worker thread, and does one of two things:
 *
 *   census  deletes the expired indices, and counts the others (archive_ledger.h). Once a minute,
 *           and when the deleter needs it: it deletes only what the ledger counts.
 *   walk    proves the next page of the cluster's records (archive_proof.h). A walk goes through all
 *           records on request, through the months in which a census has missed more than before, and
 *           through those before the cut when a read has found a difference.
 *
 * What a census still misses after the walk, only the archive had: it is lost.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ARCHIVE_CHECKER_H
#define SERVER_ARCHIVE_CHECKER_H

#include "archive_ledger.h"
#include "archive_proof.h"
#include "node/chore.h"

/* Why the last attempt failed, and what it could not repair. Zero after a success. */
struct archive_trouble {
    struct status status;
    struct archive_difference unrepaired;
    /* Monotonic: of the first failure in a row, and of the last. */
    uint64_t since_ms;
    uint64_t last_ms;
};

struct archive_walk {
    enum { WALK_NONE, WALK_PROVING, WALK_COUNTING } state;
    struct record_query query;
    bool refills;
    uint64_t record_count;
    struct archive_difference repaired;
};

/* What the worker thread reads and writes. The lists are in the chore's arena. */
struct archive_check {
    struct archive_proof proof;
    struct archive_view view;
    bool is_census;
    union list_of_archive_month months;
    struct archive_walk walk;
};

struct archive_checker {
    struct chore chore;
    uint64_t generation;
    struct archive_check round;

    /* The present walk, or the last one. */
    struct archive_walk walk;
    /* A walk through all records is to begin; one was asked of this leader. */
    bool is_verify_due;
    bool is_verify_known;
    /* A census has just ended, so the ledger tells what would expire. */
    bool has_counted;
    /* Documents that were absent after the last walk. */
    uint64_t lost_count;
    /* Not in the state yet. */
    struct archive_difference repaired;
    struct archive_trouble own_trouble;
    struct archive_trouble deleter_trouble;

    /* Monotonic. */
    uint64_t census_at_ms;
    /* The last month that has expired by itself, and when. Kept across terms. */
    uint64_t expired_month;
    uint64_t expired_at_ms;
};

void archive_checker_init(struct archive_checker *checker, struct chore_runner *runner);

/* Take a census soon. */
void archive_checker_wake(struct archive_checker *checker);

/* Walk through all records, from the beginning. */
void archive_checker_verify(struct archive_checker *checker);

/* Take the outcome of the deleter's proof. */
void archive_checker_note(struct archive_checker *checker, const struct archive_proof *proof,
                          struct status status);

/* archive_expiry_plan() for the present retention. It also waits if another month has just gone. */
struct archive_expiry archive_checker_expiry(const struct archive_checker *checker,
                                             struct store *store, const struct archive_view *view);

#endif
