/*
 * Queries to the archive. They are JSON values, built of `term` clauses only: whatever a user has
 * typed is compared as it is, and is never parsed as query syntax or a pattern.
 *
 * Functions that make a value return NULL when memory runs out. Functions that take a `json_t *`
 * take over the reference, and accept that NULL.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ARCHIVE_QUERY_H
#define SERVER_ARCHIVE_QUERY_H

#include "archive_document.h"
#include "protocol/period.h"
#include "store/retention_class.h"

json_t *archive_query_term(const char *field, struct slice value);

/* The messages that have this search key. */
json_t *archive_query_key(enum record_key_kind kind, struct slice value);

/* The messages that start in this period. Both times are included; 0 is no bound. */
json_t *archive_query_period(uint64_t since_ms, uint64_t until_ms);

/* Append a clause to an array, and return the array. */
json_t *archive_query_add(json_t *clauses, json_t *clause);

/* The messages that fit all, or any, of an array of clauses. */
json_t *archive_query_all(json_t *clauses);
json_t *archive_query_any(json_t *clauses);

json_t *archive_query_not(json_t *clause);

/* The messages that the cluster keeps as this class: see record_retention_class(). */
json_t *archive_query_class(enum retention_class class);

/* Send the body of a search. `*out` is as of archive_link_call(); an answer that some shard has
 * not contributed to is a failure. */
MUST_USE struct status archive_query_send(struct archive_link *link, json_t *body, json_t **out);

/* A document that was found. */
struct archive_hit {
    /* OpenSearch's name for it. */
    struct slice id;
    struct record_position position;
    /* Of struct record_view, see archive_document_read(). */
    struct codec_list revisions;
};

MUST_USE struct status archive_hit_story(const struct archive_hit *hit, struct arena *arena,
                                         struct message_story *out);

/* The part of a search that asks for such hits, the newest first. */
json_t *archive_query_newest(size_t count_max);

/* The hits of an answer, as a list of struct archive_hit in `arena`. STATUS_IO. */
MUST_USE struct status archive_query_read_hits(const json_t *answer, struct arena *arena,
                                               struct codec_list *out);

/* At most `count_max` documents, the newest first: a list of struct archive_hit. They are older than
 * `after`, unless its sequence is 0. */
MUST_USE struct status archive_query_find(struct archive_link *link, json_t *query,
                                          struct record_position after, size_t count_max,
                                          struct arena *arena, struct codec_list *out);

/* The time of the period's newest mail that cannot be found by keys of this level, because it or its
 * index is older; 0 if there is none. */
MUST_USE struct status archive_query_unkeyed(struct archive_link *link, struct period period,
                                             uint64_t level, uint64_t *out_ms);

/* The revisions with one serial and id. */
struct archive_named {
    struct slice serial;
    struct slice id;
    /* Of struct record_view, oldest first. */
    struct codec_list revisions;
    /* Of struct archive_hit: the documents that archive_query_complete() has found. */
    struct codec_list hits;
};

/* Add to each the revisions that the archive has. */
MUST_USE struct status archive_query_complete(struct archive_link *link,
                                              struct archive_named *const *named, size_t count,
                                              struct arena *arena);

#endif
