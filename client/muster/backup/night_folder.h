/*
 * A folder of incremental backups, as one node sees it. Each backup is a *night*: a file with a header and a list. The
 * pieces of all nights of this node lie in one subfolder of SNAPSHOT_PIECES_FOLDER, whose presence marks the folder as
 * incremental. Other nodes may have their nights and subfolders there, too.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef NIGHT_FOLDER_H
#define NIGHT_FOLDER_H

#include "backup_file.h"
#include "read_back_log.h"

struct night_folder {
    const char *path;
    struct slice piece_folder;
    struct piece_index *pieces;
};

bool night_folder_is_incremental(const char *path);
MUST_USE struct status night_folder_make_incremental(const char *path);

/* Open `pieces`, which the caller closes. The subfolder is made if it is absent. */
MUST_USE struct status night_folder_open(struct night_folder *folder);

/* The night's list is empty if only its header could be read. */
typedef void night_visit(const struct backup_file *night, void *context);

/* Visit the node's nights, whatever their names. Fails at the end if a file that may be such a night could not be
 * read. */
MUST_USE struct status night_folder_visit(const struct night_folder *folder, night_visit *visit,
                                          void *context);

/* The number of nights that need a piece which is missing or known to be damaged. */
size_t night_folder_count_damaged(const struct night_folder *folder);

/* Name those nights on stderr, and return their number. They are noted as damaged in the log, and so are nights whose
 * own file is damaged. If `is_all_read`, every piece has been read, so the other nights are noted as intact. */
size_t night_folder_tell_damage(const struct night_folder *folder, bool is_all_read,
                                struct read_back_log *log);

#endif
