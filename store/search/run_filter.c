/*
 * Making, asking and dropping the filters of runs.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "run_filter.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "key_filter.h"

#define KEYS_OF_WORD 8U /* Then 1 in 27 of the keys that are not there passes. */

struct part {
    uint64_t *words; /* NULL: not made yet. */
    uint64_t count;
    uint64_t
        from; /* Lower hashes had been merged away when it was made: it says nothing of them. */
};

struct run_filter {
    uint64_t run;
    size_t size; /* Bytes of all words. */
    size_t next; /* Parts before this one are made, or merged away. */
    bool is_wanted;
    struct part parts[];
};

/* The bits of a hash that differ within a part. A part has about as many entries as a run of level 1. */
static unsigned part_bits(uint64_t run)
{
    unsigned level = run_level(run);
    return level == 0 ? RUN_HASH_BITS : RUN_HASH_BITS - (run_bits(level) - run_bits(1));
}

static size_t part_count(uint64_t run)
{
    return (size_t)1 << (RUN_HASH_BITS - part_bits(run));
}

static uint64_t *word_of(const struct part *part, unsigned bits, uint64_t hash)
{
    return &part->words[(uint32_t)(hash >> (bits - 32U)) * part->count >> 32U];
}

static struct run_filter **place_of(struct run_filters *filters, uint64_t run)
{
    unsigned list = run_level(run) + ((run & RUN_REKEYED) != 0 ? RUN_LEVELS : 0);
    return &filters->places[list][run % RUN_FILTER_PLACES];
}

static struct run_filter *filter_of(struct run_filters *filters, uint64_t run)
{
    struct run_filter *filter = *place_of(filters, run);
    return filter != NULL && filter->run == run ? filter : NULL;
}

/* ---- Asking ---- */

/* NULL if no filter knows. */
static const uint64_t *find_word(struct run_filters *filters, uint64_t run, uint64_t hash)
{
    const struct run_filter *filter = filter_of(filters, run);
    const struct part *part = filter == NULL ? NULL : &filter->parts[hash >> part_bits(run)];
    bool knows = part != NULL && part->words != NULL && hash >= part->from;
    return knows ? word_of(part, part_bits(run), hash) : NULL;
}

void run_filters_sift(struct run_filters *filters, struct run_sifting *sifting)
{
    const uint64_t bits = key_filter_bits(sifting->hash);
    const uint64_t *words[RUN_SIFT_MAX] = {0};
    (void)pthread_mutex_lock(&filters->lock);
    for (unsigned i = 0; i < RUN_SIFT_MAX; i++) {
        if ((sifting->possible >> i & 1U) != 0) {
            words[i] = find_word(filters, sifting->runs[i], sifting->hash);
            __builtin_prefetch(words[i]);
        }
    }
    for (unsigned i = 0; i < RUN_SIFT_MAX; i++) {
        if (words[i] != NULL && (*words[i] & bits) != bits) {
            sifting->possible &= ~(1U << i);
        }
    }
    (void)pthread_mutex_unlock(&filters->lock);
}

/* ---- Dropping ---- */

static void destroy(struct run_filter *filter)
{
    for (size_t i = 0; filter != NULL && i < part_count(filter->run); i++) {
        free(filter->parts[i].words);
    }
    free(filter);
}

static void replace(struct run_filters *filters, struct run_filter **place,
                    struct run_filter *filter)
{
    struct run_filter *old = *place;
    (void)pthread_mutex_lock(&filters->lock);
    *place = filter;
    (void)pthread_mutex_unlock(&filters->lock);
    destroy(old);
}

/* Drop those that are not marked as wanted, and take the marks off. */
static void sweep(struct run_filters *filters)
{
    for (size_t i = 0; i < (size_t)2 * RUN_LEVELS * RUN_FILTER_PLACES; i++) {
        struct run_filter **place = &filters->places[i / RUN_FILTER_PLACES][i % RUN_FILTER_PLACES];
        if (*place != NULL && (*place)->is_wanted) {
            (*place)->is_wanted = false;
        } else if (*place != NULL) {
            replace(filters, place, NULL);
        }
    }
}

void run_filters_forget(struct run_filters *filters)
{
    sweep(filters);
}

/* ---- Making ---- */

/* Append the page's hashes from `*from` up to before `end`, each once, and move `*from` past them. */
static bool take_hashes(const struct numbers *entries, uint64_t *from, uint64_t end,
                        struct buffer *out)
{
    bool taken = true;
    for (size_t i = 0; taken && i < entries->count && *from < end; i++) {
        uint64_t hash = numbers_get(entries, i) >> RUN_ENTRY_BITS;
        if (hash >= *from) {
            taken = hash >= end || buffer_try_append(out, &hash, sizeof hash);
            *from = hash + 1;
        }
    }
    return taken;
}

/* Each page is sought, which skips the many pages of a frequent key. */
static void read_hashes(struct txn *txn, uint64_t run, uint64_t from, uint64_t end,
                        struct buffer *out)
{
    struct run_page page;
    struct scan scan;
    scan_open(&scan, txn, TABLE_SEARCH);
    txn_set_read_ahead(txn, true);
    while (from < end && run_seek(&scan, run, from << RUN_ENTRY_BITS, &page)) {
        uint64_t before = from;
        if (!take_hashes(&page.entries, &from, end, out)) {
            txn_fail(txn, fail(STATUS_NO_MEMORY, "make a search filter"));
        } else if (from == before) {
            txn_fail(txn, fail(STATUS_CORRUPT, "a page of the search index is out of place"));
        }
    }
    txn_set_read_ahead(txn, false);
    scan_close(&scan);
}

/* From this hash to the end of its part. Without words after a failure. */
static struct part make_part(struct txn *txn, uint64_t run, uint64_t from)
{
    const unsigned bits = part_bits(run);
    struct buffer read = {0};
    read_hashes(txn, run, from, ((from >> bits) + 1) << bits, &read);
    const uint64_t *hashes = (const uint64_t *)(const void *)read.data;
    const size_t count = read.size / sizeof *hashes;
    struct part part = {.count = count / KEYS_OF_WORD + 1, .from = from};
    part.words = failed(txn->status) ? NULL : alloc_try_zeroed(part.count, sizeof *part.words);
    for (size_t i = 0; part.words != NULL && i < count; i++) {
        *word_of(&part, bits, hashes[i]) |= key_filter_bits(hashes[i]);
    }
    buffer_release(&read);
    return part;
}

/* The lowest hash of the stretch that has no filter yet. False if its part is not completely merged yet. */
static bool find_missing(const struct run_filter *filter, const struct stretch *stretch,
                         uint64_t *out)
{
    const unsigned bits = part_bits(stretch->run);
    uint64_t kept = (stretch->from + RUN_ENTRY_MASK) >> RUN_ENTRY_BITS;
    uint64_t missing = filter == NULL ? 0 : (uint64_t)filter->next << bits;
    *out = missing > kept ? missing : kept;
    uint64_t part = *out >> bits;
    return part < part_count(stretch->run) && (part + 1) << bits << RUN_ENTRY_BITS <= stretch->end;
}

static void add_part(struct run_filters *filters, struct txn *txn, uint64_t run, uint64_t from)
{
    struct run_filter *filter = filter_of(filters, run);
    if (filter == NULL) {
        filter = alloc_try_zeroed(1, sizeof *filter + part_count(run) * sizeof filter->parts[0]);
        if (filter == NULL) {
            txn_fail(txn, fail(STATUS_NO_MEMORY, "make a search filter"));
            return;
        }
        filter->run = run;
        replace(filters, place_of(filters, run), filter);
    }
    const struct part part = make_part(txn, run, from);
    if (part.words == NULL) {
        txn_fail(txn, fail(STATUS_NO_MEMORY, "make a search filter"));
        return;
    }
    filter->next = (size_t)(from >> part_bits(run)) + 1;
    filter->size += part.count * sizeof *part.words;
    (void)pthread_mutex_lock(&filters->lock);
    filter->parts[filter->next - 1] = part;
    (void)pthread_mutex_unlock(&filters->lock);
}

/* Mark the filters of the newest stretches, as far as there is room. Returns how many stretches these are. */
static size_t mark_wanted(struct run_filters *filters, struct stretches stretches, size_t size_max)
{
    size_t of_level[RUN_LEVELS] = {0};
    size_t count = 0;
    for (size_t size = 0; count < stretches.count && size < size_max; count++) {
        struct run_filter *filter = filter_of(filters, stretches.items[count].run);
        if (++of_level[run_level(stretches.items[count].run)] > RUN_FILTER_PLACES) {
            break;
        }
        if (filter != NULL) {
            filter->is_wanted = true;
            size += filter->size;
        }
    }
    return count;
}

bool run_filters_step(struct run_filters *filters, struct txn *txn, size_t size_max)
{
    struct search_state state;
    if (!search_state_get(txn, &state)) {
        return false;
    }
    const struct stretches stretches = stretches_find(txn, &state);
    if (failed(txn->status)) {
        return false;
    }
    size_t wanted = mark_wanted(filters, stretches, size_max);
    sweep(filters);
    for (size_t i = 0; i < wanted; i++) {
        uint64_t run = stretches.items[i].run;
        uint64_t from;
        if (find_missing(filter_of(filters, run), &stretches.items[i], &from)) {
            add_part(filters, txn, run, from);
            return true;
        }
    }
    return false;
}
