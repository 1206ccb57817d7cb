/*
 * Calls in a cluster that may still have members of release 0.1.0.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_MIXED_H
#define SERVER_MIXED_H

#include "node/call.h"

/* False if the call was answered with an error. A read that an old leader would get wrong is made a stale one. */
bool mixed_take_call(struct call *call);

#endif
