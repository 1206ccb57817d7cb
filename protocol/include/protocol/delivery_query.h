/*
 * The question of delivery.search, as the text of a search that the role helpdesk may ask for.
 *
 *     delivery_query_read() ──► the caller looks up each name ──► delivery_query_print() ──► delivery_query_check()
 *
 * Only the last step guards the content of mail. It sees the keys as the search's own parser has read them, so a
 * mistake in the steps before it can spoil an answer, but cannot ask for a subject.
 *
 * Values that are joined by "or" or by commas, or that stand on lines of their own, are alternatives. Words that look
 * like a name are read as follows:
 *   - Ann Lee finds her mail if the name has only one address, and that address spells the name (the note
 *     person_searched). Otherwise the caller gets addresses to choose from.
 *   - "Ann Lee" in quotes finds mail with this name in its From header.
 *   - ann bob, in lower case and nobody's name, finds mail in which each word matches a sender or a recipient (the note
 *     person_split).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_DELIVERY_QUERY_H
#define PROTOCOL_DELIVERY_QUERY_H

#include "protocol/schema/deliveries.h"

/* Words of the question that look like a person's name. */
struct delivery_name {
    /* "from" or "to"; NULL for either. */
    const char *key;
    struct slice text;
    /* It stood in quotes, and so also asks for the name in a From header. */
    bool is_quoted;
    /* It may as well be two criteria, as "ann carla" is. */
    bool may_split;

    /* The caller sets at most one of these. Without them, the name is looked for in From headers. */
    struct slice address;
    bool is_split;
};

struct delivery_query {
    struct delivery_name names[RPC_DELIVERY_WORDS_MAX];
    size_t name_count;

    /* Private. */
    struct delivery_word *words;
    size_t word_count;
};

/* All lies in `arena`, and `*out` must not move. STATUS_INVALID for a question without values or with more than
 * RPC_DELIVERY_WORDS_MAX, and for one with another key, a misplaced wildcard or an exclusion. */
MUST_USE struct status delivery_query_read(const struct rpc_delivery_search *search,
                                           struct arena *arena, struct delivery_query *out);

/* What To asks for. Empty if it has several values, or a name without an address. */
struct slice delivery_query_recipient(const struct delivery_query *query);

/* Writes a text for search_terms_parse() into the empty `out`. */
void delivery_query_print(const struct delivery_query *query, struct buffer *out);

/* STATUS_INVALID unless the text is a search, and asks for nothing but senders, recipients and Message-IDs. */
MUST_USE struct status delivery_query_check(struct slice text);

#endif
