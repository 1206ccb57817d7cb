/*
 * Errors on the wire, as statuses and as exit codes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/array.h"
#include "protocol/protocol.h"

int rpc_exit_code(enum rpc_error error)
{
    switch (error) {
    case RPC_OK: return 0;
    case RPC_INVALID: return 2;
    case RPC_NOT_FOUND:
    case RPC_REFUSED: return 3;
    case RPC_NO_QUORUM:
    case RPC_UNREACHABLE:
    case RPC_SUSPENDED:
    case RPC_TIMEOUT: return 4;
    case RPC_UNAUTHORIZED: return 5;
    case RPC_OUTCOME_UNKNOWN: return 6;
    case RPC_UNKNOWN_METHOD:
    case RPC_BUSY:
    case RPC_FULL:
    case RPC_INTERNAL: return 1;
    }
    return (uint64_t)error > RPC_REFUSED ? 3 : 1; /* Refusals are numbers above RPC_REFUSED. */
}

enum rpc_error rpc_error_of_status(enum status_code code)
{
    switch (code) {
    case STATUS_OK: return RPC_OK;
    case STATUS_INVALID: return RPC_INVALID;
    case STATUS_NOT_FOUND: return RPC_NOT_FOUND;
    case STATUS_REFUSED: return RPC_REFUSED;
    case STATUS_UNAUTHORIZED: return RPC_UNAUTHORIZED;
    case STATUS_NO_QUORUM: return RPC_NO_QUORUM;
    case STATUS_NOT_LEADER:
    case STATUS_UNREACHABLE: return RPC_UNREACHABLE;
    case STATUS_UNKNOWN: return RPC_OUTCOME_UNKNOWN;
    case STATUS_BUSY: return RPC_BUSY;
    case STATUS_TIMEOUT: return RPC_TIMEOUT;
    case STATUS_FULL: return RPC_FULL;
    case STATUS_IO:
    case STATUS_CORRUPT:
    case STATUS_NO_MEMORY:
    case STATUS_CODE_COUNT: return RPC_INTERNAL;
    }
    return RPC_INTERNAL;
}

enum status_code rpc_status_of_error(uint64_t error)
{
    static const enum status_code codes[] = {
        [RPC_OK] = STATUS_OK,
        [RPC_INVALID] = STATUS_INVALID,
        [RPC_UNKNOWN_METHOD] = STATUS_INVALID,
        [RPC_NOT_FOUND] = STATUS_NOT_FOUND,
        [RPC_UNAUTHORIZED] = STATUS_UNAUTHORIZED,
        [RPC_NO_QUORUM] = STATUS_NO_QUORUM,
        [RPC_UNREACHABLE] = STATUS_UNREACHABLE,
        [RPC_OUTCOME_UNKNOWN] = STATUS_UNKNOWN,
        [RPC_BUSY] = STATUS_BUSY,
        [RPC_TIMEOUT] = STATUS_TIMEOUT,
        [RPC_FULL] = STATUS_FULL,
        [RPC_INTERNAL] = STATUS_IO,
        [RPC_SUSPENDED] = STATUS_UNREACHABLE,
    };
    if (error >= RPC_REFUSED) {
        return STATUS_REFUSED;
    }
    return error < COUNT(codes) ? codes[error] : STATUS_IO;
}
