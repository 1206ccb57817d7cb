/*
 * What was deleted today, and how far the logs have come.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "deletion_brake.h"

#include "base/units.h"

/* Of the deletion log: far more than one day adds. */
#define LINES_READ 256U

/* The logs have reached a time once so many records are dated then or later. */
#define WITNESS_COUNT 20U

static struct due_tally joined(struct due_tally tally, struct due_tally added)
{
    if (tally.count == 0 || added.oldest_ms < tally.oldest_ms) {
        tally.oldest_ms = added.oldest_ms;
    }
    if (added.newest_ms > tally.newest_ms) {
        tally.newest_ms = added.newest_ms;
    }
    tally.count += added.count;
    return tally;
}

struct status brake_read(struct store *store, const struct retention_view *view, uint64_t now_ms,
                         struct brake out[RETENTION_CLASS_COUNT])
{
    struct arena arena = {0};
    union list_of_deletion_line log = {0};
    for (unsigned i = 0; i < RETENTION_CLASS_COUNT; i++) {
        out[i] = (struct brake){.allowance = BRAKE_DAYS * view->classes[i].busiest_day_count};
    }
    const struct status status = store_deletion_log(store, &arena, 0, LINES_READ, &log);
    /* Leaders whose clocks differ leave lines of other days among today's. */
    for (size_t i = 0; i < log.count; i++) {
        const struct deletion_line *line = log.items + i;
        if (line->reason == DELETION_AGE && line->confirmed_by.size == 0 &&
            line->began_ms / DAY_MS == now_ms / DAY_MS) {
            struct due_tally *today = &out[line->retention_class].today;
            *today = joined(
                *today, (struct due_tally){line->record_count, line->oldest_ms, line->newest_ms});
        }
    }
    arena_release(&arena);
    return status;
}

bool brake_take(struct brake *brake, uint64_t time_ms, uint64_t record_count)
{
    const struct due_tally after =
        joined(brake->today, (struct due_tally){record_count, time_ms, time_ms});
    if (after.newest_ms - after.oldest_ms >= BRAKE_DAYS * DAY_MS &&
        after.count > brake->allowance) {
        return false;
    }
    brake->today = after;
    return true;
}

struct status brake_find_agreed_time(struct store *store, uint64_t now_ms, uint64_t *out_ms)
{
    /* The day leaves room for a wrong time zone. */
    const struct record_query query = {.until_ms = now_ms + DAY_MS};
    struct record_position position = {0};
    struct status status;
    size_t missing = WITNESS_COUNT;
    *out_ms = 0;
    do {
        struct arena arena = {0};
        struct codec_list page = {0};
        status = store_find_newest(store, &arena, &query, missing, &page, &position);
        missing -= page.count;
        if (!failed(status) && missing == 0) {
            const struct record_view *last = (struct record_view *)page.items + page.count - 1;
            *out_ms = last->observed_at_ms < now_ms ? last->observed_at_ms : now_ms;
        }
        arena_release(&arena);
    } while (!failed(status) && missing > 0 && position.sequence != 0);
    return status;
}
