/*
 * Long reads of the state that callers ask for: searches, reports. They run on libuv's worker threads, of what was
 * flushed, READS_AT_ONCE at a time, so that threads are left for what the cluster itself needs; the others wait. A
 * caller who has one running lets those go first who have none.
 *
 * A read that finds that it needs the archive is run a second time, with threads and a queue of its own. So an archive
 * that hangs holds up no read that the cluster can answer.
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

#define READS_AT_ONCE 3

/* One read, at the beginning of what it needs. None of that may lie in the call's arena but what its answer is
 * made of: the call may be answered meanwhile, by its deadline. */
struct read_job {
    struct call *call;
    const struct record_query
        *query; /* If it reads only the messages that this finds; else NULL. */
    void (*run)(struct read_job *job); /* On a worker thread; sets the status. */
    /* It continues in the archive through `reach`, and `run` can be called twice. */
    bool may_reach;
    struct archive_reach reach;
    /* On the loop, exactly once, perhaps from within reads_begin(): answer the call unless it is answered, and
     * free the job. What nobody waits for any more is not read at all: that is a failure, too. */
    void (*done)(struct read_job *job);
    struct status status;

    /* Its own. */
    uv_work_t work;
    bool is_reindexing;     /* When it began. */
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
};

void reads_begin(struct read_job *job);

/* Monotonic: when a read must end for this call to be answered in time. */
uint64_t reads_end_at_ms(const struct call *call);

/* For the answer, in `done`: with the period that is missing from it. */
struct rpc_freshness reads_freshness(const struct read_job *job);

/* One that begins now would wait. */
bool reads_are_busy(const struct reads *reads);

#endif
