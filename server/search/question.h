/*
 * From what a caller asks for to a query of the store, such that no record is missed for lack of a
 * key: bare records, those with an overflow, and those that still have the keys of an earlier level.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_QUESTION_H
#define SERVER_QUESTION_H

#include "merge/message_story.h"

/* Add a key of record_question() to a query for store_find(), if it has space. A record that is
 * found without record_view.fits must be compared by record_answers(). */
void question_add_key(struct record_query *query, const struct record_key *key);

/* Whether the index cannot count the query's messages yet; question_read() can. From any thread. */
bool question_outruns_index(struct store *store, const struct record_query *query);

/* Messages that answer all parts. */
struct question {
    /* Of question_add_key(), with one key for each part. */
    struct record_query query;
    struct question_part {
        enum record_key_kind kind;
        struct slice text;
    } parts[STORE_QUERY_KEYS_MAX];
};

typedef void (*question_visit)(void *context, const struct message_record *message);

/* Read each of them once, from any thread. STATUS_BUSY if the monotonic `end_at_ms` comes first. */
MUST_USE struct status question_read(struct store *store, const struct question *question,
                                     uint64_t end_at_ms, void *context, question_visit visit);

#endif
