/*
 * Problems of the archive: it takes no records, has lost some, or cannot be checked; or months wait for their
 * deletion. Records that it lacks cannot be deleted, so they fill the store.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "archive/archiver.h"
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

static struct slice difference_text(struct arena *arena, struct archive_difference difference)
{
    char oldest[CLOCK_TEXT_SIZE];
    char newest[CLOCK_TEXT_SIZE];
    return view_text(arena, "%llu message%s of %.10s to %.10s",
                     (unsigned long long)difference.count, difference.count == 1 ? "" : "s",
                     clock_format(difference.oldest_ms, oldest),
                     clock_format(difference.newest_ms, newest));
}

static void add_differences(struct problem_list *list, const struct archive_checker *checker,
                            const struct archive_view *view)
{
    char text[ARCHIVE_SUM_TEXT_SIZE];
    const struct archive_sum absent = archive_sum_absent(&view->months);
    if (absent.count > 0) {
        topic(list, "archive_lost");
        add(list,
            view_text(list->arena, "the archive has lost %s; %s", archive_sum_format(absent, text),
                      checker->walk.state != WALK_NONE
                          ? "those that the cluster has are being sent again"
                          : "the cluster does not have them"),
            "Find what deletes them, such as a lifecycle policy, and restore the indices from a "
            "snapshot of "
            "OpenSearch. `muster archive forget` gives them up.");
        severe(list);
    }
    if (view->repaired.count > 0 &&
        clock_now_ms() < view->repaired_at_ms + ARCHIVE_REPAIR_LIFE_MS) {
        topic(list, "archive_repaired");
        add(list,
            view_text(list->arena,
                      "the archive lacked %.*s, or their latest state; they were sent again",
                      SLICE_ARG(difference_text(list->arena, view->repaired))),
            "Find what deletes or changes documents in OpenSearch. `muster archive verify` "
            "compares all "
            "records. This is shown for a day.");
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
        add(list,
            view_text(list->arena,
                      "the archive lacks at least %.*s, or their latest state, and sending them "
                      "again fails: %s",
                      SLICE_ARG(difference_text(list->arena, trouble->unrepaired)),
                      trouble->status.message),
            "Repair OpenSearch. The cluster keeps these messages, and tries again.");
        severe(list);
    } else if (failed(trouble->status) && !is_told &&
               trouble->since_ms + QUIET_MS <= clock_monotonic_ms()) {
        topic(list, "archive_unchecked");
        add(list,
            view_text(list->arena, "the archive cannot be checked, so no record is deleted: %s",
                      trouble->status.message),
            "See `muster archive status`, and repair OpenSearch.");
    }
}

static void add_expiry(struct problem_list *list, struct daemon *daemon,
                       const struct archive_view *view)
{
    char text[ARCHIVE_SUM_TEXT_SIZE];
    char now[CLOCK_TEXT_SIZE];
    const unsigned long long days = view->retention_days;
    const struct archive_expiry expiry =
        archive_checker_expiry(&daemon->archiver->checker, daemon->store, view);
    if (expiry.waits) {
        topic(list, "archive_expiry");
        add_told(list,
                 view_text(list->arena,
                           "%s in the archive are older than %llu days; deleting them waits for a "
                           "confirmation",
                           archive_sum_format(expiry.sum, text), days),
                 view_text(list->arena,
                           "The leader's date is %.10s. If that is right, confirm with `muster "
                           "archive retention %llu`.",
                           clock_format(clock_now_ms(), now), days));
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
