/*
 * The size of the subfolder into which --remove moves the files that it must not remove (tail/log_folder.h).
 *
 * They may be the only copy of their mail, so the feed never deletes them. It warns when they take more than 1 GiB, or
 * more than is still free on their disk.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef FEED_KEPT_H
#define FEED_KEPT_H

#include <stdint.h>

/* Zero-initialised is not measured yet. */
struct feed_kept {
    uint64_t warned_mib;
    /* Monotonic. */
    uint64_t next_at_ms;
};

/* The size in MiB while it is worth a warning, else 0. Measures once a minute, and prints a warning when that begins. */
uint64_t feed_kept_check(struct feed_kept *kept, const char *log_folder);

#endif
