/*
 * Removing at a destination what no copy needs, and the files of needs that guard the rest.
 *
 * Each night has a small file among the packs, NIGHT.CHECKSUM.needs, with the numbers of its packs as u64 little-endian,
 * and their checksum. That file arrives before its packs and its night, and goes when the night is gone or replaced.
 * Releases up to 0.7.0 prune by these files alone. Here the night's own list decides, and its files of needs count while
 * the night is damaged, so that what a person can still rescue stays.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef COPY_PRUNE_H
#define COPY_PRUNE_H

#include "copy_plan.h"

/* See to it that a night has the file of needs for this plan. */
MUST_USE struct status copy_prune_write_needs(struct copy_survey *survey, struct copy_file *copy,
                                              const struct copy_plan *plan);

/* Remove unneeded packs and files of needs, and the node's parts except `part`. The names of those in the top folder
 * begin with `stem`. This needs no room at the destination. It continues after a refusal, and returns the first. */
MUST_USE struct status copy_prune(struct copy_survey *survey, const char *stem, const char *part);

#endif
