/*
 * Following keys through the runs.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_walk.h"

#define STRIDE 16U /* Entries that a trail skips at once within a page. */

static void open_trail(struct search_walk *walk, struct trail *trail, uint64_t hash)
{
    *trail = (struct trail){.hash = hash, .found = UINT64_MAX};
    scan_open(&trail->scan, walk->txn, TABLE_SEARCH);
}

static void open_stand_ins(struct search_walk *walk, const struct search_state *state,
                           const struct record_query *query, size_t key)
{
    struct stand_ins *out = &walk->stand_ins[key];
    const struct index_key overflow = {.kind = query->keys[key].kind,
                                       .value = slice_of(STORE_KEY_OVERFLOW)};
    const struct index_key older = {.kind = overflow.kind, .value = query->older[key]};
    if (query->loose[key]) {
        open_trail(walk, &out->trails[out->count++], search_hash(state, &overflow, false));
        open_trail(walk, &out->trails[out->count++], search_hash(state, &SEARCH_KEY_BARE, false));
    }
    if (older.value.size == 0 || search_state_key_level(state) >= query_key_level(query, key)) {
        return;
    }
    if (state->level < query_key_level(query, key)) { /* The pass that gives it has not begun. */
        walk->outdated_above = 0;
        walk->outdated_last = UINT64_MAX;
    }
    out->all_outdated = slice_equal(older.value, overflow.value);
    if (!out->all_outdated) {
        open_trail(walk, &out->trails[out->count++], search_hash(state, &older, false));
    }
}

static void open_narrow_keys(struct search_walk *walk, const struct search_state *state,
                             const struct index_key *narrow, size_t key)
{
    struct stand_ins *out = &walk->stand_ins[key];
    open_trail(walk, &walk->trails[key], search_hash(state, &narrow[0], false));
    for (size_t i = 1; i < STORE_NARROW_KEY_COUNT; i++) {
        open_trail(walk, &out->trails[out->count++], search_hash(state, &narrow[i], false));
    }
    open_trail(walk, &out->trails[out->count++], search_hash(state, &SEARCH_KEY_BARE, false));
}

void search_walk_open(struct search_walk *walk, struct txn *txn, struct run_filters *filters,
                      const struct search_state *state, const struct record_query *query)
{
    *walk = (struct search_walk){
        .txn = txn,
        .filters = filters,
        .stretches = stretches_find(txn, state),
        .trail_count = query->key_count,
        .outdated_above = state->rebuilt,
        .outdated_last = state->outdated_last,
    };
    for (size_t i = 0; i < query->key_count; i++) {
        if (query->narrow[i] != NULL && search_state_key_level(state) >= STORE_NARROW_KEY_LEVEL) {
            open_narrow_keys(walk, state, query->narrow[i], i);
        } else {
            open_trail(walk, &walk->trails[i], search_hash(state, &query->keys[i], false));
            open_stand_ins(walk, state, query, i);
        }
    }
}

void search_walk_close(struct search_walk *walk)
{
    for (size_t i = 0; i < walk->trail_count; i++) {
        scan_close(&walk->trails[i].scan);
        for (size_t k = 0; k < walk->stand_ins[i].count; k++) {
            scan_close(&walk->stand_ins[i].trails[k].scan);
        }
    }
}

/* ---- One key ---- */

/* Turn to the page of the run that holds its highest entry at or below this one. */
static bool turn_page(struct trail *trail, uint64_t run, uint64_t entry)
{
    struct run_page *page = &trail->page;
    trail->at = 0;
    if (!run_seek(&trail->scan, run, entry, page)) {
        if (!run_last(&trail->scan, run, page)) {
            return false;
        }
    } else if (numbers_get(&page->entries, 0) > entry && !run_previous(&trail->scan, run, page)) {
        return false;
    }
    trail->at = numbers_below(&page->entries, entry + 1);
    return trail->at > 0;
}

/* How many of the first `at` entries are at or below this one; the first is. The answer is mostly near `at`. */
static size_t step_down(const struct numbers *entries, size_t at, uint64_t entry)
{
    while (at > STRIDE && numbers_get(entries, at - STRIDE) > entry) {
        at -= STRIDE;
    }
    while (numbers_get(entries, at - 1) > entry) {
        at--;
    }
    return at;
}

/* The stretch's highest entry at or below `entry`, which falls from call to call. */
static bool find_entry(struct trail *trail, uint64_t run, uint64_t entry, uint64_t *out)
{
    const struct numbers *entries = &trail->page.entries;
    if (trail->at > 0 && numbers_get(entries, 0) <= entry) {
        trail->at = step_down(entries, trail->at, entry);
    } else if (!turn_page(trail, run, entry)) {
        return false;
    }
    *out = numbers_get(entries, trail->at - 1);
    return true;
}

/* The highest sequence at or below this one under which a dead letter is kept. */
static uint64_t find_letter(struct trail *trail, uint64_t sequence)
{
    if (sequence == 0) {
        return 0;
    }
    uint64_t word = search_row_word(SEARCH_ROW_LETTER, trail->hash);
    uint64_t key[2];
    struct scan *scan = &trail->scan;
    bool found = scan_seek(scan, search_row_pair(word, sequence + 1, key)) ? scan_previous(scan)
                                                                           : scan_last(scan);
    return found && search_row_words(scan->key, key) && key[0] == word && key[1] <= sequence
               ? key[1]
               : 0;
}

/* Ask the stretch that the trail stands in, and the next ones: first their filters, then their pages. */
static void sift(const struct search_walk *walk, struct trail *trail)
{
    const struct stretch *stretches = &walk->stretches.items[trail->stretch];
    const size_t left = walk->stretches.count - trail->stretch;
    const size_t count = left < RUN_SIFT_MAX ? left : RUN_SIFT_MAX;
    const uint64_t lowest = trail->hash << RUN_ENTRY_BITS;
    struct run_sifting sifting = {.hash = trail->hash};
    for (size_t i = 0; i < count; i++) {
        bool elsewhere = /* A merge has the key in another run. */
            (lowest | RUN_ENTRY_MASK) < stretches[i].from || lowest >= stretches[i].end;
        sifting.runs[i] = stretches[i].run;
        sifting.possible |= elsewhere ? 0 : 1U << i;
    }
    if (walk->filters != NULL) {
        run_filters_sift(walk->filters, &sifting);
    }
    run_sift(&trail->scan, &sifting);
    trail->lacking = ~sifting.possible;
    trail->sifted = trail->stretch;
    trail->sifted_end = trail->stretch + count;
}

/* Does the stretch that the trail stands in certainly lack its key? */
static bool is_lacking(const struct search_walk *walk, struct trail *trail)
{
    if (trail->stretch >= trail->sifted_end) {
        sift(walk, trail);
    }
    return (trail->lacking >> (trail->stretch - trail->sifted) & 1U) != 0;
}

/* The highest sequence at or below this one that has the key; 0: none. */
static uint64_t follow(struct search_walk *walk, struct trail *trail, uint64_t sequence)
{
    uint64_t trimmed = walk->txn->head->export.trimmed;
    for (; trail->stretch < walk->stretches.count; trail->stretch++, trail->at = 0) {
        const struct stretch *stretch = &walk->stretches.items[trail->stretch];
        uint64_t entry;
        if (stretch->first_sequence > sequence) {
            continue;
        }
        uint64_t last = sequence < stretch->last_sequence ? sequence : stretch->last_sequence;
        uint64_t lowest = run_entry(trail->hash, stretch->first_sequence);
        uint64_t highest = run_entry(trail->hash, last);
        if (highest < stretch->from || lowest >= stretch->end || is_lacking(walk, trail)) {
            continue;
        }
        if (find_entry(trail, stretch->run, highest, &entry) && entry >= lowest &&
            entry >= stretch->from) {
            return ((last - 1) & ~RUN_ENTRY_MASK) + (entry & RUN_ENTRY_MASK) + 1;
        }
        if (failed(walk->txn->status)) {
            return 0;
        }
    }
    return find_letter(trail, sequence < trimmed ? sequence : trimmed);
}

/* The highest sequence at or below this one that the runs know by older keys only; 0: none. */
static uint64_t find_outdated(const struct search_walk *walk, uint64_t sequence)
{
    struct txn *txn = walk->txn;
    uint64_t found = sequence < walk->outdated_last ? sequence : walk->outdated_last;
    if (found > walk->outdated_above && found <= txn->head->export.trimmed) {
        /* Only a few dead letters are left there. */
        found = record_previous(txn, found);
    }
    return found > walk->outdated_above ? found : 0;
}

/* As follow(), for a loose key: the highest that has it or may have it. */
static uint64_t follow_loosely(struct search_walk *walk, size_t key, uint64_t sequence)
{
    struct stand_ins *stand_ins = &walk->stand_ins[key];
    uint64_t highest = stand_ins->all_outdated ? find_outdated(walk, sequence) : 0;
    for (size_t i = 0; i <= stand_ins->count; i++) {
        struct trail *trail = i == 0 ? &walk->trails[key] : &stand_ins->trails[i - 1];
        if (trail->found > sequence) {
            trail->found = follow(walk, trail, sequence);
        }
        highest = trail->found > highest ? trail->found : highest;
    }
    return highest;
}

/* ---- All of them ---- */

bool search_walk_next(struct search_walk *walk, uint64_t *sequence, uint64_t *effort)
{
    size_t agreed = 0; /* The trails that stand at `*sequence`, one after another. */
    for (size_t i = 0; agreed < walk->trail_count; i = i + 1 < walk->trail_count ? i + 1 : 0) {
        if (*effort == 0) {
            return false;
        }
        (*effort)--;
        bool is_loose = walk->stand_ins[i].count > 0 || walk->stand_ins[i].all_outdated;
        uint64_t found = is_loose ? follow_loosely(walk, i, *sequence)
                                  : follow(walk, &walk->trails[i], *sequence);
        agreed = found == *sequence ? agreed + 1 : 1;
        *sequence = found;
        if (found <= walk->floor) {
            return false;
        }
    }
    return true;
}
