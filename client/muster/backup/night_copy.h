/*
 * The nightly copy: one backup goes to an SFTP destination, over one connection.
 *
 * A backup counts as copied only when it has been read back, and no copy is removed or replaced until a newer one has
 * passed that. The destination's folder looks like the local one, but it keeps other nights, and nothing can run there.
 * So a run has these steps:
 *
 *     1. Find the node's copies there, and read the lists of its nights (copy_survey.h).
 *     2. Read back the packs whose turn it is (copy_packs.h). The ledger remembers the turns (copy_ledger_file.h).
 *     3. Remove what no copy needs, which makes room on a full destination (copy_prune.h).
 *     4. Send the packs that the new night lacks (copy_plan.h), and last the backup's own file. That replaces the copy
 *        of the same name. Each file is read back before it gets its name (sftp_copy.h).
 *     5. Mend the older nights from the local folder.
 *     6. Remove what only the replaced copy needed.
 *
 * A run can be killed at any step. It leaves at worst parts and unneeded packs, which the next run removes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef NIGHT_COPY_H
#define NIGHT_COPY_H

#include "backup_file.h"

struct night_copy {
    /* USER@HOST:FOLDER */
    const char *destination;
    /* The local folder. */
    const char *folder;
    /* A whole file must have been checked, and the pieces of a night found. */
    struct backup_file *backup;
    /* The backup's name at the destination, and what the names of that week's copies begin with. */
    const char *name;
    const char *stem;
};

/* Each of these can fail without the others. Reasons and the names of damaged copies are on stderr. */
struct night_copy_outcome {
    struct status sent;
    struct status mended;
    struct status pruned;
};

struct night_copy_outcome night_copy_run(const struct night_copy *copy);

#endif
