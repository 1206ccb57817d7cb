/*
 * The code of an error that arrives without one. This is the only place in C that reads an error's
 * English, and it reads only the name of a refusal in brackets.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_RPC_FAILURE_H
#define PROTOCOL_RPC_FAILURE_H

#include "base/coded.h"

/* `sent` if it has a code; else the refusal that the message names, if any. Borrows from both. */
struct coded_failure rpc_failure_complete(const struct coded_failure *sent, struct slice message);

/* The same, but never without a name: the general one of `error` (enum rpc_error) is the last resort. */
struct coded_failure rpc_failure_named(uint64_t error, const struct coded_failure *sent,
                                       struct slice message);

/* A received error as a status, with its completed code. */
MUST_USE struct status rpc_failure_status(enum status_code code, const struct coded_failure *sent,
                                          struct slice message);

#endif
