/*
 * What `muster setup` must know of `muster snapshot copy`.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CMD_SNAPSHOT_COPY_H
#define CMD_SNAPSHOT_COPY_H

#include <stdbool.h>

/* Holds this host's SSH key, `key` and `key.pub`, and the destination's in `known_hosts`. */
#define SNAPSHOT_COPY_KEYS "/var/lib/muster-copy"

/* USER@HOST:FOLDER, without characters that sftp or systemd would interpret. */
bool snapshot_copy_is_destination(const char *text);

#endif
