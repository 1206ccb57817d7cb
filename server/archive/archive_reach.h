/*
 * How far one read reaches into the archive, and what is missing from its answer.
 *
 * The cluster answers for all that it holds. Of each class it has every record from some time on, so the
 * archive is asked only for documents before that time, and without the overlap (archive_overlap.h).
 * An hour after the latest of these times lies the *cut*: a read of later times needs no archive.
 *
 * A read begins on a thread that must not wait for the archive. If it finds that it needs the
 * archive, it ends, and is run again from its beginning on one that may (search/reads.h). If the
 * archive then fails, the cluster alone answers, and
 * the answer names the period that is incomplete. So it does for months of which the archive has
 * lost documents (archive_ledger.h). It also names what was deleted for good.
 *
 * If the cluster deletes records of the period meanwhile, neither side may have counted them. The read
 * is then run again, too.
 *
 * Two periods can be *delegated*: the archive answers for all their mail, or all their requests, once it
 * has received them, and the cluster for none.
 *   - The oldest hour of each class, after a read has met a deletion. At a limit the next one is a second away.
 *   - The time before that hour, if the overlap of a count is too large to look up, or has changed.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ARCHIVE_REACH_H
#define SERVER_ARCHIVE_REACH_H

#include "archive_ledger.h"
#include "archive_overlap.h"
#include "protocol/protocol.h"
#include "store/misdated.h"

struct daemon;

/* Which records a read is about. */
enum archive_scope {
    ARCHIVE_ALL,
    ARCHIVE_MAIL,
    ARCHIVE_WEB,
    ARCHIVE_SCOPE_COUNT,
};

static inline bool archive_scope_has(enum archive_scope scope, enum retention_class class)
{
    return scope != (class == RETENTION_MAIL ? ARCHIVE_WEB : ARCHIVE_MAIL);
}

/* Zero is a read without an archive. */
struct archive_reach {
    /* The read has ended early, and must be run again with `may_wait`. */
    bool is_needed;
    bool may_wait;
    /* Records came or went, so that both sides may have counted them, or neither. */
    bool has_moved;
    /* They were of a count's overlap. */
    bool has_overlap_moved;
    unsigned repeat_count;

    struct store *store;
    struct archive_shared *shared;
    struct archive_link *link;
    /* 0: the cluster has deleted nothing, or there is no archive. */
    uint64_t complete_from_ms[ARCHIVE_SCOPE_COUNT];
    uint64_t class_from_ms[RETENTION_CLASS_COUNT];
    /* None while its `until_ms` is 0. That of a class of requests holds for all requests. */
    struct period delegated[RETENTION_CLASS_COUNT];
    /* Without an archive, what the cluster has deleted; with one, what has expired there. */
    uint64_t deleted_before_ms[ARCHIVE_SCOPE_COUNT];
    struct misdated misdated;
    /* Monotonic. */
    uint64_t began_ms;
    uint64_t end_at_ms;
    /* The archiver has a failure, so waiting for the mark is in vain. */
    bool is_stalled;
    struct archive_overlap overlap;
    /* Of the count that is under way (reports/report_overlap.h): the sum of its overlap's sequences, and whether
     * those are only of messages that fit its search. */
    uint64_t held_sum;
    bool is_narrow;
    /* The last period whose requests of the class that is kept longer were counted on both sides. */
    struct period compared;
    /* The ledger; once `is_counted`, as this read's own census has found it. */
    struct arena arena;
    union list_of_archive_month months;
    bool is_counted;
    /* What only the archive has since a restore, though the cluster answers for it. */
    struct archive_difference unfetched;
    /* The first failure. The archive is not asked after it. */
    struct status status;

    /* The period that the answer is about, both times included; empty while `until_ms` is 0. */
    enum archive_scope scope;
    uint64_t since_ms;
    uint64_t until_ms;
    /* Documents of this period lack a key that was asked for. It is `missing` if nothing else is. */
    struct rpc_missing unkeyed;
    /* Documents of this period may lack changes that wait in the cluster. It comes before `unkeyed`. */
    struct rpc_missing outdated;
    struct rpc_missing missing;
    struct rpc_deleted deleted;
};

/* ---- On the loop ---- */

/* From when on the cluster has all records; 0: it always had. See struct archive_view. */
void archive_complete_from(struct store *store, uint64_t adopted_before_ms,
                           uint64_t out[ARCHIVE_SCOPE_COUNT]);

void archive_reach_begin(struct archive_reach *reach, struct daemon *daemon, uint64_t end_at_ms);

/* After a run. True if the read must be run again, on a thread that may wait; the reach is ready for that. */
bool archive_reach_repeat(struct archive_reach *reach, struct daemon *daemon);

/* Sets `missing`, which borrows from the reach, and frees the rest. */
void archive_reach_end(struct archive_reach *reach);

/* ---- On the read's thread. A NULL reach is one without an archive. ---- */

/* 0 if the cluster answers for all times. */
uint64_t archive_reach_cut_ms(const struct archive_reach *reach, enum archive_scope scope);

/* After a read of the period: whether it needed the archive, and that has failed or lost documents of it. */
bool archive_reach_lacks(const struct archive_reach *reach, enum archive_scope scope,
                         struct period period);

/* Note that the answer is about this period; 0 is no bound. It adds to `deleted`. */
void archive_reach_cover(struct archive_reach *reach, enum archive_scope scope, uint64_t since_ms,
                         uint64_t until_ms);

/* The link, if the archive can be asked now. Otherwise NULL, and either `is_needed` or the status
 * is set. */
struct archive_link *archive_reach_link(struct archive_reach *reach);

/* Monotonic. Calls to the archive fail from then on. */
void archive_reach_set_deadline(struct archive_reach *reach, uint64_t end_at_ms);

/* Delegate the time before each class of the scope is complete. */
void archive_reach_delegate_old(struct archive_reach *reach, enum archive_scope scope);

bool archive_reach_is_delegated(const struct archive_reach *reach, bool is_web, uint64_t start_ms);

/* Narrow a query to the documents that the archive answers for, as far as the overlap is known. */
json_t *archive_reach_query(const struct archive_reach *reach, json_t *query);

/* The archive answers, but perhaps not rightly for this period. `reason` is a literal. */
void archive_reach_note_outdated(struct archive_reach *reach, struct period period,
                                 const char *code);

/* A period that an answer lacks, for a reason whose code has no holes. */
struct rpc_missing archive_missing_of(uint64_t since_ms, uint64_t until_ms, const char *code);

/* After the reach is closed: `missing`, with the code of its reason. */
struct rpc_missing archive_reach_show_missing(const struct archive_reach *reach,
                                              struct arena *arena);

/* With the link: wait until the documents of a period's partial messages are up to date, or note that they are not.
 * If those of a delegated period are not, the reach fails. */
void archive_reach_await(struct archive_reach *reach, enum archive_scope scope,
                         struct period period);

/* What the archive has lost in the months of a period, once archive_reach_link() has given the link. */
struct archive_sum archive_reach_absent(const struct archive_reach *reach, enum archive_scope scope,
                                        uint64_t since_ms, uint64_t until_ms);

/* Note the outcome of a call. True if it was good. */
bool archive_reach_note(struct archive_reach *reach, struct status status);

/* STATUS_BUSY if the read must end now, to be run again. */
MUST_USE struct status archive_reach_check(const struct archive_reach *reach);

/* As message_stories(), with the revisions that only the archive has, if it answers. Every
 * revision fits. */
MUST_USE struct status archive_reach_stories(struct archive_reach *reach, struct store *store,
                                             struct arena *arena, const struct story_query *query,
                                             struct codec_list *out);

#endif
