/*
 * The part of a top list that keys cannot count: messages whose recipients had different results.
 *
 * Mail that bounced for Ann and reached Bob has the keys of both people and both results. In a list of the recipients
 * of `result:bounced`, the index would count it for Bob. So such messages are taken out of the cluster's set and the
 * archive's query, read, and tallied here. A row's numbers are the sum of the three.
 *
 * If the search names no result, only a row's delivered threats depend on the recipient, and only they are tallied.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ROW_TALLY_H
#define SERVER_ROW_TALLY_H

#include "ranked_people.h"
#include "row_criteria.h"
#include "search_select.h"

/* Pairs of a message and a value, of about 64 bytes each. With more, the report fails. */
#define ROW_TALLY_COUNT_MAX 1000000U

struct row_tally {
    /* To be used in place of the list's plan. It has `tallied` if whole rows are tallied. */
    struct search_plan plan;
    /* Which rows the list has, and which messages count for a person. */
    struct row_criteria criteria;
    struct ranked_people people;

    /* Private. */
    struct report *report;
    struct report_ranking asked;
    struct buffer entries;
    struct arena values;
    /* A message has more values than are stored. */
    bool has_overflow;
};

void row_tally_init(struct row_tally *tally, struct report *report, const struct search_plan *plan,
                    struct report_ranking asked);
void row_tally_release(struct row_tally *tally);

/* Tallies each message, and keeps none. */
struct message_filter row_tally_filter(struct row_tally *tally);

/* For the threats that reached only some recipients. */
struct message_filter row_tally_delivery_filter(struct row_tally *tally);

/* search_select() for the messages that keys can count. The others are tallied. */
void row_tally_select(struct row_tally *tally, struct search_set *out);

/* selection_top() for the sum of the set and the tally, which is complete by now. `describe` sees the set's part. */
struct top_values row_tally_top(struct row_tally *tally, struct selection *selection,
                                struct top_question question);

/* After row_tally_top(): add the tally's numbers for the row's value. */
void row_tally_add_to(const struct row_tally *tally, struct rpc_top_value *row);

#endif
