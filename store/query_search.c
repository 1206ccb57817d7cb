/*
 * Search: the last stored first, through the runs of the index (search_walk.h), and above them, where there are
 * none yet, record by record. So the answer is complete at any time.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "query_records.h"
#include "search/search_time.h"
#include "search/search_walk.h"
#include "store/find_applied.h"
#include "store/store.h"
#include "store_state.h"

/* Of a record that does not fit, and for which a compressed block was read. Those that fit are limited
 * by the size of the page. */
#define EFFORT_OF_DECOMPRESSING (16 * EFFORT_OF_RECORD)

/* ---- What fits ---- */

static bool may_have(const struct record_row *row, uint64_t kind)
{
    const struct index_key overflow = {.kind = kind, .value = slice_of(STORE_KEY_OVERFLOW)};
    return record_row_is_bare(row) || record_row_has(row, &overflow);
}

static bool fits_narrow_keys(const struct record_row *row, const struct index_key *narrow)
{
    bool fits = narrow == NULL || record_key_level(row->flags) < STORE_NARROW_KEY_LEVEL ||
                record_row_is_bare(row);
    for (size_t i = 0; !fits && i < STORE_NARROW_KEY_COUNT; i++) {
        fits = record_row_has(row, &narrow[i]);
    }
    return fits;
}

bool query_fits_firmly(const struct record_query *query, const struct record_row *row)
{
    for (size_t i = 0; i < query->key_count; i++) {
        /* A key that was given below its level meant something else. */
        const bool is_outdated =
            query->levels[i] > STORE_LEVEL_REKEY && record_row_has_older(row, query, i);
        if (is_outdated ||
            (query_key_is_loose(query, i) && !record_row_has(row, &query->keys[i]))) {
            return false;
        }
    }
    return true;
}

bool query_fits(const struct record_query *query, const struct record_row *row)
{
    if (row->observed_at_ms < query->since_ms ||
        (query->until_ms != 0 && row->observed_at_ms > query->until_ms) ||
        (query->kind != 0 && row->kind != query->kind) ||
        (query->serial.size > 0 && !slice_equal(row->serial, query->serial))) {
        return false;
    }
    for (size_t i = 0; i < query->key_count; i++) {
        if (!record_row_has(row, &query->keys[i]) &&
            !(query->loose[i] && may_have(row, query->keys[i].kind)) &&
            !record_row_has_older(row, query, i)) {
            return false;
        }
        if (!fits_narrow_keys(row, query->narrow[i])) {
            return false;
        }
    }
    return true;
}

static void spend(struct finding *finding, uint64_t effort)
{
    finding->effort -= effort < finding->effort ? effort : finding->effort;
}

/* Look at the record; the search ends when the page is full, or nothing more may be looked at. */
static void consider(struct finding *finding, uint64_t sequence, const struct record_row *row)
{
    const struct record_query *query = finding->query;
    spend(finding, EFFORT_OF_RECORD);
    if (query_fits(query, row) &&
        (!query->newest_only || record_current(finding->txn, row, UINT64_MAX) == sequence)) {
        if (finding->out != NULL) {
            struct record_view *view = finding->out->items;
            record_view_fill(finding->txn, sequence, row, view + finding->out->count);
            view[finding->out->count++].fits = query_fits_firmly(query, row);
        }
        if (finding->visit != NULL) {
            finding->visit(finding, sequence, row);
        }
        finding->found++;
    }
    if (finding->found == finding->wanted || finding->effort == 0) {
        finding->next = sequence > 1 ? sequence : 0;
        finding->ended = true;
    }
}

static bool has_ended(const struct finding *finding)
{
    return finding->ended || failed(finding->txn->status);
}

/* ---- Record by record ---- */

static void read_range(struct finding *finding, uint64_t first, uint64_t last)
{
    struct record_row row;
    while (!has_ended(finding)) {
        const uint64_t sequence = record_row_previous(finding->txn, last, first, &row);
        if (sequence == 0) {
            break;
        }
        consider(finding, sequence, &row);
        last = sequence - 1;
    }
}

/* What the runs do not hold: fewer than INDEX_STEP records, unless index_convert is due. */
static void read_tail(struct finding *finding, uint64_t first, uint64_t last)
{
    uint64_t sequences[INDEX_STEP];
    if (finding->tail == NULL || finding->query->key_count == 0 || last - first >= INDEX_STEP) {
        read_range(finding, first, last);
        return;
    }
    size_t count =
        search_tail_sift(finding->tail, finding->txn, finding->query, first, last, sequences);
    for (size_t i = 0; i < count && !has_ended(finding); i++) {
        struct record_row row;
        if (record_row_get(finding->txn, sequences[i], &row)) {
            /* Mail with many keys often passes its filter by chance. That must not make a probe give up. */
            finding->effort += finding->trusts_index ? EFFORT_OF_RECORD : 0;
            consider(finding, sequences[i], &row);
        }
    }
}

/* ---- Through runs ---- */

/* Read the record unless its time rules it out. Returns the next lower sequence to look at. */
static uint64_t visit_indexed(struct finding *finding, uint64_t sequence)
{
    struct record_row row;
    const uint64_t blocks_read = finding->txn->blocks_read;
    uint64_t next = search_time_skip(&finding->time, sequence);
    if (next == sequence) {
        if (record_row_get(finding->txn, next--, &row)) {
            const bool is_wasted =
                finding->txn->blocks_read != blocks_read && !query_fits(finding->query, &row);
            spend(finding, is_wasted ? EFFORT_OF_DECOMPRESSING : 0);
            consider(finding, sequence, &row);
        } else if (next > 0) {
            next = record_previous(finding->txn, next);
        }
    }
    return search_time_pass(&finding->time, next);
}

/* All records there are. Below the trimmed, few sequences have one. */
static void read_spans(struct finding *finding, uint64_t last)
{
    const uint64_t trimmed = finding->txn->head->export.trimmed;
    while (last > trimmed && last > finding->after_sequence && !has_ended(finding)) {
        last = visit_indexed(finding, last);
    }
    if (last > finding->after_sequence && !has_ended(finding)) {
        read_range(finding, finding->after_sequence + 1, last);
    }
}

static void follow_keys(struct finding *finding, uint64_t last, const struct search_state *state)
{
    struct search_walk walk;
    search_walk_open(&walk, finding->txn, finding->filters, state, finding->query);
    walk.floor = finding->after_sequence;
    while (last > walk.floor && !has_ended(finding)) {
        if (!search_walk_next(&walk, &last, &finding->effort)) {
            finding->next = last <= walk.floor ? 0 : last + 1;
            break;
        }
        if (finding->trusts_index) {
            finding->next = last;
            break;
        }
        last = visit_indexed(finding, last);
    }
    search_walk_close(&walk);
}

void find_records(struct finding *finding)
{
    struct txn *txn = finding->txn;
    const struct record_query *query = finding->query;
    const uint64_t first = finding->after_sequence + 1;
    struct search_state state = {.unindexed = 1};
    uint64_t last = txn->head->export.last_sequence;
    if (query->before_sequence != 0 && query->before_sequence <= last) {
        last = query->before_sequence - 1;
    }
    finding->time =
        (struct search_time){.txn = txn, .since_ms = query->since_ms, .until_ms = query->until_ms};
    bool indexed = search_state_get(txn, &state);
    if (last >= state.unindexed) {
        read_tail(finding, first > state.unindexed ? first : state.unindexed, last);
        last = state.unindexed - 1;
    }
    if (!indexed || last < first || has_ended(finding)) {
        return;
    }
    last = search_time_pass(&finding->time, last);
    if (query->key_count == 0) {
        read_spans(finding, last);
    } else {
        follow_keys(finding, last, &state);
    }
}

/* ---- The doors ---- */

bool store_convert_due(struct store *store)
{
    struct txn txn;
    struct search_state state;
    reader_begin(&txn, store, NULL);
    bool due = !search_state_get(&txn, &state) ||
               store->head.export.last_sequence + 1 >= state.unindexed + INDEX_STEP;
    return !failed(reader_end(&txn, store, true, "index")) && due;
}

bool store_needs_filters(const struct store *store)
{
    return store->head.export.last_sequence >= INDEX_STEP;
}

struct status store_filter_step(struct store *store, bool *more)
{
    struct txn txn;
    struct head head;
    struct arena arena = {0};
    flushed_begin(&txn, store, &arena, &head);
    *more = run_filters_step(&store->filters, &txn, RUN_FILTERS_SIZE_MAX);
    arena_release(&arena);
    return flushed_end(&txn, store);
}

/* Returns where to go on. */
static uint64_t find_page(struct txn *txn, struct store *store, const struct record_query *query,
                          size_t count_max, struct codec_list *out)
{
    struct finding finding = {
        .txn = txn,
        .tail = &store->tail,
        .filters = &store->filters,
        .query = query,
        .effort = FINDING_EFFORT,
        .wanted = page_count(count_max),
        .out = out,
    };
    if (page_begin(txn, finding.wanted, sizeof(struct record_view), out) && finding.wanted > 0) {
        find_records(&finding);
    }
    return finding.next;
}

struct status store_find(struct store *store, struct arena *arena, const struct record_query *query,
                         size_t count_max, struct codec_list *out, uint64_t *next)
{
    struct txn txn;
    struct head head;
    flushed_begin(&txn, store, arena, &head);
    *next = find_page(&txn, store, query, count_max, out);
    return flushed_end(&txn, store);
}

struct status store_find_applied(struct store *store, struct arena *arena,
                                 const struct record_query *query, size_t count_max,
                                 struct codec_list *out, uint64_t *next)
{
    struct txn txn;
    reader_begin(&txn, store, arena);
    *next = find_page(&txn, store, query, count_max, out);
    return reader_end(&txn, store, true, "record");
}

struct status store_has_applied(struct store *store, uint64_t sequence, bool *out)
{
    struct txn txn;
    reader_begin(&txn, store, NULL);
    *out = sequence != 0 && record_next(&txn, sequence) == sequence;
    return reader_end(&txn, store, true, "record");
}

struct visitor {
    const struct key_visit *visit;
    /* Of struct index_key: those of the present record. */
    struct buffer keys;
};

static void visit_keys(struct finding *finding, uint64_t sequence, const struct record_row *row)
{
    struct visitor *visitor = finding->context;
    const struct key_visit *visit = visitor->visit;
    struct packed_keys packed = row->keys;
    struct index_key key;
    (void)sequence;
    buffer_clear(&visitor->keys);
    while (packed_keys_next(&packed, &key)) {
        if (key.kind == visit->kinds[0] || key.kind == visit->kinds[1]) {
            buffer_append(&visitor->keys, &key, sizeof key);
        }
    }
    visit->on_record(visit->context, (const void *)visitor->keys.data,
                     visitor->keys.size / sizeof key);
}

struct status store_visit_applied(struct store *store, struct arena *arena,
                                  const struct key_visit *visit, uint64_t *next)
{
    struct txn txn;
    struct visitor visitor = {.visit = visit};
    const struct record_query query = {.keys = {visit->key},
                                       .key_count = visit->key.value.size > 0 ? 1 : 0,
                                       .before_sequence = visit->before_sequence};
    struct finding finding = {
        .txn = &txn,
        .tail = &store->tail,
        .filters = &store->filters,
        .query = &query,
        .after_sequence = visit->after_sequence,
        .effort = FINDING_EFFORT,
        .wanted = visit->count_max,
        .visit = visit_keys,
        .context = &visitor,
    };
    reader_begin(&txn, store, arena);
    find_records(&finding);
    buffer_release(&visitor.keys);
    *next = finding.next > visit->after_sequence + 1 ? finding.next : 0;
    return reader_end(&txn, store, true, "record");
}

struct status store_index_stamp(struct store *store, struct index_stamp *out)
{
    struct txn txn;
    struct search_state state = {0};
    reader_begin(&txn, store, NULL);
    (void)search_state_get(&txn, &state);
    const uint64_t pass[] = {state.generation, state.phase, state.keyed, state.rebuilt};
    *out = (struct index_stamp){.last_sequence = store->head.export.last_sequence,
                                .seed = state.seed,
                                .keys_version = mix_hash(0, (struct slice){pass, sizeof pass})};
    return reader_end(&txn, store, true, "index");
}

uint64_t store_hash(uint64_t seed, struct slice bytes)
{
    return mix_hash(seed, bytes);
}

struct status store_find_record(struct store *store, struct arena *arena, uint64_t sequence,
                                const struct record_view **out)
{
    struct txn txn;
    struct head head;
    struct record_row row;
    struct codec_list page = {0};
    flushed_begin(&txn, store, arena, &head);
    if (record_row_get(&txn, sequence, &row) &&
        page_begin(&txn, 1, sizeof(struct record_view), &page)) {
        struct record_view *view = page.items;
        record_view_fill(&txn, sequence, &row, view);
        view->fits = true;
    }
    const struct status status = flushed_end(&txn, store);
    *out = failed(status) ? NULL : page.items;
    return status;
}
