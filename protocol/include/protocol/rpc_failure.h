/*
 * The code of an error that arrives without one. This is the only place in C that reads an error's
 * English, and its table is frozen: it holds what releases up to 0.4.0 said.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_RPC_FAILURE_H
#define PROTOCOL_RPC_FAILURE_H

#include "base/coded.h"

/* "refusal.level" for a message that begins with "[level]". No name if there is no such refusal. */
struct coded_failure rpc_failure_of_refusal(struct slice message);

/* `sent` if this release knows its code; else what the message tells, if anything. Borrows from both. */
struct coded_failure rpc_failure_complete(const struct coded_failure *sent, struct slice message);

/* A received error as a status, with its completed code. */
MUST_USE struct status rpc_failure_status(enum status_code code, const struct coded_failure *sent,
                                          struct slice message);

#endif
