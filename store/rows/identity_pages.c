/*
 * Reading and changing pages of identities.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "identity_pages.h"

#include <stdlib.h>

#include "base/number.h"
#include "big_endian.h"
#include "block_table.h"
#include "store/retention_class.h"

#define DIGITS_MAX 18U

/* No counter gets so far; all but a ten-thousandth of the hashes are above it. */
#define HASH_MIN UINT64_C(1000000000000)

enum column { MAJOR, MINOR, SEQUENCE, COLUMNS };

#define COLUMN_HEADER_SIZE ((size_t)9)
#define HEADER_SIZE (COLUMNS * COLUMN_HEADER_SIZE)
#define BOUND_SIZE 16U
#define KEY_SIZE_MAX (5 + STORE_SERIAL_SIZE_MAX + STORE_RECORD_ID_SIZE_MAX + BOUND_SIZE)

_Static_assert(KEY_SIZE_MAX <= TXN_KEY_SIZE_MAX, "it fits into struct group_end");

/* A page that was split off leaves room for entries that arrive a little late. */
#define SPLIT_PAGE_SIZE (BLOCK_PAGE_SIZE - BLOCK_PAGE_SIZE / 16)

struct entry {
    uint64_t numbers[COLUMNS];
};

struct group {
    uint64_t kind;
    struct slice serial;
    struct slice prefix;
    bool by_time;
};

static const struct entry last_bound = {{UINT64_MAX, UINT64_MAX}};

static int compare_entries(struct entry left, struct entry right)
{
    const int order = number_compare(left.numbers[MAJOR], right.numbers[MAJOR]);
    return order != 0 ? order : number_compare(left.numbers[MINOR], right.numbers[MINOR]);
}

/* ---- Ids ---- */

/* The number that the id ends with, without leading zeros; 0 if there is none. */
static uint64_t split_id(struct slice id, struct slice *prefix)
{
    const char *text = id.data;
    size_t size = id.size;
    uint64_t number = 0;
    while (size > 0 && id.size - size < DIGITS_MAX && text[size - 1] >= '0' &&
           text[size - 1] <= '9') {
        size--;
    }
    while (size < id.size && text[size] == '0') {
        size++;
    }
    for (size_t i = size; i < id.size; i++) {
        number = number * 10 + (uint64_t)(text[i] - '0');
    }
    *prefix = (struct slice){.data = text, .size = size};
    return number;
}

bool identity_is_hashed(uint64_t kind, struct slice id)
{
    struct slice prefix;
    return kind == RETENTION_KIND_WEB && split_id(id, &prefix) >= HASH_MIN;
}

static uint8_t *put_text(uint8_t *at, struct slice text)
{
    *at++ = (uint8_t)text.size;
    return text.size == 0 ? at : mempcpy(at, text.data, text.size);
}

static struct slice key_of(const struct group *group, struct entry bound,
                           uint8_t storage[KEY_SIZE_MAX])
{
    storage[0] = BLOCK_ROW_IDENTITIES;
    storage[1] = (uint8_t)group->kind;
    uint8_t *at = put_text(storage + 2, group->serial);
    *at++ = group->by_time;
    at = put_text(at, group->prefix);
    at = big_endian_put(at, bound.numbers[MAJOR], 8);
    at = big_endian_put(at, bound.numbers[MINOR], 8);
    return (struct slice){.data = storage, .size = (size_t)(at - storage)};
}

/* ---- Reading ---- */

/* A scan of one group, and the page that it stands at. */
struct cursor {
    struct scan scan;
    uint8_t storage[KEY_SIZE_MAX];
    /* What was sought. */
    struct slice key;

    struct entry bound;
    struct entry lowest;
    size_t widths[COLUMNS];
    size_t entry_size;
    const uint8_t *entries;
    /* At least 1. */
    size_t count;
};

static bool parse_page(struct slice value, struct cursor *out)
{
    const uint8_t *at = value.data;
    if (value.size <= HEADER_SIZE || value.size > BLOCK_PAGE_SIZE) {
        return false;
    }
    out->entry_size = 0;
    for (size_t column = 0; column < COLUMNS; column++, at += COLUMN_HEADER_SIZE) {
        if (at[0] == 0 || at[0] > sizeof(uint64_t)) {
            return false;
        }
        out->widths[column] = at[0];
        out->lowest.numbers[column] = big_endian_get(at + 1, 8);
        out->entry_size += at[0];
    }
    out->entries = at;
    out->count = (value.size - HEADER_SIZE) / out->entry_size;
    return (value.size - HEADER_SIZE) % out->entry_size == 0;
}

/* False if the scan has left the group. */
static bool read_page(struct cursor *cursor)
{
    const struct slice key = cursor->scan.key;
    const size_t group_size = cursor->key.size - BOUND_SIZE;
    if (key.size != cursor->key.size || memcmp(key.data, cursor->key.data, group_size) != 0) {
        return false;
    }
    if (!parse_page(cursor->scan.value, cursor)) {
        txn_fail(cursor->scan.txn, fail(STATUS_CORRUPT, "a page of identities does not parse"));
        return false;
    }
    const uint8_t *bound = (const uint8_t *)key.data + group_size;
    cursor->bound = (struct entry){{big_endian_get(bound, 8), big_endian_get(bound + 8, 8)}};
    return true;
}

static struct entry entry_at(const struct cursor *cursor, size_t index)
{
    struct entry entry = cursor->lowest;
    const uint8_t *at = cursor->entries + index * cursor->entry_size;
    for (size_t column = 0; column < COLUMNS; at += cursor->widths[column++]) {
        entry.numbers[column] += big_endian_get(at, cursor->widths[column]);
    }
    return entry;
}

/* How many entries of the page are below this one. */
static size_t count_below(const struct cursor *cursor, struct entry wanted)
{
    size_t low = 0;
    size_t high = cursor->count;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (compare_entries(entry_at(cursor, middle), wanted) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* Go to the page on which the entry belongs. If there is none: false, or with `or_last` go to the
 * group's last page. The scan is open in any case. */
static bool open_at(struct cursor *cursor, struct txn *txn, const struct group *group,
                    struct entry wanted, bool or_last)
{
    struct scan *scan = &cursor->scan;
    cursor->key = key_of(group, wanted, cursor->storage);
    scan_open(scan, txn, TABLE_BLOCK);
    if (scan_near(scan, cursor->key) && read_page(cursor) &&
        compare_entries(entry_at(cursor, 0), wanted) <= 0 &&
        compare_entries(wanted, cursor->bound) <= 0) {
        return true;
    }
    const bool has_landed = scan_seek(scan, cursor->key);
    if (has_landed && read_page(cursor)) {
        return true;
    }
    return or_last && (has_landed ? scan_previous(scan) : scan_last(scan)) && read_page(cursor);
}

/* The end of this key's group, with UINT64_MAX until it is read; NULL if there is no room. */
static struct group_end *find_end(struct group_ends *ends, struct slice key)
{
    key.size -= BOUND_SIZE;
    for (size_t i = 0; i < ends->count; i++) {
        if (slice_equal(key, (struct slice){ends->items[i].key, ends->items[i].key_size})) {
            return &ends->items[i];
        }
    }
    if (ends->count == GROUP_ENDS_MAX) {
        return NULL;
    }
    struct group_end *end = &ends->items[ends->count++];
    memcpy(end->key, key.data, key.size);
    end->key_size = key.size;
    end->highest = UINT64_MAX;
    return end;
}

/* Whether the number is known to be above all first numbers of the group. So are those of most new
 * records, each of which is looked for three times. */
static bool is_beyond(struct txn *txn, const struct group *group, uint64_t major)
{
    uint8_t storage[KEY_SIZE_MAX];
    struct group_end *end =
        txn->hints == NULL ? NULL
                           : find_end(txn->hints->group_ends, key_of(group, last_bound, storage));
    if (end != NULL && end->highest == UINT64_MAX) {
        struct cursor cursor;
        const bool has_page = open_at(&cursor, txn, group, last_bound, true);
        if (!failed(txn->status)) {
            end->highest = has_page ? entry_at(&cursor, cursor.count - 1).numbers[MAJOR] : 0;
        }
        scan_close(&cursor.scan);
    }
    return end != NULL && major > end->highest;
}

/* The entries that have the first number of `from`. */
struct walk {
    struct group group;
    struct entry from;
    void *context;
    identity_visit visit;
};

static bool visit_entry(const struct walk *walk, struct entry entry)
{
    return entry.numbers[MAJOR] == walk->from.numbers[MAJOR] &&
           walk->visit(walk->context,
                       (struct revision){entry.numbers[MINOR], entry.numbers[SEQUENCE]});
}

static void walk_up(struct txn *txn, const struct walk *walk)
{
    struct cursor cursor;
    bool more = open_at(&cursor, txn, &walk->group, walk->from, false);
    for (size_t at = more ? count_below(&cursor, walk->from) : 0; more; at = 0) {
        while (more && at < cursor.count) {
            more = visit_entry(walk, entry_at(&cursor, at++));
        }
        more = more && cursor.bound.numbers[MAJOR] == walk->from.numbers[MAJOR] &&
               scan_next(&cursor.scan) && read_page(&cursor);
    }
    scan_close(&cursor.scan);
}

/* Those below `from`. */
static void walk_down(struct txn *txn, const struct walk *walk)
{
    struct cursor cursor;
    bool more = open_at(&cursor, txn, &walk->group, walk->from, true);
    while (more) {
        for (size_t at = count_below(&cursor, walk->from); more && at > 0;) {
            more = visit_entry(walk, entry_at(&cursor, --at));
        }
        more = more && scan_previous(&cursor.scan) && read_page(&cursor);
    }
    scan_close(&cursor.scan);
}

/* The sequence of this entry; 0 if the group does not have it. */
static uint64_t find(struct txn *txn, const struct group *group, struct entry wanted)
{
    struct cursor cursor;
    uint64_t sequence = 0;
    if (is_beyond(txn, group, wanted.numbers[MAJOR])) {
        return 0;
    }
    if (open_at(&cursor, txn, group, wanted, false)) {
        const size_t at = count_below(&cursor, wanted);
        if (at < cursor.count && compare_entries(entry_at(&cursor, at), wanted) == 0) {
            sequence = entry_at(&cursor, at).numbers[SEQUENCE];
        }
    }
    scan_close(&cursor.scan);
    return sequence;
}

void identity_pages_walk(struct txn *txn, const struct story_query *query, void *context,
                         identity_visit visit)
{
    const bool down = query->below != 0;
    struct walk walk = {.group = {.kind = query->kind, .serial = query->serial},
                        .context = context,
                        .visit = visit};
    const uint64_t number = split_id(query->id, &walk.group.prefix);
    if (identity_is_hashed(query->kind, query->id) &&
        (down ? query->time_ms < query->below : query->time_ms >= query->from_revision)) {
        struct group by_time = walk.group;
        by_time.by_time = true;
        const uint64_t sequence = find(txn, &by_time, (struct entry){{query->time_ms, number}});
        if (sequence != 0) {
            (void)visit(context, (struct revision){query->time_ms, sequence});
        }
    }
    if (is_beyond(txn, &walk.group, number)) {
        return;
    }
    walk.from = (struct entry){{number, down ? query->below : query->from_revision}};
    if (down) {
        walk_down(txn, &walk);
    } else {
        walk_up(txn, &walk);
    }
}

/* ---- Writing ---- */

/* The range of each column, in some entries. */
struct extent {
    struct entry lowest;
    struct entry highest;
};

static size_t width_of(const struct extent *extent, size_t column)
{
    const uint64_t difference = extent->highest.numbers[column] - extent->lowest.numbers[column];
    return 8 - (size_t)__builtin_clzll(difference | 1U) / 8;
}

/* How many of the entries, at least one, fit into a page of this size. */
static size_t fit(const struct entry *entries, size_t count, size_t size_max, struct extent *out)
{
    *out = (struct extent){entries[0], entries[0]};
    for (size_t fitting = 1; fitting < count; fitting++) {
        struct extent wider = *out;
        size_t entry_size = 0;
        for (size_t column = 0; column < COLUMNS; column++) {
            const uint64_t number = entries[fitting].numbers[column];
            uint64_t *lowest = &wider.lowest.numbers[column];
            uint64_t *highest = &wider.highest.numbers[column];
            *lowest = number < *lowest ? number : *lowest;
            *highest = number > *highest ? number : *highest;
            entry_size += width_of(&wider, column);
        }
        if (HEADER_SIZE + (fitting + 1) * entry_size > size_max) {
            return fitting;
        }
        *out = wider;
    }
    return count;
}

static void put_page(struct txn *txn, struct slice key, const struct entry *entries, size_t count,
                     const struct extent *extent)
{
    uint8_t page[BLOCK_PAGE_SIZE];
    size_t widths[COLUMNS];
    uint8_t *at = page;
    for (size_t column = 0; column < COLUMNS; column++) {
        widths[column] = width_of(extent, column);
        at = big_endian_put(at, widths[column], 1);
        at = big_endian_put(at, extent->lowest.numbers[column], 8);
    }
    for (size_t i = 0; i < count; i++) {
        for (size_t column = 0; column < COLUMNS; column++) {
            at = big_endian_put(at, entries[i].numbers[column] - extent->lowest.numbers[column],
                                widths[column]);
        }
    }
    txn_put(txn, TABLE_BLOCK, key, (struct slice){.data = page, .size = (size_t)(at - page)});
}

/* Let these entries be all that the page with this bound had. What does not fit is split off in
 * front: full pages at the group's end, where it grows, and halves elsewhere. */
static void replace_page(struct txn *txn, const struct group *group, struct entry bound,
                         const struct entry *entries, size_t count)
{
    const bool is_last = compare_entries(bound, last_bound) == 0;
    uint8_t key[KEY_SIZE_MAX];
    struct extent extent;
    if (count == 0) {
        txn_delete(txn, TABLE_BLOCK, key_of(group, bound, key));
        return;
    }
    while (fit(entries, count, BLOCK_PAGE_SIZE, &extent) < count) {
        const size_t taken = fit(entries, is_last ? count : count / 2, SPLIT_PAGE_SIZE, &extent);
        put_page(txn, key_of(group, entries[taken - 1], key), entries, taken, &extent);
        entries += taken;
        count -= taken;
    }
    put_page(txn, key_of(group, bound, key), entries, count, &extent);
}

/* ---- Changing ---- */

struct change {
    struct group group;
    struct entry entry;
};

static int compare_groups(const struct group *left, const struct group *right)
{
    int order = number_compare(left->kind * 2 + left->by_time, right->kind * 2 + right->by_time);
    order = order != 0 ? order : slice_compare(left->serial, right->serial);
    return order != 0 ? order : slice_compare(left->prefix, right->prefix);
}

static int compare_changes(const void *left, const void *right)
{
    const struct change *l = left;
    const struct change *r = right;
    const int order = compare_groups(&l->group, &r->group);
    return order != 0 ? order : compare_entries(l->entry, r->entry);
}

/* Make the text borrow from the arena. `*kept` is the last such copy, which mostly fits. */
static bool keep_text(struct txn *txn, struct slice *text, struct slice *kept)
{
    if (kept->data == NULL || !slice_equal(*text, *kept)) {
        *kept = arena_try_copy(txn->arena, *text);
    }
    *text = *kept;
    return kept->data != NULL;
}

void identity_pages_reserve(struct txn *txn, size_t block_count, struct buffer *list)
{
    if (!buffer_try_reserve(list, block_count * BLOCK_RECORDS_MAX * sizeof(struct change))) {
        txn_fail(txn, fail(STATUS_NO_MEMORY, "list identities"));
    }
}

void identity_pages_list(struct txn *txn, const struct record_block *block, struct buffer *list)
{
    struct group kept = {0};
    for (size_t i = 0; i < block->records.count; i++) {
        struct record_row row;
        (void)record_row_parse(block->records.stored[i], &row);
        struct group group = {.kind = row.kind,
                              .serial = row.serial,
                              .by_time = identity_is_hashed(row.kind, row.id) &&
                                         row.revision == row.observed_at_ms};
        const uint64_t number = split_id(row.id, &group.prefix);
        const bool is_kept = keep_text(txn, &group.serial, &kept.serial) &&
                             keep_text(txn, &group.prefix, &kept.prefix);
        const struct change change = {
            group,
            {{group.by_time ? row.revision : number, group.by_time ? number : row.revision,
              block->records.sequences[i]}}};
        if (!is_kept || !buffer_try_append(list, &change, sizeof change)) {
            txn_fail(txn, fail(STATUS_NO_MEMORY, "list identities"));
        }
    }
}

/* Write what the page has after these changes, and return how many entries those are. */
static size_t merge(struct cursor *page, const struct change *changes, size_t count, bool adds,
                    struct entry *out)
{
    size_t merged = 0;
    size_t at = 0;
    for (size_t i = 0; i < count; i++) {
        const size_t end = at == page->count ? at : count_below(page, changes[i].entry);
        for (; at < end; at++) {
            out[merged++] = entry_at(page, at);
        }
        const bool is_there =
            at < page->count && compare_entries(entry_at(page, at), changes[i].entry) == 0;
        if (is_there == adds) {
            txn_fail(page->scan.txn, fail(STATUS_CORRUPT, "the identity of record %llu is %s",
                                          (unsigned long long)changes[i].entry.numbers[SEQUENCE],
                                          adds ? "there twice" : "missing"));
            return 0;
        }
        if (adds) {
            out[merged++] = changes[i].entry;
        } else {
            at++;
        }
    }
    for (; at < page->count; at++) {
        out[merged++] = entry_at(page, at);
    }
    return merged;
}

/* Make the first change, and those after it that concern the same page. Returns how many. */
static size_t change_page(struct txn *txn, const struct change *changes, size_t count, bool adds)
{
    const struct group *group = &changes[0].group;
    struct cursor page;
    size_t taken = 1;
    size_t merged = 0;
    if (!open_at(&page, txn, group, changes[0].entry, false)) {
        page.count = 0;
        page.bound = last_bound;
    }
    while (taken < count && compare_groups(group, &changes[taken].group) == 0 &&
           compare_entries(changes[taken].entry, page.bound) <= 0) {
        taken++;
    }
    buffer_clear(&txn->scratch);
    if (buffer_try_reserve(&txn->scratch, (page.count + taken) * sizeof(struct entry))) {
        merged = merge(&page, changes, taken, adds, (struct entry *)(void *)txn->scratch.data);
    } else {
        txn_fail(txn, fail(STATUS_NO_MEMORY, "change a page of identities"));
    }
    scan_close(&page.scan);
    replace_page(txn, group, page.bound, (const struct entry *)(void *)txn->scratch.data, merged);
    return taken;
}

/* Releases the list. */
static void change_pages(struct txn *txn, struct buffer *list, bool adds)
{
    struct change *changes = (struct change *)(void *)list->data;
    const size_t count = list->size / sizeof *changes;
    size_t sorted = 1;
    while (sorted < count && compare_changes(&changes[sorted - 1], &changes[sorted]) < 0) {
        sorted++;
    }
    if (sorted < count) {
        qsort(changes, count, sizeof *changes, compare_changes);
    }
    for (size_t done = 0; done < count && !failed(txn->status);) {
        done += change_page(txn, changes + done, count - done, adds);
    }
    if (txn->hints != NULL) {
        txn->hints->group_ends->count = 0;
    }
    buffer_release(list);
}

void identity_pages_add(struct txn *txn, struct buffer *list)
{
    change_pages(txn, list, true);
}

void identity_pages_remove(struct txn *txn, const struct record_block *block)
{
    struct buffer list = {0};
    identity_pages_list(txn, block, &list);
    change_pages(txn, &list, false);
}
