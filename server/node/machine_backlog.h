/*
 * What the store's rules mean for the backlog, the older log that a member keeps for others that return.
 *
 * The backlog has copies of records and of sealed secrets. So it is kept no longer than the shortest retention, and goes
 * at once when an import is undone or a key is replaced. It gives way before the disk runs low.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_MACHINE_BACKLOG_H
#define SERVER_MACHINE_BACKLOG_H

#include "consensus/consensus.h"

/* For struct machine. The context is the daemon. */
struct machine_backlog_limits machine_backlog_limits(void *context);
bool machine_backlog_misses_member(void *context);
bool machine_backlog_is_ended_by(struct slice command);

#endif
