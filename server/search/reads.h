/*
 * Long reads of the state that callers ask for: searches, reports. They run on libuv's worker threads, of what was
 * flushed, READS_AT_ONCE at a time, so that threads are left for what the cluster itself needs; the others wait. A
 * caller who has one running lets those go first who have none.
 *
 * Waking a thread is a large part of what a short read costs. So if only one caller waits, with a long queue, a thread
 * takes a group of those reads. A group that is not done within 10 ms is dissolved, so that a slow read holds up no other.
 *
 * A read that finds that it needs the archive is run a second time, with threads and a queue of its own. So an archive
 * that hangs holds up no read that the cluster can answer.
 *
 * A handler creates a job, fills in its own part, and returns what reads_begin() returns. From then on this file owns the
 * job: it answers a failure, calls `done` otherwise, and frees the job and its arena.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_READS_H
#define SERVER_READS_H

#include <stdbool.h>
#include <uv.h>

#include "archive/archive_reach.h"

struct call;
struct record_query;
struct store;

#define READS_AT_ONCE 3
#define READS_LONG_QUEUE 64 /* Waiting reads of one caller and method. */

struct deferred_call;
struct read_job;

struct read_kind {
    /* On a worker thread. It may read the call's params, but must not allocate from the call's arena: the call may be answered meanwhile, by its deadline. */
    struct status (*run)(struct read_job *job);
    /* On the loop, perhaps from within reads_begin(), if the read succeeded and the call is not answered. It returns as a handler does. */
    struct status (*done)(struct read_job *job);
    /* Optional: releases what the job owns beside its arena. */
    void (*release)(struct read_job *job);
    /* It continues in the archive through `reach`, and `run` can be called twice. */
    bool may_reach;
    /* It asks the archive by itself, so it waits among the second runs. */
    bool asks_archive;
    /* `done` is called in any case, and looks at `status`. What nobody waits for any more is not read at all: that is a failure, too. */
    bool is_always_done;
};

/* One read, at the beginning of what it needs. */
struct read_job {
    struct call *call;
    struct store *store;
    /* Released with the job: `own_arena`, or one in the struct that begins with the job. */
    struct arena *arena;
    /* If it reads only the messages that this finds; else NULL. */
    const struct record_query *query;
    struct archive_reach reach;
    struct status status;

    /* Its own. */
    const struct read_kind *kind;
    struct arena own_arena;
    /* The pass under way may change any answer. For later passes, search_plan_note_gaps() decides. */
    bool has_outdated_results;
    /* When it began, older records were still to get the keys of their links. No later level changes those. */
    bool awaits_link_keys;
    struct reads *reads;    /* In which it waits or runs. */
    uint64_t number;        /* In the order of arrival. */
    struct read_job *next;  /* Of the same caller. */
    struct read_job *last;  /* Of a caller's first: his last, */
    struct read_job *other; /* and another caller's first. */
};

/* The reads of one daemon. Begins as zero. */
struct reads {
    struct read_job *running[READS_AT_ONCE];
    struct read_job *first; /* That waits, of one of the callers. */
    uint64_t count;         /* That have arrived. */
    struct reads *archive;  /* For second runs. */

    /* The calls of reads_defer(), oldest first, and how many reads have left the queue since the oldest came. */
    struct deferred_call *deferred;
    struct deferred_call *last_deferred;
    size_t taken_count;
};

/* `size` zeroed bytes that begin with a job. It must be given to reads_begin(). */
MUST_USE void *reads_create(struct call *call, const struct read_kind *kind, size_t size);

/* Queue the job. If `prepared` is a failure, the job is freed instead. Returns `prepared`. */
MUST_USE struct status reads_begin(struct read_job *job, struct status prepared);

/*
 * True if the call's read would wait behind READS_LONG_QUEUE reads of the same caller and method. The call is then held,
 * and `resume` must release it. All deferred calls resume together once half as many reads have left the queue.
 *
 * So they share one read barrier, and are still in time for their turn. A busy node answers reads one by one, and the
 * next requests come one by one; each would otherwise cost a round of messages to all voters.
 */
bool reads_defer(struct call *call, void (*resume)(struct call *call));

/* Monotonic: when a read must end for this call to be answered in time. */
uint64_t reads_end_at_ms(const struct call *call);

/* For the answer, in `done`: with the period that is missing from it. */
struct rpc_freshness reads_freshness(const struct read_job *job);

/* One that begins now would wait. */
bool reads_are_busy(const struct reads *reads);

#endif
