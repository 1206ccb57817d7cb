/*
 * The rows of the inventory.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "inventory.h"

#include <string.h>

#include "base/units.h"
#include "rows/record_store.h"
#include "search_index.h"
#include "summary_cache.h"

/* In the key of a due row, below the class. Later times count as the last one. */
#define DUE_BITS 52U
#define DUE_MS_MAX ((UINT64_C(1) << DUE_BITS) - 1)

/* Due rows that one look passes over. */
#define SKIPPED_MAX 8192U

/* Bytes that a record weighs beside its body: head, keys and index. */
#define RECORD_WEIGHT 300U

static struct slice lot_key(uint64_t number, uint64_t *storage)
{
    return u64_key(search_row_word(SEARCH_ROW_LOT, number), storage);
}

static struct slice totals_key(uint64_t *storage)
{
    return u64_key(search_row_word(SEARCH_ROW_STATE, SEARCH_STATE_TOTALS), storage);
}

static struct slice due_key(unsigned retention_class, struct lot_due due, uint64_t storage[2])
{
    const uint64_t due_ms = due.due_ms < DUE_MS_MAX ? due.due_ms : DUE_MS_MAX;
    return search_row_pair(
        search_row_word(SEARCH_ROW_DUE, (uint64_t)retention_class << DUE_BITS | due_ms), due.number,
        storage);
}

/* `out` consists of uint64_t. It is zero if there is no such row. */
static void words_get(struct txn *txn, struct slice key, void *out, size_t size)
{
    uint64_t *words = out;
    struct slice stored;
    memset(out, 0, size);
    if (!txn_get(txn, TABLE_SEARCH, key, &stored)) {
        return;
    }
    if (stored.size != size) {
        txn_fail(txn, fail(STATUS_CORRUPT, "a row of the inventory does not parse"));
        return;
    }
    memcpy(out, stored.data, size);
    for (size_t i = 0; i < size / sizeof *words; i++) {
        words[i] = be64toh(words[i]);
    }
}

static void words_put(struct txn *txn, struct slice key, const void *row, size_t size)
{
    const uint64_t *words = row;
    uint64_t stored[RETENTION_CLASS_COUNT * sizeof(struct inventory_total) / 8];
    _Static_assert(sizeof(struct lot) <= sizeof stored, "the totals are the larger row");
    for (size_t i = 0; i < size / sizeof *words; i++) {
        stored[i] = htobe64(words[i]);
    }
    txn_put(txn, TABLE_SEARCH, key, (struct slice){.data = stored, .size = size});
}

uint64_t lot_word(const struct lot *lot, enum retention_class retention_class, size_t word)
{
    const unsigned bits = (unsigned)retention_class + 1;
    return ((bits & 1U) != 0 ? lot->low[word] : ~lot->low[word]) &
           ((bits & 2U) != 0 ? lot->high[word] : ~lot->high[word]);
}

static bool lot_has(const struct lot *lot, unsigned retention_class)
{
    uint64_t any = 0;
    for (size_t word = 0; word < LOT_WORDS; word++) {
        any |= lot_word(lot, (enum retention_class)retention_class, word);
    }
    return any != 0;
}

/* ---- Totals ---- */

static uint64_t weight_of(const struct record_row *row)
{
    return RECORD_WEIGHT + row->body.size;
}

void inventory_total_add(struct inventory_total *total, const struct record_row *row)
{
    const uint64_t time_ms = record_retention_time(row);
    struct inventory_day *day = &total->days[time_ms / DAY_MS % INVENTORY_DAYS];
    const bool is_of_wrong_clock = day->first_ms > row->stored_at_ms + 2 * RECORD_AHEAD_MS_MAX;
    total->count++;
    total->size += weight_of(row);
    if (time_ms / DAY_MS > day->first_ms / DAY_MS || is_of_wrong_clock) {
        *day = (struct inventory_day){.first_ms = time_ms};
    }
    if (time_ms / DAY_MS == day->first_ms / DAY_MS) {
        day->first_ms = time_ms < day->first_ms ? time_ms : day->first_ms;
        day->count++;
        day->size += weight_of(row);
    }
}

/* ---- Changing it ---- */

bool inventory_is_possible(struct txn *txn)
{
    return search_key_level(txn) >= STORE_LEVEL_REKEY;
}

void inventory_open(struct inventory *inventory, struct txn *txn)
{
    uint64_t key;
    *inventory = (struct inventory){.txn = txn, .number = UINT64_MAX};
    words_get(txn, totals_key(&key), inventory->totals, sizeof inventory->totals);
}

static void write_due(struct inventory *inventory, unsigned retention_class)
{
    const struct lot_due old = {inventory->stored.due_ms[retention_class], inventory->number};
    const struct lot_due new = {inventory->lot.due_ms[retention_class], inventory->number};
    const bool had = lot_has(&inventory->stored, retention_class);
    const bool has = lot_has(&inventory->lot, retention_class);
    uint64_t key[2];
    if (had == has && old.due_ms == new.due_ms) {
        return;
    }
    if (had) {
        txn_delete(inventory->txn, TABLE_SEARCH, due_key(retention_class, old, key));
    }
    if (has) {
        txn_put(inventory->txn, TABLE_SEARCH, due_key(retention_class, new, key), slice_of(""));
    }
}

/* Remove what else is known of the newly expired records: their times, and their values in summaries. */
static void forget_expired(struct inventory *inventory)
{
    struct txn *txn = inventory->txn;
    const size_t block_words = TIME_BLOCK / 64;
    for (size_t word = 0; word < LOT_WORDS; word += block_words) {
        const uint64_t *expired = &inventory->lot.expired[word];
        const uint64_t first = inventory->number * LOT_SIZE + word * 64 + 1;
        if (memcmp(expired, &inventory->stored.expired[word], TIME_BLOCK / 8) != 0) {
            search_time_thin(txn, first, expired);
            summary_cache_expire(txn->summaries, first, txn->head->export.expired);
        }
    }
}

static void write_lot(struct inventory *inventory)
{
    uint64_t key;
    if (memcmp(&inventory->lot, &inventory->stored, sizeof inventory->lot) == 0) {
        return;
    }
    for (unsigned i = 0; i < RETENTION_CLASS_COUNT; i++) {
        write_due(inventory, i);
    }
    forget_expired(inventory);
    words_put(inventory->txn, lot_key(inventory->number, &key), &inventory->lot,
              sizeof inventory->lot);
    inventory->stored = inventory->lot;
}

void inventory_flush(struct inventory *inventory)
{
    uint64_t key;
    write_lot(inventory);
    if (inventory->is_changed) {
        words_put(inventory->txn, totals_key(&key), inventory->totals, sizeof inventory->totals);
    }
    inventory->is_changed = false;
}

void inventory_load(struct inventory *inventory, uint64_t number)
{
    uint64_t key;
    if (inventory->number != number) {
        write_lot(inventory);
        words_get(inventory->txn, lot_key(number, &key), &inventory->lot, sizeof inventory->lot);
        inventory->stored = inventory->lot;
        inventory->number = number;
    }
}

static void add(struct inventory *inventory, uint64_t sequence, const struct record_row *row)
{
    const enum retention_class retention_class = record_retention_class(row);
    const uint64_t time_ms = record_retention_time(row);
    const unsigned bits = (unsigned)retention_class + 1;
    struct lot *lot = &inventory->lot;
    inventory_total_add(&inventory->totals[retention_class], row);
    inventory_load(inventory, lot_of(sequence));
    if (time_ms < lot->due_ms[retention_class] || !lot_has(lot, retention_class)) {
        lot->due_ms[retention_class] = time_ms;
    }
    if ((bits & 1U) != 0) {
        bit_set(lot->low, (sequence - 1) % LOT_SIZE);
    }
    if ((bits & 2U) != 0) {
        bit_set(lot->high, (sequence - 1) % LOT_SIZE);
    }
    inventory->is_changed = true;
}

void inventory_extend(struct inventory *inventory, uint64_t count_max)
{
    struct export_counters *export = &inventory->txn->head->export;
    export->counted = export->counted > export->trimmed ? export->counted : export->trimmed;
    for (; count_max > 0 && export->counted < export->last_sequence; count_max--) {
        struct record_row row;
        if (record_row_get(inventory->txn, ++export->counted, &row)) {
            add(inventory, export->counted, &row);
        }
    }
}

void inventory_follow(struct txn *txn, uint64_t sequence)
{
    struct inventory inventory;
    if (sequence % INDEX_STEP == 0 && inventory_is_possible(txn)) {
        inventory_open(&inventory, txn);
        inventory_extend(&inventory, 2 * INDEX_STEP);
        inventory_flush(&inventory);
    }
}

void inventory_remove(struct inventory *inventory, uint64_t sequence, const struct record_row *row)
{
    const size_t word = (size_t)((sequence - 1) % LOT_SIZE / 64);
    const uint64_t mask = UINT64_C(1) << (sequence - 1) % 64;
    struct lot *lot = &inventory->lot;
    struct inventory_total *total = &inventory->totals[record_retention_class(row)];
    const uint64_t weight = weight_of(row);
    if (sequence > inventory->txn->head->export.counted) {
        return;
    }
    inventory_load(inventory, lot_of(sequence));
    if (((lot->low[word] | lot->high[word]) & mask) != 0) {
        lot->low[word] &= ~mask;
        lot->high[word] &= ~mask;
        total->count--;
        total->size -= weight;
        inventory->is_changed = true;
    }
}

void inventory_expire(struct inventory *inventory, uint64_t sequence, const struct record_row *row)
{
    inventory_remove(inventory, sequence, row);
    bit_set(inventory->lot.expired, (sequence - 1) % LOT_SIZE);
    inventory->txn->head->export.expired++;
}

void inventory_refresh(struct inventory *inventory, uint64_t sequence)
{
    struct lot *lot = &inventory->lot;
    bool is_seen[RETENTION_CLASS_COUNT] = {0};
    inventory_load(inventory, lot_of(sequence));
    for (uint64_t bit = 0; bit < LOT_SIZE; bit++) {
        struct record_row row;
        if (((lot->low[bit / 64] | lot->high[bit / 64]) >> bit % 64 & 1U) == 0 ||
            !record_row_get(inventory->txn, inventory->number * LOT_SIZE + bit + 1, &row)) {
            continue;
        }
        const enum retention_class retention_class = record_retention_class(&row);
        const uint64_t time_ms = record_retention_time(&row);
        if (!is_seen[retention_class] || time_ms < lot->due_ms[retention_class]) {
            lot->due_ms[retention_class] = time_ms;
        }
        is_seen[retention_class] = true;
    }
}

static void redate_class(struct lot *lot, struct search_time *time,
                         const struct lot_records *wanted)
{
    struct dated_record records[LOT_SIZE];
    uint64_t *due_ms = &lot->due_ms[wanted->retention_class];
    const size_t count = inventory_list(time, wanted, records);
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || records[i].time_ms < *due_ms) {
            *due_ms = records[i].time_ms;
        }
    }
}

void inventory_redate(struct inventory *inventory, uint64_t number, uint64_t now_ms)
{
    struct search_time time = {.txn = inventory->txn};
    inventory_load(inventory, number);
    for (unsigned i = 0; i < RETENTION_CLASS_COUNT; i++) {
        const struct lot_records wanted = {&inventory->lot, number, (enum retention_class)i,
                                           now_ms};
        redate_class(&inventory->lot, &time, &wanted);
    }
}

void inventory_trim(struct inventory *inventory, uint64_t sequence)
{
    uint64_t key;
    if (sequence % LOT_SIZE != 0) {
        return;
    }
    write_lot(inventory);
    txn_delete(inventory->txn, TABLE_SEARCH, lot_key(lot_of(sequence), &key));
    inventory->number = UINT64_MAX;
}

/* ---- Reading it ---- */

bool inventory_next_due(struct txn *txn, enum retention_class retention_class,
                        uint64_t sequence_max, struct lot_due *at)
{
    const uint64_t prefix = search_row_word(SEARCH_ROW_DUE, (uint64_t)retention_class << DUE_BITS);
    uint64_t words[2];
    bool found = false;
    struct scan scan;
    scan_open(&scan, txn, TABLE_SEARCH);
    bool more = scan_seek(&scan, due_key(retention_class, *at, words));
    for (unsigned skipped = 0; more && !found && skipped < SKIPPED_MAX; skipped++) {
        if (!search_row_words(scan.key, words) || (words[0] & ~DUE_MS_MAX) != prefix) {
            break;
        }
        *at = (struct lot_due){.due_ms = words[0] & DUE_MS_MAX, .number = words[1]};
        found = sequence_max > 0 && at->number <= lot_of(sequence_max);
        more = found || scan_next(&scan);
    }
    scan_close(&scan);
    return found;
}

void inventory_get_lot(struct txn *txn, uint64_t number, struct lot *out)
{
    uint64_t key;
    words_get(txn, lot_key(number, &key), out, sizeof *out);
}

static uint64_t find_time(struct search_time *time, uint64_t sequence, uint64_t now_ms)
{
    struct record_row row;
    if (search_time_block(time, sequence)) {
        const uint64_t own_ms = numbers_get(&time->times, (size_t)(sequence - time->block));
        if (own_ms >= RECORD_STORED_MS_MIN &&
            (now_ms == 0 || own_ms <= now_ms + RECORD_AHEAD_MS_MAX)) {
            return own_ms;
        }
    }
    return record_row_get(time->txn, sequence, &row) ? record_age_time(&row, now_ms) : UINT64_MAX;
}

size_t inventory_list(struct search_time *time, const struct lot_records *wanted,
                      struct dated_record out[LOT_SIZE])
{
    size_t count = 0;
    for (size_t word = 0; word < LOT_WORDS; word++) {
        for (uint64_t bits = lot_word(wanted->lot, wanted->retention_class, word); bits != 0;) {
            const uint64_t sequence = wanted->number * LOT_SIZE + word * 64 + bit_take(&bits) + 1;
            out[count++] =
                (struct dated_record){sequence, find_time(time, sequence, wanted->now_ms)};
        }
    }
    return count;
}

static const struct lot *read_lot(struct inventory_reader *reader, uint64_t sequence)
{
    if (reader->number != lot_of(sequence) + 1) {
        inventory_get_lot(reader->txn, lot_of(sequence), &reader->lot);
        reader->number = lot_of(sequence) + 1;
    }
    return &reader->lot;
}

/* The word of `expired` that has this sequence's bit. */
static uint64_t expired_word(struct inventory_reader *reader, uint64_t sequence)
{
    const struct export_counters *export = &reader->txn->head->export;
    if (export->expired == 0 || sequence <= export->trimmed || sequence > export->counted) {
        return 0;
    }
    return read_lot(reader, sequence)->expired[(sequence - 1) % LOT_SIZE / 64];
}

bool inventory_is_expired(struct inventory_reader *reader, uint64_t sequence)
{
    return (expired_word(reader, sequence) >> (sequence - 1) % 64 & 1U) != 0;
}

uint64_t inventory_skip_expired(struct inventory_reader *reader, uint64_t sequence)
{
    while (inventory_is_expired(reader, sequence)) {
        const bool is_all = expired_word(reader, sequence) == UINT64_MAX;
        sequence = is_all ? (sequence - 1) / 64 * 64 + 65 : sequence + 1;
    }
    return sequence;
}

uint64_t inventory_count_expired(struct txn *txn, uint64_t after, uint64_t last)
{
    struct inventory_reader reader = {.txn = txn};
    uint64_t count = 0;
    while (after < last) {
        const uint64_t width = last - after < 64 - after % 64 ? last - after : 64 - after % 64;
        const uint64_t bits = expired_word(&reader, after + 1) >> after % 64 << (64 - width);
        count += word_count_bits(bits);
        after += width;
    }
    return count;
}

/* The bits of those of the 64 sequences from `first` on that are at or below `last`. */
static uint64_t bits_up_to(uint64_t first, uint64_t last)
{
    if (last < first) {
        return 0;
    }
    return last - first >= 63 ? UINT64_MAX : (UINT64_C(2) << (last - first)) - 1;
}

void inventory_mask(struct txn *txn, struct bit_range range, bool all_gaps)
{
    const struct export_counters *export = &txn->head->export;
    struct inventory_reader reader = {.txn = txn};
    uint64_t *words = range.words;
    if (export->expired == 0) {
        return;
    }
    for (uint64_t first = range.first; first <= range.last && first <= export->counted;
         first += 64, words++) {
        const uint64_t covered =
            bits_up_to(first, export->counted) & ~bits_up_to(first, export->trimmed);
        if ((*words & covered) != 0) {
            const struct lot *lot = read_lot(&reader, first);
            const size_t word = (size_t)((first - 1) % LOT_SIZE / 64);
            const uint64_t gaps = ~(lot->low[word] | lot->high[word]);
            *words &= ~(covered & (all_gaps ? gaps : lot->expired[word]));
        }
    }
}
