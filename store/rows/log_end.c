/*
 * Noting the end of an appliance's logs, and judging the pause since then.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "log_end.h"

#include <string.h>
#include <sys/param.h>

#include "appliance_row.h"
#include "base/crc32c.h"
#include "base/units.h"

/* Older lines are an import, even if a service reads them. A habit lasts as long. */
#define FOLLOWED_AGE_MAX_MS (14 * DAY_MS)

/* The lines do not show that an appliance pushes its files only once an hour. */
#define LINES_SILENCE_MIN_MS (2 * HOUR_MS)
/* A log that has paused for a night may also pause for a weekend. */
#define NIGHT_MS (6 * HOUR_MS)
#define WEEKEND_MS (3 * DAY_MS)

/* Silences have numbers of seven digits, which the stored gaps do not reach. */
#define SILENCE_ID_MIN 1000000U

/* 0 if the lines are too few to tell: they must span a day, and several of their longest pauses. */
static uint64_t silent_by_lines_ms(const struct log_end *end)
{
    const uint64_t seen_ms = end->last_ms - end->followed_from_ms;
    if (end->pause_ms == 0 || seen_ms < DAY_MS || seen_ms / HABIT_MISSED < end->pause_ms) {
        return 0;
    }
    if (end->pause_ms >= NIGHT_MS) {
        return end->last_ms + MAX(end->pause_ms + NIGHT_MS, WEEKEND_MS);
    }
    return end->last_ms + MAX(HABIT_MISSED * end->pause_ms, LINES_SILENCE_MIN_MS);
}

/* 0 if there is no habit yet. */
static uint64_t silent_by_habit_ms(const struct appliance_row *row)
{
    struct habit habit;
    habit_of_row(&row->habit, &habit);
    return habit_silent_at_ms(&habit, row->end.last_ms);
}

static bool is_interrupted(const struct appliance_row *row, uint64_t next_line_ms)
{
    const uint64_t by_lines_ms = silent_by_lines_ms(&row->end);
    return row->end.pause_ms < NIGHT_MS && by_lines_ms != 0 && by_lines_ms <= next_line_ms &&
           silent_by_habit_ms(row) <= next_line_ms;
}

bool log_end_note(struct txn *txn, const struct gaps_note *note, const struct log_span *span,
                  uint64_t now_ms, struct log_span *out)
{
    struct appliance_row row;
    if (!appliance_row_get(txn, span->serial, &row)) {
        return false;
    }
    struct log_end *end = &row.end;
    const bool is_service = note->reader.source.size > 0;
    bool is_silence = false;
    if (is_service && end->followed_from_ms != 0 && span->from_ms > end->last_ms) {
        is_silence = is_interrupted(&row, span->from_ms);
        *out = (struct log_span){.serial = span->serial,
                                 .from_ms = end->last_ms,
                                 .until_ms = span->from_ms,
                                 .reason = slice_of(GAP_REASON_INTERRUPTED)};
        /* An outage must not become the usual pause. */
        if (!is_silence) {
            end->pause_ms = MAX(end->pause_ms, span->from_ms - end->last_ms);
        }
    }
    if (is_service && end->followed_from_ms == 0 && span->until_ms + FOLLOWED_AGE_MAX_MS > now_ms) {
        end->followed_from_ms = span->from_ms;
    }
    end->last_ms = MAX(end->last_ms, span->until_ms);
    end->pause_ms = MAX(end->pause_ms, span->pause_ms);
    end->is_web = note->is_web;
    appliance_row_put(txn, &row);
    return is_silence && !slice_equal(note->reader.log, slice_of("mail_logs"));
}

/* 0 if no pause of this log is known to be unusual. */
static uint64_t silent_at_ms(const struct appliance_row *row)
{
    const uint64_t by_habit_ms = silent_by_habit_ms(row);
    if (by_habit_ms != 0 && row->last_arrival_ms >= row->first_arrival_ms + 7 * DAY_MS) {
        return by_habit_ms;
    }
    return MAX(by_habit_ms, silent_by_lines_ms(&row->end));
}

static struct log_gap silence_of(const struct appliance_row *row, uint64_t now_ms)
{
    const uint32_t checksum = crc32c((uint32_t)(row->end.last_ms / 1000), row->serial);
    return (struct log_gap){.id = SILENCE_ID_MIN + checksum % (9 * SILENCE_ID_MIN),
                            .span = {.serial = row->serial,
                                     .from_ms = row->end.last_ms,
                                     .until_ms = now_ms,
                                     .reason = slice_of(GAP_REASON_SILENT)},
                            .is_web = row->end.is_web,
                            .open_from_ms = row->end.last_ms,
                            .open_until_ms = now_ms,
                            .noted_at_ms = now_ms,
                            .silent_at_ms = silent_at_ms(row)};
}

static bool is_accepted(struct codec_list stored, const struct log_gap *silence)
{
    const struct log_gap *gaps = stored.items;
    for (size_t i = 0; i < stored.count; i++) {
        if (gaps[i].id == silence->id && slice_equal(gaps[i].span.serial, silence->span.serial)) {
            return true;
        }
    }
    return false;
}

struct codec_list log_end_add_silences(struct txn *txn, struct codec_list stored, uint64_t now_ms)
{
    struct appliance_row *rows = arena_reserve(txn->arena, STORE_APPLIANCES_MAX, sizeof *rows);
    const size_t row_count = appliance_rows(txn, rows);
    struct log_gap *gaps = arena_alloc(txn->arena, stored.count + row_count + 1, sizeof *gaps);
    size_t count = stored.count;
    if (count > 0) {
        memcpy(gaps, stored.items, count * sizeof *gaps);
    }
    for (size_t i = 0; i < row_count && !failed(txn->status); i++) {
        if (rows[i].end.followed_from_ms == 0) {
            continue;
        }
        const struct log_gap silence = silence_of(&rows[i], now_ms);
        if (silence.silent_at_ms != 0 && silence.silent_at_ms <= now_ms &&
            !is_accepted(stored, &silence)) {
            gaps[count++] = silence;
        }
    }
    return (struct codec_list){gaps, count};
}
