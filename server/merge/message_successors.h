/*
 * All that a message went on as. Its record lists at most MESSAGE_RELATIONS_MAX relations, but hundreds of recipients
 * may each release a copy of one spam. The others are found through the index, because each names its original.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_MESSAGE_SUCCESSORS_H
#define SERVER_MESSAGE_SUCCESSORS_H

#include "protocol/record.h"
#include "store/store.h"

struct successor_search {
    struct store *store;
    /* store_find() or store_find_applied(). */
    struct status (*find)(struct store *store, struct arena *arena,
                          const struct record_query *query, size_t count_max,
                          struct codec_list *out, uint64_t *next);
    /* Messages that have taken the mail over are left out. */
    bool wants_only_copies;
    /* Set if there were too many records to look at. */
    bool is_cut;
};

/* `*out` gets the message's relations, and after them those that had no room, by MID. Like any relation, they may name
 * another use of a MID. A list that is not full costs nothing. */
MUST_USE struct status message_successors_find(struct successor_search *search,
                                               const struct message_record *message,
                                               struct arena *arena,
                                               union list_of_message_relation *out);

#endif
