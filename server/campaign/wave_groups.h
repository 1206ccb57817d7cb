/*
 * The table of a plan: the mail of a wave, and the mail near it, in groups that look the same in the logs
 * (docs/reference/casebook.md). On a worker thread.
 *
 * Deleting is final, so muster does not judge whether a difference matters. Only the group that does not differ
 * from the reported mail (wave_model.h) is ticked, and only if something in it is new. Without a reported mail,
 * wave_majority.h decides. Mail outside the wave, what a case has left, and a group with a released message are
 * never ticked.
 *
 * The other mail is grouped more coarsely, to keep the table short: all other subjects count as one, and so do all
 * new senders; other links count by their sites, and other files by their number.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_WAVE_GROUPS_H
#define SERVER_WAVE_GROUPS_H

#include "wave_model.h"

/* Set `group` and `is_ticked` of each member and nearby message; the wave must have a member. `reported` is NULL
 * without a reported mail. Of `model`, this chooses the member and studies it. Returns a list of
 * struct rpc_wave_group without exits, in the report's arena. */
struct codec_list wave_groups_make(struct report *report, struct wave_reading *reading,
                                   const struct rpc_triage_member *reported,
                                   struct wave_model *model);

#endif
