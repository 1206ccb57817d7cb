/*
 * A folder of snapshots that are named by their time, such as muster-20260131T080000.123Z.snapshot.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SNAPSHOT_FOLDER_H
#define SNAPSHOT_FOLDER_H

#include <limits.h>

#include "protocol/snapshot.h"

/* This file in the folder names the destination and the backup of the last successful `muster backup copy`. */
#define SNAPSHOT_COPIED_NAME ".copied"

/* The path of a snapshot taken at this time; false if it is too long. */
bool snapshot_folder_name(const char *folder, uint64_t at_ms, char out[PATH_MAX]);

/* The folder in which a file lies. */
void snapshot_folder_of(const char *path, char out[PATH_MAX]);

/* Whether a file or folder lies on another machine. */
bool snapshot_folder_is_remote(const char *path);

/* Read a file's header into the arena; false if it has none. The rest of the file is not checked. */
bool snapshot_folder_peek(const char *path, struct arena *arena, struct snapshot_header *out);

/* The path of the newest snapshot that is not dated in the future. STATUS_NOT_FOUND if there is none. */
MUST_USE struct status snapshot_folder_newest(const char *folder, char out[PATH_MAX]);

/*
 * Keep `keep` snapshots: the one at the path `saved`, and the newest of the others. Only files count that
 * have such a name and come from the same node, cluster and lineage as `saved`, so a node that was reset
 * never removes the snapshots of its old cluster. Also removes what interrupted runs left a day ago or more.
 * Snapshots of the same state count once. Those dated after `saved` are neither counted nor removed.
 */
MUST_USE struct status snapshot_folder_prune(const char *folder, const char *saved, uint64_t keep,
                                             size_t *removed);

#endif
