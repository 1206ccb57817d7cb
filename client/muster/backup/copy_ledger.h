/*
 * The copies of a folder's backups, as `muster backup copy` has noted them in that folder (copy_ledger_file.h).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef COPY_LEDGER_H
#define COPY_LEDGER_H

#include "base/codec.h"

struct kept_copy {
    /* USER@HOST:FOLDER */
    struct slice destination;
    /* The name of the copy's file there. */
    struct slice name;
    struct slice node;
    /* 0 if the copy is damaged and its time was never known. */
    uint64_t taken_at_ms;
    /* The time since which all that the copy needs has been read back; 0 if it never was. */
    uint64_t read_back_at_ms;
    bool is_damaged;
};

/* `out` gets struct kept_copy: the copies that were at their destinations when this folder last sent one there. They
 * live in the arena, and the newest comes first. This reads only a few small local files, and leaves out those that
 * cannot be read, and destinations that others have replaced for over a week. It fails if the folder cannot be listed. */
MUST_USE struct status copy_ledger_list(const char *folder, struct arena *arena,
                                        struct codec_list *out);

#endif
