/*
 * The packs of a night's copy at an SFTP destination, where they lie as they do here.
 *
 * The destination keeps other nights than this host, and nothing can run there. So each night has a small file among the
 * packs, NIGHT.CHECKSUM.needs, with the numbers of the packs that it needs. That file arrives before its packs and its
 * night, and goes only when the night is gone or replaced. A pack that no such file names is removed.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef NIGHT_COPY_H
#define NIGHT_COPY_H

#include "backup_file.h"

#define NIGHT_COPY_PATH_SIZE 512

struct night_copy {
    const char *destination;
    /* The night's name at the destination. */
    const char *name;
    /* The night's pieces must have been found already. */
    struct backup_file *night;

    /* The caller zeroes the rest. */
    char subfolder[sizeof SNAPSHOT_PIECES_FOLDER + SNAPSHOT_PIECE_FOLDER_SIZE + 1];
    /* The destination as it was before the copy. */
    struct buffer listing;
    /* The night's own file of needs, and its path there. */
    struct buffer needs;
    char needs_path[NIGHT_COPY_PATH_SIZE];
    /* A temporary folder on this host. */
    char scratch[32];
};

/* List the destination, and check and send the packs that it lacks. The night itself is left to the caller. */
MUST_USE struct status night_copy_send_packs(struct night_copy *copy);

/* Once the night is in place: remove what no night there needs. */
MUST_USE struct status night_copy_prune(struct night_copy *copy);

void night_copy_release(struct night_copy *copy);

#endif
