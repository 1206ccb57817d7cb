/*
 * Comparing the times of live lines with the receiver's clock.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "feed_shifts.h"

#include <stdlib.h>
#include <string.h>

#include "base/units.h"

#define QUARTER_MS INT64_C(900000)
#define QUARTERS_MIN 2   /* Less is more likely a wrong clock. */
#define QUARTERS_MAX 104 /* From UTC-12 to UTC+14. */
#define CLOCK_ERROR_MAX_MS 120000
/* A backlog would have to keep the clock's pace within 5 %. */
#define DRIFT_MAX_MS 15000
#define STEADY_MS 300000U
#define STEADY_COUNT 4
#define SILENCE_MAX_MS DAY_MS /* The appliance may be gone by then. */

/* NULL if there is no room. */
static struct feed_shift *find_shift(struct feed_shifts *shifts, const char *serial)
{
    for (size_t i = 0; i < shifts->count; i++) {
        if (strcmp(shifts->items[i].serial, serial) == 0) {
            return &shifts->items[i];
        }
    }
    if (shifts->count == RPC_APPLIANCES_MAX) {
        return NULL;
    }
    struct feed_shift *shift = &shifts->items[shifts->count++];
    (void)slice_to_text(slice_of(serial), shift->serial, sizeof shift->serial);
    return shift;
}

void feed_shifts_note(struct feed_shifts *shifts, const char *serial, uint64_t newest_ms,
                      uint64_t now_ms)
{
    struct feed_shift *shift = find_shift(shifts, serial);
    if (shift == NULL || newest_ms == 0 || newest_ms == shift->newest_ms) {
        return;
    }
    const int64_t lead_ms = (int64_t)newest_ms - (int64_t)now_ms;
    const int64_t quarters = (lead_ms + (lead_ms < 0 ? -QUARTER_MS : QUARTER_MS) / 2) / QUARTER_MS;
    const bool fits_zone = llabs(quarters) >= QUARTERS_MIN && llabs(quarters) <= QUARTERS_MAX &&
                           llabs(lead_ms - quarters * QUARTER_MS) <= CLOCK_ERROR_MAX_MS;
    shift->newest_ms = newest_ms;
    shift->seen_ms = now_ms;
    if (llabs(lead_ms - shift->lead_ms) > DRIFT_MAX_MS) {
        shift->lead_ms = lead_ms;
        shift->since_ms = now_ms;
        shift->count = 0;
    }
    shift->count++;
    if (fits_zone && shift->count >= STEADY_COUNT && now_ms >= shift->since_ms + STEADY_MS) {
        shift->quarters = quarters;
    } else if (quarters != shift->quarters) {
        shift->quarters = 0;
    }
}

void feed_shifts_report(const struct feed_shifts *shifts, uint64_t now_ms,
                        struct rpc_feed_health *health)
{
    health->shifted_serial = (struct slice){0};
    health->shift_minutes = 0;
    health->is_ahead = false;
    for (size_t i = 0; i < shifts->count; i++) {
        const struct feed_shift *shift = &shifts->items[i];
        if (shift->quarters != 0 && now_ms < shift->seen_ms + SILENCE_MAX_MS) {
            health->shifted_serial = slice_of(shift->serial);
            health->shift_minutes = 15 * (uint64_t)llabs(shift->quarters);
            health->is_ahead = shift->quarters > 0;
            return;
        }
    }
}
