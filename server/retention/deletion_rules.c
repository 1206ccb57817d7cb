/*
 * Reading the rules for deleting from the state and the configuration.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "deletion_rules.h"

#include "base/number.h"
#include "base/units.h"
#include "protocol/record.h"
#include "store/archive.h"
#include "store/command.h"

/* Of the map. A store that is fuller cannot take new mail, so no plan waits above this. */
#define HELD_PERCENT_MAX 94U

/* A limit may fall by so many records, beyond the brake's allowance, without a confirmation. */
#define LIMIT_SLACK_COUNT 500U

_Static_assert(RETENTION_KIND_WEB == RECORD_WEB && RETENTION_KEY_CLASS == RECORD_KEY_CLASS &&
                   RETENTION_KEY_DISPOSITION == RECORD_KEY_DISPOSITION,
               "the store tells the classes by these");

uint64_t retention_records_max(const struct config *config)
{
    return config->records_max != 0 ? config->records_max : UINT64_MAX;
}

static bool records_fill(const struct store_size *size)
{
    return size->used_by_records > size->used / 2;
}

/* ---- The rules ---- */

static struct class_rules read_class(const struct retention_class_view *view,
                                     const struct deletion_confirm *confirmed, uint64_t now_ms)
{
    struct class_rules rules = {.days = view->days,
                                .cutoff_ms = retention_cutoff(view->days, now_ms),
                                .complete_from_ms = view->complete_from_ms,
                                .count = view->count,
                                .size = view->size};
    rules.may_have_expired = rules.cutoff_ms > 0 && view->count > 0 &&
                             (view->oldest_ms < rules.cutoff_ms || view->has_misdated);
    if (confirmed->days == view->days) {
        rules.confirmed_before_ms = number_min(confirmed->before_ms, rules.cutoff_ms);
        rules.confirmed_sequence = confirmed->sequence;
    }
    return rules;
}

static struct future_rules read_future(const struct retention_class_view *view,
                                       const struct deletion_view *state, unsigned retention_class,
                                       const struct deletion_rules *all)
{
    const struct deletion_confirm *confirmed = &state->by_future[retention_class].figures;
    const uint64_t cutoff_ms = all->classes[retention_class].cutoff_ms;
    const uint64_t deleted_ms = number_min(view->complete_from_ms, all->now_ms);
    const uint64_t kept_from_ms = cutoff_ms > deleted_ms ? cutoff_ms : deleted_ms;
    struct future_rules rules = {0};
    if (view->count > 0 && (view->oldest_ms < kept_from_ms || view->has_misdated)) {
        rules.stored_before_ms = kept_from_ms;
    }
    /* It is 0 while only earlier releases have deleted. */
    const uint64_t floor_ms = state->complete_floor_ms[retention_class];
    if (floor_ms != 0 && view->complete_from_ms > all->future_from_ms &&
        view->complete_from_ms > floor_ms + DAY_MS) {
        rules.complete_from_ms = view->complete_from_ms;
    }
    if (confirmed->record_count > 0) {
        rules.confirmed = *confirmed;
    }
    return rules;
}

static void read_released(const struct export_view *export, uint64_t outbox_max,
                          uint64_t archived_last, struct deletion_rules *out)
{
    const struct release_rules all = {number_min(export->last_sequence, archived_last), UINT64_MAX};
    const struct release_rules settled = {number_min(export->mark, archived_last), 0};
    for (unsigned i = 0; i < DELETION_REASON_COUNT; i++) {
        out->released[i] = export->enabled ? settled : all;
    }
    if (!export->enabled) {
        out->released[DELETION_RECORDS_MAX].pending_max =
            export->pending > outbox_max ? export->pending - outbox_max : 0;
    } else if (export->outbox_limit == OUTBOX_UNLIMITED) {
        out->released[DELETION_SPACE] = all;
    }
}

/*
 * Records that arrive push as many out, however far that leaves the amount above the limit for a moment. But if the
 * limit itself has fallen, and more than `allowance` would go at once, it comes into force only down to the amount.
 */
static uint64_t find_in_force(const struct limit_rules *limit, uint64_t stored, uint64_t allowance)
{
    if (limit->amount <= limit->configured || limit->amount - limit->configured <= allowance ||
        stored <= limit->configured) {
        return limit->configured;
    }
    return stored > limit->amount + allowance ? limit->amount : stored;
}

/* What an export or an archive held back beyond a limit goes like the surplus of a limit that has fallen. */
static void find_limits(const struct deletion_view *state, const struct store_size *size,
                        struct deletion_rules *out)
{
    const struct limits_set *stored = &state->limits;
    const bool is_new = stored->records_max == 0 || (stored->holds & ~out->limits.holds) != 0 ||
                        out->limits.outbox_max < stored->outbox_max;
    uint64_t allowance = LIMIT_SLACK_COUNT;
    for (unsigned i = 0; i < RETENTION_CLASS_COUNT; i++) {
        allowance += out->brakes[i].allowance;
    }
    const uint64_t record_size = size->used_by_records / (size->record_count + 1);
    out->records.in_force =
        find_in_force(&out->records, is_new ? UINT64_MAX : stored->records_max, allowance);
    out->space.in_force = number_min(
        find_in_force(&out->space, is_new ? UINT64_MAX : stored->size_max, allowance * record_size),
        size->map / 100 * HELD_PERCENT_MAX);
    out->records.is_confirmed = state->by_records_max.figures.record_count > 0 &&
                                state->by_records_max.figures.limit == out->records.in_force;
    out->space.is_confirmed = state->by_space.figures.record_count > 0 &&
                              state->by_space.figures.limit == out->space.in_force;
    out->limits.records_max = out->records.in_force;
    out->limits.size_max = out->space.in_force;
    out->has_new_limits = out->limits.records_max != stored->records_max ||
                          out->limits.size_max != stored->size_max ||
                          out->limits.holds != stored->holds ||
                          out->limits.outbox_max != stored->outbox_max;
}

static uint64_t find_holds(const struct export_view *export, bool has_archive, bool is_paused)
{
    return (export->enabled ? DELETION_HOLD_EXPORT : 0U) |
           (export->enabled && !export->only_threats ? DELETION_HOLD_HARMLESS : 0U) |
           (has_archive ? DELETION_HOLD_ARCHIVE : 0U) | (is_paused ? DELETION_HOLD_PAUSE : 0U);
}

struct status deletion_rules_read(struct store *store, const struct config *config,
                                  const struct retention_view *view, uint64_t now_ms,
                                  struct deletion_rules *out)
{
    struct arena arena = {0};
    struct deletion_view state;
    struct export_view export;
    struct archive_view archive;
    struct store_size size;
    struct status status = store_deletion(store, &arena, &state);
    if (!failed(status)) {
        status = store_export(store, &arena, &export);
    }
    if (!failed(status)) {
        const bool has_archive = !failed(store_archive(store, &arena, &archive));
        store_size(store, &size);
        *out = (struct deletion_rules){
            .now_ms = now_ms,
            .future_from_ms = now_ms - now_ms % HOUR_MS + HOUR_MS + DAY_MS,
            .can_plan = view->is_counted,
            .is_paused = store_is_paused(store),
            .records = {.amount = export.retained, .configured = retention_records_max(config)},
            .space = {.amount = size.used, .configured = size.max / 100 * RETENTION_FULL_PERCENT},
            .records_fill_store = records_fill(&size),
            .last_sequence = export.last_sequence,
            .export_mark = export.mark,
            .archive_generation = has_archive ? archive.generation : 0,
            .limits.outbox_max = config->outbox_max,
        };
        for (unsigned i = 0; i < RETENTION_CLASS_COUNT; i++) {
            out->classes[i] = read_class(&view->classes[i], &state.by_age[i].figures, now_ms);
            out->classes[i].future = read_future(&view->classes[i], &state, i, out);
        }
        out->limits.holds = find_holds(&export, has_archive, out->is_paused);
        read_released(&export, config->outbox_max, has_archive ? archive.mark : UINT64_MAX, out);
        status = brake_read(store, view, now_ms, out->brakes);
        find_limits(&state, &size, out);
    }
    arena_release(&arena);
    return status;
}

bool deletion_rules_may_plan(const struct deletion_rules *rules)
{
    bool may = rules->records.in_force > rules->records.configured ||
               rules->space.in_force > rules->space.configured;
    for (unsigned i = 0; i < RETENTION_CLASS_COUNT; i++) {
        const struct class_rules *kept = &rules->classes[i];
        may = may || kept->may_have_expired || kept->future.stored_before_ms > 0 ||
              kept->future.complete_from_ms > 0;
    }
    return may && rules->can_plan;
}

/* ---- The outlook ---- */

/* No record that would go first for space has a sequence at or below this one. */
static uint64_t find_first_to_go(struct store *store, const struct export_view *view)
{
    struct oldest_lot oldest[RETENTION_CLASS_COUNT];
    unsigned first = RETENTION_WEB;
    store_oldest(store, oldest);
    while (first > RETENTION_MAIL && oldest[first].time_ms == UINT64_MAX) {
        first--;
    }
    return oldest[first].after_sequence > view->trimmed ? oldest[first].after_sequence
                                                        : view->trimmed;
}

enum retention_outlook retention_outlook(struct store *store, const struct export_view *view)
{
    struct arena arena = {0};
    struct archive_view archive;
    struct store_size size;
    const bool is_unarchived = !failed(store_archive(store, &arena, &archive)) &&
                               view->last_sequence - archive.mark >= view->retained;
    arena_release(&arena);
    store_size(store, &size);
    if (!records_fill(&size) || store_records_outdated(store) || store_is_paused(store) ||
        is_unarchived) {
        return RETENTION_DELETES_NOTHING;
    }
    const bool is_all_pending = view->pending + view->dead_lettered >= view->retained;
    if (!view->enabled) {
        return RETENTION_DELETES_OLDEST;
    }
    if (view->outbox_max != OUTBOX_UNLIMITED) {
        return is_all_pending ? RETENTION_DELETES_NOTHING : RETENTION_DELETES_OLDEST;
    }
    return is_all_pending || find_first_to_go(store, view) >= view->mark
               ? RETENTION_DELETES_UNEXPORTED
               : RETENTION_DELETES_OLDEST;
}
