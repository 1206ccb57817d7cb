/*
 * Ingest: how the leader stores submitted records, and merges the parts of a message.
 *
 * A feed does not remember a message for ever, logs are cut by rotation, and scanners write logs of
 * their own. So one message can arrive as several records, its parts: in any order, from several
 * feeds, and more than once. Stored records never change. Each part is stored as one more revision
 * of the message, and the identity of a record is (kind, serial, MID, revision). The store drops a
 * record whose identity it has.
 *
 * Which revision?
 *   The feed takes the time of the part's last line. Logs count whole seconds, so two different
 *   parts can have one identity. A part can also be *late*: it arrives after a higher revision.
 *   Therefore, if a command had duplicates or late parts, the leader compares the submitted records
 *   with the highest stored revisions. A part that adds something, or was stored late, is proposed
 *   again, *raised* just above the highest revision (record_revision.c). So, within the limits
 *   below, no part is lost as a false duplicate, and the last record that the cloud gets has the
 *   final state. A late part that has neither a result nor anything new, such as the head of a
 *   message from a second feed, is a duplicate.
 *   More facts always win: a copy of a whole message is raised if merging it changes anything but
 *   an order, or a time by a few seconds. So an import supplies a line that syslog has lost or cut.
 *
 * How do parts combine?
 *   message_merge() has a rule for each field that depends neither on order nor on repetition, and
 *   message_continues() separates messages for which an appliance reused a MID. Both are used
 *   twice. On writing, a part is merged with the parts that are stored, in flight, or earlier in
 *   its batch (record_lookup.c). On reading, all stored revisions are merged (message_story.c),
 *   but a roster is not read if the next revision's includes it.
 *   Even a complete record is looked up: another log may tell of its message, or a later line.
 *   A part that was read in another time zone first takes that of the others (zone_shift.h).
 *   A scan keeps its zone, and does not date its message. So its revision may be the highest;
 *   parts that arrive after it get STORE_KEY_LATE, but are not late otherwise.
 *
 * What is stored? (record_puts.c)
 *   The search keys and the time (record_email.h) are always those of the merged message. So is the body,
 *   which is what the cloud gets, with two exceptions that keep their own body: a late part,
 *   because the history is read from the bodies in the order of their revisions, and a
 *   *supplement*, a part from a scanner's log, which does not know what became of the message.
 *   A part whose merged body would exceed 64 KiB is stored like a late one.
 *   A part of a large mailing that changes no key is stored without most of the roster and its keys,
 *   as an *interim record* (interim_record.h).
 *
 * What does a copy inherit?
 *   A split or rewritten copy has a MID of its own, and its log lines do not repeat connection,
 *   sender, subject, verdicts and files. A feed that has seen the original fills them in
 *   (is_of_content() in client/assemble/mail_facts.c). Otherwise the leader does, from the
 *   original's last revision before the copy was made (message_inherit.c). The original lists in
 *   `passed_on` which findings its copies have, so that reports count the copies in its place.
 *   A rewritten copy that names no recipients also inherits those that the original still had.
 *   The copy that takes its last recipients also inherits the rejected ones.
 *   The leader alone passes on earlier filters and quarantines (message_chain.h), and the email (email_passing.h).
 *
 * What else adds parts?
 *   A verdict on a file that comes after delivery: see file_verdicts.h.
 *   A supplement of a message that has copies: see copy_scans.h.
 *   A hand-over from one of the site's gateways to another: see hand_over.h, and hand_over_undo.h.
 *   A release or deletion by muster itself: see upkeep/action_recorder.h.
 *   An analyst's verdict: see cases/judgement_recorder.h. Later mail gets it at once (judgement_finder.h).
 *   A look-alike domain: see alerts/lookalike_recorder.h.
 *
 * Which record is current?
 *   Counts see one record of each message: the highest revision, unless lower ones with
 *   STORE_KEY_LATE arrived after it; then the last of those. The leader gives that key to each late
 *   part, which has the keys of all parts before it. An interim record is never current.
 *   store/rows/record_store.c applies the rule.
 *
 * An example. MID 5 goes to Bob and Eve; revisions are in milliseconds.
 *
 *   arrives as  part                        revision  stored as
 *   first       A: from Ann, to Bob, Eve    1000      1000: A
 *   second      C: bounced for Eve, end     9000      9000: A+C
 *   third       B: delivered to Bob         5000      5000: body B, keys of A+B+C, STORE_KEY_LATE
 *                                                     9016: A+B+C, raised
 *   fourth      B again                     5000      nothing: a duplicate that adds nothing
 *
 * Two parts of the same second, from two feeds:
 *   1. Feed 1 submits A with revision 1000. The leader proposes it.
 *   2. Feed 2 submits B with revision 1000. A is not applied yet, but it is in the list of batches
 *      in flight, so the leader proposes A+B, with revision 1000.
 *   3. A is applied. A+B has the same identity and is dropped.
 *   4. The outcome counts fewer new records than were proposed, so the leader compares B with the
 *      stored A, and proposes A+B with revision 1016. Only after that is feed 2 answered.
 *
 * A change of leader between steps 3 and 4:
 *   1. The submission fails with STATUS_UNKNOWN. Nothing of it is kept in memory.
 *   2. Feed 2 submits B again, to the new leader. B is a duplicate again, and step 4 follows.
 *
 * What if the message is deleted meanwhile?
 *   A command names its *sources*: the records of other commands whose facts it has merged in. The
 *   store refuses it as overtaken if one of them is gone, and the same records are looked up again.
 *   1. The undoing of an import is proposed. It deletes A.
 *   2. A feed submits B. A is still stored, so the leader proposes A+B, with the source A.
 *   3. Another feed submits C. The leader proposes A+B+C, with the source B.
 *   4. A is deleted, and A+B is refused. That *dooms* A+B+C, so no further part is merged with it.
 *      Otherwise the two submissions would pass the facts of A to each other for ever.
 *   5. The leader proposes B alone. When A+B+C has been refused, too, it proposes B+C.
 *   An *addition* is a part that the node has made for a message that it has read: a raised part,
 *   and all that "What else adds parts?" lists. If its message is gone, an addition is left out.
 *   A service's records of an undone message are left out, too (store/imports.h), so only an import
 *   gets to step 5. Once an import has stored the message again, they are merged with it as usual.
 *
 * What runs where?
 *   A worker thread encodes the records of a large submission and derives their keys before ingest
 *   begins (draft_queue.h). All else runs on the loop, where a command is looked up, admitted and
 *   proposed in one turn. So the order of the batches in flight is that of the log.
 *
 * Limits.
 *   - A part is merged with at most 64 stored and 64 unapplied parts, and inherits over at most 4
 *     generations of copies. Usually one revision is read, for it includes the earlier ones.
 *   - A large mailing is stored with its whole roster and keys when a key changes, after a late part,
 *     and after at most 32 interim records. Each part still reads the roster, to compare the keys.
 *   - One command reads 4 MiB of stored records and holds 3 MiB. A batch that needs more is split.
 *   - 512 KiB are compared in one turn of the loop; then other work goes first.
 *   - Each round raises one part of a message, and there are at most 32 rounds. A message is raised
 *     at most 2 s above its last line. Beyond either, a part of the same second is dropped.
 *   - A submission that is overtaken more than 32 times fails with STATUS_BUSY.
 *   - A supplement is never raised, nor is a record whose revision is not a time.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_INGEST_H
#define SERVER_INGEST_H

#include "copy_scans.h"
#include "draft_queue.h"
#include "hand_over.h"
#include "record_puts.h"
#include "store/retention_view.h"

struct command;

/* What the submissions of one node share. Zero-initialised is empty. */
struct ingest_list {
    /* Batches that are proposed and have no outcome yet, the oldest first. */
    struct record_batch *in_flight;
    /* Calls that have not begun their ingest yet. */
    struct draft_queue waiting;
    /* Optional: called for each batch that leaves the list, whether it was applied or not. */
    void (*on_batch_ended)(void *context, const struct record_batch *batch);
    void *context;
    struct awaited_filter awaited;
    struct recent_mail recent;
};

struct ingest_ops {
    /* Propose the command, which is not needed after the call. OK: ingest_on_applied(),
     * ingest_on_overtaken() or ingest_on_failed() follows exactly once, later. */
    struct status (*propose)(void *context, struct command *command);
    /* Let the loop do other work. OK: ingest_on_resumed() or ingest_on_failed() follows exactly
     * once, later. */
    struct status (*yield)(void *context);
    /* The end. `accepted` counts the records that added a revision, each once; the others were
     * duplicates. After a failure some records may be stored: submit all of them again. The struct
     * ingest may be freed in this call. */
    void (*done)(void *context, struct status status, size_t accepted);
};

/* Everything that it points to is borrowed until `done`. */
struct ingest_request {
    struct store *store;
    struct ingest_list *list;
    struct slice feed;
    /* 1 to STORE_RECORDS_MAX of struct message_record, not checked yet. */
    struct codec_list records;
    /* The records are read from a log, and may be changed: see zone_shift.h. */
    bool shifts_zones;
    /* The first so many records are additions. */
    size_t addition_count;
    /* Records of undone messages are left out. */
    bool skips_undone;
    /* No hand-overs are looked for, because the other messages may be about to be undone. */
    bool joins_nothing;
    /* The records are one step of a sweep (file_verdicts.h). */
    bool is_of_sweep;
    /* Optional: the drafts of the records. */
    struct record_drafts *drafts;
    const struct ingest_ops *ops;
    void *context;
};

/* What is in flight; ingest.c has the drawing. */
enum ingest_state {
    INGEST_IDLE,
    INGEST_STORING,
    INGEST_RAISING,
    INGEST_PASSING,
    INGEST_YIELDING,
    INGEST_DONE,
    INGEST_STATE_COUNT,
};

/* One submission. The caller allocates it, does not move it, and reads nothing but `request`, `expired`,
 * and the counts after it; and `batch`, while it proposes that. */
struct ingest {
    struct ingest_request request;
    enum ingest_state state;
    uint64_t level;
    /* The store's last sequence when the submission began. */
    uint64_t sequence_before;

    /* A round covers the request's records from `first` to before `next`. */
    size_t first;
    size_t next;
    bool needs_comparing;
    /* What the round proposes: the request's records, copies of some with raised revisions, scans, or the parts of
     * hand-overs. */
    struct codec_list round;
    size_t round_applied;
    /* The raised copies, and as size_t the index in the request of each. */
    struct buffer raised;
    struct buffer raised_from;
    struct copy_scans scans;
    struct hand_over hand_over;

    /* The part of the round that is in flight, and its memory. */
    struct record_batch batch;
    struct arena arena;

    unsigned repeat_count;
    unsigned overtaken_count;
    size_t accepted;
    bool is_accepted[STORE_RECORDS_MAX];
    /* As in struct lookup_result. */
    bool has_inherited[STORE_RECORDS_MAX];
    /* Of the request's records, new or not. */
    struct expired_tally expired;
    /* The same with the batch in flight. */
    struct expired_tally expired_if_applied;
    size_t shifted_count;
    size_t other_year_count;
    size_t mixed_count;
};

/* On the leader's loop. OK: `done` is called exactly once, later. On failure it is never called and
 * nothing is stored; STATUS_INVALID says which record is not valid, and why. STATUS_NOT_FOUND: all
 * records were left out; `round_applied` is then their count. */
MUST_USE struct status ingest_start(struct ingest *ingest, const struct ingest_request *request);

/* The command was applied, and `new_count` of its records were new. */
void ingest_on_applied(struct ingest *ingest, size_t new_count);

/* The command was refused with REFUSAL_OVERTAKEN. */
void ingest_on_overtaken(struct ingest *ingest);

void ingest_on_resumed(struct ingest *ingest);

/* The command was refused or its outcome is unknown, leadership was lost, or nobody waits for the
 * result any more. `done` gets this status. */
void ingest_on_failed(struct ingest *ingest, struct status status);

/* Calls the one of the functions above that fits the answer to a proposal. */
void ingest_on_answer(struct ingest *ingest, struct status status, struct apply_outcome outcome);

#endif
