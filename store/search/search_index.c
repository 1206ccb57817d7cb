/*
 * The rule by which the search index grows, is converted and trimmed.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_index.h"

#include <limits.h>
#include <string.h>

#include "rows/identity_pages.h"
#include "search_purge.h"
#include "search_time.h"
#include "summary_cache.h"

#define ROUND ((uint64_t)4096) /* Sequences within which each level does one step. */

/* Rows that trimming 4,096 sequences deletes of the index: more than records with the most keys fill. */
#define TRIM_ROWS_MAX 4096

#define HASHED_AT_ONCE 64U
#define HASH_SHIFT (64U - RUN_HASH_BITS)
#define HASH_REPLACED ((uint64_t)STORE_KEY_KIND_MAX + 1)

/* Level 0 is made of records. */
static const struct {
    uint64_t steps;  /* That merge one run. */
    uint64_t offset; /* In the round. */
    uint64_t delay;  /* Rounds, until the last run below is whole. */
} levels[RUN_LEVELS] = {
    [1] = {.steps = 1},
    [2] = {.steps = 16, .offset = 1280},
    [3] = {.steps = 256, .offset = 2560, .delay = 16},
};

struct run_extent search_extent(unsigned level, uint64_t indexed)
{
    if (level == 0) {
        return (struct run_extent){.begun = indexed / INDEX_STEP, .whole = indexed / INDEX_STEP};
    }
    uint64_t rounds = (indexed + ROUND - levels[level].offset) / ROUND;
    if (rounds <= levels[level].delay) {
        return (struct run_extent){0};
    }
    rounds -= levels[level].delay;
    return (struct run_extent){
        .begun = (rounds - 1) / levels[level].steps,
        .whole = rounds < levels[level].steps ? 0 : rounds / levels[level].steps - 1,
    };
}

/* ---- How far it is ---- */

/* Words of the stored state: until index_rekey begins, with keys of STORE_LEVEL_REKEY, and later. */
#define STATE_WORDS_RELEASED 2
#define STATE_WORDS_REKEYED 6
#define STATE_WORDS 9

static bool state_parse(struct slice stored, struct search_state *out)
{
    uint64_t words[STATE_WORDS] = {0};
    if (stored.size != STATE_WORDS_RELEASED * sizeof words[0] &&
        stored.size != STATE_WORDS_REKEYED * sizeof words[0] && stored.size != sizeof words) {
        return false;
    }
    memcpy(words, stored.data, stored.size);
    for (size_t i = 0; i < STATE_WORDS; i++) {
        words[i] = be64toh(words[i]);
    }
    if (words[0] % INDEX_STEP != 1 || words[2] > REKEY_DONE || words[3] % INDEX_STEP != 0) {
        return false;
    }
    *out = (struct search_state){.unindexed = words[0],
                                 .seed = words[1],
                                 .phase = (enum rekey_phase)words[2],
                                 .rebuilt = words[3],
                                 .keyed = words[4],
                                 .outdated_last = words[5],
                                 .generation = words[6],
                                 .level = words[7],
                                 .level_before = words[8]};
    if (out->phase != REKEY_NOT_BEGUN && stored.size != sizeof words) {
        out->generation = 1;
        out->level = STORE_LEVEL_REKEY;
    }
    return out->level <= RECORD_KEY_LEVEL_MAX && out->generation <= out->level &&
           (out->phase == REKEY_NOT_BEGUN ? out->level == 0
                                          : out->generation > 0 && out->level >= STORE_LEVEL_REKEY);
}

bool search_state_get(struct txn *txn, struct search_state *out)
{
    struct slice stored;
    uint64_t key;
    if (!txn_get(txn, TABLE_SEARCH, u64_key(search_row_word(SEARCH_ROW_STATE, 0), &key), &stored)) {
        return false;
    }
    if (!state_parse(stored, out)) {
        txn_fail(txn, fail(STATUS_CORRUPT, "the state of the search index does not parse"));
        return false;
    }
    return true;
}

static void state_put(struct txn *txn, const struct search_state *state)
{
    uint64_t key;
    const uint64_t words[STATE_WORDS] = {
        htobe64(state->unindexed),  htobe64(state->seed),  htobe64(state->phase),
        htobe64(state->rebuilt),    htobe64(state->keyed), htobe64(state->outdated_last),
        htobe64(state->generation), htobe64(state->level), htobe64(state->level_before),
    };
    size_t count = STATE_WORDS;
    if (state->level <= STORE_LEVEL_REKEY) {
        count = state->phase == REKEY_NOT_BEGUN ? STATE_WORDS_RELEASED : STATE_WORDS_REKEYED;
    }
    txn_put(txn, TABLE_SEARCH, u64_key(search_row_word(SEARCH_ROW_STATE, 0), &key),
            (struct slice){.data = words, .size = count * sizeof words[0]});
}

bool search_index_has(struct txn *txn, uint64_t sequence)
{
    struct search_state state;
    return search_state_get(txn, &state) && sequence < state.unindexed;
}

/* ---- Entries of records ---- */

static uint64_t seed_of(const struct search_state *state, uint64_t kind, bool replaced)
{
    return state->seed + kind + (replaced ? HASH_REPLACED : 0);
}

uint64_t search_hash(const struct search_state *state, const struct index_key *key, bool replaced)
{
    return mix_hash(seed_of(state, key->kind, replaced), key->value) >> HASH_SHIFT;
}

/* A successor is also listed under the smallest cell that holds it and the record that it replaced,
 * on each axis where they differ. Only release 0.2.0 reads these entries, but all replicas must
 * have the same rows. */
enum search_axis { SEARCH_AXIS_SEQUENCE, SEARCH_AXIS_TIME };
#define SEARCH_CELL_LEVELS 4U

/* The hash of the cell of this level around a sequence or a time. The last level has one cell. */
static uint64_t search_cell(const struct search_state *state, enum search_axis axis, unsigned level,
                            uint64_t at)
{
    static const unsigned bits[][SEARCH_CELL_LEVELS - 1] = {
        [SEARCH_AXIS_SEQUENCE] = {10, 15, 20},
        [SEARCH_AXIS_TIME] = {16, 23, 30}, /* About a minute, two hours, twelve days. */
    };
    uint64_t words[2];
    uint64_t cell = level + 1 < SEARCH_CELL_LEVELS ? at >> bits[axis][level] : 0;
    const struct index_key key = {
        .value = search_row_pair((uint64_t)axis * SEARCH_CELL_LEVELS + level, cell, words)};
    return search_hash(state, &key, true);
}

uint64_t search_replaced(struct txn *txn, uint64_t sequence, const struct record_row *row,
                         struct record_row *out)
{
    *out = *row;
    if ((row->flags & RECORD_FLAG_MOVED) != 0) {
        return sequence;
    }
    uint64_t before = record_current(txn, row, sequence);
    if (before == 0) {
        return 0;
    }
    if (record_current(txn, row, sequence + 1) != sequence) {
        return sequence;
    }
    return record_row_get(txn, before, out) ? before : 0;
}

static bool add_entry(uint64_t hash, uint64_t sequence, struct buffer *out)
{
    uint64_t entry = run_entry(hash, sequence);
    return buffer_try_append(out, &entry, sizeof entry);
}

static bool add_cell(const struct search_state *state, uint64_t sequence, enum search_axis axis,
                     uint64_t one, uint64_t other, struct buffer *out)
{
    unsigned level = 0;
    while (search_cell(state, axis, level, one) != search_cell(state, axis, level, other)) {
        level++;
    }
    return one == other || add_entry(search_cell(state, axis, level, one), sequence, out);
}

static bool add_keys(const struct search_state *state, uint64_t sequence,
                     const struct record_row *row, bool replaced, struct buffer *out)
{
    struct packed_keys keys = row->keys;
    struct slice values[HASHED_AT_ONCE];
    for (size_t count = HASHED_AT_ONCE; count == HASHED_AT_ONCE;) {
        if (!buffer_try_reserve(out, HASHED_AT_ONCE * sizeof(uint64_t))) {
            return false;
        }
        /* Each word is a key's kind, then its seed, its hash and its entry. */
        uint64_t *words = (uint64_t *)(void *)(out->data + out->size);
        count = packed_keys_take(&keys, HASHED_AT_ONCE, words, values);
        for (size_t i = 0; i < count; i++) {
            words[i] = seed_of(state, words[i], replaced);
        }
        mix_hash_each(values, count, words);
        for (size_t i = 0; i < count; i++) {
            words[i] = run_entry(words[i] >> HASH_SHIFT, sequence);
        }
        out->size += count * sizeof *words;
    }
    return true;
}

static bool is_listed_by_id(const struct record_row *row)
{
    return (row->flags & RECORD_FLAG_KEYED) != 0 && identity_is_hashed(row->kind, row->id);
}

/* A retried record is its own successor, but its move also changes which of the others replaced
 * which. So it is listed under the keys of them all, which replicas of an earlier level do not do. */
static bool may_displace(const struct record_row *row)
{
    return (row->flags & RECORD_FLAG_REPLACED) != 0 ||
           ((row->flags & RECORD_FLAG_MOVED) != 0 &&
            record_key_level(row->flags) >= RECORD_REPLACED_LEVEL);
}

static bool add_earlier_keys(struct txn *txn, const struct search_state *state, uint64_t sequence,
                             const struct record_row *row)
{
    uint64_t sequences[RECORD_REVISIONS_MAX];
    const size_t count = record_revisions(txn, row, sequence, sequences);
    struct record_row earlier;
    bool added = true;
    for (size_t i = 0; added && i < count && record_row_get(txn, sequences[i], &earlier); i++) {
        added = add_keys(state, sequence, &earlier, true, &txn->words);
    }
    return added;
}

static void add_record(struct txn *txn, const struct search_state *state, uint64_t sequence,
                       const struct record_row *row)
{
    struct record_row replaced;
    struct buffer *out = &txn->words;
    uint64_t before = search_replaced(txn, sequence, row, &replaced);
    bool added = add_keys(state, sequence, row, false, out);
    if (added && record_row_is_bare(row)) {
        added = add_entry(search_hash(state, &SEARCH_KEY_BARE, false), sequence, out);
    }
    if (added && is_listed_by_id(row)) {
        const struct index_key key = search_key_of_id(row->id);
        added = add_entry(search_hash(state, &key, false), sequence, out);
    }
    if (added && before != 0) {
        added = add_keys(state, sequence, &replaced, true, out) &&
                add_cell(state, sequence, SEARCH_AXIS_SEQUENCE, before, sequence, out) &&
                add_cell(state, sequence, SEARCH_AXIS_TIME, replaced.observed_at_ms,
                         row->observed_at_ms, out);
    }
    if (added && before == sequence && may_displace(row)) {
        added = add_earlier_keys(txn, state, sequence, row);
    }
    if (!added) {
        txn_fail(txn, fail(STATUS_NO_MEMORY, "index the records"));
    }
}

/* ---- Runs of level 0 ---- */

/* The records of 256 sequences, on their way into a run. */
struct reading {
    struct txn *txn;
    const struct search_state *state;
    uint64_t first;
    uint64_t times_ms[TIME_BLOCK];
    size_t timed; /* Where there is no record stands the time of the next, or of the last. */
};

static void read_time(struct reading *reading, uint64_t sequence, uint64_t time_ms)
{
    while (reading->timed <= sequence - reading->first) {
        reading->times_ms[reading->timed++] = time_ms;
    }
}

/* Those that were not trimmed: their entries, unsorted, and their times. */
static void read_records(struct reading *reading)
{
    struct txn *txn = reading->txn;
    uint64_t trimmed = txn->head->export.trimmed;
    uint64_t from = reading->first > trimmed ? reading->first : trimmed + 1;
    uint64_t last = reading->first + INDEX_STEP - 1;
    struct record_row row;
    buffer_clear(&txn->words);
    for (uint64_t sequence = record_row_next(txn, from, last, &row); sequence != 0;
         sequence = record_row_next(txn, sequence + 1, last, &row)) {
        add_record(txn, reading->state, sequence, &row);
        read_time(reading, sequence, row.observed_at_ms);
    }
    if (reading->timed > 0) {
        read_time(reading, last, reading->times_ms[reading->timed - 1]);
    }
}

static void index_records(struct txn *txn, const struct search_state *state)
{
    struct reading reading = {.txn = txn, .state = state, .first = state->unindexed};
    uint64_t end = reading.first + INDEX_STEP;
    uint64_t trimmed = txn->head->export.trimmed;
    for (uint64_t sequence = reading.first; sequence < end && sequence <= trimmed; sequence++) {
        search_letter_keep(txn, sequence);
    }
    read_records(&reading);
    if (failed(txn->status) || reading.timed == 0) {
        return;
    }
    if (!run_sort(&txn->words)) {
        txn_fail(txn, fail(STATUS_NO_MEMORY, "index the records"));
        return;
    }
    const uint64_t *entries = (const uint64_t *)(const void *)txn->words.data;
    run_append(txn, run_word(0, (reading.first - 1) / INDEX_STEP) | search_run_mark(state), 0,
               entries, txn->words.size / sizeof *entries);
    search_time_put(txn, reading.first, reading.times_ms);
}

/* ---- The rule ---- */

static void merge(struct txn *txn, uint64_t mark, unsigned level, uint64_t indexed)
{
    uint64_t rounds = indexed / ROUND;
    if (indexed % ROUND != levels[level].offset ||
        rounds < levels[level].delay + levels[level].steps) {
        return;
    }
    rounds -= levels[level].delay;
    uint64_t number = rounds / levels[level].steps - 1;
    if ((number + 1) << run_bits(level) >
        txn->head->export.trimmed) { /* Else nobody asks for it. */
        run_merge(txn, run_word(level, number) | mark,
                  levels[level].steps - rounds % levels[level].steps);
    }
}

static void extend_runs(struct txn *txn, struct search_state *state)
{
    index_records(txn, state);
    state->unindexed += INDEX_STEP;
    for (unsigned level = 1; level < RUN_LEVELS; level++) {
        merge(txn, search_run_mark(state), level, state->unindexed - 1);
    }
}

static void step(struct txn *txn, struct search_state *state)
{
    extend_runs(txn, state);
    state_put(txn, state);
}

void search_index_add(struct txn *txn, uint64_t sequence)
{
    struct search_state state;
    if (sequence % INDEX_STEP != 0) {
        return;
    }
    if (search_state_get(txn, &state) && state.unindexed + INDEX_STEP - 1 == sequence) {
        step(txn, &state);
    }
}

/* ---- Trimming ---- */

/* Rows that are numbered by the sequences that they are about. */
struct row_series {
    /* Of row number 0. */
    uint64_t word;
    /* Of the sequences of one number. */
    unsigned bits;
};

/* The first row of the series, if it is about no sequence above `through`. */
static bool find_below(struct txn *txn, struct row_series series, uint64_t through,
                       uint64_t storage[2], struct slice *out)
{
    uint64_t key;
    uint64_t word = 0;
    struct scan scan;
    scan_open(&scan, txn, TABLE_SEARCH);
    bool found = scan_seek(&scan, u64_key(series.word, &key)) && scan.key.size >= sizeof word &&
                 scan.key.size <= 2 * sizeof word;
    if (found) {
        memcpy(storage, scan.key.data, scan.key.size);
        *out = (struct slice){.data = storage, .size = scan.key.size};
        word = u64_of_key(txn, (struct slice){.data = storage, .size = sizeof word});
    }
    scan_close(&scan);
    return found && (word & ~RUN_NUMBER) == series.word &&
           (word & RUN_NUMBER) < through >> series.bits;
}

/* Each row takes 1 from `*left`. */
static void delete_below(struct txn *txn, struct row_series series, uint64_t through, int *left)
{
    uint64_t storage[2];
    struct slice key;
    while (*left > 0 && find_below(txn, series, through, storage, &key)) {
        txn_delete(txn, TABLE_SEARCH, key);
        (*left)--;
    }
}

static void delete_runs(struct txn *txn, uint64_t mark, uint64_t through, int *left)
{
    for (unsigned level = 0; level < RUN_LEVELS; level++) {
        delete_below(txn, (struct row_series){run_word(level, 0) | mark, run_bits(level)}, through,
                     left);
    }
}

/* Members may differ in their blocks, so these must not count against the rows of a trim. */
static void delete_blocks(struct txn *txn, uint64_t through)
{
    int left = INT_MAX;
    delete_below(txn, (struct row_series){search_row_word(SEARCH_ROW_BLOCK, 0), 12}, through,
                 &left);
}

void search_index_trim(struct txn *txn, uint64_t sequence)
{
    const struct row_series times = {search_row_word(SEARCH_ROW_TIMES, 0), 8};
    const struct row_series spans = {search_row_word(SEARCH_ROW_SPAN, 0), 16};
    const uint64_t trimmed = txn->head->export.trimmed;
    int left = TRIM_ROWS_MAX;
    if (sequence % ROUND != 0) {
        return;
    }
    summary_cache_trim(txn->summaries, sequence);
    delete_blocks(txn, sequence);
    delete_below(txn, times, trimmed, &left);
    delete_below(txn, spans, trimmed, &left);
    const uint64_t generation = search_generation(txn);
    if (generation > 0) {
        delete_runs(txn, (generation - 1) * RUN_REKEYED, trimmed, &left);
    }
    delete_runs(txn, generation * RUN_REKEYED, trimmed, &left);
}

/* ---- Conversion ---- */

/* Where all is trimmed, the runs begin, or go on, at the next record. */
static void pass_trimmed(struct txn *txn, struct search_state *state)
{
    const struct export_counters *export = &txn->head->export;
    uint64_t next = record_next(txn, state->unindexed);
    next = next != 0 && next <= export->trimmed ? next : export->trimmed + 1;
    next = (next - 1) / INDEX_STEP * INDEX_STEP + 1;
    state->unindexed = next > state->unindexed ? next : state->unindexed;
}

uint64_t search_index_convert(struct txn *txn, uint64_t seed, uint64_t steps)
{
    uint64_t last = txn->head->export.last_sequence;
    struct search_state state;
    if (!search_state_get(txn, &state)) {
        state = (struct search_state){.unindexed = 1, .seed = seed};
        state_put(txn, &state);
    }
    for (; steps > 0 && !failed(txn->status); steps--) {
        pass_trimmed(txn, &state);
        if (last - state.unindexed + 1 < INDEX_STEP || last < state.unindexed) {
            break;
        }
        step(txn, &state);
    }
    state_put(txn, &state);
    delete_blocks(txn, state.unindexed - 1);
    uint64_t left = last < state.unindexed ? 0 : last - state.unindexed + 1;
    return left < INDEX_STEP ? 0 : left;
}

/* ---- Rebuilding ---- */

enum rekey_phase search_rekey_phase(struct txn *txn)
{
    struct search_state state;
    return search_state_get(txn, &state) ? state.phase : REKEY_NOT_BEGUN;
}

uint64_t search_generation(struct txn *txn)
{
    struct search_state state;
    return search_state_get(txn, &state) ? state.generation : 0;
}

uint64_t search_key_level(struct txn *txn)
{
    struct search_state state;
    return search_state_get(txn, &state) ? search_state_key_level(&state) : 0;
}

uint64_t search_final_last(struct txn *txn)
{
    struct search_state state;
    const bool is_keyed = search_state_get(txn, &state) && search_state_key_level(&state) > 0;
    return is_keyed ? state.unindexed - 1 : 0;
}

bool search_rekey_due(struct txn *txn, uint64_t level, struct search_state *out)
{
    uint64_t last = txn->head->export.last_sequence;
    if (!search_state_get(txn, out) || last + 1 >= out->unindexed + INDEX_STEP) {
        return false;
    }
    if (search_state_is_in_pass(out)) {
        return level == out->level;
    }
    if (level <= out->level || search_purge_has_begun(txn)) {
        return false;
    }
    *out = (struct search_state){.unindexed = out->unindexed,
                                 .seed = out->seed,
                                 .phase = REKEY_UNDER_WAY,
                                 .outdated_last = last,
                                 .generation = out->generation + 1,
                                 .level = level,
                                 .level_before = out->level};
    return true;
}

static void extend_new_runs(struct txn *txn, struct search_state *state, uint64_t steps)
{
    struct search_state next = {.unindexed = state->rebuilt + 1,
                                .seed = state->seed,
                                .phase = REKEY_DONE,
                                .generation = state->generation};
    const bool all_keyed = state->keyed == state->outdated_last;
    const uint64_t last = all_keyed ? state->unindexed - 1 : state->keyed;
    for (; steps > 0 && !failed(txn->status); steps--) {
        pass_trimmed(txn, &next);
        if (next.unindexed + INDEX_STEP - 1 > last) {
            break;
        }
        extend_runs(txn, &next);
    }
    state->rebuilt = next.unindexed - 1;
    if (all_keyed && next.unindexed >= state->unindexed) {
        state->phase = REKEY_CLEARING;
    }
}

bool search_index_rebuild(struct txn *txn, struct search_state *state, uint64_t keyed,
                          uint64_t steps)
{
    int left = TRIM_ROWS_MAX;
    if (state->generation != search_generation(txn)) {
        summary_cache_renew(txn->summaries, state->generation);
    }
    if (state->phase == REKEY_UNDER_WAY) {
        state->keyed = keyed;
        extend_new_runs(txn, state, steps);
    }
    delete_runs(txn, (state->generation - 1) * RUN_REKEYED,
                state->phase == REKEY_CLEARING ? UINT64_MAX : state->rebuilt, &left);
    if (state->phase == REKEY_CLEARING && left > 0) {
        state->phase = REKEY_DONE;
    }
    state_put(txn, state);
    return state->phase == REKEY_DONE;
}

/* ---- Dead letters below the trimmed ---- */

static void change_letter_key(struct txn *txn, uint64_t hash, uint64_t sequence, bool keep)
{
    uint64_t storage[2];
    struct slice place =
        search_row_pair(search_row_word(SEARCH_ROW_LETTER, hash), sequence, storage);
    if (keep) {
        txn_put(txn, TABLE_SEARCH, place, slice_of(""));
    } else {
        txn_delete(txn, TABLE_SEARCH, place);
    }
}

/* Put or delete its rows. The record's bytes must not lie in the map. */
static void change_letter(struct txn *txn, uint64_t sequence, const struct record_row *row,
                          bool keep)
{
    struct search_state state;
    struct packed_keys keys = row->keys;
    struct index_key key = SEARCH_KEY_BARE;
    if (!search_state_get(txn, &state)) {
        return;
    }
    for (bool more = record_row_is_bare(row) || packed_keys_next(&keys, &key); more;
         more = packed_keys_next(&keys, &key)) {
        change_letter_key(txn, search_hash(&state, &key, false), sequence, keep);
    }
    if (is_listed_by_id(row)) {
        key = search_key_of_id(row->id);
        change_letter_key(txn, search_hash(&state, &key, false), sequence, keep);
    }
}

static void change_stored_letter(struct txn *txn, uint64_t sequence, bool keep)
{
    struct buffer copy = {0};
    struct record_row stored;
    struct record_row row;
    if (!record_row_get(txn, sequence, &stored)) {
        return;
    }
    if (record_row_copy(&stored, &copy, &row)) {
        change_letter(txn, sequence, &row, keep);
    } else {
        txn_fail(txn, fail(STATUS_NO_MEMORY, "keep a dead letter"));
    }
    buffer_release(&copy);
}

void search_letter_keep(struct txn *txn, uint64_t sequence)
{
    change_stored_letter(txn, sequence, true);
}

void search_letter_forget(struct txn *txn, uint64_t sequence)
{
    change_stored_letter(txn, sequence, false);
}
