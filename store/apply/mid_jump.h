/*
 * Finding and filling jumps in a gateway's MIDs. store/gaps.h has the overview.
 *
 * A gateway numbers its messages one after the other. If one cover ends with MID 240 at 10:00, and the next begins with
 * MID 277 at 16:00, then 36 messages are missing. It does not matter whether a receiver was stopped, a file was left
 * out or the cluster was restored. A jump is no gap in these cases:
 *   - The log was never seen to count without holes, or a side of the jump has holes, as a filtered extract has.
 *   - No time has passed for the missing messages, or there are far too many for that time: the counter was changed.
 *   - The messages next to the new cover are stored, so only a feed's report was lost.
 *   - A side is an import that is short, or lies far from the other side for its length: it stands alone.
 *
 * The covers of a list are struct log_cover, by their start. Those without MIDs are ignored.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_MID_JUMP_H
#define STORE_MID_JUMP_H

#include "rows/gap_row.h"

/* Extend the cover of the same reader that `cover` continues or repeats. False if there is none. */
bool mid_jump_continue(union list_of_log_cover covers, const struct log_cover *cover);

/* The jump before a cover that is not in the list yet, or after it. False if there is none that is a gap. */
bool mid_jump_before(union list_of_log_cover covers, const struct log_cover *cover,
                     struct log_span *out);
bool mid_jump_after(union list_of_log_cover covers, const struct log_cover *cover,
                    struct log_span *out);

/* Narrow an open jump from both ends by the MIDs that the covers have. */
void mid_jump_fill(union list_of_log_cover covers, struct log_gap *gap);

#endif
