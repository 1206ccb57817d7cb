/*
 * Problems of the archive: it takes no records, or too few. Records that it lacks cannot be
 * deleted, so they fill the store.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/clock.h"
#include "problem_list.h"
#include "retention/deletion_rules.h"
#include "store/archive.h"

#define HOUR_MS UINT64_C(3600000)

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
    if (is_failing) {
        topic(list, "archive");
        add(list,
            view_text(list->arena, "the archive takes no records (%llu wait): %.*s",
                      (unsigned long long)waiting, SLICE_ARG(view.error)),
            "Repair OpenSearch, or correct its address or password with `muster archive enable`. "
            "The records wait in the cluster.");
    }
    if (hours >= WARNING_HOURS && share < 0.5) {
        return;
    }
    const struct slice when = hours == UINT64_MAX
                                  ? slice_of("")
                                  : view_text(list->arena, "; it will be full in about %llu h",
                                              (unsigned long long)hours);
    topic(list, "archive_full");
    add(list,
        view_text(list->arena, "records that the archive lacks take %.0f %% of the store%.*s",
                  share * 100, SLICE_ARG(when)),
        "A full store takes no new logs. See `muster archive status`, and repair or enlarge "
        "OpenSearch. `muster archive disable` lets the oldest records be deleted unarchived.");
    severe(list);
}
