/*
 * What the commands for the archive and the directory share. Both are outside servers: the cluster stores
 * how to log in, and each node calls them itself.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef OUTSIDE_SERVER_H
#define OUTSIDE_SERVER_H

#include "cli.h"

#define OUTSIDE_SERVER_CA_SIZE_MAX 16384

struct outside_server_login {
    struct slice ca;        /* Empty if none was given. */
    struct secret password; /* Empty without a user. The caller releases it. */
    char ca_room[OUTSIDE_SERVER_CA_SIZE_MAX + 1];
};

/* Read the CA file that `ca_option` names, and the password of `user` from --password-file or the
 * terminal. `out` must be zeroed. False, after saying why, with `*exit_code` set. */
bool outside_server_read_login(struct cli *cli, struct slice user, const char *ca_option,
                               const char *prompt, struct outside_server_login *out,
                               int *exit_code);

/* A node tries a server with its own copy of the settings, and a follower gets a change only after it is
 * acknowledged. Wait until the node is up to date: for a few seconds, and only if a leader answers. */
void outside_server_await_settings(struct cli *cli);

#endif
