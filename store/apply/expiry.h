/*
 * Expiry: the effect of records_expire, by which a leader of release 0.3.0 deletes. This program never proposes it,
 * but must apply it as that release does, in a mixed cluster and from an old log. Do not improve it.
 *
 * The inventory says which lots are due. Their records of the class are read, and each message goes with all
 * its revisions. A message stays while one of them is too young, a dead letter, pending for an enabled export,
 * or not yet in the archive. Its lot is then looked at again an hour later.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_EXPIRY_H
#define STORE_EXPIRY_H

#include "db/txn.h"
#include "store/values.h"

struct records_expire;

/* Returns how many records were deleted. */
uint64_t expiry_run(struct txn *txn, uint64_t now_ms, const struct records_expire *expire);

#endif
