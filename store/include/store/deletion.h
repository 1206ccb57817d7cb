/*
 * Deleting records, from level 4 on: reasons and holds. server/retention/deleter.h has the overview.
 *
 * The leader chooses whole messages, which takes their bodies, and lists their records. Apply checks that nothing
 * in the state objects to the choice, so a command that was overtaken deletes nothing.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_DELETION_H
#define STORE_DELETION_H

#include "store/compress.h"
#include "store/schema/deletion.h"
#include "store/schema/imports.h"
#include "store/schema/types.h"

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

/* What keeps records from being deleted, as bits. */
enum deletion_hold {
    DELETION_HOLD_EXPORT = 1,
    DELETION_HOLD_ARCHIVE = 2,
    /* The export wants all records, not only threats. */
    DELETION_HOLD_HARMLESS = 4,
    /* After a restore. */
    DELETION_HOLD_PAUSE = 8,
};

#endif
