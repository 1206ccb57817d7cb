/*
 * The progress of long work on stderr: its share, its rate and the time left.
 *
 *     Saving: 412.0 MiB of 1.0 GiB (40 %), 31.9 MiB/s, 19 s left
 *
 * A terminal has one line that is written over. Any other stderr, such as the journal, gets a line every
 * PROGRESS_LINE_EVERY_MS, and none for work that is done sooner.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CLI_PROGRESS_H
#define CLI_PROGRESS_H

#include <stdint.h>

#include "cmd.h"

#define PROGRESS_LINE_EVERY_MS 10000U

struct progress_figures {
    uint64_t done_size;
    uint64_t total_size;
    /* Bytes per second; 0 if that is not known yet. */
    uint64_t rate;
};

/* One stretch of work. Zero-initialised, it begins with the first call that shows it. */
struct progress {
    char last[CMD_PROGRESS_SIZE];
    uint64_t began_ms;
    uint64_t began_size;
    uint64_t shown_ms;
};

/* "412.0 MiB of 1.0 GiB (40 %), 31.9 MiB/s, 19 s left" */
const char *progress_text(struct progress_figures figures, char out[CMD_PROGRESS_SIZE]);

/* Show figures that a node has measured. Cheap enough for every step of the work. */
void progress_show(struct progress *progress, const char *what, struct progress_figures figures);

/* The same for work whose rate is measured here. */
void progress_measure(struct progress *progress, const char *what, uint64_t done_size,
                      uint64_t total_size);

/* End the line. The next call begins another stretch of work. */
void progress_end(struct progress *progress);

#endif
