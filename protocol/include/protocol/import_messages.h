/*
 * Naming the runs of a feed. imports.schema has the messages.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_IMPORT_MESSAGES_H
#define PROTOCOL_IMPORT_MESSAGES_H

#include "protocol/protocol.h"
#include "protocol/schema/imports.h"

/* A new name for a run of a feed. */
void rpc_run_make(char out[RPC_RUN_SIZE_MAX + 1]);

#endif
