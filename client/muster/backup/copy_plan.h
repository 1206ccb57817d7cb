/*
 * Choosing, for each piece of a night, the one pack from which its copy takes that piece.
 *
 * A piece may lie in several packs, because pruning moves the pieces of wasteful packs into new ones. The choice is:
 *
 *     the new night                                     a night that is at the destination
 *     1. a pack that is both here and there             1. a pack there that its files of needs name
 *     2. a local pack, which is then sent               2. another pack there
 *     3. a pack that is only there                      3. a local pack, which is then sent
 *
 * So the destination follows the local folder's pruning, and an old night keeps its packs until they are damaged. Among
 * equals, the pack wins of which the night can use the largest share.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef COPY_PLAN_H
#define COPY_PLAN_H

#include "copy_survey.h"

struct pack_choice {
    bool is_chosen;
    /* The destination lacks a piece that is taken from this pack. */
    bool must_be_sent;
};

struct copy_plan {
    /* For each pack of the survey. */
    struct pack_choice *packs;
    /* The name of a piece that is intact neither here nor there; NULL if there is none. */
    const uint8_t *lost_name;
    /* The destination has every piece intact. */
    bool is_complete;
};

/* The plan lives in the survey's arena. A copy that is no night chooses nothing. */
struct copy_plan copy_plan_make(struct copy_survey *survey, const struct copy_file *copy);

#endif
