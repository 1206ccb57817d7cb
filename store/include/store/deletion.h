/*
 * Deleting records, from level 4 on: the commands. server/retention/deleter.h has the overview.
 *
 * The leader chooses whole messages, which takes their bodies, and lists their records. Apply checks that nothing
 * in the state objects to the choice, so a command that was overtaken deletes nothing.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_DELETION_H
#define STORE_DELETION_H

#include "store/compress.h"

#define DELETION_LEVEL 4

/* Stored: never renumbered. */
enum deletion_reason {
    DELETION_AGE = 0,
    DELETION_RECORDS_MAX = 1,
    DELETION_SPACE = 2,
    /* Dated in the future, and stored before what is still kept. Only an administrator can tell whose clock is wrong. */
    DELETION_FUTURE = 3,
    /* These two occur only in the deletion log, and have no plans (store/imports.h). */
    DELETION_UNDO = 4,
    DELETION_REFUSED = 5,
};

#define DELETION_REASON_COUNT 4U
#define DELETION_LOGGED_REASON_COUNT 6U

/* "age", "records_max", "space", "future", "undo" or "refused". */
const char *deletion_reason_name(enum deletion_reason reason);

/* A limit is planned and confirmed for all classes together, any other reason for each class. */
static inline bool deletion_is_for_limit(uint64_t reason)
{
    return reason == DELETION_RECORDS_MAX || reason == DELETION_SPACE;
}

/* Of one command: some milliseconds of work. */
#define DELETION_RECORDS_MAX_COUNT 12000
#define DELETION_BLOCKS_MAX 128

struct deleted_record {
    uint64_t sequence;
};

/*
 * Delete these records, and account for them in the deletion log. Without records, it only does what follows every
 * deletion: the inventory catches up, and gaps at the old end are trimmed. The outcome's value counts the records.
 *
 * It is overtaken if a record is gone or must stay, if its message has a revision above `seen`, or if the retention
 * or the archive are not what the leader assumed.
 */
struct records_delete {
    /* enum deletion_reason */
    uint64_t reason;
    uint64_t retention_class;
    /* Of struct deleted_record, ascending. */
    struct codec_list records;
    /* Of struct compressed_block: what is left of each block that loses some of its records. A block for which
     * there is none is stored plain again. */
    struct codec_list blocks;
    /* The messages that the records make up, and the times of the oldest and the newest. */
    uint64_t message_count;
    uint64_t oldest_ms;
    uint64_t newest_ms;
    /* The last sequence when they were chosen. */
    uint64_t seen;
    /* Of the archive that was seen to hold them; 0 if none was enabled. */
    uint64_t archive_generation;
    /* They are part of what an administrator has confirmed. */
    bool is_confirmed;
};

/* Of the name of a feed's run (store/imports.h). */
#define STORE_RUN_SIZE_MAX 16

/* One step of undoing an import. It is checked and refused as records_delete is, but does not wait for the export, and
 * no period counts as incomplete afterwards. */
struct records_undo {
    /* Its records may be of any class, and `message_count` counts only mail. Reason, class and times are not used. */
    struct records_delete deletion;
    /* Either may be empty: any. */
    struct slice run;
    struct slice serial;
    /* Only the first step gets a line in the audit log. After the last, the import counts as undone. */
    bool is_first;
    bool is_last;
};

/* As in struct record_put. */
struct refused_record {
    uint64_t kind;
    struct slice serial;
    struct slice id;
    uint64_t time_ms;
};

/* The leader has not taken these records, because they are too old for a limit. */
struct records_refuse {
    struct slice run;
    struct slice feed;
    /* Of struct refused_record. */
    struct codec_list records;
};

/* An administrator has seen these figures, and lets the records go. */
struct deletion_confirm {
    /* enum deletion_reason */
    uint64_t reason;
    uint64_t record_count;
    /* For age: the records of the class before this time and up to this sequence, while it is kept for these days. */
    uint64_t retention_class;
    uint64_t before_ms;
    uint64_t sequence;
    uint64_t days;
    /* For a limit: the one that comes into force. For dates in the future: the records are dated from this time on,
     * and were stored before `before_ms`. */
    uint64_t limit;
};

/* What keeps records from being deleted, as bits. */
enum deletion_hold {
    DELETION_HOLD_EXPORT = 1,
    DELETION_HOLD_ARCHIVE = 2,
    /* The export wants all records, not only threats. */
    DELETION_HOLD_HARMLESS = 4,
    /* After a restore. */
    DELETION_HOLD_PAUSE = 8,
};

/* The limits that are in force. The leader copies them from its configuration, unless that would delete much at
 * once (server/retention/deletion_rules.h). 0: not set yet. */
struct limits_set {
    uint64_t records_max;
    /* Bytes of the store from which on records are deleted. */
    uint64_t size_max;
    /* enum deletion_hold, as it was then. */
    uint64_t holds;
    /* As it was configured then, or 0. It keeps so many pending records even without an export. */
    uint64_t outbox_max;
    /* The leader has read the limits that were in force (PRECONDITION_LEVEL). Not stored. */
    uint64_t audit_seen;
};

#endif
