/*
 * What `muster backup verify` runs musterd for, since the tool cannot read a state: all that a
 * restore reads and checks, without a node, a configuration or a network.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_SNAPSHOT_VERIFY_H
#define SERVER_SNAPSHOT_VERIFY_H

#include "protocol/snapshot_pieces.h"

/*
 * Read the recovery key from standard input, and verify the snapshot of format 1 to 3 at `path`. The state is unpacked
 * in TMPDIR or /var/tmp, into a file without a name. The exit code is the code of the status. Standard
 * output gets its message, or after a success the snapshot's settings as a struct rpc_resumed.
 */
int snapshot_verify_main(const char *path);

/* The same for SNAPSHOT_VERIFY_PIECES_OPTION, or with `is_key_only` for SNAPSHOT_TRY_KEY_OPTION, which has no settings. */
int snapshot_verify_input_main(bool is_key_only);

#endif
