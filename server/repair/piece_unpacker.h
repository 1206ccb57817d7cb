/*
 * Building a store's data file from a backup of format 4, which arrives as its list and then the list's stored pieces in
 * their order. Each piece is opened once, and is stored nowhere else. Blocking; for one thread at a time.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_PIECE_UNPACKER_H
#define SERVER_PIECE_UNPACKER_H

#include "protocol/snapshot.h"
#include "store/piece.h"

struct piece_unpacker;

/* The header must outlive the unpacker. `keys` are those of snapshot_open_key(). The file must be absent or empty. */
MUST_USE struct status piece_unpacker_open(const struct snapshot_header *header, struct slice keys,
                                           const struct piece_builder_options *file,
                                           struct piece_unpacker **out);

/* Take the next bytes, which may end anywhere. The last piece completes the file. STATUS_CORRUPT says what was changed;
 * otherwise as piece_builder_add(). After a failure the unpacker can only be closed. */
MUST_USE struct status piece_unpacker_add(struct piece_unpacker *unpacker, struct slice bytes);

/* STATUS_CORRUPT unless the file is complete. */
MUST_USE struct status piece_unpacker_check_end(const struct piece_unpacker *unpacker);

/* The file stays. NULL is ignored. */
void piece_unpacker_close(struct piece_unpacker *unpacker);

#endif
