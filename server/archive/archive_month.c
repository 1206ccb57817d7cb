/*
 * Months as numbers, times and names.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "archive_month.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/number.h"
#include "base/units.h"
#include "protocol/record.h"
#include "store/retention_view.h"

#define MONTH_FIRST (UINT64_C(2000) * 12)

uint64_t archive_month_start_ms(uint64_t month)
{
    if (month <= MONTH_FIRST) {
        return 0;
    }
    if (month > ARCHIVE_MONTH_LAST) {
        return RECORD_TIME_MAX_MS + 1;
    }
    return (uint64_t)clock_days_from_civil((int64_t)(month / 12), (unsigned)(month % 12 + 1), 1) *
           DAY_MS;
}

uint64_t archive_month_of(uint64_t at_ms)
{
    /* No year is longer, so this is not beyond the month. */
    const uint64_t guess = (1970 + at_ms / (366 * DAY_MS)) * 12;
    uint64_t month = guess < MONTH_FIRST ? MONTH_FIRST : guess;
    while (month < ARCHIVE_MONTH_LAST && archive_month_start_ms(month + 1) <= at_ms) {
        month++;
    }
    return month < ARCHIVE_MONTH_LAST ? month : ARCHIVE_MONTH_LAST;
}

const char *archive_month_index(const char *prefix, const struct archive_month *month,
                                char out[ARCHIVE_INDEX_SIZE])
{
    (void)snprintf(out, ARCHIVE_INDEX_SIZE, "%s-%s-%04u.%02u", prefix,
                   month->is_web ? "web" : "mail", (unsigned)(month->month / 12),
                   (unsigned)(month->month % 12 + 1));
    return out;
}

bool archive_month_parse(const char *prefix, struct slice index, struct archive_month *out)
{
    char text[ARCHIVE_INDEX_SIZE] = "";
    char name[ARCHIVE_INDEX_SIZE];
    if (!slice_to_text(slice_cut(index, sizeof text - 1), text, sizeof text) ||
        strlen(text) < strlen(prefix) + strlen("-web-2025.03")) {
        return false;
    }
    const char *kind = text + strlen(prefix) + 1;
    char *end = NULL;
    out->is_web = kind[0] == 'w';
    const uint64_t year = strtoul(kind + strlen(out->is_web ? "web-" : "mail-"), &end, 10);
    if (*end != '.') {
        return false;
    }
    out->month = year * 12 + strtoul(end + 1, NULL, 10) - 1;
    (void)archive_month_index(prefix, out, name);
    return out->month >= MONTH_FIRST && out->month <= ARCHIVE_MONTH_LAST &&
           strncmp(text, name, strlen(name)) == 0;
}

static struct archive_expire expire_before(uint64_t cutoff_ms,
                                           const uint64_t held_from_ms[RETENTION_CLASS_COUNT])
{
    const uint64_t web_ms =
        number_min(held_from_ms[RETENTION_WEB], held_from_ms[RETENTION_BLOCKED]);
    return (struct archive_expire){
        .mail_before_month = archive_month_of(number_min(cutoff_ms, held_from_ms[RETENTION_MAIL])),
        .web_before_month = archive_month_of(number_min(cutoff_ms, web_ms))};
}

struct archive_expiry archive_expiry_plan(struct store *store, const struct archive_view *view,
                                          uint64_t days, uint64_t now_ms)
{
    struct retention_view kept;
    if (days == 0 || days * DAY_MS >= now_ms || failed(store_retention(store, now_ms, &kept)) ||
        !kept.is_counted) {
        return (struct archive_expiry){0};
    }
    const uint64_t cutoff_ms = now_ms - days * DAY_MS;
    uint64_t held_from_ms[RETENTION_CLASS_COUNT];
    uint64_t kept_from_ms[RETENTION_CLASS_COUNT];
    for (size_t i = 0; i < RETENTION_CLASS_COUNT; i++) {
        const uint64_t due_before_ms = retention_cutoff(kept.classes[i].days, now_ms);
        held_from_ms[i] = kept.classes[i].count > 0 ? kept.classes[i].oldest_ms : UINT64_MAX;
        kept_from_ms[i] = held_from_ms[i] > due_before_ms ? held_from_ms[i] : due_before_ms;
    }
    const struct archive_expire soon = expire_before(cutoff_ms, kept_from_ms);
    const struct archive_expire all = {.mail_before_month = archive_month_of(cutoff_ms),
                                       .web_before_month = archive_month_of(cutoff_ms)};
    struct archive_expiry expiry = {.command = expire_before(cutoff_ms, held_from_ms),
                                    .past_both = archive_sum_due(&view->months, &soon),
                                    .past_archive = archive_sum_due(&view->months, &all)};
    expiry.sum = archive_sum_due(&view->months, &expiry.command);
    expiry.command.count = expiry.sum.count;
    expiry.waits =
        expiry.sum.count > 0 &&
        archive_month_start_ms(expiry.sum.first_month + 1) + ARCHIVE_OVERDUE_MS <= cutoff_ms;
    return expiry;
}
