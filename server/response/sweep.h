/*
 * A sweep: finding many messages in one quarantine with few requests.
 *
 * Each message has a search that would show it. The sweep asks for what these searches have in common,
 * and pages through the answer once. That is all for most campaigns: 300 copies take four requests.
 *
 * If the answer is mostly other mail, as in a busy spam quarantine, its first page says so. The sweep
 * then makes the search of one message, and asks for all mail of the sender that this shows.
 *
 * Mail comes and goes between two pages. So pages overlap, and an answer counts as whole only if each
 * page has a row of those before.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_SWEEP_H
#define SERVER_SWEEP_H

#include "gateway.h"

/* A visit's time is over before a real appliance has shown as many. */
#define SWEEP_ROWS_MAX 10000

struct sweep_row {
    struct quarantine_row row;
    /* When it arrived: its own time, or else the period of the search that showed it. */
    uint64_t from_ms;
    uint64_t to_ms;
    /* The caller's own; NULL at first. */
    const void *owner;
    /* The last search that showed it. */
    const struct quarantine_query *shown_by;
};

struct sweep_want {
    /* All of a sweep name the same quarantine. */
    struct quarantine_query query;
    /* Whether a row is surely the message, so that no more need be read for it. */
    bool (*is_message)(const struct sweep_want *want, const struct sweep_row *row);
    void *context;

    /* The results: such a row, or NULL; and whether the sweep has all rows of `query`. */
    struct sweep_row *found;
    bool is_covered;
};

/* Begins as zero but for `visit`. The caller releases `arena`. */
struct sweep {
    struct visit *visit;
    struct arena arena;
    /* Each row once. They keep their addresses. */
    struct sweep_row **rows;
    size_t count;
    /* The first failure. Nothing is asked after it, and what was read stays. */
    struct status status;
};

/* For the `run` of a visit. A further call adds to the rows. */
void sweep_find(struct sweep *sweep, struct sweep_want *wants, size_t count);

/* Set `owner` in the rows that have this number. */
void sweep_own(struct sweep *sweep, uint64_t id, const void *owner);

/* Spam that was found, and where to put the texts of all recipients who share its number. */
struct sweep_spam {
    const struct sweep_row *found;
    union codec_texts *recipients;
};

/* Searches again by sender and minute, because the first search may have shown only one recipient's row. The lists
 * lie in `arena`. A list stays empty if that search fails, or if an action cannot keep so many recipients. */
void sweep_find_recipients(struct visit *visit, const struct sweep_spam *spam, size_t count,
                           struct arena *arena);

/* An `is_message` whose context points to the quarantine's number, a uint64_t. The want's own search
 * must fit the row, too. */
bool sweep_has_number(const struct sweep_want *want, const struct sweep_row *row);

#endif
