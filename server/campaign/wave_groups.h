/*
 * The table of a plan: the mail of a wave, and the mail near it, in groups that look the same in the logs
 * (docs/guides/contain-campaign.md). On a worker thread.
 *
 * Deleting and releasing are final, so muster does not judge whether a difference matters. There is one rule:
 *
 *     A plan ticks at most one group, the mail that does not differ from the model (wave_model.h).
 *
 *   - After a report, the model is the reported mail. Something in it must be new, and the search must find all of it.
 *     A report from the mailbox must be a recipient's, or an operator must have accepted it.
 *   - For a search, the model is the oldest held message. No held message may differ from it, or be indirect.
 *
 * What a person has decided stands. A release of such mail takes the tick off the group, wherever it was made and
 * whether or not the search finds it. A copy that was left (wave_case.h) moves to a group without a tick.
 * The clients know what a tick is for, and never release a copy that the plan marks as malware.
 *
 * The other mail is grouped more coarsely, to keep the table short: all new senders count as one, and after a report
 * so do all other subjects; other links count by their sites, and other files by their number.
 *
 * Releases are looked for in the mail from 30 days before the group onwards. A release that the log puts down to an
 * expiry does not count. A sender whose earlier mail was all held or dropped still counts as new. Beyond
 * WAVE_GROUPS_MAX, the groups with the least held mail are merged.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_WAVE_GROUPS_H
#define SERVER_WAVE_GROUPS_H

#include "wave_model.h"

/* Set `group` and `is_ticked` of each member and nearby message; the wave must have a member. `reported` is not
 * read for a search. Of `model`, this chooses the member and studies it. Returns a list of
 * struct rpc_wave_group without exits, in the report's arena. */
struct codec_list wave_groups_make(struct report *report, struct wave_reading *reading,
                                   const struct rpc_triage_member *reported,
                                   struct wave_model *model);

#endif
