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

#define BACKUP_KEYS_MAX 16
#define BACKUP_KEY_ID_SIZE 8      /* Hex digits. */
#define BACKUP_PUBLIC_KEY_SIZE 32 /* X25519. */
#define BACKUP_PLACE_SIZE_MAX 255

struct store;

/* All zero before the first of the commands above. */
MUST_USE struct status store_backup(struct store *store, struct arena *arena,
                                    struct backup_view *out);

#endif
