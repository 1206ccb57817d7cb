/*
 * Noting, filling and accepting gaps in logs. store/gaps.h has the overview.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <string.h>
#include <sys/param.h>

#include "apply.h"
#include "base/text.h"
#include "mid_jump.h"
#include "rows/gap_row.h"
#include "rows/log_end.h"
#include "rows/rows.h"
#include "store/refusal.h"
#include "store/schema/gaps.h"

/* Logs have whole seconds, so a file that ends at 10:00:00 is continued by one that begins at 10:00:01. */
#define JOINT_MS 1000U

/* An import has one feed for each named file. As in a feed's folder, a file continues one that ended so shortly before. */
#define FILE_STEP_MAX_MS 30000U

/* Both rows, with room for one item more than is stored. */
struct ledger {
    struct log_gap *gaps;
    size_t gap_count;
    uint64_t last_id;
    struct log_cover *covers;
    size_t cover_count;
    uint64_t now_ms;
    /* NULL below GAP_RUNS_LEVEL; otherwise the memory for lists of runs. */
    struct arena *runs_arena;
    bool has_silences;
};

static void *with_room(struct txn *txn, struct codec_list list, size_t count_max, size_t size)
{
    void *items = arena_alloc(txn->arena, count_max + 1, size);
    if (list.count > 0) {
        memcpy(items, list.items, list.count * size);
    }
    return items;
}

static struct ledger ledger_get(struct apply *apply)
{
    const struct gap_row row = gap_row_get(apply->txn);
    const struct codec_list covers = cover_row_get(apply->txn);
    struct cluster_view cluster = {0};
    (void)cluster_row_get(apply->txn, &cluster);
    return (struct ledger){
        .gaps = with_room(apply->txn, row.gaps, GAPS_MAX, sizeof(struct log_gap)),
        .gap_count = row.gaps.count,
        .last_id = row.last_id,
        .covers = with_room(apply->txn, covers, COVERS_MAX, sizeof(struct log_cover)),
        .cover_count = covers.count,
        .now_ms = apply->stamp->at_ms,
        .runs_arena = cluster.level >= GAP_RUNS_LEVEL ? apply->txn->arena : NULL,
        .has_silences = cluster.level >= GAP_SILENCES_LEVEL,
    };
}

static void ledger_put(struct apply *apply, const struct ledger *ledger)
{
    gap_row_put(apply->txn, &(struct gap_row){{ledger->gaps, ledger->gap_count}, ledger->last_id});
    cover_row_put(apply->txn,
                  (union list_of_log_cover){.items = ledger->covers, .count = ledger->cover_count});
}

static void remove_gap(struct ledger *ledger, size_t index)
{
    ledger->gap_count--;
    memmove(&ledger->gaps[index], &ledger->gaps[index + 1],
            (ledger->gap_count - index) * sizeof *ledger->gaps);
}

static void remove_cover(struct ledger *ledger, size_t index)
{
    ledger->cover_count--;
    memmove(&ledger->covers[index], &ledger->covers[index + 1],
            (ledger->cover_count - index) * sizeof *ledger->covers);
}

static bool overlaps(const struct log_span *span, uint64_t from_ms, uint64_t until_ms)
{
    return span->from_ms <= until_ms && from_ms <= span->until_ms;
}

static bool has_mids(const struct log_span *span)
{
    return span->mids.first != 0;
}

static union list_of_log_cover covers_of(const struct ledger *ledger)
{
    return (union list_of_log_cover){.items = ledger->covers, .count = ledger->cover_count};
}

/* ---- The runs that have reported a gap ---- */

/* False if the run is not among the earlier ones. */
static bool remove_earlier_run(struct log_gap *gap, struct slice run)
{
    struct slice *runs = gap->earlier_runs.items;
    const size_t count = gap->earlier_runs.count;
    gap->earlier_runs.count = 0;
    for (size_t i = 0; i < count; i++) {
        if (!slice_equal(runs[i], run)) {
            runs[gap->earlier_runs.count++] = runs[i];
        }
    }
    return gap->earlier_runs.count < count;
}

static void add_run(const struct ledger *ledger, struct log_gap *gap, struct slice run)
{
    if (ledger->runs_arena != NULL && !slice_equal(gap->reader.run, run)) {
        (void)remove_earlier_run(gap, run);
        const size_t kept = MIN(gap->earlier_runs.count, GAP_EARLIER_RUNS_MAX - 1);
        struct slice *runs = arena_alloc(ledger->runs_arena, kept + 1, sizeof *runs);
        for (size_t i = 0; i < kept; i++) {
            runs[i] = ((const struct slice *)gap->earlier_runs.items)[i];
        }
        runs[kept] = gap->reader.run;
        gap->earlier_runs = (struct codec_list){runs, kept + 1};
    }
    gap->reader.run = run;
}

/* ---- Filling ---- */

/* Whether the cover is another reader's, of the gap's appliance and kind of log. */
static bool may_fill(const struct log_cover *cover, const struct log_gap *gap)
{
    return has_mids(&cover->span) == has_mids(&gap->span) &&
           slice_equal(cover->span.serial, gap->span.serial) &&
           slice_equal(cover->reader.log, gap->reader.log) &&
           !log_reader_equal(&cover->reader, &gap->reader);
}

/* The cover spans all that is open. But two receivers that lose the same second both have covers up to that second, so
 * the gap stays open where the cover's reader has one too. */
static void fill_rest(const struct ledger *ledger, const struct log_cover *cover,
                      struct log_gap *gap)
{
    uint64_t from_ms = UINT64_MAX;
    uint64_t until_ms = 0;
    for (size_t i = 0; i < ledger->gap_count; i++) {
        const struct log_gap *own = &ledger->gaps[i];
        if (log_reader_equal(&own->reader, &cover->reader) &&
            slice_equal(own->span.serial, cover->span.serial) &&
            overlaps(&own->span, gap->open_from_ms, gap->open_until_ms)) {
            from_ms = MIN(from_ms, own->span.from_ms);
            until_ms = MAX(until_ms, own->span.until_ms);
        }
    }
    if (from_ms > until_ms) {
        gap->state = GAP_FILLED;
        return;
    }
    gap->open_from_ms = MAX(gap->open_from_ms, from_ms);
    gap->open_until_ms = MIN(gap->open_until_ms, until_ms);
}

static void fill_start(const struct ledger *ledger, struct log_gap *gap)
{
    for (size_t i = 0; i < ledger->cover_count && gap->state == GAP_OPEN; i++) {
        const struct log_cover *cover = &ledger->covers[i];
        const uint64_t joint_ms = gap->open_from_ms > gap->span.from_ms ? JOINT_MS : 0;
        if (cover->span.from_ms > gap->open_from_ms + joint_ms || !may_fill(cover, gap)) {
            continue;
        }
        if (cover->span.until_ms < gap->open_until_ms) {
            gap->open_from_ms = MAX(gap->open_from_ms, cover->span.until_ms);
        } else {
            fill_rest(ledger, cover, gap);
        }
    }
}

static void fill_end(const struct ledger *ledger, struct log_gap *gap)
{
    for (size_t i = ledger->cover_count; i-- > 0 && gap->state == GAP_OPEN;) {
        const struct log_cover *cover = &ledger->covers[i];
        const uint64_t joint_ms = gap->open_until_ms < gap->span.until_ms ? JOINT_MS : 0;
        if (cover->span.until_ms + joint_ms >= gap->open_until_ms &&
            cover->span.from_ms > gap->open_from_ms && may_fill(cover, gap)) {
            gap->open_until_ms = MIN(gap->open_until_ms, cover->span.from_ms);
        }
    }
}

/* The covers are sorted by their start, so one pass from each end finds all that join. */
static void fill(const struct ledger *ledger, struct log_gap *gap)
{
    if (has_mids(&gap->span)) {
        mid_jump_fill(covers_of(ledger), gap);
        return;
    }
    fill_end(ledger, gap);
    fill_start(ledger, gap);
}

/* ---- Covers ---- */

static size_t find_stalest_cover(const struct ledger *ledger)
{
    size_t stalest = 0;
    for (size_t i = 1; i < ledger->cover_count; i++) {
        if (ledger->covers[i].noted_at_ms < ledger->covers[stalest].noted_at_ms) {
            stalest = i;
        }
    }
    return stalest;
}

static bool has_lost(const struct ledger *ledger, const struct log_reader *reader)
{
    for (size_t i = 0; i < ledger->gap_count; i++) {
        if (log_reader_equal(&ledger->gaps[i].reader, reader)) {
            return true;
        }
    }
    return false;
}

/* Take the covers of the import's neighbouring files into `span`. */
static void join_files(struct ledger *ledger, const struct log_reader *reader,
                       struct log_span *span)
{
    for (size_t i = ledger->cover_count; i-- > 0;) {
        const struct log_cover *known = &ledger->covers[i];
        if (log_reader_equal(&known->reader, reader) && !has_mids(&known->span) &&
            slice_equal(known->span.serial, span->serial) &&
            known->span.from_ms <= span->until_ms + FILE_STEP_MAX_MS &&
            span->from_ms <= known->span.until_ms + FILE_STEP_MAX_MS) {
            span->from_ms = MIN(span->from_ms, known->span.from_ms);
            span->until_ms = MAX(span->until_ms, known->span.until_ms);
            remove_cover(ledger, i);
        }
    }
}

static void add_cover(struct ledger *ledger, const struct log_reader *reader,
                      const struct log_span *span)
{
    size_t place = 0;
    for (; place < ledger->cover_count && ledger->covers[place].span.from_ms <= span->from_ms;
         place++) {
        struct log_cover *known = &ledger->covers[place];
        if (known->span.from_ms == span->from_ms && log_reader_equal(&known->reader, reader) &&
            slice_equal(known->span.serial, span->serial) && !has_mids(&known->span) &&
            !has_mids(span)) {
            known->span.until_ms = MAX(known->span.until_ms, span->until_ms);
            known->noted_at_ms = ledger->now_ms;
            return;
        }
    }
    memmove(&ledger->covers[place + 1], &ledger->covers[place],
            (ledger->cover_count - place) * sizeof *ledger->covers);
    ledger->covers[place] = (struct log_cover){*reader, *span, ledger->now_ms};
    if (++ledger->cover_count > COVERS_MAX) {
        remove_cover(ledger, find_stalest_cover(ledger));
    }
}

/* ---- The limit on gaps ---- */

static struct slice common(struct slice one, struct slice other)
{
    return slice_equal(one, other) ? one : (struct slice){0};
}

static void merge(struct log_gap *gap, const struct log_gap *other)
{
    gap->reader.log = common(gap->reader.log, other->reader.log);
    gap->reader.source = common(gap->reader.source, other->reader.source);
    gap->reader.run = common(gap->reader.run, other->reader.run);
    if (gap->earlier_runs.count + other->earlier_runs.count > 0) {
        /* It is of several runs, so no undo takes it back. */
        gap->reader.run = (struct slice){0};
        gap->earlier_runs.count = 0;
    }
    gap->span.serial = common(gap->span.serial, other->span.serial);
    gap->span.reason = common(gap->span.reason, other->span.reason);
    gap->span.cut = common(gap->span.cut, other->span.cut);
    gap->span.mids = gap->open_mids = (struct mid_range){0};
    gap->span.from_ms = gap->open_from_ms = MIN(gap->open_from_ms, other->open_from_ms);
    gap->span.until_ms = gap->open_until_ms = MAX(gap->open_until_ms, other->open_until_ms);
    gap->span.lines += MIN(other->span.lines, UINT64_MAX - gap->span.lines);
    gap->span.line_size = MAX(gap->span.line_size, other->span.line_size);
    gap->noted_at_ms = MAX(gap->noted_at_ms, other->noted_at_ms);
    gap->settling_since_ms = MIN(gap->settling_since_ms, other->settling_since_ms);
}

/* The time between two gaps. No import can fill a gap of several logs, so those are further apart than any times. */
static uint64_t merge_cost(const struct log_gap *one, const struct log_gap *other)
{
    const uint64_t far_ms = UINT64_MAX / 4;
    if (one->is_web != other->is_web) {
        return UINT64_MAX;
    }
    const uint64_t later_start_ms = MAX(one->open_from_ms, other->open_from_ms);
    const uint64_t earlier_end_ms = MIN(one->open_until_ms, other->open_until_ms);
    const uint64_t between_ms = later_start_ms - MIN(later_start_ms, earlier_end_ms);
    const bool is_same_log = slice_equal(one->span.serial, other->span.serial) &&
                             slice_equal(one->reader.log, other->reader.log);
    return MIN(between_ms, far_ms) + (is_same_log ? 0 : far_ms);
}

struct gap_pair {
    size_t older;
    size_t newer;
    uint64_t cost;
};

static void find_closer(const struct ledger *ledger, size_t older, struct gap_pair *closest)
{
    for (size_t newer = older + 1; newer < ledger->gap_count; newer++) {
        const uint64_t cost = merge_cost(&ledger->gaps[older], &ledger->gaps[newer]);
        if (cost < closest->cost) {
            *closest = (struct gap_pair){older, newer, cost};
        }
    }
}

static void merge_closest(struct ledger *ledger)
{
    struct gap_pair closest = {0, 1, UINT64_MAX};
    for (size_t i = 0; i < ledger->gap_count; i++) {
        find_closer(ledger, i, &closest);
    }
    merge(&ledger->gaps[closest.older], &ledger->gaps[closest.newer]);
    remove_gap(ledger, closest.newer);
}

static void make_room(struct ledger *ledger)
{
    for (size_t i = 0; i < ledger->gap_count; i++) {
        if (ledger->gaps[i].state != GAP_OPEN) {
            remove_gap(ledger, i);
            return;
        }
    }
    merge_closest(ledger);
}

/* ---- Gaps ---- */

static void open_gap(const struct ledger *ledger, struct log_gap *gap, uint64_t from_ms,
                     uint64_t until_ms)
{
    gap->state = GAP_OPEN;
    gap->open_from_ms = from_ms;
    gap->open_until_ms = until_ms;
    gap->open_mids = gap->span.mids;
    gap->noted_at_ms = ledger->now_ms;
    gap->settling_since_ms = 0;
    for (size_t i = 0; gap->reader.source.size > 0 && i < ledger->cover_count; i++) {
        if (ledger->covers[i].reader.source.size > 0 && may_fill(&ledger->covers[i], gap)) {
            gap->settling_since_ms = ledger->now_ms;
        }
    }
}

/* What was filled or accepted stays so, and what is new is open. */
static void grow(const struct ledger *ledger, struct log_gap *gap, const struct log_span *span)
{
    const bool is_earlier = span->from_ms < gap->span.from_ms;
    const bool is_later = span->until_ms > gap->span.until_ms;
    gap->span.lines = MAX(gap->span.lines, span->lines);
    if (!is_earlier && !is_later) {
        return;
    }
    if (gap->state != GAP_OPEN) {
        const uint64_t edge_ms = is_later ? gap->span.until_ms : gap->span.from_ms;
        open_gap(ledger, gap, edge_ms, edge_ms);
    }
    if (is_earlier) {
        gap->span.from_ms = gap->open_from_ms = span->from_ms;
    }
    if (is_later) {
        gap->span.until_ms = gap->open_until_ms = span->until_ms;
    }
    if (span->line_size != 0) {
        gap->span.line_size = span->line_size;
    }
    gap->noted_at_ms = ledger->now_ms;
}

/* The newest gap that this report is about, or NULL. Two imports of one file report the same gap. */
static struct log_gap *find_gap(const struct ledger *ledger, const struct log_reader *reader,
                                const struct log_span *span)
{
    for (size_t i = ledger->gap_count; i-- > 0;) {
        struct log_gap *gap = &ledger->gaps[i];
        if (overlaps(&gap->span, span->from_ms, span->until_ms) &&
            slice_equal(gap->span.serial, span->serial) &&
            slice_equal(gap->span.reason, span->reason) && slice_equal(gap->span.cut, span->cut) &&
            slice_equal(gap->reader.log, reader->log) &&
            slice_equal(gap->reader.source, reader->source)) {
            return gap;
        }
    }
    return NULL;
}

static void append_gap(struct ledger *ledger, const struct gaps_note *note,
                       const struct log_span *span)
{
    struct log_gap *gap = &ledger->gaps[ledger->gap_count++];
    *gap = (struct log_gap){
        .id = ++ledger->last_id, .reader = note->reader, .span = *span, .is_web = note->is_web};
    open_gap(ledger, gap, span->from_ms, span->until_ms);
    fill(ledger, gap);
    if (ledger->gap_count > GAPS_MAX) {
        make_room(ledger);
    }
}

static void add_gap(struct ledger *ledger, const struct gaps_note *note,
                    const struct log_span *span)
{
    struct log_gap *gap = find_gap(ledger, &note->reader, span);
    if (gap == NULL) {
        append_gap(ledger, note, span);
        return;
    }
    add_run(ledger, gap, note->reader.run);
    grow(ledger, gap, span);
}

/* ---- Gaps that the covers show ---- */

/* Whether a gap stands for this period already, such as that of a killed receiver, or an accepted silence. */
static bool is_explained(const struct ledger *ledger, struct slice log, const struct log_span *span)
{
    for (size_t i = 0; i < ledger->gap_count; i++) {
        const struct log_gap *gap = &ledger->gaps[i];
        if (gap->state != GAP_FILLED && slice_equal(gap->span.serial, span->serial) &&
            (gap->reader.log.size == 0 || slice_equal(gap->reader.log, log)) &&
            !slice_is(gap->span.reason, GAP_REASON_CUT_LINES) &&
            overlaps(&gap->span, span->from_ms + 1, span->until_ms - 1)) {
            return true;
        }
    }
    return false;
}

static void move_end(struct txn *txn, struct ledger *ledger, const struct gaps_note *note,
                     const struct log_span *lines)
{
    struct log_span pause;
    if (ledger->has_silences && log_end_note(txn, note, lines, ledger->now_ms, &pause) &&
        !is_explained(ledger, note->reader.log, &pause)) {
        append_gap(ledger, note, &pause);
    }
}

static void add_mids(struct ledger *ledger, const struct gaps_note *note,
                     const struct log_span *span)
{
    const struct log_cover cover = {note->reader, *span, ledger->now_ms};
    struct log_span jump;
    if (mid_jump_continue(covers_of(ledger), &cover)) {
        return;
    }
    if (mid_jump_before(covers_of(ledger), &cover, &jump) &&
        !is_explained(ledger, note->reader.log, &jump)) {
        append_gap(ledger, note, &jump);
    }
    if (mid_jump_after(covers_of(ledger), &cover, &jump) &&
        !is_explained(ledger, note->reader.log, &jump)) {
        append_gap(ledger, note, &jump);
    }
    add_cover(ledger, &note->reader, span);
}

/* ---- The commands ---- */

enum refusal apply_gaps_note(struct apply *apply, const struct gaps_note *note)
{
    const struct log_span *gaps = note->gaps.items;
    struct ledger ledger = ledger_get(apply);
    for (size_t i = 0; i < note->gaps.count; i++) {
        add_gap(&ledger, note, &gaps[i]);
        /* Lines that are cut have arrived, but lie in no cover. */
        if (slice_is(gaps[i].reason, GAP_REASON_CUT_LINES)) {
            move_end(apply->txn, &ledger, note, &gaps[i]);
        }
    }
    for (size_t i = 0; i < note->covers.count; i++) {
        struct log_span span = note->covers.items[i];
        if (note->reader.source.size == 0 && !has_lost(&ledger, &note->reader)) {
            join_files(&ledger, &note->reader, &span);
        }
        add_cover(&ledger, &note->reader, &span);
        move_end(apply->txn, &ledger, note, &span);
    }
    for (size_t i = 0; i < note->mids.count; i++) {
        add_mids(&ledger, note, note->mids.items + i);
    }
    for (size_t i = 0; i < ledger.gap_count; i++) {
        fill(&ledger, &ledger.gaps[i]);
    }
    ledger_put(apply, &ledger);
    return REFUSAL_NONE;
}

/* False if no silence has this number. */
static bool accept_silence(struct apply *apply, uint64_t id)
{
    struct ledger ledger = ledger_get(apply);
    const struct codec_list all = log_end_add_silences(
        apply->txn, (struct codec_list){ledger.gaps, ledger.gap_count}, ledger.now_ms);
    const struct log_gap *gaps = all.items;
    for (size_t i = ledger.gap_count; i < all.count; i++) {
        if (gaps[i].id != id) {
            continue;
        }
        if (ledger.gap_count == GAPS_MAX) {
            make_room(&ledger);
        }
        ledger.gaps[ledger.gap_count] = gaps[i];
        ledger.gaps[ledger.gap_count++].state = GAP_ACCEPTED;
        ledger_put(apply, &ledger);
        return true;
    }
    return false;
}

enum refusal apply_gap_accept(struct apply *apply, const struct gap_accept *accept)
{
    if (accept_silence(apply, accept->gap)) {
        return REFUSAL_NONE;
    }
    const struct gap_row row = gap_row_get(apply->txn);
    struct log_gap *gaps = row.gaps.items;
    apply->is_repetition = true;
    for (size_t i = 0; i < row.gaps.count; i++) {
        if (gaps[i].id == accept->gap && gaps[i].state == GAP_OPEN) {
            gaps[i].state = GAP_ACCEPTED;
            apply->is_repetition = false;
            gap_row_put(apply->txn, &row);
        }
    }
    return REFUSAL_NONE;
}

/* ---- Undoing an import ---- */

/* An undo by appliance does not say which imports it has met, so all imports of that appliance count as undone. */
static bool is_undone(const struct records_undo *undo, const struct log_reader *reader,
                      const struct log_span *span)
{
    return reader->run.size > 0 && (undo->run.size == 0 || slice_equal(reader->run, undo->run)) &&
           (undo->serial.size == 0 || slice_equal(span->serial, undo->serial));
}

static void reopen(const struct ledger *ledger, const struct log_cover *cover)
{
    for (size_t i = 0; i < ledger->gap_count; i++) {
        struct log_gap *gap = &ledger->gaps[i];
        if (gap->state != GAP_ACCEPTED && may_fill(cover, gap) &&
            overlaps(&gap->span, cover->span.from_ms, cover->span.until_ms)) {
            open_gap(ledger, gap, gap->span.from_ms, gap->span.until_ms);
            gap->settling_since_ms = 0;
        }
    }
}

/* A later import of the same lines has stored nothing, so its records have gone with those of the undone one. */
static bool repeats_undone(const struct ledger *ledger, const struct records_undo *undo,
                           const struct log_cover *cover)
{
    for (size_t i = 0; cover->reader.source.size == 0 && i < ledger->cover_count; i++) {
        const struct log_cover *first = &ledger->covers[i];
        if (is_undone(undo, &first->reader, &first->span) &&
            first->noted_at_ms < cover->noted_at_ms &&
            slice_equal(first->span.serial, cover->span.serial) &&
            slice_equal(first->reader.log, cover->reader.log) &&
            overlaps(&first->span, cover->span.from_ms, cover->span.until_ms)) {
            return true;
        }
    }
    return false;
}

/* False if the import has not reported the gap. A gap that another run has reported as well stays, as that run's. */
static bool withdraw_gap(struct ledger *ledger, const struct records_undo *undo, size_t index)
{
    struct log_gap *gap = &ledger->gaps[index];
    if (undo->run.size == 0 ||
        (undo->serial.size > 0 && !slice_equal(gap->span.serial, undo->serial))) {
        return false;
    }
    if (!slice_equal(gap->reader.run, undo->run)) {
        return remove_earlier_run(gap, undo->run);
    }
    if (gap->earlier_runs.count == 0) {
        remove_gap(ledger, index);
    } else {
        const struct slice *runs = gap->earlier_runs.items;
        gap->reader.run = runs[--gap->earlier_runs.count];
    }
    return true;
}

void gaps_undo(struct apply *apply, const struct records_undo *undo)
{
    struct ledger ledger = ledger_get(apply);
    bool has_changed = false;
    for (size_t i = ledger.gap_count; i-- > 0;) {
        has_changed |= withdraw_gap(&ledger, undo, i);
    }
    bool is_void[COVERS_MAX];
    for (size_t i = 0; i < ledger.cover_count; i++) {
        const struct log_cover *cover = &ledger.covers[i];
        is_void[i] =
            is_undone(undo, &cover->reader, &cover->span) || repeats_undone(&ledger, undo, cover);
    }
    for (size_t i = ledger.cover_count; i-- > 0;) {
        if (is_void[i]) {
            reopen(&ledger, &ledger.covers[i]);
            remove_cover(&ledger, i);
            has_changed = true;
        }
    }
    /* Below level 7 nothing is found, and nothing may be written. */
    if (!has_changed) {
        return;
    }
    for (size_t i = 0; i < ledger.gap_count; i++) {
        fill(&ledger, &ledger.gaps[i]);
    }
    ledger_put(apply, &ledger);
}
