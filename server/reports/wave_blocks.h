/*
 * What could go on the gateways' block list to stop a wave. On a worker thread.
 *
 *   email    each envelope sender of the wave
 *   from     an observable that is the address of a From header, and no envelope sender
 *   domain   the domain of each envelope sender
 *   url      an observable, and each logged link on a host that is one
 *
 * Listing a familiar sender stops good mail. So one is suggested only if an observable names it, and no
 * stored mail from before the wave has it. A link's host must be new, too. Nothing is suggested that an
 * unlike message (wave_likeness.h) has, nor a tagged sender, whose next mail has another address.
 *
 * An indirect member (wave_reading.h) adds no candidate, and speaks against none.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_WAVE_BLOCKS_H
#define SERVER_WAVE_BLOCKS_H

#include "wave_reading.h"

/* In the report's arena. The last two are as in struct rpc_wave_plan. */
struct wave_blocks {
    /* Of struct rpc_wave_block, without refusals. */
    struct codec_list blocks;
    struct codec_list more_blocks;
    bool more_telling;
};

/* `observables` is a list of struct observable in their one form. */
struct wave_blocks wave_blocks(struct report *report, const struct wave_reading *reading,
                               struct codec_list observables);

/* Whether such a list has the link, or a domain of its host. */
bool wave_link_is_named(struct codec_list observables, struct slice link);

#endif
