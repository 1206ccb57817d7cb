/*
 * The parts that tell messages from which mailboxes muster has removed them, and to which it has put them back
 * (protocol/record_removals.h).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_MOVE_PARTS_H
#define SERVER_MOVE_PARTS_H

#include "protocol/record.h"
#include "store/moves.h"

/* On a worker thread. `moves` has the rows of a message together, and is shortened to those of `part_max` messages.
 * `*out` gets a struct message_record for each of these that the cluster has, unless it knows all already. */
MUST_USE struct status move_parts_make(struct store *store, union list_of_move_view *moves,
                                       size_t part_max, struct arena *arena,
                                       struct codec_list *out);

#endif
