/*
 * Revoking the API tokens of an administrator from the directory who is no longer one. The state does not hold such a
 * user's role, so the leader looks the creators up at the directory's interval.
 *
 * A revocation cannot be taken back, so a second question must confirm it, and must find the base and the groups in
 * place. A directory that is down, or whose group of administrators was renamed, therefore costs no token.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_DIRECTORY_TOKENS_H
#define SERVER_DIRECTORY_TOKENS_H

#include "node/chore.h"
#include "protocol/protocol.h"

struct directory_tokens {
    struct chore chore;
    /* The creator to whom the last answer has denied the role, for the next one to confirm; or empty. */
    char suspect[RPC_NAME_SIZE_MAX + 1];
    /* The confirmed one, whose tokens are being revoked; or empty. */
    char former[RPC_NAME_SIZE_MAX + 1];
};

void directory_tokens_init(struct directory_tokens *tokens, struct chore_runner *runner);

#endif
