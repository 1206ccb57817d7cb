/*
 * Showing what the header of a backup says.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef BACKUP_VIEW_H
#define BACKUP_VIEW_H

#include "cli/cli.h"
#include "protocol/snapshot.h"

/* On stdout, as lines or as JSON. The exit code. */
int backup_view_header(struct cli *cli, const struct snapshot_header *header);

#endif
