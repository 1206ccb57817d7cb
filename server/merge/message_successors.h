/*
 * All that a message went on as. Its record lists at most MESSAGE_RELATIONS_MAX relations, but hundreds of recipients
 * may each release a copy of one spam. The others are found through the index, because each names its original.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_MESSAGE_SUCCESSORS_H
#define SERVER_MESSAGE_SUCCESSORS_H

#include "protocol/record.h"
#include "revision_walk.h"

struct successor_search {
    struct store *store;
    /* Until this monotonic time, any number of records is looked at. After it, 4,096 are. */
    uint64_t end_at_ms;
    /* Set if there were too many records to look at. */
    bool is_cut;
};

/* `*out` gets the message's relations, and after them those that had no room, by MID. Like any relation, they may name
 * another use of a MID. A list that is not full costs nothing. From any thread. */
MUST_USE struct status message_successors_find(struct successor_search *search,
                                               const struct message_record *message,
                                               struct arena *arena,
                                               union list_of_message_relation *out);

/* Where a walk through a message's relations and its further copies stands. It begins as zero. It stays valid while
 * records are stored, because those lie above it. */
struct successor_cursor {
    size_t listed_count;
    uint64_t before_sequence;
    /* The caller may set it: only the relations of the record are wanted. */
    bool ends_with_list;
    bool has_ended;
};

/* One move of such a walk, on the thread that applies. It is charged to the reader. The MID of `*out` is 0 if the move
 * has found nothing. A copy may come once for each of its revisions. */
MUST_USE struct status message_successors_next(struct revision_reader *reader,
                                               const struct message_record *message,
                                               struct successor_cursor *cursor,
                                               struct message_relation *out);

#endif
