/*
 * Removing the pieces that no night needs.
 *
 * A pack goes when none of its pieces is needed. When more than a tenth of the folder is waste, the needed pieces of the
 * most wasteful packs are copied into new ones. So are those of a damaged pack, but only while every night is
 * complete: until then it may hold what a person can still rescue.
 *
 * A pack that is replaced in this way goes only in the next run, after the new copies have been read back. That also
 * protects a mirror, because `rsync --delete` deletes before it copies:
 *
 *   1. Monday's run copies the needed pieces of pack A into B. Monday's mirror gets B, and keeps A.
 *   2. Tuesday's run removes A. Tuesday's mirror deletes A and is then interrupted. Monday's night still has B there.
 *
 * Only a night that does not fit is a reason to remove a replaced pack at once, because waiting would cost that night.
 *
 * The work can be killed at any step. It leaves at worst second copies of pieces, which the next run removes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PACK_PRUNE_H
#define PACK_PRUNE_H

#include "backup_room.h"
#include "night_folder.h"

enum prune_moment {
    /* Remove the packs that were replaced, or that no night needs. Those that are newer than every night stay, because
     * they are the work of an interrupted save, which the next one continues. */
    PRUNE_BEFORE_SAVE,
    /* Remove the packs that no night needs, and replace wasteful and damaged ones. */
    PRUNE_AFTER_SAVE,
    /* A night did not fit. Free all that can be freed: replace packs one at a time, and remove each at once. */
    PRUNE_FOR_ROOM,
};

/* Does nothing while another program uses the packs, and fails without removing any if a night cannot be read. Every
 * pack is read back first, unless that has been done. The folder's index stays valid. */
MUST_USE struct status pack_prune(const struct night_folder *folder, enum prune_moment moment,
                                  struct backup_room room);

#endif
