/*
 * The file of a feed's gaps, "CHECKPOINT.gaps": the gaps that the cluster does not have yet, and the appliances with the
 * times at which a gap would begin after a restart. It is written like the checkpoint, so also on a full disk.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef FEED_GAPS_FILE_H
#define FEED_GAPS_FILE_H

#include <limits.h>

#include "feed_gaps.h"

/* Zero-initialised keeps nothing. */
struct feed_gaps_file {
    char path[PATH_MAX];
    uint64_t next_at_ms; /* Monotonic. */
};

/* Fill the empty `gaps`. `checkpoint_path` may be NULL; otherwise its lock must be held. Fails as log_checkpoint_load(),
 * but a file that is missing or damaged counts as empty. */
MUST_USE struct status feed_gaps_file_open(struct feed_gaps_file *file, const char *checkpoint_path,
                                           struct feed_gaps *gaps);

/* Write the file if that is due. Fails as log_checkpoint_save(). */
MUST_USE struct status feed_gaps_file_save(struct feed_gaps_file *file, struct feed_gaps *gaps,
                                           bool is_final);

#endif
