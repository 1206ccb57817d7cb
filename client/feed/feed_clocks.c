/*
 * Finding offsets in the leads of lines. An offset is stored as "offset SERIAL SINCE_MS MINUTES", with tabs between.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "feed_clocks.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/units.h"
#include "parse/text_scan.h"
#include "parse/time_zone.h"

#define QUARTER_MS (15 * (int64_t)MINUTE_MS)
#define OFFSET_MAX_MS (14 * (int64_t)HOUR_MS) /* No zone is further from UTC. */
/* A backlog would have to keep the clock's pace within 5 %. Times have whole seconds. */
#define STEADY_MS 60000U
#define DRIFT_MAX_MS 3000
#define LEAD_AGE_MAX_MS 300000U /* A lead that no line has repeated for so long is given up. */

struct feed_clock *feed_clocks_get(struct feed_clocks *clocks, const char *serial)
{
    struct feed_clock *place = &clocks->items[0];
    for (size_t i = 0; i < clocks->count; i++) {
        if (strcmp(clocks->items[i].serial, serial) == 0) {
            return &clocks->items[i];
        }
        if (clocks->items[i].noted_ms < place->noted_ms) {
            place = &clocks->items[i];
        }
    }
    if (clocks->count < FEED_BINDINGS_MAX) {
        place = &clocks->items[clocks->count++];
    }
    *place = (struct feed_clock){0};
    (void)slice_to_text(slice_of(serial), place->serial, sizeof place->serial);
    return place;
}

static int64_t nearest_quarter(int64_t lead_ms)
{
    return (lead_ms + (lead_ms < 0 ? -QUARTER_MS : QUARTER_MS) / 2) / QUARTER_MS * QUARTER_MS;
}

static bool is_whole_quarters(int64_t distance_ms)
{
    return llabs(distance_ms - nearest_quarter(distance_ms)) <= (int64_t)MINUTE_MS;
}

static void add_offset(struct feed_clock *clock, uint64_t since_ms, int64_t offset_ms)
{
    clock->count += clock->count < FEED_OFFSETS_MAX;
    memmove(&clock->offsets[1], &clock->offsets[0], (clock->count - 1) * sizeof *clock->offsets);
    clock->offsets[0].since_ms = since_ms;
    clock->offsets[0].offset_ms = offset_ms;
}

/* Returns whether the lead has stayed the same for long enough. */
static bool follow_lead(struct feed_clock *clock, int64_t lead_ms, bool has_fallen)
{
    const uint64_t age_ms = clock->noted_ms - clock->lead_since_ms;
    if (clock->lead_since_ms != 0 && llabs(lead_ms - clock->lead_ms) <= DRIFT_MAX_MS) {
        return age_ms >= STEADY_MS;
    }
    if (lead_ms > clock->lead_ms || has_fallen || age_ms > LEAD_AGE_MAX_MS) {
        clock->lead_ms = lead_ms;
        clock->lead_since_ms = clock->noted_ms;
    }
    return false;
}

/* Whether a lead that does not fit the offset may be a new offset, rather than a delay. */
static bool may_be_offset(const struct feed_clock *clock, bool has_fallen, bool is_steady)
{
    const int64_t fall_ms = clock->usual_ms - clock->lead_ms;
    if (clock->count == 0 || clock->lead_ms > clock->offsets[0].offset_ms) {
        return true;
    }
    /* A clock that was wrong, and is put right, falls by any amount. */
    if (has_fallen || clock->waiting_ms != 0) {
        return is_whole_quarters(fall_ms) || is_whole_quarters(clock->lead_ms);
    }
    /* The clocks have gone back during a backlog. */
    return is_steady && llabs(fall_ms - (int64_t)HOUR_MS) <= (int64_t)MINUTE_MS;
}

void feed_clocks_note(struct feed_clocks *clocks, struct feed_clock *clock, uint64_t shown_ms,
                      uint64_t arrival_ms)
{
    if (arrival_ms < clock->noted_ms) {
        return;
    }
    clock->noted_ms = arrival_ms;
    const int64_t lead_ms = (int64_t)shown_ms - (int64_t)arrival_ms;
    const bool is_in_own_zone =
        clock->count == 0 && clock->lead_since_ms == 0 &&
        llabs(lead_ms - 1000 * time_zone_offset(NULL, (int64_t)shown_ms, NULL, 0)) <=
            (int64_t)MINUTE_MS;
    const bool has_fallen = lead_ms < clock->lead_ms - QUARTER_MS / 2;
    const bool is_steady = follow_lead(clock, lead_ms, has_fallen);
    const int64_t offset_ms = nearest_quarter(clock->lead_ms);
    if (clock->count > 0 && offset_ms == clock->offsets[0].offset_ms) {
        clock->usual_ms = clock->lead_ms;
    } else if (may_be_offset(clock, has_fallen, is_steady)) {
        const uint64_t since_ms = clock->waiting_ms != 0 ? clock->waiting_ms : arrival_ms;
        if (!(is_steady || is_in_own_zone) || llabs(offset_ms) > OFFSET_MAX_MS) {
            clock->waiting_ms = since_ms;
            return;
        }
        add_offset(clock, since_ms, offset_ms);
        clock->usual_ms = clock->lead_ms;
        clocks->is_changed = true;
    }
    clocks->has_released |= clock->waiting_ms != 0;
    clock->waiting_ms = 0;
}

bool feed_clock_offset(const struct feed_clock *clock, uint64_t arrival_ms, int64_t *out_s)
{
    size_t at = 0;
    while (at + 1 < clock->count && clock->offsets[at].since_ms > arrival_ms) {
        at++;
    }
    *out_s = clock->offsets[at].offset_ms / 1000;
    return clock->count > 0 && (clock->waiting_ms == 0 || arrival_ms < clock->waiting_ms);
}

void feed_clocks_write(const struct feed_clocks *clocks, struct buffer *out)
{
    for (size_t i = 0; i < clocks->count; i++) {
        const struct feed_clock *clock = &clocks->items[i];
        for (size_t k = clock->count; k > 0; k--) {
            buffer_print(out, "offset\t%s\t%" PRIu64 "\t%" PRId64 "\n", clock->serial,
                         clock->offsets[k - 1].since_ms,
                         clock->offsets[k - 1].offset_ms / (int64_t)MINUTE_MS);
        }
    }
}

void feed_clocks_read(struct feed_clocks *clocks, struct slice line)
{
    char serial[RECORD_SERIAL_SIZE_MAX + 1];
    uint64_t since_ms = 0;
    uint64_t minutes = 0;
    if (!slice_skip(&line, "offset\t") ||
        !slice_to_text(slice_take_until(&line, "\t"), serial, sizeof serial) ||
        !scan_number(&line, INT64_MAX, &since_ms) || !slice_skip(&line, "\t")) {
        return;
    }
    const int64_t sign = slice_skip(&line, "-") ? -1 : 1;
    if (scan_number(&line, OFFSET_MAX_MS / (int64_t)MINUTE_MS, &minutes)) {
        struct feed_clock *clock = feed_clocks_get(clocks, serial);
        add_offset(clock, since_ms, sign * (int64_t)minutes * (int64_t)MINUTE_MS);
        clock->lead_ms = clock->usual_ms = clock->offsets[0].offset_ms;
        clock->noted_ms = since_ms;
    }
}
