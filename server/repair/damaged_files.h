/*
 * The damaged files that a rebuild has set aside (damage.h). They are as large as the store and stay until an
 * administrator deletes them, so `muster status` names them. A chore measures them on a worker thread.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_DAMAGED_FILES_H
#define SERVER_DAMAGED_FILES_H

#include "node/chore.h"
#include "protocol/protocol.h"

struct damaged_folder {
    /* Empty if there is no such folder. */
    char path[RPC_TEXT_SIZE_MAX + 1];
    /* Bytes on disk. */
    uint64_t size;
};

struct damaged_files {
    struct chore chore;
    /* The last result, for the loop. It is empty during a rebuild, which may still need the folder. */
    struct damaged_folder folder;
    /* The worker thread's result. */
    struct damaged_folder measured;
};

void damaged_files_init(struct damaged_files *files, struct chore_runner *runner);

#endif
