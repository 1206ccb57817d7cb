/*
 * Visits: all that the leader does at an appliance. One at a time for each.
 *
 *   waiting --its turn--> running --back on the loop--> storing what changed --> done
 *
 * A running visit has a thread of its own, not one of libuv's pool, and there can be one for every
 * entry. So a silent appliance delays neither another appliance nor other work.
 *
 * A visit reads its entry when its turn comes, and the next one's turn comes only when the result is
 * in the state. So a refused login is known before another could be tried. If the state takes nothing,
 * as on a full disk, the leader remembers the refusal for the rest of its term.
 *
 * A running visit is cancelled when its node stops leading, or its entry is removed. Otherwise a
 * former leader might list a term that the next one has already unlisted.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_VISIT_H
#define SERVER_VISIT_H

#include <stdatomic.h>
#include <uv.h>

#include "store/values.h"

struct daemon;
struct visit;
struct write_gate;

/* Running visits without an entry; of those with one there are STORE_ENTRIES_MAX. */
#define VISITS_UNNAMED_MAX 8
#define VISIT_MS_MAX 25000U

/* Why the logins at one entry are stopped, while that could not be stored. Empty: they are not. */
struct unstored_stop {
    /* 0: unused. */
    uint64_t term;
    char name[STORE_NAME_SIZE_MAX + 1];
    uint64_t generation;
    struct status of_ssh;
    struct status of_rest;
};

/* Of one daemon. Begins as zero. */
struct visits {
    struct visit *first;
    struct unstored_stop stops[STORE_ENTRIES_MAX];
    bool is_stopping;
};

/* Allocated and zeroed by the caller, who fills in the first group and may free it in `done`. */
struct visit {
    /* Of the entry. Empty: `run` needs none. */
    char name[STORE_NAME_SIZE_MAX + 1];
    /* Monotonic. It is brought forward to VISIT_MS_MAX after the start; 0 means only that. */
    uint64_t deadline_ms;
    /* A person has chosen how long to wait for a search, so the deadline is not brought forward. */
    bool keeps_deadline;
    /* An administrator asks: a login that was refused is tried again. */
    bool is_retry;
    /* If it is not NULL, rest_call() and shell_look() add their lines (struct rpc_entry_checked). */
    struct buffer *transcript;
    /* On its thread, unless `status` has failed. It may touch nothing but the visit. */
    void (*run)(struct visit *visit);
    /* On the loop, exactly once, and never from within visit_begin(). */
    void (*done)(struct visit *visit);

    /* Failed if it did not run (`has_run`), was cancelled, or could not store what it found. */
    struct status status;
    bool has_run;
    /* These four are valid in `run`; `entry.generation` also in `done`. */
    struct arena arena;
    struct appliance_entry entry;
    struct secret key;
    struct secret password;
    /* For rest_call(). */
    struct write_gate *write_gate;
    /* Set by shell_look() and rest_call(), and stored if they differ from the entry's. */
    struct entry_look look;
    struct entry_reply reply;
    /* They begin as the entry's, and are stored if `run` changes them. */
    bool is_serial_seen;
    struct status filter_fault;

    /* Why it was cancelled, as a code of the catalogue; NULL until then. */
    _Atomic(const char *) cancellation;

    /* Private. */
    struct daemon *daemon;
    struct visit *next;
    bool has_begun;
    uint64_t term;
    bool has_thread;
    uv_thread_t thread;
    uv_async_t ended;
};

void visit_begin(struct daemon *daemon, struct visit *visit);

/* For `run`: has the deadline passed, or was the visit cancelled? */
bool visit_is_over(const struct visit *visit);

/* For `run`: leave only one of `parts` equal parts of the time that is left. Returns the deadline as it
 * was, for the caller to put back. */
uint64_t visit_shorten(struct visit *visit, unsigned parts);

/* Regularly, and when the leader changes: ends the visits that waited beyond their deadline, and
 * cancels those of an earlier term. */
void visits_step(struct daemon *daemon);

/* After the entry of this name was removed. */
void visits_cancel(struct daemon *daemon, struct slice name);

void visits_stop(struct daemon *daemon);

#endif
