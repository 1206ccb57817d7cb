/*
 * Making and opening the keys of a snapshot file, and opening the body of formats 1 to 3
 * (protocol/snapshot.h has the formats). Blocking; for a worker thread, or for the time between two
 * lives of the daemon.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_SEALED_SNAPSHOT_H
#define SERVER_SEALED_SNAPSHOT_H

#include "protocol/snapshot.h"
#include "store/schema/backup.h"

/* The temporary recovery key, which opens the snapshots of one cluster key: the same on every member. */
MUST_USE struct status snapshot_recovery_key(struct slice cluster_key, struct secret *out);

/* The private half of the lasting key within a recovery key; empty if it has none. */
struct slice snapshot_lasting_key(struct slice recovery_key);

/* Who can open a snapshot. */
struct snapshot_sealing {
    struct slice cluster_key;
    union list_of_backup_key lasting_keys;
    /* Somebody who shall not open it may know the cluster key. Needs lasting keys to have an effect. */
    bool is_key_exposed;
};

/* Make a snapshot's keys, and put them into the header for those who shall open it, with the format and the salt. */
MUST_USE struct status snapshot_make_keys(const struct snapshot_sealing *sealing,
                                          struct arena *arena, struct snapshot_header *header,
                                          struct secret *keys);

/* The key of all that follows the header. */
MUST_USE struct status snapshot_body_key(const struct snapshot_header *header, struct slice keys,
                                         struct secret *out);

/* The keys of a snapshot: its cluster key, from format 3 on followed by its file key. STATUS_INVALID:
 * the recovery key does not open it. */
MUST_USE struct status snapshot_open_key(const struct snapshot_header *header,
                                         struct slice recovery_key, struct secret *keys);

/* The first of those keys, borrowed. */
struct slice snapshot_cluster_key(const struct secret *keys);

/*
 * Open every piece of a file of format 1 to 3, and write the image to `out`, which is synced; -1 only
 * checks. STATUS_CORRUPT says what was changed. The checksum is not read, because the seals prove more.
 */
MUST_USE struct status snapshot_unpack(int file, struct slice keys, int out);

#endif
