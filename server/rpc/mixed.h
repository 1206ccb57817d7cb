/*
 * Calls in a cluster that may still have members of release 0.1.0.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_MIXED_H
#define SERVER_MIXED_H

#include "node/call.h"

/* Fails what an old leader would misunderstand. A read that it would get wrong is made a stale one. */
MUST_USE struct status mixed_check_call(struct call *call);

#endif
