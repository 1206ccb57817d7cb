/*
 * The files of a node's access log: one line of JSON for each entry, oldest first. A file is named
 * by the position of its first entry. When the files outgrow their limit the oldest is deleted, and
 * the file `deleted` says up to which position.
 *
 * Everything here blocks. One thread at a time may use a struct access_files.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ACCESS_FILES_H
#define SERVER_ACCESS_FILES_H

#include "protocol/schema/access.h"

#define ACCESS_FOLDER_SIZE 280
/* Bytes of the entries of one page, so that an answer fits a message. */
#define ACCESS_PAGE_SIZE_MAX (512U << 10U)

/* Begins as zero but for the first two. */
struct access_files {
    char folder[ACCESS_FOLDER_SIZE];
    uint64_t size_max;
    /* The last one given out; 0 until the files were read. */
    uint64_t position;
    /* The name of the file that grows; 0: begin another. */
    uint64_t newest;
};

/*
 * Append `entries`, each a struct rpc_access in CODEC_TAGS without its position, and sync. Before
 * them goes a line that says that `*lost` entries are missing, if any are. Afterwards `*lost` counts
 * what no line accounts for.
 */
MUST_USE struct status access_files_append(struct access_files *files, struct slice entries,
                                           uint64_t *lost);

struct access_reading {
    struct rpc_access_query query;
    /* For the entries and gaps. */
    struct slice node;
    /* Monotonic. After it no further file is begun, and `next` says where to continue. */
    uint64_t end_at_ms;
    /* Entries that are lost, and that no line accounts for. */
    uint64_t lost;
};

/* One page, allocated from `arena`. Its gaps have room for RPC_ACCESS_NODE_GAPS_MAX. */
MUST_USE struct status access_files_read(const struct access_files *files,
                                         const struct access_reading *reading, struct arena *arena,
                                         struct rpc_accesses *out);

/* An upper bound of the bytes that an entry adds to a page. */
size_t access_entry_size(const struct rpc_access *entry);

#endif
