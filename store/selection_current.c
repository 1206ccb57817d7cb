/*
 * Leaving one record of each message in a set: the current one (see STORE_KEY_LATE).
 *
 * For each key the index lists the successors: records that replaced one with that key. Most
 * successors replace one earlier record for good, and these records are cached. The others are
 * examined anew each time, with all records of their serial and id: a revision that came too late
 * to replace anything, an id that the appliance used again, a dead letter that was retried.
 *
 * A retried dead letter has a new sequence, and the index still has its old one. Both have the
 * same time. So if either turns up, all members of the set with that time are examined.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/units.h"
#include "query_records.h"
#include "search/inventory.h"
#include "search/search_time.h"
#include "selection_private.h"
#include "store_state.h"

/* A set of so few is examined record by record, which also rules out colliding hashes. */
#define FEW_MAX 64U

/* A store has more unindexed records only before index_convert. Nothing lists their successors. */
#define UNINDEXED_MAX (4 * INDEX_STEP)

/* Records that one transaction examines. */
#define EXAMINE_MAX 4096U

/* Of the sequences whose successors are looked up together. */
#define RANGE_WORDS (SEGMENTS_AT_ONCE * SEGMENT_WORDS)

/* A summary of revisions covers successors, and consists of the records that they replaced. */
struct replaced_word {
    /* One more than a multiple of 64: the sequence of the lowest bit. */
    uint64_t first;
    uint64_t bits;
};

/* Successors that follow each other mostly replace records of the same few words. */
#define RECENT_WORDS 8U

/* Ids whose revisions were grouped lately; each of those revisions would ask for that again. */
#define RECENT_IDS 251U

struct pruning {
    struct selection *selection;
    uint64_t *set;
    /* The segment in which the last sequence was dropped. */
    size_t segment;
    /* uint64_t: the times of retried dead letters, and the members that have one of them. */
    struct buffer retried_ms;
    uint64_t *suspects;
    /* Of ids with replaced records, the sequence of the highest revision. */
    uint64_t examined[RECENT_IDS];
};

static bool has_sequence(const struct segment *segment, uint64_t sequence)
{
    return sequence >= segment->first && sequence - segment->first < SEGMENT_SIZE;
}

static int compare_segment(const void *sequence, const void *segment)
{
    const uint64_t wanted = *(const uint64_t *)sequence;
    const struct segment *at = segment;
    return has_sequence(at, wanted) ? 0 : wanted < at->first ? -1 : 1;
}

static struct replaced_word word_of(uint64_t sequence)
{
    return (struct replaced_word){.first = (sequence - 1) / 64 * 64 + 1,
                                  .bits = UINT64_C(1) << (sequence - 1) % 64};
}

static void drop_word(struct pruning *pruning, struct replaced_word word)
{
    const struct selection *selection = pruning->selection;
    const struct segment *segment = &selection->segments[pruning->segment];
    if (!has_sequence(segment, word.first)) {
        segment = bsearch(&word.first, selection->segments, selection->segment_count,
                          sizeof *segment, compare_segment);
    }
    if (segment != NULL) {
        pruning->segment = (size_t)(segment - selection->segments);
        pruning->set[pruning->segment * SEGMENT_WORDS + (word.first - segment->first) / 64] &=
            ~word.bits;
    }
}

static void drop(struct pruning *pruning, uint64_t sequence)
{
    drop_word(pruning, word_of(sequence));
}

static void check_time(const struct selection *selection, struct txn *txn)
{
    if (!selection_has_time(selection)) {
        txn_fail(txn, fail(STATUS_BUSY, "counting takes too long"));
    }
}

/* ---- All records of one serial and id ---- */

static bool have_time(struct txn *txn, const uint64_t *sequences, size_t count, uint64_t time_ms)
{
    struct record_row row;
    for (size_t i = 0; i < count; i++) {
        if (record_row_get(txn, sequences[i], &row) && row.observed_at_ms != time_ms) {
            return false;
        }
    }
    return true;
}

static void find_beginnings(const struct selection *selection, struct txn *txn,
                            const uint64_t *sequences, size_t count, bool *begins)
{
    struct arena arena = {0};
    struct record_view *views = arena_try_alloc(&arena, count, sizeof *views);
    struct record_row row;
    bool done = views != NULL;
    for (size_t i = 0; done && i < count && record_row_get(txn, sequences[i], &row); i++) {
        views[i].body = arena_try_copy(&arena, row.body);
        done = views[i].body.data != NULL;
    }
    const struct status status =
        done ? selection->find_beginnings(&(struct codec_list){views, count}, &arena, begins)
             : fail(STATUS_NO_MEMORY, "count messages");
    arena_release(&arena);
    if (failed(status)) {
        txn_fail(txn, status);
    }
}

/* Drop all revisions of one message but its current one. */
static void drop_replaced(struct pruning *pruning, struct txn *txn, const uint64_t *sequences,
                          size_t count)
{
    const uint64_t current = record_current_of(txn, sequences, count);
    for (size_t i = 0; i < count; i++) {
        if (sequences[i] != current) {
            drop(pruning, sequences[i]);
        }
    }
}

/* Returns whether any record with this serial and id is not current. */
static bool examine_id(struct pruning *pruning, struct txn *txn, const struct record_row *row)
{
    uint64_t sequences[RECORD_REVISIONS_MAX];
    const size_t count = record_revisions(txn, row, pruning->selection->last + 1, sequences);
    if (count <= 1) {
        return false;
    }
    uint64_t *examined = &pruning->examined[sequences[count - 1] % RECENT_IDS];
    if (*examined == sequences[count - 1]) {
        return true;
    }
    bool begins[RECORD_REVISIONS_MAX] = {false};
    if (pruning->selection->find_beginnings != NULL &&
        !have_time(txn, sequences, count, row->observed_at_ms)) {
        find_beginnings(pruning->selection, txn, sequences, count, begins);
    }
    size_t first = 0;
    size_t messages = 1;
    for (size_t i = 1; i < count; i++) {
        if (begins[i]) {
            drop_replaced(pruning, txn, &sequences[first], i - first);
            first = i;
            messages++;
        }
    }
    drop_replaced(pruning, txn, &sequences[first], count - first);
    *examined = messages < count ? sequences[count - 1] : *examined;
    return messages < count;
}

/* Returns how many bits the word has. */
static size_t examine_word(struct pruning *pruning, struct txn *txn, size_t word, uint64_t bits,
                           const struct record_query *query)
{
    size_t count = 0;
    for (; bits != 0; count++) {
        uint64_t sequence = selection_sequence(pruning->selection, word, bit_take(&bits));
        struct record_row row;
        if (record_row_get(txn, sequence, &row) && record_row_interim(&row) == 0 &&
            query_fits(query, &row)) {
            (void)examine_id(pruning, txn, &row);
        } else {
            drop(pruning, sequence);
        }
    }
    return count;
}

/* Examine the members in `words` one by one. They must fit the query. */
static void examine_each(struct pruning *pruning, const uint64_t *words, size_t word_count,
                         const struct record_query *query)
{
    struct selection *selection = pruning->selection;
    struct selection_read read;
    size_t word = 0;
    while (word < word_count && selection_read_begin(selection, &read)) {
        if (word > 0) {
            check_time(selection, &read.txn);
        }
        for (size_t examined = 0; word < word_count && examined < EXAMINE_MAX; word++) {
            examined += examine_word(pruning, &read.txn, word, words[word], query);
        }
        selection_read_end(selection, &read);
    }
}

/* ---- Successors ---- */

static void note_retried(struct pruning *pruning, struct txn *txn, uint64_t time_ms)
{
    if (!buffer_try_append(&pruning->retried_ms, &time_ms, sizeof time_ms)) {
        txn_fail(txn, fail(STATUS_NO_MEMORY, "count messages"));
    }
}

static void examine_gap(struct pruning *pruning, struct txn *txn, uint64_t sequence)
{
    struct search_time time = {.txn = txn};
    drop(pruning, sequence);
    if (search_time_block(&time, sequence)) {
        note_retried(pruning, txn, numbers_get(&time.times, (size_t)((sequence - 1) % TIME_BLOCK)));
    }
}

static bool add_replaced(struct buffer *content, uint64_t sequence)
{
    const struct replaced_word word = word_of(sequence);
    struct replaced_word *words = (struct replaced_word *)(void *)content->data;
    const size_t count = content->size / sizeof word;
    for (size_t i = count; i-- > 0 && count - i <= RECENT_WORDS;) {
        if (words[i].first == word.first) {
            words[i].bits |= word.bits;
            return true;
        }
    }
    return buffer_try_append(content, &word, sizeof word);
}

static bool may_be_misfiled(const struct selection *selection, const struct record_row *row)
{
    const struct record_view view = {
        .revision = row->revision, .observed_at_ms = row->observed_at_ms, .body = row->body};
    return selection->may_be_misfiled != NULL && selection->may_be_misfiled(&view);
}

/* Whether `row` joined a scan that was stored before it. Where scanners' logs come first, most mail does. */
static bool has_joined_scan(const struct selection *selection, struct txn *txn,
                            const struct record_row *row, const struct record_row *scan)
{
    if (selection->find_beginnings == NULL || !record_row_may_be_scan(scan) ||
        scan->observed_at_ms > row->observed_at_ms + STORE_SCAN_REACH_MS ||
        row->observed_at_ms > scan->observed_at_ms + STORE_SCAN_REACH_MS) {
        return false;
    }
    uint64_t sequences[RECORD_REVISIONS_MAX];
    bool begins[RECORD_REVISIONS_MAX] = {false};
    const size_t count = record_revisions(txn, row, selection->last + 1, sequences);
    find_beginnings(selection, txn, sequences, count, begins);
    return count > 1 && memchr(&begins[1], true, count - 1) == NULL;
}

/* A higher revision that begins earlier is of the same message, too: it has learned its email's time, as half of all
 * messages do where two gateways stand in a row. */
static bool has_same_start(const struct record_row *row, const struct record_row *replaced)
{
    return row->observed_at_ms == replaced->observed_at_ms ||
           (row->observed_at_ms < replaced->observed_at_ms &&
            replaced->observed_at_ms - row->observed_at_ms <= HOUR_MS &&
            row->revision > replaced->revision && !record_row_may_be_scan(replaced) &&
            !record_row_may_be_scan(row));
}

/* Add the successor to the summary if what it replaced cannot change any more. An unindexed record
 * may still be retried without leaving a trace. */
static void examine_successor(struct pruning *pruning, struct txn *txn, uint64_t sequence,
                              struct summary *summary)
{
    struct record_row row;
    struct record_row replaced;
    if (!record_row_get(txn, sequence, &row)) {
        examine_gap(pruning, txn, sequence);
        return;
    }
    if ((row.flags & RECORD_FLAG_MOVED) == 0 && may_be_misfiled(pruning->selection, &row)) {
        (void)examine_id(pruning, txn, &row);
        return;
    }
    /* An interim record counts as replaced from the start. */
    const bool is_interim = record_row_interim(&row) != 0;
    const uint64_t before = is_interim ? sequence : search_replaced(txn, sequence, &row, &replaced);
    const bool is_indexed = sequence < pruning->selection->unindexed;
    bool is_final = before == 0;
    if ((row.flags & RECORD_FLAG_MOVED) != 0) {
        note_retried(pruning, txn, row.observed_at_ms);
        (void)examine_id(pruning, txn, &row);
    } else if (is_interim || (before != 0 && before != sequence &&
                              (has_same_start(&row, &replaced) ||
                               has_joined_scan(pruning->selection, txn, &row, &replaced)))) {
        is_final = is_indexed && add_replaced(&summary->content, before);
        drop(pruning, before);
    } else if (before != 0 && record_row_get(txn, sequence, &row)) {
        is_final = !examine_id(pruning, txn, &row);
    }
    if (is_final && is_indexed) {
        bit_set(summary->cover, sequence - summary->first);
    }
}

/* Whether a selection that began later has added successors that this one does not have. */
static bool is_ahead(const struct selection *selection, const struct summary *summary)
{
    const uint64_t bit = selection->last + 1 - summary->first;
    const size_t word = (size_t)(bit / 64);
    return bit < SEGMENT_SIZE &&
           (summary->cover[word] >> bit % 64 != 0 ||
            !bits_are_empty(&summary->cover[word + 1], SEGMENT_WORDS - word - 1));
}

/* Dead letters below the trimmed are examined one by one instead. */
static void apply_summary(struct pruning *pruning, const struct summary *summary)
{
    const uint64_t trimmed = pruning->selection->trimmed;
    for (size_t at = 0; at < summary->content.size; at += sizeof(struct replaced_word)) {
        struct replaced_word word;
        memcpy(&word, summary->content.data + at, sizeof word);
        if (word.first + 63 > trimmed) {
            word.bits &=
                word.first > trimmed ? UINT64_MAX : UINT64_MAX << (trimmed + 1 - word.first);
            drop_word(pruning, word);
        }
    }
}

/* `successors` are those of the summary's segment. The cache is filled inside the transaction,
 * while no other state can be installed. */
static void examine_segment(struct pruning *pruning, uint64_t successors[SEGMENT_WORDS],
                            struct summary *summary)
{
    struct selection *selection = pruning->selection;
    struct summary_cache *cache = &selection->store->summaries;
    struct selection_read read;
    if (bits_are_empty(successors, SEGMENT_WORDS) || !selection_read_begin(selection, &read)) {
        return;
    }
    selection_load(selection, &read.txn, summary);
    if (!summary_cache_get(cache, summary) || is_ahead(selection, summary)) {
        memset(summary->cover, 0, sizeof summary->cover);
        buffer_clear(&summary->content);
    }
    apply_summary(pruning, summary);
    for (size_t word = 0; word < SEGMENT_WORDS; word++) {
        successors[word] &= ~summary->cover[word];
    }
    const uint64_t covered = bits_count(summary->cover, SEGMENT_WORDS);
    if (!bits_are_empty(successors, SEGMENT_WORDS)) {
        check_time(selection, &read.txn);
    }
    for (size_t word = 0; word < SEGMENT_WORDS && !failed(read.txn.status); word++) {
        while (successors[word] != 0) {
            uint64_t sequence = summary->first + word * 64 + bit_take(&successors[word]);
            examine_successor(pruning, &read.txn, sequence, summary);
        }
    }
    if (bits_count(summary->cover, SEGMENT_WORDS) > covered && !failed(read.txn.status)) {
        summary->expired = read.head.export.expired;
        summary_cache_put(cache, summary, 1);
    }
    selection_read_end(selection, &read);
}

/* With an id that was used again, the index takes a late part of the earlier message for the successor of the later
 * one. Its own keys are those of the record that it really replaced. `spare` is twice as large as the range. */
static void mark_late_parts(struct selection *selection, struct txn *txn,
                            const struct index_key *key, struct bit_range range, uint64_t *spare)
{
    struct bit_range late = range;
    struct bit_range keyed = range;
    late.words = spare;
    keyed.words = &spare[RANGE_WORDS];
    memset(spare, 0, 2 * RANGE_WORDS * sizeof *spare);
    selection_mark(selection, txn, &STORE_KEY_LATE, false, late);
    if (bits_are_empty(late.words, RANGE_WORDS)) {
        return;
    }
    selection_mark(selection, txn, key, false, keyed);
    for (size_t word = 0; word < RANGE_WORDS; word++) {
        range.words[word] |= late.words[word] & keyed.words[word];
    }
}

/* A successor may lie outside the window, but not before the record that it replaced. */
static void examine_successors(struct pruning *pruning, const struct index_key *key)
{
    struct selection *selection = pruning->selection;
    struct summary summary = {.kind = SUMMARY_KIND_REVISIONS};
    struct selection_read read;
    const uint64_t first_kept = selection->trimmed / SEGMENT_SIZE * SEGMENT_SIZE + 1;
    struct bit_range range = {.words =
                                  selection_alloc(selection, 3 * RANGE_WORDS, sizeof(uint64_t)),
                              .first = selection->segments[0].first};
    range.first = range.first > first_kept ? range.first : first_kept;
    while (range.words != NULL && range.first <= selection->last &&
           selection_read_begin(selection, &read)) {
        range.last = range.first + SEGMENTS_AT_ONCE * SEGMENT_SIZE - 1;
        memset(range.words, 0, RANGE_WORDS * sizeof(uint64_t));
        selection_mark(selection, &read.txn, key, true, range);
        if (key != NULL) {
            mark_late_parts(selection, &read.txn, key, range, &range.words[RANGE_WORDS]);
        }
        selection_read_end(selection, &read);
        for (size_t i = 0; i < SEGMENTS_AT_ONCE; i++) {
            summary.first = range.first + i * SEGMENT_SIZE;
            examine_segment(pruning, &range.words[i * SEGMENT_WORDS], &summary);
        }
        range.first = range.last + 1;
    }
    buffer_release(&summary.content);
}

/* ---- Dead letters ---- */

static void note_suspects(void *context, size_t word, const uint64_t times_ms[64])
{
    struct pruning *pruning = context;
    const struct buffer *retried = &pruning->retried_ms;
    for (uint64_t left = pruning->set[word]; left != 0;) {
        unsigned bit = bit_take(&left);
        if (bsearch(&times_ms[bit], retried->data, retried->size / sizeof(uint64_t),
                    sizeof(uint64_t), numbers_order) != NULL) {
            pruning->suspects[word] |= UINT64_C(1) << bit;
        }
    }
}

static void examine_retried(struct pruning *pruning, const struct record_query *query)
{
    struct selection *selection = pruning->selection;
    struct buffer *retried = &pruning->retried_ms;
    if (retried->size == 0) {
        return;
    }
    qsort(retried->data, retried->size / sizeof(uint64_t), sizeof(uint64_t), numbers_order);
    pruning->suspects = selection_new_set(selection);
    selection_times(selection, pruning->set, pruning, note_suspects);
    examine_each(pruning, pruning->suspects, selection->word_count, query);
}

/* The words of a set that can have dead letters below the trimmed. */
static size_t count_trimmed_words(const struct selection *selection)
{
    size_t count = 0;
    while (count < selection->word_count &&
           selection_sequence(selection, count, 0) <= selection->trimmed) {
        count++;
    }
    return count;
}

/* A message that expired while the set was made may be in it with all its revisions. */
static void drop_newly_expired(struct selection *selection, uint64_t *set)
{
    struct selection_read read;
    bool has_changed = true;
    for (size_t i = 0; has_changed && i < selection->segment_count; i++) {
        const uint64_t first = selection->segments[i].first;
        if (!selection_read_begin(selection, &read)) {
            return;
        }
        has_changed = read.head.export.expired != selection->expired;
        if (has_changed) {
            inventory_mask(
                &read.txn,
                (struct bit_range){set + i * SEGMENT_WORDS, first, first + SEGMENT_SIZE - 1}, true);
        }
        selection_read_end(selection, &read);
    }
}

void selection_keep_current(struct selection *selection, uint64_t *set,
                            const struct index_key *keys, size_t key_count)
{
    struct pruning pruning = {.selection = selection, .set = set};
    struct record_query query = {0};
    for (; query.key_count < key_count && query.key_count < STORE_QUERY_KEYS_MAX;
         query.key_count++) {
        query.keys[query.key_count] = keys[query.key_count];
    }
    if (selection_count(selection, set) <= FEW_MAX ||
        selection->last >= selection->unindexed + UNINDEXED_MAX) {
        examine_each(&pruning, set, selection->word_count, &query);
    } else {
        examine_each(&pruning, set, count_trimmed_words(selection), &query);
        examine_successors(&pruning, key_count > 0 ? keys : NULL);
        examine_retried(&pruning, &query);
        buffer_release(&pruning.retried_ms);
    }
    drop_newly_expired(selection, set);
}

void selection_drop_replaced(struct selection *selection, uint64_t *set)
{
    struct pruning pruning = {.selection = selection, .set = set};
    struct summary summary = {.kind = SUMMARY_KIND_REVISIONS};
    struct selection_read read;
    if (selection_count(selection, set) <= FEW_MAX) {
        return;
    }
    for (size_t i = 0; i < selection->segment_count && selection_read_begin(selection, &read);
         i++) {
        summary.first = selection->segments[i].first;
        selection_load(selection, &read.txn, &summary);
        if (summary_cache_get(&selection->store->summaries, &summary) &&
            !is_ahead(selection, &summary)) {
            apply_summary(&pruning, &summary);
        }
        selection_read_end(selection, &read);
    }
    buffer_release(&summary.content);
}
