/*
 * Reading, writing and merging runs.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_run.h"

#include <endian.h>
#include <string.h>

#define SECTIONS 16U
#define SECTION_LINES 4U /* Of a processor's cache. */

/* What stands before a row's entries; big-endian. */
struct page_header {
    uint32_t before;
    uint32_t checksums[SECTIONS];
};

#define HEADER_SIZE sizeof(struct page_header)

/* With the checksum of 8 bytes and the header of 16 it fills a page of 4,096. */
#define PAGE_SIZE_MAX ((size_t)4072)

#define TAKE_CHUNK 4096U /* Entries that room is made for at once. */

/* ---- Reading ---- */

static bool parse_entries(struct slice row, struct numbers *out)
{
    return row.size > HEADER_SIZE && row.size <= PAGE_SIZE_MAX &&
           numbers_parse((struct slice){.data = (const char *)row.data + HEADER_SIZE,
                                        .size = row.size - HEADER_SIZE},
                         out);
}

static bool read_page(struct scan *scan, uint64_t run, struct run_page *out)
{
    uint64_t words[2];
    uint32_t before;
    if (!search_row_words(scan->key, words) || words[0] != run) {
        return false;
    }
    const struct slice value = scan->value;
    if (!parse_entries(value, &out->entries)) {
        txn_fail(scan->txn, fail(STATUS_CORRUPT, "a page of the search index does not parse"));
        return false;
    }
    memcpy(&before, value.data, sizeof before);
    out->before = be32toh(before);
    return true;
}

bool run_seek(struct scan *scan, uint64_t run, uint64_t entry, struct run_page *out)
{
    uint64_t storage[2];
    const struct slice key = search_row_pair(run, entry, storage);
    bool encloses = scan_near(scan, key) && read_page(scan, run, out) &&
                    numbers_get(&out->entries, 0) <= entry &&
                    numbers_get(&out->entries, out->entries.count - 1) >= entry;
    if (encloses || !scan_seek(scan, key) || !read_page(scan, run, out)) {
        return encloses;
    }
    struct run_page lower = *out;
    (void)run_previous(scan, run, &lower); /* It fails if the entry's page is missing. */
    return scan_seek(scan, key);
}

static bool adjoin(struct scan *scan, uint64_t run, const struct run_page *lower,
                   const struct run_page *higher)
{
    const uint64_t end = lower->before + lower->entries.count;
    if (end != higher->before && end + search_row_seam(scan->txn, run) != higher->before) {
        txn_fail(scan->txn, fail(STATUS_CORRUPT, "a page of the search index is missing"));
    }
    return !failed(scan->txn->status);
}

bool run_next(struct scan *scan, uint64_t run, struct run_page *page)
{
    const struct run_page lower = *page;
    return scan_next(scan) && read_page(scan, run, page) && adjoin(scan, run, &lower, page);
}

bool run_previous(struct scan *scan, uint64_t run, struct run_page *page)
{
    const struct run_page higher = *page;
    return scan_previous(scan) && read_page(scan, run, page) && adjoin(scan, run, page, &higher);
}

bool run_last(struct scan *scan, uint64_t run, struct run_page *out)
{
    uint64_t key[2];
    bool found =
        scan_seek(scan, search_row_pair(run + 1, 0, key)) ? scan_previous(scan) : scan_last(scan);
    return found && read_page(scan, run, out);
}

/* ---- Sections ---- */

/* Each begins with the last entry of the one before it, so any two neighbours share a section. */
static struct numbers section_of(const struct numbers *entries, size_t section)
{
    struct numbers part = *entries;
    size_t first = (entries->count - 1) * section / SECTIONS;
    part.count = (entries->count - 1) * (section + 1) / SECTIONS - first + 1;
    part.differences += first * part.width;
    return part;
}

static uint32_t checksum_of(uint64_t run, const struct numbers *part)
{
    struct mix seed = {.lanes = {run, part->width}};
    mix_u64(&seed, part->lowest);
    const struct slice bytes = {.data = part->differences, .size = part->count * part->width};
    return htobe32((uint32_t)mix_page(seed.lanes[0] ^ seed.lanes[1], bytes));
}

/* A look for the place of an entry, in a page that is not verified. */
struct peek {
    struct slice row; /* Empty: this look tells nothing. */
    uint64_t last;    /* Entry of the page. */
    struct numbers entries;
    size_t section;
    unsigned place; /* Among the runs that are sifted. */
};

static void peek_page(struct scan *scan, uint64_t run, uint64_t entry, struct peek *out)
{
    uint64_t key[2];
    *out = (struct peek){0};
    if (scan_peek(scan, search_row_pair(run, entry, key)) && search_row_words(scan->key, key) &&
        key[0] == run && key[1] >= entry && scan->value.size > HEADER_SIZE) {
        *out = (struct peek){.row = scan->value, .last = key[1]};
        __builtin_prefetch(out->row.data);
        __builtin_prefetch((const char *)out->row.data + HEADER_SIZE);
    }
}

/* Hashes are evenly spread, so this guess is near. */
static void guess_section(struct peek *peek, uint64_t entry)
{
    if (!parse_entries(peek->row, &peek->entries) || peek->entries.lowest >= entry) {
        peek->row.size = 0;
        return;
    }
    uint64_t lowest = peek->entries.lowest;
    peek->section = (size_t)((entry - lowest) / ((peek->last - lowest) / SECTIONS + 1));
    const struct numbers part = section_of(&peek->entries, peek->section);
    for (size_t i = 0; i <= SECTION_LINES; i++) {
        __builtin_prefetch(part.differences + part.count * part.width * i / SECTION_LINES);
    }
}

/* Do two verified neighbours enclose all entries from `lowest` to `highest`? */
static bool shows_gap(const struct peek *peek, uint64_t run, uint64_t lowest, uint64_t highest)
{
    struct page_header header;
    size_t section = peek->section;
    struct numbers part = section_of(&peek->entries, section);
    while (section > 0 && numbers_get(&part, 0) >= lowest) {
        part = section_of(&peek->entries, --section);
    }
    while (section + 1 < SECTIONS && numbers_get(&part, part.count - 1) < lowest) {
        part = section_of(&peek->entries, ++section);
    }
    memcpy(&header, peek->row.data, sizeof header);
    if (checksum_of(run, &part) != header.checksums[section]) {
        return false;
    }
    size_t below = numbers_below(&part, lowest);
    return below > 0 && below < part.count && numbers_get(&part, below) > highest;
}

void run_sift(struct scan *scan, struct run_sifting *sifting)
{
    struct peek peeks[RUN_SIFT_MAX];
    uint64_t lowest = sifting->hash << RUN_ENTRY_BITS;
    size_t count = 0;
    for (unsigned i = 0; i < RUN_SIFT_MAX; i++) {
        if ((sifting->possible >> i & 1U) != 0) {
            peek_page(scan, sifting->runs[i], lowest, &peeks[count]);
            peeks[count++].place = i;
        }
    }
    for (size_t i = 0; i < count; i++) {
        guess_section(&peeks[i], lowest);
    }
    for (size_t i = 0; i < count; i++) {
        if (peeks[i].row.size > 0 &&
            shows_gap(&peeks[i], sifting->runs[peeks[i].place], lowest, lowest | RUN_ENTRY_MASK)) {
            sifting->possible &= ~(1U << peeks[i].place);
        }
    }
}

/* ---- Writing ---- */

#define BUCKETS 4096U
#define BUCKET_SHIFT 48U /* An entry has 60 bits. */

/* Into buckets by the highest bits of the hash, which are evenly spread; in its order within them. */
static void fill_buckets(const uint64_t *entries, size_t count, uint64_t *out)
{
    uint32_t ends[BUCKETS + 1] = {0};
    for (size_t i = 0; i < count; i++) {
        ends[(entries[i] >> BUCKET_SHIFT) % BUCKETS + 1]++;
    }
    for (size_t i = 1; i <= BUCKETS; i++) {
        ends[i] += ends[i - 1];
    }
    for (size_t i = 0; i < count; i++) {
        out[ends[(entries[i] >> BUCKET_SHIFT) % BUCKETS]++] = entries[i];
    }
}

/* By insertion: few stand far from their place, for a key's entries come in ascending order. */
static size_t insert_each(const uint64_t *entries, size_t count, uint64_t *out)
{
    size_t kept = 0;
    for (size_t i = 0; i < count; i++) {
        size_t at = kept;
        while (at > 0 && out[at - 1] > entries[i]) {
            at--;
        }
        if (at > 0 && out[at - 1] == entries[i]) {
            continue;
        }
        if (at < kept) {
            memmove(&out[at + 1], &out[at], (kept - at) * sizeof *out);
        }
        out[at] = entries[i];
        kept++;
    }
    return kept;
}

bool run_sort(struct buffer *entries)
{
    if (!buffer_try_reserve(entries, entries->size)) {
        return false;
    }
    uint64_t *words = (uint64_t *)(void *)entries->data;
    size_t count = entries->size / sizeof *words;
    fill_buckets(words, count, words + count);
    entries->size = insert_each(words + count, count, words) * sizeof *words;
    return true;
}

/* How many of the entries fill a page. They ascend, and there is one at least. */
static size_t fill_page(const uint64_t *entries, size_t count, size_t *width)
{
    size_t filled = 1;
    for (size_t most = count; filled < most;) { /* More entries never take fewer bytes. */
        const size_t tried = most - (most - filled) / 2;
        const size_t size = tried * numbers_width(entries[tried - 1] - entries[0]);
        if (HEADER_SIZE + NUMBERS_HEADER_SIZE + size <= PAGE_SIZE_MAX) {
            filled = tried;
        } else {
            most = tried - 1;
        }
    }
    *width = numbers_width(entries[filled - 1] - entries[0]);
    return filled;
}

void run_append(struct txn *txn, uint64_t run, uint64_t before, const uint64_t *entries,
                size_t count)
{
    while (count > 0 && !failed(txn->status)) {
        size_t width;
        size_t filled = fill_page(entries, count, &width);
        struct page_header header = {.before = htobe32((uint32_t)before)};
        struct numbers packed;
        uint64_t key[2];
        buffer_clear(&txn->scratch);
        if (!buffer_try_append(&txn->scratch, &header, sizeof header) ||
            !numbers_append(&txn->scratch, entries, filled, entries[0], width) ||
            !parse_entries(buffer_slice(&txn->scratch), &packed)) {
            txn_fail(txn, fail(STATUS_NO_MEMORY, "index the records"));
            return;
        }
        for (size_t i = 0; i < SECTIONS; i++) {
            const struct numbers part = section_of(&packed, i);
            header.checksums[i] = checksum_of(run, &part);
        }
        memcpy(txn->scratch.data, &header, sizeof header);
        txn_put(txn, TABLE_SEARCH, search_row_pair(run, entries[filled - 1], key),
                buffer_slice(&txn->scratch));
        before += filled;
        entries += filled;
        count -= filled;
    }
}

/* ---- Merging ---- */

/* One of the runs that are merged, and its lowest entry that was not taken. */
struct source {
    struct scan scan;
    uint64_t run;
    struct run_page page;
    size_t at; /* Of the page. */
    uint64_t entry;
};

/* The sources that have entries left, as a heap: the lowest entry stands first. */
struct merge {
    struct source sources[RUN_FAN];
    struct source *heap[RUN_FAN];
    size_t count;
    uint64_t left; /* Entries of all of them. */
};

static void sift_down(struct merge *merge, size_t at)
{
    struct source *moved = merge->heap[at];
    for (size_t child = 2 * at + 1; child < merge->count; child = 2 * at + 1) {
        if (child + 1 < merge->count) { /* No branch on hashes: half would be mispredicted. */
            child += merge->heap[child + 1]->entry < merge->heap[child]->entry;
        }
        if (moved->entry <= merge->heap[child]->entry) {
            break;
        }
        merge->heap[at] = merge->heap[child];
        at = child;
    }
    merge->heap[at] = moved;
}

/* Begin with each run's lowest entry at or above `from`. */
static void merge_open(struct merge *merge, struct txn *txn, uint64_t first_run, uint64_t from)
{
    *merge = (struct merge){0};
    for (size_t i = 0; i < RUN_FAN; i++) {
        struct source *source = &merge->sources[i];
        struct run_page last;
        source->run = first_run + i;
        scan_open(&source->scan, txn, TABLE_SEARCH);
        if (!run_last(&source->scan, source->run, &last) ||
            !run_seek(&source->scan, source->run, from, &source->page)) {
            continue;
        }
        source->at = numbers_below(&source->page.entries, from);
        source->entry = numbers_get(&source->page.entries, source->at);
        merge->left += last.before + last.entries.count - source->page.before - source->at;
        merge->heap[merge->count++] = source;
    }
    for (size_t i = merge->count / 2; i-- > 0;) {
        sift_down(merge, i);
    }
}

static void merge_close(struct merge *merge)
{
    for (size_t i = 0; i < RUN_FAN; i++) {
        scan_close(&merge->sources[i].scan);
    }
}

/* The lowest entry of all sources but the first. */
static uint64_t runner_up(const struct merge *merge)
{
    const uint64_t left = merge->count > 1 ? merge->heap[1]->entry : UINT64_MAX;
    const uint64_t right = merge->count > 2 ? merge->heap[2]->entry : UINT64_MAX;
    return left < right ? left : right;
}

/* Take entries of the first source's page for as long as they are the lowest: a common key has
 * hundreds in a row. Returns how many, from 1 to `count_max`. */
static size_t take_lowest(struct merge *merge, size_t count_max, uint64_t *out)
{
    struct source *source = merge->heap[0];
    const struct numbers entries = source->page.entries;
    const uint64_t bound = runner_up(merge);
    uint64_t entry = source->entry;
    size_t at = source->at;
    size_t count = 0;
    do {
        out[count++] = entry;
        entry = ++at < entries.count ? numbers_get(&entries, at) : UINT64_MAX;
    } while (entry < bound && count < count_max);
    if (at < entries.count) {
        source->at = at;
        source->entry = entry;
    } else if (run_next(&source->scan, source->run, &source->page)) {
        source->at = 0;
        source->entry = numbers_get(&source->page.entries, 0);
    } else {
        merge->heap[0] = merge->heap[--merge->count];
    }
    if (merge->count > 0) {
        sift_down(merge, 0);
    }
    return count;
}

/* Take the lowest `share` entries, or all if there are fewer. */
static void take(struct merge *merge, uint64_t share, struct buffer *out)
{
    buffer_clear(out);
    while (share > 0 && merge->count > 0) {
        const size_t chunk = share < TAKE_CHUNK ? (size_t)share : TAKE_CHUNK;
        if (!buffer_try_reserve(out, chunk * sizeof(uint64_t))) {
            txn_fail(merge->sources[0].scan.txn, fail(STATUS_NO_MEMORY, "index the records"));
            return;
        }
        uint64_t *entries = (uint64_t *)(void *)(out->data + out->size);
        size_t count = 0;
        while (count < chunk && merge->count > 0) {
            count += take_lowest(merge, chunk - count, entries + count);
        }
        out->size += count * sizeof *entries;
        share -= count;
    }
}

/* Delete the rows that lie wholly at or below this entry. A scan allows no writes, so their keys are
 * collected first, in `txn->words`. */
static void drop(struct txn *txn, uint64_t run, uint64_t through)
{
    struct scan scan;
    uint64_t key[2];
    buffer_clear(&txn->words);
    scan_open(&scan, txn, TABLE_SEARCH);
    for (bool found = scan_seek(&scan, search_row_pair(run, 0, key));
         found && search_row_words(scan.key, key) && key[0] == run && key[1] <= through;
         found = scan_next(&scan)) {
        if (!buffer_try_append(&txn->words, scan.key.data, sizeof key)) {
            txn_fail(txn, fail(STATUS_NO_MEMORY, "index the records"));
        }
    }
    scan_close(&scan);
    for (size_t at = 0; at < txn->words.size; at += sizeof key) {
        txn_delete(txn, TABLE_SEARCH, (struct slice){txn->words.data + at, sizeof key});
    }
}

void run_merge(struct txn *txn, uint64_t run, uint64_t steps_left)
{
    const uint64_t first_run =
        run_word(run_level(run) - 1, (run & RUN_NUMBER) * RUN_FAN) | (run & RUN_GENERATION);
    struct merge merge;
    struct run_page done = {0};
    struct scan scan;
    scan_open(&scan, txn, TABLE_SEARCH);
    bool begun = run_last(&scan, run, &done);
    uint64_t from = begun ? numbers_get(&done.entries, done.entries.count - 1) + 1 : 0;
    uint64_t before = begun ? done.before + done.entries.count : 0;
    scan_close(&scan);

    merge_open(&merge, txn, first_run, from);
    take(&merge, (merge.left + steps_left - 1) / steps_left, &txn->words);
    merge_close(&merge);
    const uint64_t *entries = (const uint64_t *)(const void *)txn->words.data;
    size_t taken = txn->words.size / sizeof *entries;
    if (taken == 0) {
        return;
    }
    const uint64_t through = entries[taken - 1];
    run_append(txn, run, before, entries, taken);
    for (size_t i = 0; i < RUN_FAN; i++) {
        drop(txn, first_run + i, through);
    }
}
