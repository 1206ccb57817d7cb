/*
 * Which passwords a user may have. The node enforces this; `muster setup` asks before there is a node.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_PASSWORD_RULE_H
#define PROTOCOL_PASSWORD_RULE_H

#include "base/slice.h"
#include "base/status.h"

#define PASSWORD_SIZE_MAX 256  /* Bytes. crypt(3) takes 511. */
#define PASSWORD_LENGTH_MIN 12 /* Characters. */

/* Is this a password that an operator of that name may have? STATUS_INVALID says what it lacks. */
MUST_USE struct status password_judge(struct slice password, struct slice name);

#endif
