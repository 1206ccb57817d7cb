/*
 * Problems of the archive: it takes no records, has lost some, or cannot be checked; or months wait for their
 * deletion. Records that it lacks cannot be deleted, so they fill the store.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "archive/archiver.h"
#include "base/clock.h"
#include "base/units.h"
#include "problem_list.h"
#include "retention/deletion_rules.h"
#include "store/archive.h"

/* A restart of OpenSearch is no problem yet. */
#define QUIET_MS 60000U

/* A long weekend. */
#define WARNING_HOURS 96U

/* From this share on, a store of waiting records takes no new ones. */
#define FULL_SHARE (RETENTION_FULL_PERCENT / 100.0)

/* At the rate since the mark last moved; UINT64_MAX if that tells nothing. */
static uint64_t hours_left(const struct archive_view *view, double waiting_share, uint64_t now_ms)
{
    if (view->advanced_at_ms == 0 || view->advanced_at_ms + QUIET_MS > now_ms ||
        waiting_share <= 0 || waiting_share >= FULL_SHARE) {
        return UINT64_MAX;
    }
    const double hours = (double)(now_ms - view->advanced_at_ms) / (double)HOUR_MS;
    const double left = hours * (FULL_SHARE - waiting_share) / waiting_share;
    return left < UINT32_MAX ? (uint64_t)left : UINT64_MAX;
}

static struct slice month_text(struct arena *arena, uint64_t month)
{
    return view_text(arena, "%04u-%02u", (unsigned)(month / 12), (unsigned)(month % 12 + 1));
}

static struct problem_values values_of_sum(struct arena *arena, struct archive_sum sum)
{
    return (struct problem_values){
        .count = sum.count,
        .first_month = month_text(arena, sum.first_month),
        .last_month = month_text(arena, sum.last_month),
        .more = sum.last_month == sum.first_month ? NULL : CODE_PHRASE_TO_MONTH,
    };
}

static void add_differences(struct problem_list *list, const struct archive_checker *checker,
                            const struct archive_view *view)
{
    const struct archive_sum absent = archive_sum_absent(&view->months);
    if (absent.count > 0) {
        topic(list, "archive_lost");
        struct problem_values values = values_of_sum(list->arena, absent);
        values.part =
            checker->walk.state != WALK_NONE ? CODE_PHRASE_SENT_AGAIN : CODE_PHRASE_NOT_IN_CLUSTER;
        add(list, CODE_PROBLEM_ARCHIVE_LOST, &values);
        severe(list);
    }
    const struct archive_difference gap = view->gap.lacking;
    if (gap.newest_ms != 0) {
        topic(list, "archive_unfetched");
        add(list, gap.count > 0 ? CODE_PROBLEM_ARCHIVE_UNFETCHED : CODE_PROBLEM_ARCHIVE_UNCOMPARED,
            VALUES(.count = gap.count, .from = gap.oldest_ms, .until = gap.newest_ms));
    }
    if (view->repaired.count > 0 &&
        clock_now_ms() < view->repaired_at_ms + ARCHIVE_REPAIR_LIFE_MS) {
        topic(list, "archive_repaired");
        add(list, CODE_PROBLEM_ARCHIVE_REPAIRED,
            VALUES(.count = view->repaired.count, .first_day = view->repaired.oldest_ms,
                   .last_day = view->repaired.newest_ms));
    }
}

/* `is_told`: another problem says already that the archive fails. */
static void add_trouble(struct problem_list *list, const struct archive_checker *checker,
                        bool is_told)
{
    const struct archive_trouble *trouble = &checker->deleter_trouble;
    if (!failed(trouble->status) ||
        checker->own_trouble.unrepaired.count > trouble->unrepaired.count) {
        trouble = &checker->own_trouble;
    }
    if (trouble->unrepaired.count > 0) {
        topic(list, "archive_differs");
        add(list, CODE_PROBLEM_ARCHIVE_DIFFERS,
            VALUES(.cause = coded_of_status(list->arena, &trouble->status),
                   .count = trouble->unrepaired.count, .first_day = trouble->unrepaired.oldest_ms,
                   .last_day = trouble->unrepaired.newest_ms));
        severe(list);
    } else if (failed(trouble->status) && !is_told &&
               trouble->since_ms + QUIET_MS <= clock_monotonic_ms()) {
        topic(list, "archive_unchecked");
        add(list, CODE_PROBLEM_ARCHIVE_UNCHECKED,
            VALUES(.cause = coded_of_status(list->arena, &trouble->status)));
    }
}

static void add_expiry(struct problem_list *list, struct daemon *daemon,
                       const struct archive_view *view)
{
    const struct archive_expiry expiry =
        archive_checker_expiry(&daemon->archiver->checker, daemon->store, view);
    if (expiry.waits) {
        topic(list, "archive_expiry");
        struct problem_values values = values_of_sum(list->arena, expiry.sum);
        values.days = view->retention_days;
        values.today = clock_now_ms();
        add(list, CODE_PROBLEM_ARCHIVE_EXPIRY, &values);
    }
}

void problems_archive(struct daemon *daemon, struct problem_list *list)
{
    struct archive_view view;
    struct export_view export;
    struct store_size size;
    if (daemon->store == NULL || failed(store_archive(daemon->store, list->arena, &view)) ||
        failed(store_export(daemon->store, list->arena, &export))) {
        return;
    }
    store_size(daemon->store, &size);
    const uint64_t now_ms = clock_now_ms();
    const uint64_t above = export.last_sequence - view.mark;
    const uint64_t waiting = above < size.record_count ? above : size.record_count;
    const double share = waiting == 0 ? 0
                                      : (double)size.used_by_records / (double)size.record_count *
                                            (double)waiting / (double)size.max;
    const bool is_failing = view.error.size > 0 && view.failing_since_ms + QUIET_MS <= now_ms;
    const uint64_t hours = is_failing ? hours_left(&view, share, now_ms) : UINT64_MAX;
    add_differences(list, &daemon->archiver->checker, &view);
    add_trouble(list, &daemon->archiver->checker, is_failing);
    add_expiry(list, daemon, &view);
    if (is_failing) {
        topic(list, "archive");
        add(list, CODE_PROBLEM_ARCHIVE_FAILS,
            VALUES(.count = waiting, .cause = coded_field_join(view.error, view.error_coded)));
    }
    if (hours >= WARNING_HOURS && share < 0.5) {
        return;
    }
    const bool has_forecast = hours != UINT64_MAX;
    topic(list, "archive_full");
    add(list, CODE_PROBLEM_ARCHIVE_FILLS_STORE,
        VALUES(.percent = (uint64_t)(share * 200 + 1) / 2,
               .more = has_forecast ? CODE_PHRASE_FULL_IN_HOURS : NULL,
               .hours = has_forecast ? hours : 0));
    severe(list);
}
