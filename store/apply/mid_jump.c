/*
 * The rules for jumps in MIDs.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mid_jump.h"

#include <sys/param.h>

/* A jump has at most so many times the messages that its period usually has, which leaves room for a mass mailing. */
#define RUSH_FACTOR_MAX 200U

static uint64_t width_of(const struct mid_range *mids)
{
    return mids->last - mids->first + 1;
}

static uint64_t length_ms(const struct log_cover *cover)
{
    return cover->span.until_ms - cover->span.from_ms;
}

/* Whether `later` comes after `earlier` with more MIDs between them than a whole log may skip. */
static bool is_jump(uint64_t earlier, uint64_t later)
{
    return later > earlier && later - earlier > MID_SKIPS_MAX + 1;
}

static bool has_mids_of(const struct log_cover *cover, struct slice serial)
{
    return cover->span.mids.first != 0 && slice_equal(cover->span.serial, serial);
}

/* At most a tenth of its MIDs is missing. */
static bool is_unbroken(const struct log_cover *cover)
{
    const uint64_t width = width_of(&cover->span.mids);
    return cover->span.mids.count >= width - width / 10;
}

static bool is_long(const struct log_cover *cover)
{
    return is_unbroken(cover) && cover->span.mids.count >= MID_COUNT_MIN;
}

bool mid_jump_continue(union list_of_log_cover covers, const struct log_cover *cover)
{
    const struct mid_range *mids = &cover->span.mids;
    for (size_t i = covers.count; i-- > 0;) {
        struct log_cover *known = covers.items + i;
        struct mid_range *own = &known->span.mids;
        /* After its counter was reset, a gateway has the same MIDs at a later time. */
        const bool is_reused =
            mids->last <= own->last && cover->span.from_ms > known->span.until_ms;
        if (!has_mids_of(known, cover->span.serial) ||
            !log_reader_equal(&known->reader, &cover->reader) || mids->first < own->first ||
            is_jump(own->last, mids->first) || (is_reused && is_jump(mids->first, own->last))) {
            continue;
        }
        own->last = MAX(own->last, mids->last);
        own->count += MIN(mids->count, width_of(own) - own->count);
        known->span.until_ms = MAX(known->span.until_ms, cover->span.until_ms);
        known->noted_at_ms = cover->noted_at_ms;
        return true;
    }
    return false;
}

/* The usual time from one MID to the next, by the gateway's longest unbroken cover. 0 if it has none. */
static uint64_t usual_step_ms(union list_of_log_cover covers, const struct log_cover *cover)
{
    const struct log_cover *longest = is_long(cover) ? cover : NULL;
    for (size_t i = 0; i < covers.count; i++) {
        const struct log_cover *one = covers.items + i;
        if (has_mids_of(one, cover->span.serial) && is_long(one) &&
            (longest == NULL || one->span.mids.count > longest->span.mids.count)) {
            longest = one;
        }
    }
    return longest == NULL ? 0 : MAX(1, length_ms(longest) / longest->span.mids.count);
}

static bool is_import(const struct log_cover *cover)
{
    return cover->reader.source.size == 0;
}

static bool may_border_gap(const struct log_cover *cover)
{
    return is_import(cover) ? is_long(cover) : is_unbroken(cover);
}

static bool stands_alone(const struct log_cover *left, const struct log_cover *right)
{
    const uint64_t imported_ms =
        MAX(is_import(left) ? length_ms(left) : 0, is_import(right) ? length_ms(right) : 0);
    return (is_import(left) || is_import(right)) &&
           right->span.from_ms - left->span.until_ms > 2 * imported_ms;
}

static bool find_gap(const struct log_cover *left, const struct log_cover *right, uint64_t step_ms,
                     struct log_span *out)
{
    if (step_ms == 0 || right->span.from_ms <= left->span.until_ms ||
        !is_jump(left->span.mids.last, right->span.mids.first) || !may_border_gap(left) ||
        !may_border_gap(right) || stands_alone(left, right)) {
        return false;
    }
    *out = (struct log_span){
        .serial = left->span.serial,
        .from_ms = left->span.until_ms,
        .until_ms = right->span.from_ms,
        .reason = slice_of(GAP_REASON_MID_JUMP),
        .mids = {.first = left->span.mids.last + 1, .last = right->span.mids.first - 1}};
    const uint64_t steps = (out->until_ms - out->from_ms) / step_ms;
    return steps >= 2 && width_of(&out->mids) / RUSH_FACTOR_MAX < steps;
}

bool mid_jump_before(union list_of_log_cover covers, const struct log_cover *cover,
                     struct log_span *out)
{
    const struct log_cover *left = NULL;
    for (size_t i = 0; i < covers.count; i++) {
        const struct log_cover *one = covers.items + i;
        if (has_mids_of(one, cover->span.serial) && one->span.from_ms <= cover->span.from_ms &&
            may_border_gap(one) && (left == NULL || one->span.until_ms > left->span.until_ms)) {
            left = one;
        }
    }
    return left != NULL && !cover->span.mids.has_previous &&
           find_gap(left, cover, usual_step_ms(covers, cover), out);
}

bool mid_jump_after(union list_of_log_cover covers, const struct log_cover *cover,
                    struct log_span *out)
{
    for (size_t i = 0; i < covers.count && !cover->span.mids.has_next; i++) {
        const struct log_cover *one = covers.items + i;
        if (has_mids_of(one, cover->span.serial) && one->span.until_ms > cover->span.until_ms &&
            may_border_gap(one)) {
            return find_gap(cover, one, usual_step_ms(covers, cover), out);
        }
    }
    return false;
}

static bool may_fill(const struct log_cover *cover, const struct log_gap *gap)
{
    return gap->state == GAP_OPEN && has_mids_of(cover, gap->span.serial) && is_unbroken(cover) &&
           cover->span.from_ms <= gap->span.until_ms && cover->span.until_ms >= gap->span.from_ms &&
           cover->span.mids.first <= gap->open_mids.last &&
           cover->span.mids.last >= gap->open_mids.first;
}

static uint64_t within(const struct log_gap *gap, uint64_t at_ms)
{
    return at_ms < gap->open_from_ms ? gap->open_from_ms : MIN(at_ms, gap->open_until_ms);
}

static void narrow(const struct log_span *cover, struct log_gap *gap)
{
    struct mid_range *open = &gap->open_mids;
    const bool leaves_start = is_jump(open->first - 1, cover->mids.first);
    const bool leaves_end = is_jump(cover->mids.last, open->last + 1);
    if (!leaves_start && !leaves_end) {
        gap->state = GAP_FILLED;
    } else if (!leaves_start) {
        open->first = cover->mids.last + 1;
        gap->open_from_ms = within(gap, cover->until_ms);
    } else if (!leaves_end) {
        open->last = cover->mids.first - 1;
        gap->open_until_ms = within(gap, cover->from_ms);
    }
}

/* One pass from each end finds all covers that join. */
void mid_jump_fill(union list_of_log_cover covers, struct log_gap *gap)
{
    const struct log_cover *items = covers.items;
    for (size_t i = 0; i < 2 * covers.count; i++) {
        const struct log_cover *cover = &items[i < covers.count ? i : 2 * covers.count - 1 - i];
        if (may_fill(cover, gap)) {
            narrow(&cover->span, gap);
        }
    }
}
