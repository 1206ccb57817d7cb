/*
 * A text in which observables are to be found: a mail, a report or a log, from a file or stdin.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CLIENT_CLI_PASTED_H
#define CLIENT_CLI_PASTED_H

#include "base/arena.h"
#include "base/status.h"

/* The path "-" is stdin. STATUS_NOT_FOUND, STATUS_IO; STATUS_INVALID if it is too long, or if
 * charset_decode_file() refuses it. */
MUST_USE struct status cli_pasted_read(const char *path, struct arena *arena, struct slice *out);

#endif
