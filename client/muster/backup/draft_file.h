/*
 * A large file that gets its name only when it is complete and on disk. Until then it is PATH.XXXXXX.tmp, mode 0600.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef DRAFT_FILE_H
#define DRAFT_FILE_H

#include <limits.h>

#include "base/status.h"

#define DRAFT_PATTERN ".??????.tmp"

/* Zero-initialised, it is not open. */
struct draft_file {
    bool is_open;
    int fd;
    char path[PATH_MAX];
    char temporary[PATH_MAX];
};

MUST_USE struct status draft_file_open(const char *path, struct draft_file *out);

/* Sync the file, give it its name, sync its folder, and close it. */
MUST_USE struct status draft_file_commit(struct draft_file *draft);

/* Remove the file if it is still open. */
void draft_file_discard(struct draft_file *draft);

/* If root has made the file or folder `fd`, give it to the owner of the folder `like`, who runs the nightly backup. */
MUST_USE struct status draft_file_hand_over(int fd, const char *like);

#endif
