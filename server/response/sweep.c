/*
 * The searches of a sweep, and their pages.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "sweep.h"

#include "base/text.h"
#include "base/units.h"
#include "store/command.h"

/* A page repeats this part of the one before: 5 rows of 100. */
#define OVERLAP_DIVISOR 20
/* Rows for each wanted message, up to which a search is read without trying a sender first. */
#define FEW_ROWS 3

struct wants {
    struct sweep_want *all;
    size_t count;
};

static bool is_open(const struct sweep_want *want)
{
    return want->found == NULL && !want->is_covered;
}

/* Whether `wide` shows all that `narrow` does. */
static bool covers(const struct quarantine_query *wide, const struct quarantine_query *narrow)
{
    return wide->from_ms <= narrow->from_ms && wide->to_ms >= narrow->to_ms &&
           slice_contains_caseless(narrow->sender, wide->sender) &&
           slice_contains_caseless(narrow->recipient, wide->recipient);
}

bool sweep_has_number(const struct sweep_want *want, const struct sweep_row *row)
{
    const struct quarantine_query *query = &want->query;
    if (row->row.mid != *(const uint64_t *)want->context) {
        return false;
    }
    if (covers(query, row->shown_by)) {
        return true;
    }
    bool has_recipient =
        query->recipient.size == 0 || row->row.recipient_count < row->row.recipient_total;
    for (size_t i = 0; i < row->row.recipient_count && !has_recipient; i++) {
        has_recipient = slice_contains_caseless(row->row.recipients[i], query->recipient);
    }
    return has_recipient && slice_contains_caseless(row->row.sender, query->sender) &&
           row->to_ms + MINUTE_MS >= query->from_ms && row->from_ms <= query->to_ms + MINUTE_MS;
}

void sweep_own(struct sweep *sweep, uint64_t id, const void *owner)
{
    for (size_t i = 0; i < sweep->count; i++) {
        if (sweep->rows[i]->row.mid == id) {
            sweep->rows[i]->owner = owner;
        }
    }
}

/* ---- One search ---- */

/* The spam quarantine may show a number once for each recipient. */
static bool is_same_row(const struct quarantine_row *one, const struct quarantine_row *other)
{
    return one->mid == other->mid && one->recipient_count == other->recipient_count &&
           (one->recipient_count == 0 || slice_equal(one->recipients[0], other->recipients[0]));
}

static struct sweep_row *keep_row(struct sweep *sweep, const struct quarantine_query *query,
                                  const struct quarantine_row *row)
{
    for (size_t i = 0; i < sweep->count; i++) {
        if (is_same_row(&sweep->rows[i]->row, row)) {
            return sweep->rows[i];
        }
    }
    struct sweep_row *kept = arena_alloc(&sweep->arena, 1, sizeof *kept);
    const bool has_time = row->received_ms != 0;
    *kept = (struct sweep_row){.row = *row,
                               .from_ms = has_time ? row->received_ms : query->from_ms,
                               .to_ms = has_time ? row->received_ms : query->to_ms};
    sweep->rows[sweep->count++] = kept;
    return kept;
}

static void offer_row(struct wants wants, struct sweep_row *row)
{
    for (struct sweep_want *want = wants.all; want < wants.all + wants.count; want++) {
        if (want->found == NULL && want->is_message(want, row)) {
            want->found = row;
        }
    }
}

/* Returns how many rows no earlier page of this search had. */
static size_t keep_page(struct sweep *sweep, const struct quarantine_query *query,
                        const struct quarantine_rows *page, struct wants wants)
{
    size_t new_count = 0;
    for (size_t i = 0; i < page->count; i++) {
        struct sweep_row *row = keep_row(sweep, query, &page->rows[i]);
        new_count += row->shown_by != query;
        row->shown_by = query;
        offer_row(wants, row);
    }
    return new_count;
}

static size_t count_open(struct wants wants)
{
    size_t count = 0;
    for (size_t i = 0; i < wants.count; i++) {
        count += is_open(&wants.all[i]);
    }
    return count;
}

/* True if the whole answer was read. It is given up once it is known to exceed `row_count_max`. */
static bool read_pages(struct sweep *sweep, struct quarantine_query *query, size_t row_count_max,
                       struct wants wants)
{
    size_t seen_count = 0;
    uint64_t least_total = UINT64_MAX;
    bool has_gap = false;
    while (!failed(sweep->status) && sweep->count + QUARANTINE_ROWS_MAX <= SWEEP_ROWS_MAX &&
           count_open(wants) > 0) {
        struct quarantine_rows page;
        sweep->status = quarantine_search(sweep->visit, query, &sweep->arena, &page);
        const size_t new_count = keep_page(sweep, query, &page, wants);
        has_gap |= query->offset > 0 && new_count == page.count;
        seen_count += new_count;
        least_total = page.total < least_total ? page.total : least_total;
        if (!page.is_cut) {
            return !failed(sweep->status) && !has_gap && seen_count >= least_total;
        }
        if (new_count == 0 || page.total > row_count_max || seen_count > row_count_max) {
            return false;
        }
        query->offset += page.count - page.count / OVERLAP_DIVISOR;
    }
    return false;
}

static void search(struct sweep *sweep, const struct quarantine_query *asked, size_t row_count_max,
                   struct wants wants)
{
    struct quarantine_query *query = arena_alloc(&sweep->arena, 1, sizeof *query);
    *query = *asked;
    if (!read_pages(sweep, query, row_count_max, wants)) {
        return;
    }
    for (size_t i = 0; i < wants.count; i++) {
        wants.all[i].is_covered |= covers(query, &wants.all[i].query);
    }
}

/* ---- Which searches ---- */

static void widen(struct quarantine_query *query, const struct quarantine_query *other)
{
    query->from_ms = other->from_ms < query->from_ms ? other->from_ms : query->from_ms;
    query->to_ms = other->to_ms > query->to_ms ? other->to_ms : query->to_ms;
    if (!slice_contains_caseless(other->sender, query->sender)) {
        query->sender = slice_of("");
    }
    if (!slice_contains_caseless(other->recipient, query->recipient)) {
        query->recipient = slice_of("");
    }
}

/* One search for the open wants, if there are several. With a `sender`, for those that may have it. */
static void search_together(struct sweep *sweep, struct wants wants, struct slice sender,
                            size_t rows_per_want)
{
    struct quarantine_query query = {0};
    size_t count = 0;
    for (const struct sweep_want *want = wants.all; want < wants.all + wants.count; want++) {
        if (!is_open(want) ||
            (sender.size > 0 && !slice_contains_caseless(sender, want->query.sender))) {
            continue;
        }
        if (count++ == 0) {
            query = want->query;
        }
        widen(&query, &want->query);
    }
    if (sender.size > 0) {
        query.sender = sender;
    }
    if (count > 1) {
        search(sweep, &query, count * rows_per_want + QUARANTINE_ROWS_MAX, wants);
    }
}

void sweep_find(struct sweep *sweep, struct sweep_want *wants, size_t count)
{
    const struct wants all = {wants, count};
    bool do_senders_help = true;
    if (sweep->rows == NULL) {
        sweep->rows = arena_alloc(&sweep->arena, SWEEP_ROWS_MAX, sizeof(struct sweep_row *));
    }
    search_together(sweep, all, slice_of(""), FEW_ROWS);
    for (struct sweep_want *want = wants; want < wants + count; want++) {
        if (!is_open(want)) {
            continue;
        }
        search(sweep, &want->query, SIZE_MAX, all);
        if (!do_senders_help) {
            continue;
        }
        /* A page for each message costs as much as a search for each. */
        const size_t open_count = count_open(all);
        const struct slice sender =
            want->found != NULL ? want->found->row.sender : want->query.sender;
        if (sender.size > 0) {
            search_together(sweep, all, sender, QUARANTINE_ROWS_MAX);
        }
        do_senders_help = count_open(all) < open_count;
        if (!do_senders_help) {
            search_together(sweep, all, slice_of(""), QUARANTINE_ROWS_MAX);
        }
    }
}

/* ---- The recipients of spam ---- */

static union codec_texts list_recipients(const struct sweep *sweep, uint64_t id,
                                         struct arena *arena)
{
    _Static_assert(STORE_HELD_FOR_MAX <= QUARANTINE_RECIPIENTS_MAX, "a row that fits is whole");
    struct slice *all = arena_alloc(arena, STORE_HELD_FOR_MAX, sizeof *all);
    size_t count = 0;
    for (size_t i = 0; i < sweep->count; i++) {
        const struct quarantine_row *row = &sweep->rows[i]->row;
        if (row->mid != id) {
            continue;
        }
        if (count + row->recipient_total > STORE_HELD_FOR_MAX) {
            return (union codec_texts){0};
        }
        for (size_t k = 0; k < row->recipient_count; k++) {
            all[count++] = arena_copy(arena, row->recipients[k]);
        }
    }
    return (union codec_texts){.items = all, .count = count};
}

/* An `is_message` that has the whole answer read. */
static bool is_never_enough(const struct sweep_want *want, const struct sweep_row *row)
{
    (void)want;
    (void)row;
    return false;
}

void sweep_find_recipients(struct visit *visit, const struct sweep_spam *spam, size_t count,
                           struct arena *arena)
{
    struct sweep sweep = {.visit = visit};
    struct sweep_want *wants = arena_alloc(&sweep.arena, count, sizeof *wants);
    for (size_t i = 0; i < count; i++) {
        const struct sweep_row *found = spam[i].found;
        wants[i].is_message = is_never_enough;
        wants[i].query = (struct quarantine_query){.quarantine = slice_of(""),
                                                   .sender = found->row.sender,
                                                   .recipient = slice_of(""),
                                                   .from_ms = found->from_ms,
                                                   .to_ms = found->to_ms + MINUTE_MS};
    }
    sweep_find(&sweep, wants, count);
    for (size_t i = 0; i < count; i++) {
        if (wants[i].is_covered) {
            *spam[i].recipients = list_recipients(&sweep, spam[i].found->row.mid, arena);
        }
    }
    arena_release(&sweep.arena);
}
