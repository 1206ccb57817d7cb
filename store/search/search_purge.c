/*
 * When a group of runs is purged, and the steps of the pass.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_purge.h"

#include "base/units.h"
#include "inventory.h"
#include "search_index.h"

#define GROUP_BITS RUN_ENTRY_BITS

/* A group is due once a quarter of it has expired, or an eighth as many records as the store has. */
#define DUE_COUNT (UINT64_C(1) << (GROUP_BITS - 2))
#define DUE_SHARE 8U
#define DUE_AFTER_MS DAY_MS

/* Groups that one look compares. */
#define GROUPS_MAX 1024U

/* What looking at a run costs, in entries. */
#define EFFORT_OF_RUN 2000U

/* Where the pass goes on. */
struct place {
    uint64_t run;
    uint64_t entry;
};

static bool pair_get(struct txn *txn, uint64_t word, uint64_t out[2])
{
    struct slice stored;
    uint64_t key;
    if (!txn_get(txn, TABLE_SEARCH, u64_key(word, &key), &stored)) {
        return false;
    }
    if (!search_row_words(stored, out)) {
        txn_fail(txn, fail(STATUS_CORRUPT, "the state of the index's purge does not parse"));
    }
    return !failed(txn->status);
}

static void pair_put(struct txn *txn, uint64_t word, uint64_t first, uint64_t second)
{
    uint64_t key;
    uint64_t value[2];
    txn_put(txn, TABLE_SEARCH, u64_key(word, &key), search_row_pair(first, second, value));
}

static void pair_delete(struct txn *txn, uint64_t word)
{
    uint64_t key;
    txn_delete(txn, TABLE_SEARCH, u64_key(word, &key));
}

/* ---- Which group ---- */

void search_purge_note(struct txn *txn, uint64_t sequence, uint64_t count, uint64_t now_ms)
{
    const uint64_t word = search_row_word(SEARCH_ROW_PURGE, (sequence - 1) >> GROUP_BITS);
    uint64_t noted[2] = {0, now_ms};
    (void)pair_get(txn, word, noted);
    pair_put(txn, word, noted[0] + count, noted[1]);
}

static bool is_due(const struct txn *txn, uint64_t count, uint64_t since_ms, uint64_t now_ms)
{
    return count >= DUE_COUNT || count >= txn->head->export.retained / DUE_SHARE ||
           (now_ms > since_ms ? now_ms - since_ms : since_ms - now_ms) >= DUE_AFTER_MS;
}

static bool find_group(struct txn *txn, uint64_t now_ms, uint64_t *out)
{
    uint64_t key;
    uint64_t noted[2];
    bool found = false;
    struct scan scan;
    if (search_rekey_phase(txn) == REKEY_UNDER_WAY) {
        return false; /* Two generations of runs are in use. */
    }
    scan_open(&scan, txn, TABLE_SEARCH);
    bool more = scan_seek(&scan, u64_key(search_row_word(SEARCH_ROW_PURGE, 0), &key));
    for (unsigned i = 0; more && !found && i < GROUPS_MAX && scan.key.size == sizeof key; i++) {
        const uint64_t word = u64_of_key(txn, scan.key);
        if (word >> SEARCH_ROW_SHIFT != SEARCH_ROW_PURGE || !search_row_words(scan.value, noted)) {
            break;
        }
        *out = word & SEARCH_ROW_NUMBER;
        found = is_due(txn, noted[0], noted[1], now_ms);
        more = scan_next(&scan);
    }
    scan_close(&scan);
    return found;
}

bool search_purge_has_begun(struct txn *txn)
{
    uint64_t words[2];
    return pair_get(txn, search_row_word(SEARCH_ROW_STATE, SEARCH_STATE_PURGE), words);
}

bool search_purge_due(struct txn *txn, uint64_t now_ms)
{
    uint64_t group;
    return search_purge_has_begun(txn) || find_group(txn, now_ms, &group);
}

/* ---- Which run ---- */

static uint64_t first_run_of(uint64_t mark, unsigned level, uint64_t group)
{
    return run_word(level, group << (GROUP_BITS - run_bits(level))) | mark;
}

static uint64_t group_of(uint64_t run)
{
    return (run & RUN_NUMBER) >> (GROUP_BITS - run_bits(run_level(run)));
}

/* The run of the first page at or after the place; 0 if there is none. */
static uint64_t run_at(struct txn *txn, struct place place)
{
    uint64_t words[2];
    struct scan scan;
    scan_open(&scan, txn, TABLE_SEARCH);
    bool found = scan_seek(&scan, search_row_pair(place.run, place.entry, words)) &&
                 search_row_words(scan.key, words);
    scan_close(&scan);
    return found ? words[0] : 0;
}

/* Move the place to the next page of the group. False if there is none. */
static bool find_run(struct txn *txn, uint64_t group, struct place *place)
{
    const uint64_t mark = place->run & RUN_GENERATION;
    for (unsigned level = run_level(place->run); level < RUN_LEVELS; level++) {
        const uint64_t run = run_at(txn, *place);
        if (run != 0 && run < first_run_of(mark, level, group + 1)) {
            *place = run == place->run ? *place : (struct place){.run = run};
            return true;
        }
        if (level + 1 < RUN_LEVELS) {
            *place = (struct place){.run = first_run_of(mark, level + 1, group)};
        }
    }
    return false;
}

/* ---- One run ---- */

struct rewriting {
    struct txn *txn;
    uint64_t run;
    /* A bit for each sequence of the run: its entries stay. */
    uint64_t *kept;
    /* uint64_t: the keys of the pages that were read. */
    struct buffer pages;
    /* Entries before the first of these pages, and in them. */
    uint64_t before;
    uint64_t count;
    /* The last entry that was read. */
    uint64_t last;
    bool is_at_end;
};

/* False if the run has nothing to lose. */
static bool find_kept(struct rewriting *rewriting)
{
    struct txn *txn = rewriting->txn;
    const uint64_t size = UINT64_C(1) << run_bits(run_level(rewriting->run));
    const uint64_t after = (rewriting->run & RUN_NUMBER) * size;
    const uint64_t trimmed = txn->head->export.trimmed;
    const size_t word_count = (size_t)(size / 64);
    rewriting->kept = arena_try_alloc(txn->arena, word_count, sizeof(uint64_t));
    if (rewriting->kept == NULL) {
        txn_fail(txn, fail(STATUS_NO_MEMORY, "purge the index"));
        return false;
    }
    const uint64_t gone = trimmed < after ? 0 : trimmed - after;
    for (size_t word = 0; word < word_count; word++) {
        const uint64_t gone_here = gone < word * 64 ? 0 : gone - word * 64;
        rewriting->kept[word] = gone_here >= 64 ? 0 : UINT64_MAX << gone_here;
    }
    inventory_mask(txn, (struct bit_range){rewriting->kept, after + 1, after + size}, false);
    return bits_count(rewriting->kept, word_count) < size;
}

/* Add the page's entries that stay to the transaction's words. */
static bool read_page(struct rewriting *rewriting, const struct numbers *entries)
{
    const uint64_t mask = (UINT64_C(1) << run_bits(run_level(rewriting->run))) - 1;
    struct buffer *out = &rewriting->txn->words;
    if (!buffer_try_reserve(out, (entries->count + 1) * sizeof(uint64_t))) {
        return false;
    }
    for (size_t i = 0; i < entries->count; i++) {
        rewriting->last = numbers_get(entries, i);
        const uint64_t bit = rewriting->last & mask;
        memcpy(out->data + out->size, &rewriting->last, sizeof(uint64_t));
        out->size += (rewriting->kept[bit / 64] >> bit % 64 & 1U) * sizeof(uint64_t);
    }
    rewriting->count += entries->count;
    return buffer_try_append(&rewriting->pages, &rewriting->last, sizeof rewriting->last);
}

static void read_pages(struct rewriting *rewriting, uint64_t from, uint64_t entries_max)
{
    struct txn *txn = rewriting->txn;
    struct run_page page = {0};
    struct scan scan;
    buffer_clear(&txn->words);
    scan_open(&scan, txn, TABLE_SEARCH);
    bool more = run_seek(&scan, rewriting->run, from, &page);
    rewriting->before = page.before;
    while (more && rewriting->count < entries_max) {
        if (!read_page(rewriting, &page.entries)) {
            txn_fail(txn, fail(STATUS_NO_MEMORY, "purge the index"));
        }
        more = run_next(&scan, rewriting->run, &page);
    }
    rewriting->is_at_end = !more;
    scan_close(&scan);
}

/* The last entry of a run that a merge is still making says how far the merge is. */
static void keep_merge_position(struct rewriting *rewriting)
{
    struct txn *txn = rewriting->txn;
    struct buffer *words = &txn->words;
    struct search_state state;
    uint64_t last = 0;
    if (!rewriting->is_at_end || rewriting->count == 0 || !search_state_get(txn, &state) ||
        (rewriting->run & RUN_NUMBER) <
            search_extent(run_level(rewriting->run), state.unindexed - 1).whole) {
        return;
    }
    if (words->size > 0) {
        memcpy(&last, words->data + words->size - sizeof last, sizeof last);
    }
    if ((words->size == 0 || last != rewriting->last) &&
        !buffer_try_append(words, &rewriting->last, sizeof last)) {
        txn_fail(txn, fail(STATUS_NO_MEMORY, "purge the index"));
    }
}

static void write_pages(struct rewriting *rewriting)
{
    struct txn *txn = rewriting->txn;
    const uint64_t seam = search_row_word(SEARCH_ROW_STATE, SEARCH_STATE_SEAM);
    const uint64_t *keys = (const uint64_t *)(const void *)rewriting->pages.data;
    const size_t count = txn->words.size / sizeof(uint64_t);
    const uint64_t removed = search_row_seam(txn, rewriting->run);
    if (removed == 0 && count == rewriting->count) {
        return;
    }
    for (size_t i = 0; i < rewriting->pages.size / sizeof *keys; i++) {
        uint64_t key[2];
        txn_delete(txn, TABLE_SEARCH, search_row_pair(rewriting->run, keys[i], key));
    }
    run_append(txn, rewriting->run, rewriting->before - removed,
               (const uint64_t *)(const void *)txn->words.data, count);
    if (rewriting->is_at_end) {
        pair_delete(txn, seam);
    } else {
        pair_put(txn, seam, rewriting->run, removed + rewriting->count - count);
    }
}

/* Go on in the run of the place, and move it. Returns how many entries were read. */
static uint64_t purge_run(struct txn *txn, struct place *place, uint64_t entries_max)
{
    struct rewriting rewriting = {.txn = txn, .run = place->run, .is_at_end = true};
    if (find_kept(&rewriting)) {
        read_pages(&rewriting, place->entry, entries_max);
        keep_merge_position(&rewriting);
        write_pages(&rewriting);
    }
    buffer_release(&rewriting.pages);
    place->entry = rewriting.is_at_end ? UINT64_MAX : rewriting.last + 1;
    return rewriting.count;
}

/* ---- The pass ---- */

void search_purge_step(struct txn *txn, uint64_t now_ms, uint64_t entries_max)
{
    const uint64_t state = search_row_word(SEARCH_ROW_STATE, SEARCH_STATE_PURGE);
    uint64_t words[2] = {0};
    uint64_t group;
    if (!pair_get(txn, state, words)) {
        if (!find_group(txn, now_ms, &group)) {
            return;
        }
        pair_delete(txn, search_row_word(SEARCH_ROW_PURGE, group));
        words[0] = first_run_of(search_generation(txn) * RUN_REKEYED, 0, group);
    }
    struct place place = {.run = words[0], .entry = words[1]};
    group = group_of(place.run);
    for (uint64_t effort = 0; effort < entries_max && !failed(txn->status);) {
        if (!find_run(txn, group, &place)) {
            pair_delete(txn, search_row_word(SEARCH_ROW_STATE, SEARCH_STATE_SEAM));
            pair_delete(txn, state);
            return;
        }
        effort += EFFORT_OF_RUN + purge_run(txn, &place, entries_max - effort);
    }
    pair_put(txn, state, place.run, place.entry);
}
