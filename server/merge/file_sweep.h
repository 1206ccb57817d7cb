/*
 * One sweep: going through the stored messages that have a malicious file, to find those that lack
 * its verdict and those who received it. See file_verdicts.h.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_FILE_SWEEP_H
#define SERVER_FILE_SWEEP_H

#include "file_withdrawal.h"
#include "message_story.h"
#include "message_successors.h"
#include "protocol/protocol.h"
#include "protocol/record.h"
#include "store/store.h"

#define FILE_DIGEST_SIZE 64U /* Hex digits. */
#define FILE_VERDICTS_MAX 4U
#define FILE_PARTS_MAX 256U

/* Bytes that one step reads. A query of the index counts as 1/32 of that. */
#define FILE_STEP_SIZE_MAX ((size_t)512 << 10U)
#define FILE_QUERY_SIZE (FILE_STEP_SIZE_MAX / 32)

/* The work of one tick. */
struct file_step {
    struct store *store;
    /* Holds what was read, and the parts. */
    struct arena arena;
    size_t read_size;
    /* To be submitted. They borrow from the sweep. */
    struct message_record parts[FILE_PARTS_MAX];
    size_t part_count;
};

/* The caller sets the members before `before_sequence`, and zeroes the rest. */
struct file_sweep {
    struct slice sha256;
    struct slice verdicts[FILE_VERDICTS_MAX];
    size_t verdict_count;
    /* Of file_conviction_print(), or empty. It stands in where the file has no `verdicts`. */
    struct slice shared;
    struct file_withdrawal withdrawal;
    /* The cluster has RECORD_WITHDRAWAL_LEVEL. */
    bool may_withdraw;
    /* Optional: these records convict no file, and their messages get no part. See file_is_ignored(). */
    const struct buffer *ignored;
    /* Only later records are read, so the sweep learns nothing about recipients. 0: all are. */
    uint64_t after_sequence;

    /* Where the search goes on; 0 at the beginning. */
    uint64_t before_sequence;
    /* Of a family that one step had no room for: its record, or else 0; the index of its story; its next copy. */
    uint64_t paused_sequence;
    size_t paused_story;
    struct successor_cursor paused_at;
    bool has_ended;
    bool has_changed;
    /* Of the records that it has read. */
    uint64_t newest_sequence;
    size_t record_count;

    /* Of the messages that reached somebody. */
    size_t delivered_count;
    uint64_t changed_ms;
    char file_name[65];
    /* "a, b, c": each once, as many as fit beside the rest of the alert's sentence. */
    char recipients[RPC_TEXT_SIZE_MAX - 224];
    bool has_more_recipients;
};

/* Whether the step may do more. */
bool file_step_has_budget(const struct file_step *step);

/* A page of the records that fit, of all that was applied. Moves `before_sequence` past them; 0
 * when there are no more. */
MUST_USE struct status file_step_find(struct file_step *step, struct record_query *query,
                                      struct codec_list *out);

/* Such a message gets no `shared` verdict. */
bool file_sweep_knows_malware(const struct message_record *message);

/* Add the sweep's verdicts to a record that is about to be stored. They lie in `arena`. */
void file_sweep_mark(const struct file_sweep *sweep, struct arena *arena,
                     struct message_record *record);

/* Go through some more messages, and add their parts to the step. */
MUST_USE struct status file_sweep_continue(struct file_sweep *sweep, struct file_step *step);

/* Add to the step a message that the cluster has deleted: all of it, with the sweep's verdicts. */
void file_sweep_recall(struct file_sweep *sweep, struct file_step *step,
                       const struct message_story *story);

/* Append the alert's sentence for a sweep that has ended. */
void file_sweep_describe(const struct file_sweep *sweep, struct buffer *out);

#endif
