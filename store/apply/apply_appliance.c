/*
 * The list of appliances: what has arrived from each, and forgetting one.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "apply.h"
#include "base/units.h"
#include "rows/appliance_row.h"
#include "store/command.h"

/* The last `period_count` periods of `counts`, with `count` added to the one that has `at_ms`. They
 * are written to `out`, which has room for so many. */
static union list_of_appliance_count add_count(union list_of_appliance_count counts, uint64_t at_ms,
                                               uint64_t count, uint64_t period_ms,
                                               size_t period_count, struct appliance_count *out)
{
    const struct appliance_count *before = counts.items;
    struct appliance_count present = {.at_ms = at_ms - at_ms % period_ms, .count = count};
    size_t kept = 0;
    for (size_t i = 0; i < counts.count; i++) {
        if (before[i].at_ms >= present.at_ms) {
            /* A later one is from a leader whose clock was ahead. */
            present.count += before[i].count;
        } else if (present.at_ms - before[i].at_ms < period_count * period_ms &&
                   kept + 1 < period_count) {
            out[kept++] = before[i];
        }
    }
    out[kept] = present;
    return (union list_of_appliance_count){.items = out, .count = kept + (present.count > 0)};
}

static void put_arrival(struct apply *apply, struct appliance_row row,
                        const struct appliance_arrival *arrival)
{
    uint64_t at_ms = apply->stamp->at_ms;
    struct appliance_count records[APPLIANCE_STEPS];
    struct appliance_count lines[APPLIANCE_HOURS];
    struct appliance_count not_understood[APPLIANCE_HOURS];
    struct appliance_count misread[APPLIANCE_HOURS];
    struct habit habit;
    row.host = arrival->host.size > 0 ? arrival->host : row.host;
    row.logs |= arrival->logs;
    row.last_arrival_ms = at_ms;
    row.records = add_count(row.records, at_ms, arrival->records, APPLIANCE_STEP_MS,
                            APPLIANCE_STEPS, records);
    row.lines = add_count(row.lines, at_ms, arrival->lines, HOUR_MS, APPLIANCE_HOURS, lines);
    row.lines_not_understood =
        add_count(row.lines_not_understood, at_ms, arrival->lines_not_understood, HOUR_MS,
                  APPLIANCE_HOURS, not_understood);
    row.misread =
        add_count(row.misread, at_ms, arrival->misread, HOUR_MS, APPLIANCE_HOURS, misread);
    if (arrival->current) {
        habit_of_row(&row.habit, &habit);
        habit_note(&habit, at_ms);
        row.habit = habit_row_of(&habit);
    }
    appliance_row_put(apply->txn, &row);
}

/* The source's own row, else a free one, else the one that has been silent longest. */
static size_t place_of(const struct source_row *rows, size_t count,
                       const struct appliance_source *source)
{
    size_t oldest = 0;
    for (size_t i = 0; i < count; i++) {
        if (rows[i].log == source->log && slice_equal(rows[i].feed, source->feed)) {
            return i;
        }
        oldest = rows[i].habit.minute < rows[oldest].habit.minute ? i : oldest;
    }
    return count < STORE_APPLIANCE_SOURCES_MAX ? count : oldest;
}

static void put_source(struct apply *apply, const struct appliance_source *source)
{
    struct appliance_row appliance;
    struct source_row rows[STORE_APPLIANCE_SOURCES_MAX] = {0};
    struct habit habit = {0};
    if (!appliance_row_get(apply->txn, source->serial, &appliance)) {
        return;
    }
    struct codec_list stored = source_rows_get(apply->txn, source->serial);
    for (size_t i = 0; i < stored.count; i++) {
        rows[i] = ((const struct source_row *)stored.items)[i];
    }
    size_t place = place_of(rows, stored.count, source);
    if (rows[place].log == source->log && slice_equal(rows[place].feed, source->feed)) {
        habit_of_row(&rows[place].habit, &habit);
    }
    uint64_t minute = habit.minute;
    habit_note(&habit, apply->stamp->at_ms);
    if (habit.minute != minute) {
        rows[place] = (struct source_row){source->log, source->feed, habit_row_of(&habit)};
        source_rows_put(apply->txn, source->serial,
                        (struct codec_list){rows, stored.count + (place == stored.count)});
    }
}

enum refusal apply_appliances_note(struct apply *apply, const struct appliances_note *note)
{
    const struct appliance_arrival *arrivals = note->arrivals.items;
    /* The rows are counted when the first new appliance needs a place. */
    size_t row_count = SIZE_MAX;
    for (size_t i = 0; i < note->arrivals.count; i++) {
        struct appliance_row row;
        const struct appliance_row first = {.serial = arrivals[i].serial,
                                            .first_arrival_ms = apply->stamp->at_ms};
        bool is_known = appliance_row_get(apply->txn, arrivals[i].serial, &row);
        if (!is_known) {
            row_count = row_count == SIZE_MAX ? appliance_rows(apply->txn, NULL) : row_count;
            row_count++;
        }
        if (is_known || row_count <= STORE_APPLIANCES_MAX) {
            put_arrival(apply, is_known ? row : first, &arrivals[i]);
        }
    }
    for (size_t i = 0; i < note->sources.count; i++) {
        put_source(apply, &note->sources.items[i]);
    }
    return REFUSAL_NONE;
}

enum refusal apply_appliance_forget(struct apply *apply, const struct appliance_forget *forget)
{
    appliance_row_delete(apply->txn, forget->serial);
    return REFUSAL_NONE;
}
