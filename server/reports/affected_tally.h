/*
 * Collects who met which message or request, and makes the lists of report.affected from that.
 *
 * A proxy's user is matched to a recipient by name: "CORP\ann" is taken for ann@example.com. Matched users come first
 * and have `recipient`. They also have their `address`, unless several recipients have that name.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_AFFECTED_TALLY_H
#define SERVER_AFFECTED_TALLY_H

#include "protocol/affected.h"

/* About 30 MiB with their texts. */
#define AFFECTED_MEETINGS_MAX 100000

/* One person and one message or request. The same one may be added several times. */
struct meeting {
    enum affected_list list;
    /* Empty: `unnamed` recipients without an address. */
    struct slice person;
    uint64_t unnamed;
    /* Tells the rows of one person apart: the host of a request, or the name of a copy. */
    struct slice host;
    /* The request was for a wrapper, and `host` is that of its target. */
    bool is_wrapped;
    /* Tells messages and requests apart. */
    uint64_t sequence;
    uint64_t at_ms;
    struct slice detail;
    bool is_removed;
    bool is_stripped;
    bool is_post;
    /* Only for AFFECTED_COPIES. */
    struct slice message_id;
    struct slice sender;
};

/* Begins as zero. */
struct affected_tally {
    /* The caller may set this: each list then has all its rows. */
    bool lists_all;
    /* A meeting was left out, for the limit or for lack of memory. */
    bool is_full;
    /* For the list of copies: what affected_cautions.h needs to know of the messages. */
    struct buffer own_messages;

    /* Private. */
    struct buffer meetings;
    struct arena texts;
    /* Once it is sorted: the lists of an answer, without rows, and where the meetings of each list begin. */
    struct rpc_affected_list lists[AFFECTED_LIST_COUNT];
    size_t list_count;
    bool shows_pictures;
    size_t starts[AFFECTED_LIST_COUNT + 1];
    struct codec_list names;
};

/* The texts are copied. */
void affected_tally_add(struct affected_tally *tally, struct meeting meeting);

/* Whether this person is a recipient of a message whose subject is part of `subject`. */
bool affected_tally_has_subject(const struct affected_tally *tally, struct slice person,
                                struct slice subject);

/* After the last addition: keep the lists up to `last`, and the pictures if they are asked for. Sets the totals of `out`. */
void affected_tally_sort(struct affected_tally *tally, const struct rpc_affected_query *asked,
                         enum affected_list last, struct rpc_affected *out);

bool affected_tally_has_list(const struct affected_tally *tally, struct slice name);

/* The lists of a sorted tally with the rows of one page, in `arena`. It costs what those rows do. */
union list_of_rpc_affected_list affected_tally_lists(const struct affected_tally *tally,
                                                     const struct rpc_affected_query *asked,
                                                     struct arena *arena);

/* The tally is empty afterwards. */
void affected_tally_release(struct affected_tally *tally);

#endif
