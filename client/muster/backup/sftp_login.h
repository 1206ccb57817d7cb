/*
 * Logging in to a destination, USER@HOST:FOLDER, with OpenSSH's ssh and this host's key. ssh reads its usual
 * configuration, and explains a failure itself, on stderr.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SFTP_LOGIN_H
#define SFTP_LOGIN_H

#include <sys/types.h>

#include "base/status.h"

/* Holds this host's SSH key, `key` and `key.pub`, and the destination's in `known_hosts`. */
#define SFTP_KEYS "/var/lib/muster-copy"

struct sftp_login {
    /* The socket to the destination's SFTP server. */
    int fd;
    pid_t ssh;
    int lock;
};

/* Make the host's key if it has none, and start ssh. STATUS_BUSY if the host has another login, because two copies at
 * once would write the same parts, and remove each other's packs. Only a login that has succeeded is closed. */
MUST_USE struct status sftp_login_open(const char *destination, struct sftp_login *out);
void sftp_login_close(struct sftp_login *login);

#endif
