/*
 * Removing the pieces that no night needs.
 *
 * A pack goes when none of its pieces is needed. When more than a tenth of the folder is waste, the needed pieces of the
 * most wasteful packs are first copied into new ones. So are those of a damaged pack, but only while every night is
 * complete: until then it may hold what a person can still rescue.
 *
 * New packs are on disk before old ones go, so the work can be killed at any step. It leaves at worst second copies of
 * pieces, which the next run removes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PACK_PRUNE_H
#define PACK_PRUNE_H

#include "night_folder.h"

/* Does nothing while another program uses the packs, and fails without removing any if a night cannot be read.
 * Afterwards no piece may be read from the folder's index. */
MUST_USE struct status pack_prune(const struct night_folder *folder);

#endif
