/*
 * A folder of snapshots that are named by their time, such as muster-20260131T080000.123Z.snapshot.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SNAPSHOT_FOLDER_H
#define SNAPSHOT_FOLDER_H

#include <limits.h>
#include <sys/types.h>

#include "protocol/snapshot.h"

#define SNAPSHOT_SUFFIX ".snapshot"

/* This file in the folder names the destination and the backup of the last successful `muster backup copy`. */
#define SNAPSHOT_COPIED_NAME ".copied"
/* The names of the files of read_back_log.h begin with this. */
#define SNAPSHOT_READ_BACK_PREFIX ".read-back-"

/* The path of a snapshot taken at this time; false if it is too long. */
bool snapshot_folder_name(const char *folder, uint64_t at_ms, char out[PATH_MAX]);

/* The folder in which a file lies. */
void snapshot_folder_of(const char *path, char out[PATH_MAX]);

/* Whether a file or folder lies on another machine. */
bool snapshot_folder_is_remote(const char *path);

/* Read a file's header into the arena; false if it has none. The rest of the file is not checked. */
bool snapshot_folder_peek(const char *path, struct arena *arena, struct snapshot_header *out);

/* A file of a folder that is a backup, or is named like one. */
struct snapshot_entry {
    const char *name;
    const char *path;
    uint64_t inode;
    uid_t owner;
    /* Without a header, the file is damaged, another user's, or no backup. */
    bool has_header;
    struct snapshot_header header;
};

/*
 * List the folder as struct snapshot_entry, in the order of the names. Drafts are left out, and so is what other programs
 * leave: folders, such as a file server's .snapshot, hidden files without a header, such as ._muster-TIME.snapshot of
 * macOS, and files such as vm.snapshot that begin in another way.
 */
MUST_USE struct status snapshot_folder_list(const char *folder, struct arena *arena,
                                            struct codec_list *out);

/* The path of the newest snapshot that is not dated in the future. STATUS_NOT_FOUND if there is none. */
MUST_USE struct status snapshot_folder_newest(const char *folder, char out[PATH_MAX]);

/* Remove the drafts that interrupted runs have left a day ago or more. */
void snapshot_folder_sweep(const char *folder);

/*
 * Keep `keep` snapshots: the one at the path `saved`, and the newest of the others. Only files count that
 * have such a name and come from the same node, cluster and restore as `saved`, so a node that was reset
 * never removes the snapshots of its old cluster. Snapshots of the same state count once. Those dated after
 * `saved` are neither counted nor removed.
 */
MUST_USE struct status snapshot_folder_prune(const char *folder, const char *saved, uint64_t keep,
                                             size_t *removed);

#endif
