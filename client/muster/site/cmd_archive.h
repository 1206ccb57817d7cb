/*
 * What other commands show of the archive.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CMD_ARCHIVE_H
#define CMD_ARCHIVE_H

#include <stdio.h>

#include "protocol/schema/archive.h"

/* Nothing, unless a restore has left records that only the archive has. */
void cmd_print_unfetched(const struct rpc_archive *archive, FILE *out);

#endif
