/*
 * Calls in a cluster that may still have members of the previous release.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_MIXED_H
#define SERVER_MIXED_H

#include "node/call.h"

/* Refuses a call that a leader of the previous release would misunderstand, or has this node answer it. */
MUST_USE struct status mixed_check_call(struct call *call);

#endif
