/*
 * Why an answer about messages may be incomplete, in words. The terminal, CSV files and tiles print
 * these; the page has the same list in its own languages (pages/freshness.tsx).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_ANSWER_GAPS_H
#define PROTOCOL_ANSWER_GAPS_H

#include "protocol/affected.h"

/* In the order in which they are said. */
enum answer_gap {
    /* The next three make the answer wrong, as a list of everything that is kept. */
    GAP_LIMIT,
    GAP_UNNAMED,
    GAP_ARCHIVE,

    GAP_DELETED,
    GAP_UNPROVEN,

    /* The rest are flags of `freshness`, which any answer may have. */
    GAP_REINDEXING,
    GAP_RECIPIENTS_CUT,
    GAP_TLS_OUT,
    GAP_FROM_DOMAIN,
    GAP_REPLY_TO,
    GAP_REPLY_ADDRESS,
    GAP_LONE_SCANS,
    GAP_COUNT,
};

/* Of one answer, or of all that make one result. Zero has none. */
struct answer_gaps {
    /* All but its index and age. */
    struct rpc_freshness freshness;
    /* The node stopped reading before the end. */
    bool is_limited;
    /* Recipients whose address is not stored. */
    uint64_t unnamed;
    /* Of a top list. */
    bool is_unproven;
};

/* Add what a later answer says: the age is then its own, and what any has lacked stays lacking.
 * `missing.reason` borrows from one of them. */
void rpc_freshness_merge(struct rpc_freshness *all, struct rpc_freshness one);

void answer_gaps_add_affected(struct answer_gaps *gaps, const struct rpc_affected *affected);

static inline bool answer_gap_is_error(enum answer_gap gap)
{
    return gap <= GAP_ARCHIVE;
}

#define ANSWER_GAP_TEXT_SIZE 200
#define ANSWER_GAP_TIME_SIZE 64

/* As clock_format(), which is one. */
typedef const char *(*answer_time_format)(uint64_t at_ms, char *out);

/* A sentence without its capital and its full stop. False if the answer does not have this gap. */
bool answer_gap_text(const struct answer_gaps *gaps, enum answer_gap gap,
                     answer_time_format format_time, char out[ANSWER_GAP_TEXT_SIZE]);

/* The last rows of a CSV file: CSV_INCOMPLETE for each error, and a NOTE for each other gap. False
 * when memory runs out. */
bool answer_gaps_csv(const struct answer_gaps *gaps, struct buffer *out);

#endif
