/*
 * A text in which observables are to be found: a mail, a report or a log, from a file or stdin.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CLIENT_CLI_PASTED_H
#define CLIENT_CLI_PASTED_H

#include "base/arena.h"
#include "base/status.h"

/* The path "-" is stdin. STATUS_NOT_FOUND, STATUS_IO; STATUS_INVALID if it is too long or in
 * UTF-16. Other bytes that are not UTF-8 become spaces, with a warning. */
MUST_USE struct status cli_pasted_read(const char *path, struct arena *arena, struct slice *out);

#endif
