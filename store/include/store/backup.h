/*
 * Backups as the state knows them: the public halves of the lasting recovery keys, and the last
 * snapshot that was saved (docs/developers/adr/0009-snapshot-files.md). From level 4 on.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_BACKUP_H
#define STORE_BACKUP_H

#include <stdbool.h>
#include <stdint.h>

#include "base/codec.h"
#include "base/status.h"
#include "store/schema/backup.h"

struct store;

/* All zero before the first recovery key or snapshot. */
MUST_USE struct status store_backup(struct store *store, struct arena *arena,
                                    struct backup_view *out);

#endif
