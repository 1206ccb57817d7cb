/*
 * What `muster setup` must know of `muster backup copy`.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CMD_BACKUP_COPY_H
#define CMD_BACKUP_COPY_H

#include <stdbool.h>

/* USER@HOST:FOLDER, without characters that ssh or systemd would interpret. */
bool snapshot_copy_is_destination(const char *text);

#endif
