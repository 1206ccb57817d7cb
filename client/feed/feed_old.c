/*
 * Counting and telling of records that are too old.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "feed_old.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "catalogue/records.h"

#define TELL_EVERY_MS 600000

static void add_refused(struct feed_old *old, uint64_t count, uint64_t first_ms, uint64_t last_ms,
                        struct slice reason)
{
    if (old->refused.count == 0 || first_ms < old->first_ms) {
        old->first_ms = first_ms;
    }
    if (last_ms > old->last_ms) {
        old->last_ms = last_ms;
    }
    old->refused.count += count;
    (void)snprintf(old->reason, sizeof old->reason, "%.*s", SLICE_ARG(reason));
}

bool feed_old_note_refusal(struct feed_old *old, const struct message_record *record,
                           struct status refusal)
{
    if (!failed_as(refusal, CODE_RECORD_TOO_OLD)) {
        return false;
    }
    add_refused(old, 1, record->start_ms, record->start_ms,
                coded_failure_of_status(&refusal).values[0]);
    return true;
}

void feed_old_note_answer(struct feed_old *old, const struct rpc_submitted *answer, size_t count)
{
    if (answer->too_old > 0) {
        add_refused(old, answer->too_old, answer->too_old_first_ms, answer->too_old_last_ms,
                    answer->too_old_reason);
    }
    /* Duplicates push nothing out. */
    if (answer->at_limit && answer->accepted > 0 && old->is_import) {
        old->crowded_count += count;
    }
    if (answer->expired > 0 &&
        (old->expired.count == 0 || answer->retention_days < old->retention_days)) {
        old->retention_days = answer->retention_days;
        old->grace_days = answer->grace_days;
    }
    old->expired.count += answer->expired;
}

static const char *plural(uint64_t count)
{
    return count == 1 ? "" : "s";
}

static void tell_refused(const struct feed_old *old)
{
    char first[CLOCK_TEXT_SIZE];
    char last[CLOCK_TEXT_SIZE];
    (void)fprintf(stderr,
                  "muster-feed: not stored: %llu record%s from %s to %s, because %s. Raise that "
                  "limit, then read the logs again with `muster records import`\n",
                  (unsigned long long)old->refused.count, plural(old->refused.count),
                  clock_format(old->first_ms, first), clock_format(old->last_ms, last),
                  old->reason);
}

static void tell_expired(const struct feed_old *old)
{
    (void)fprintf(stderr,
                  "muster-feed: warning: %llu record%s arrived older than the retention of %llu "
                  "day%s. Such records may be deleted %llu day%s after their storing. To keep "
                  "them, lengthen it with `muster retention set`\n",
                  (unsigned long long)old->expired.count, plural(old->expired.count),
                  (unsigned long long)old->retention_days, plural(old->retention_days),
                  (unsigned long long)old->grace_days, plural(old->grace_days));
}

void feed_old_tell(struct feed_old *old, bool is_final)
{
    const bool has_refused = old->refused.count > old->refused.told_count;
    const bool has_expired = old->expired.count > old->expired.told_count;
    if ((!has_refused && !has_expired) || (!is_final && clock_monotonic_ms() < old->next_at_ms)) {
        return;
    }
    if (has_expired) {
        tell_expired(old);
    }
    if (has_refused) {
        tell_refused(old);
    }
    old->refused.told_count = old->refused.count;
    old->expired.told_count = old->expired.count;
    old->next_at_ms = clock_monotonic_ms() + TELL_EVERY_MS;
}
