/*
 * An appliance's command line, over SSH with libssh. Everything here blocks, and is for the `run` of
 * a visit. No file, agent or configuration of this machine is used.
 *
 * If a host name has several addresses, the next is tried only when one refuses the connection.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_SHELL_H
#define SERVER_SHELL_H

#include "visit.h"

/* With its terminating zero. */
#define SHELL_PIN_SIZE (STORE_NAME_SIZE_MAX + 1)

/* The fingerprint of the host key that `access` leads to. There is no login. */
MUST_USE struct status shell_identify(const struct visit *visit, const struct entry_access *access,
                                      char out[SHELL_PIN_SIZE]);

/* Compare the host key, log in, hold the dialogue, and set `visit->look`. Does nothing without
 * SSH, or after a refused login unless the visit is a retry. */
void shell_look(struct visit *visit);

/* A new RSA key, and its public half as a line for `sshconfig`. `private_key` must be empty. */
MUST_USE struct status shell_make_key(struct secret *private_key,
                                      char public_key[STORE_PUBLIC_KEY_SIZE_MAX]);

#endif
