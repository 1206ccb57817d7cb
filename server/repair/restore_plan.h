/*
 * The plan of a restoration: whether this node may go on with a snapshot, every reason against it,
 * and what may be lost. It changes nothing.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_RESTORE_PLAN_H
#define SERVER_RESTORE_PLAN_H

#include "objections.h"
#include "protocol/schema/recovery.h"
#include "protocol/snapshot.h"

struct daemon;

/* Everything it points to lives in the arena of the call. */
struct restore_plan {
    struct daemon *daemon;
    struct arena *arena;
    struct slice lead; /* Magic, size and header, as they were given. */
    struct snapshot_header header;
    struct slice source;
    /* An upload takes so many bytes of the disk, which are needed only once. */
    uint64_t uploaded_size;
    struct objections objections;
};

/*
 * Judge; the caller has set `daemon`, `arena` and `uploaded_size`, and zeroed the rest. The cluster key is opened into `cluster_key`, which must be empty, if a recovery key was
 * given and is the right one. STATUS_INVALID and STATUS_CORRUPT: the header is none.
 */
MUST_USE struct status restore_plan_make(struct restore_plan *plan,
                                         const struct rpc_restore *params,
                                         struct secret *cluster_key);

void restore_plan_view(const struct restore_plan *plan, struct rpc_recovery *out);

/* STATUS_REFUSED unless this node is in no cluster. */
MUST_USE struct status restore_plan_fresh(struct daemon *daemon);

#endif
