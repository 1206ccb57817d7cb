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

#define BACKUP_KEYS_MAX 16
#define BACKUP_KEY_ID_SIZE 8      /* Hex digits. */
#define BACKUP_PUBLIC_KEY_SIZE 32 /* X25519. */
#define BACKUP_PLACE_SIZE_MAX 255

struct store;

/* Seal snapshots to this key, too. A known key changes nothing; one too many is refused. */
struct recovery_key_add {
    struct slice id;
    struct slice public_key;
};

/* Seal snapshots to this key alone. The others have opened the cluster key, so that is rotated. */
struct recovery_key_replace {
    struct slice id;
    struct slice public_key;
};

/* A whole snapshot has reached the one who asked for it. */
struct snapshot_saved {
    struct slice node;
    uint64_t key_epoch;
    /* It is sealed to the lasting keys. */
    bool lasting;
};

/* A snapshot has been copied off its host. From level 5 on. */
struct snapshot_copied {
    uint64_t taken_at_ms;
    struct slice to;
};

struct backup_key {
    struct slice id;
    struct slice public_key;
    uint64_t added_at_ms;
    struct slice added_by;
};

struct backup_view {
    /* struct backup_key, the oldest first. */
    struct codec_list keys;
    /* Of the cluster key when keys were last revoked; 0 if never. */
    uint64_t revoked_epoch;
    /* The last snapshot; all zero if there is none. */
    uint64_t saved_at_ms;
    struct slice saved_on;
    uint64_t saved_epoch;
    /* A key that was given out, and not revoked, opens the last snapshot. */
    bool has_key;
    /* When the newest snapshot that has left its host was taken, and where it went; zero if none is known. */
    uint64_t copied_at_ms;
    struct slice copied_to;
};

/* All zero before the first of the commands above. */
MUST_USE struct status store_backup(struct store *store, struct arena *arena,
                                    struct backup_view *out);

#endif
