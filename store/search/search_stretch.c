/*
 * Which runs are in use follows from how far the index is; only a merge under way is looked up.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_stretch.h"

/* The runs of one generation, and the sequences that are looked up in them. */
struct generation {
    /* A multiple of RUN_REKEYED. */
    uint64_t mark;
    /* The sequences above `floor`, up to `indexed`. */
    uint64_t floor;
    uint64_t indexed;
};

/* The numbers of a level's runs that are neither merged away nor below the floor. */
struct numbering {
    uint64_t first;
    uint64_t end;
};

static struct numbering runs_in_use(const struct generation *generation, unsigned level)
{
    struct numbering runs = {
        .first = generation->floor >> run_bits(level),
        .end = search_extent(level, generation->indexed).begun,
    };
    if (level + 1 < RUN_LEVELS) {
        uint64_t merged = search_extent(level + 1, generation->indexed).whole * RUN_FAN;
        runs.first = merged > runs.first ? merged : runs.first;
    }
    runs.end = runs.end < runs.first ? runs.first : runs.end;
    return runs;
}

/* Of the run of the next level that is being made: its number, and the lowest entry that is not in it. */
struct making {
    uint64_t number;
    uint64_t from;
};

static struct making find_making(struct txn *txn, const struct generation *generation,
                                 unsigned level)
{
    struct making making = {.number = UINT64_MAX};
    struct run_page page;
    if (level + 1 == RUN_LEVELS) {
        return making;
    }
    struct run_extent extent = search_extent(level + 1, generation->indexed);
    if (extent.begun > extent.whole) {
        struct scan scan;
        making.number = extent.begun - 1;
        scan_open(&scan, txn, TABLE_SEARCH);
        if (run_last(&scan, run_word(level + 1, making.number) | generation->mark, &page)) {
            making.from = numbers_get(&page.entries, page.entries.count - 1) + 1;
        }
        scan_close(&scan);
    }
    return making;
}

/* `made` is the run of this level that is being made of those below it. */
static void add_level(const struct generation *generation, unsigned level, struct making made,
                      struct making making, struct stretches *out)
{
    struct numbering runs = runs_in_use(generation, level);
    for (uint64_t number = runs.end; number-- > runs.first;) {
        uint64_t first = (number << run_bits(level)) + 1;
        out->items[out->count++] = (struct stretch){
            .run = run_word(level, number) | generation->mark,
            .first_sequence = first > generation->floor ? first : generation->floor + 1,
            .last_sequence = (number + 1) << run_bits(level),
            .from = number / RUN_FAN == making.number ? making.from : 0,
            .end = number == made.number ? made.from : UINT64_MAX,
        };
    }
}

static size_t count_runs(const struct generation *generation)
{
    size_t count = 0;
    for (unsigned level = 0; level < RUN_LEVELS; level++) {
        struct numbering runs = runs_in_use(generation, level);
        count += runs.end - runs.first;
    }
    return count;
}

static void add_runs(struct txn *txn, const struct generation *generation, struct stretches *out)
{
    struct making made = {.number = UINT64_MAX};
    for (unsigned level = 0; level < RUN_LEVELS; level++) {
        struct making making = find_making(txn, generation, level);
        add_level(generation, level, made, making, out);
        made = making;
    }
}

struct stretches stretches_find(struct txn *txn, const struct search_state *state)
{
    const uint64_t trimmed = txn->head->export.trimmed;
    const uint64_t rebuilt = state->phase == REKEY_UNDER_WAY ? state->rebuilt : 0;
    const struct generation upper = {.mark = search_run_mark(state),
                                     .floor = rebuilt > trimmed ? rebuilt : trimmed,
                                     .indexed = state->unindexed - 1};
    const struct generation lower = {
        .mark = state->generation * RUN_REKEYED, .floor = trimmed, .indexed = rebuilt};
    struct stretches found = {0};
    if (upper.indexed > txn->head->export.last_sequence || rebuilt > upper.indexed) {
        txn_fail(txn, fail(STATUS_CORRUPT, "the search index is further than the records"));
        return found;
    }
    found.items =
        arena_try_alloc(txn->arena, count_runs(&upper) + count_runs(&lower), sizeof *found.items);
    if (found.items == NULL) {
        txn_fail(txn, fail(STATUS_NO_MEMORY, "search"));
        return found;
    }
    add_runs(txn, &upper, &found);
    add_runs(txn, &lower, &found);
    return found;
}
