/*
 * Counting a search.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_count.h"

#include "base/clock.h"
#include "email_copies.h"
#include "report_archive.h"
#include "report_overlap.h"
#include "search_select.h"

static bool only_excludes(const struct search_terms *terms)
{
    bool only = true;
    for (size_t i = 0; i < terms->count; i++) {
        only &= terms->items[i].excludes;
    }
    return only;
}

static struct search_count count_in_cluster(struct report *report, const struct search_plan *plan,
                                            uint64_t reading_ms)
{
    if (!failed(report->status) && !search_select_may_find(report->store, plan)) {
        return (struct search_count){.is_exact = true};
    }
    struct search_set set;
    const uint64_t end_at_ms = report->end_at_ms;
    const uint64_t reading_end_ms = clock_monotonic_ms() + reading_ms;
    /* Without a key, the index has to read records, too. */
    if (only_excludes(&plan->terms) && plan->serial.size == 0 && reading_end_ms < end_at_ms) {
        report->end_at_ms = reading_end_ms;
    }
    search_select_until(report, plan, reading_end_ms, &set);
    struct search_count count = {
        .count = selection_count(&set.selection, set.messages),
        .requests = selection_count(&set.selection, report_requests(&set.selection, set.messages)),
        .is_exact = set.is_exact};
    uint64_t *emails = report_class(&set.selection, set.messages, RECORD_CLASS_MAIL);
    selection_subtract(&set.selection, emails, set.uncounted);
    (void)email_copies_fold(email_copies_find(&set.selection, emails), emails);
    count.uncounted = count.count - count.requests - selection_count(&set.selection, emails);
    report_selection_end(report, &set.selection);
    const bool has_failed = failed(report->status);
    if (report->status.code == STATUS_BUSY) {
        report->status = OK;
    }
    report->end_at_ms = end_at_ms;
    return has_failed ? (struct search_count){0} : count;
}

struct search_count search_count(struct report *report, const struct search_plan *plan,
                                 uint64_t reading_ms)
{
    struct search_count archived = {0};
    const uint64_t cut_ms = report_archive_count(report, plan, reading_ms, &archived);
    if (failed(report->status)) {
        return (struct search_count){0};
    }
    if (cut_ms == 0) {
        return count_in_cluster(report, plan, reading_ms);
    }
    const struct search_count kept = count_in_cluster(report, plan, reading_ms);
    report_overlap_check(report, plan);
    return (struct search_count){archived.count + kept.count, archived.requests + kept.requests,
                                 kept.is_exact ? archived.uncounted + kept.uncounted : 0,
                                 archived.is_exact && kept.is_exact};
}
