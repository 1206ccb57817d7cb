/*
 * The access log: who signed in, searched, opened a message or downloaded, through this node.
 *
 *     a call is answered ─► access_note.c ─► memory ─ each second, on a worker ─► access_files.c
 *     access.list ─► access_review.c ─► these files, and peer.access of every other member
 *
 * It is not in the state. So recording needs no quorum, waits for no disk, and takes no room from the
 * audit log; and a review needs every node that was used, and names those that it lacks.
 *
 * The files drop their oldest entries, so a user could erase a trace by searching a lot. Each actor therefore has a
 * daily share of the log. An actor who has used it up is refused, rather than served without an entry.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ACCESS_LOG_H
#define SERVER_ACCESS_LOG_H

#include <uv.h>

#include "access_files.h"
#include "base/units.h"

#define ACCESS_PENDING_SIZE_MAX (4U << 20U) /* Bytes that wait for the disk; more are lost. */
#define ACCESS_REPEAT_MS 60000U             /* Within it, the same entry is recorded once. */
#define ACCESS_POLL_MS HOUR_MS              /* The same, for what an open page asks by itself. */
#define ACCESS_RECENT_MAX 1024
#define ACCESS_REFUSALS_MAX 20 /* Of strangers, within ACCESS_REPEAT_MS. */
#define ACCESS_READS_MAX 16    /* That wait. */

/* An actor needs so many days to push an entry out. By default, a share is 16 MiB, or some 45,000 searches. */
#define ACCESS_SHARE_DAYS 16U
/* Actors are counted by a hash, so two of them may have one share. */
#define ACCESS_SHARES_MAX 4096U

struct access_review;
struct daemon;

/* A read of this node's files. The caller's until `done` is called, on the loop. */
struct access_read {
    struct access_reading reading;
    void (*done)(struct access_read *read);
    struct status status;
    struct rpc_accesses page;
    /* Holds the page; the caller releases it. */
    struct arena arena;
    struct access_read *next;
};

struct access_log {
    struct daemon *daemon;
    struct buffer pending;
    uint64_t lost;
    uint64_t written_at_ms;
    bool is_failing;
    struct {
        uint8_t hash[16];
        uint64_t until_ms;
        uint64_t seen_at_ms;
    } recent[ACCESS_RECENT_MAX];
    /* The bytes that each actor has added. They are forgotten at `shares_until_ms`, which is monotonic. */
    uint64_t shares[ACCESS_SHARES_MAX];
    uint64_t shares_until_ms;
    unsigned refusal_count;
    uint64_t refusals_until_ms;
    struct access_read *reads;
    struct access_review *reviews;

    /* The worker's, while `is_busy`. */
    bool is_busy;
    uv_work_t work;
    struct access_files files;
    struct buffer writing;
    uint64_t unwritten;
    struct access_read *read;
    struct status status;
};

/* `log` is zero. */
void access_log_init(struct access_log *log, struct daemon *daemon);

/* Write what is left. The loop has ended. */
void access_log_release(struct access_log *log);

/* Record an entry now; it is copied. The same entry is then left out for `quiet_ms`. False: this one was. */
bool access_log_add(struct access_log *log, struct rpc_access entry, uint64_t quiet_ms);

/* STATUS_REFUSED if the actor has used up the day's share. */
MUST_USE struct status access_log_admit(struct access_log *log, const char *actor);

/* For an entry that anybody can cause. Beyond ACCESS_REFUSALS_MAX, one entry stands for the rest. */
void access_log_add_stranger(struct access_log *log, struct rpc_access entry);

void access_log_step(struct access_log *log, uint64_t now_ms);

/* What was added before is among what is read. STATUS_BUSY: `done` is not called. */
MUST_USE struct status access_log_read(struct access_log *log, struct access_read *read);

#endif
