/*
 * What only the recovery key can prove of a backup. musterd does that as a child, because the tool cannot read a state.
 *
 * STATUS_REFUSED if the key does not open the backup, STATUS_CORRUPT if the backup is damaged.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SNAPSHOT_PROOF_H
#define SNAPSHOT_PROOF_H

#include "backup_file.h"
#include "protocol/schema/resume.h"

/* Try the key on the header. */
MUST_USE struct status snapshot_proof_key(const struct backup_file *file, struct slice key);

/* Read a backup, whose pieces were found, as a restore does. `out` gets its settings. */
MUST_USE struct status snapshot_proof_state(struct backup_file *file, struct slice key,
                                            struct arena *arena, struct rpc_resumed *out);

#endif
