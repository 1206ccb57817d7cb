/*
 * Comparing and shifting the times of records.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "zone_shift.h"

#include <stdlib.h>

#include "message_merge.h"

#define QUARTER_MS INT64_C(900000)
#define SHIFT_MAX_MS (26 * INT64_C(3600000)) /* Zones reach from -12:00 to +14:00. */
#define SAME_SECOND_MS 999

static bool is_shiftable(uint64_t at_ms)
{
    return at_ms > (uint64_t)SHIFT_MAX_MS && at_ms < RECORD_TIME_MAX_MS - (uint64_t)SHIFT_MAX_MS;
}

bool zone_shift_is_possible(const struct message_record *record)
{
    /* Programs other than muster-feed may count revisions 1, 2, 3. */
    return record_form_of(record)->kind == RECORD_MESSAGE &&
           (record->mid != 0 || record->icid != 0) && record->revision >= record->last_ms &&
           is_shiftable(record->start_ms) && is_shiftable(record->revision);
}

static bool are_zones_apart(uint64_t known_ms, uint64_t own_ms, int64_t skew_max_ms,
                            int64_t *shift_ms)
{
    const int64_t distance_ms = (int64_t)known_ms - (int64_t)own_ms;
    const int64_t half_ms = distance_ms < 0 ? -QUARTER_MS / 2 : QUARTER_MS / 2;
    *shift_ms = (distance_ms + half_ms) / QUARTER_MS * QUARTER_MS;
    return llabs(*shift_ms) <= SHIFT_MAX_MS && llabs(distance_ms - *shift_ms) <= skew_max_ms;
}

static bool differ(struct slice one, struct slice other)
{
    return one.size > 0 && other.size > 0 && !slice_equal(one, other);
}

static bool share_message_id(const struct message_record *one, const struct message_record *other)
{
    return one->message_id.size > 0 && slice_equal(one->message_id, other->message_id);
}

/* Two logs may spell a subject differently, or see a relay and the host behind it. */
static bool contradict(const struct message_record *one, const struct message_record *other)
{
    if (one->icid != 0 && other->icid != 0 && one->icid != other->icid) {
        return true;
    }
    return !share_message_id(one, other) &&
           (differ(one->message_id, other->message_id) || differ(one->sender, other->sender) ||
            differ(one->sender_ip, other->sender_ip) || differ(one->subject, other->subject));
}

/* Retries and releases come whole hours after an earlier end, but with another result or delivery. */
static bool end_alike(const struct message_record *known, const struct message_record *record)
{
    const struct message_delivery *stored = known->deliveries.items;
    const struct message_delivery *own = record->deliveries.items;
    for (size_t i = 0; i < record->deliveries.count; i++) {
        bool is_known = false;
        for (size_t j = 0; j < known->deliveries.count; j++) {
            is_known = is_known || stored[j].dcid == own[i].dcid;
        }
        if (!is_known) {
            return false;
        }
    }
    return known->finished && record->finished && record->quarantine_events.count == 0 &&
           (record->deliveries.count > 0 || record->icid != 0) &&
           slice_equal(known->disposition, record->disposition);
}

/* The same lines of a message whose beginning is in no log. A delay is none: each retry looks alike. */
static bool are_same_fragment(const struct message_record *known,
                              const struct message_record *record)
{
    const struct message_outcome *outcomes = record->outcomes.items;
    for (size_t i = 0; i < record->outcomes.count; i++) {
        if (outcomes[i].response.size > 0 &&
            disposition_of_name(outcomes[i].disposition) == MESSAGE_PENDING) {
            return false;
        }
    }
    return known->started == record->started && known->finished == record->finished &&
           known->last_ms - known->start_ms == record->last_ms - record->start_ms &&
           known->verdicts.count == record->verdicts.count && record->deliveries.count == 0 &&
           slice_equal(known->disposition, record->disposition) &&
           slice_equal(known->overall.response, record->overall.response);
}

bool zone_shift_find(const struct message_record *known, const struct message_record *record,
                     int64_t *shift_ms)
{
    if (!zone_shift_is_possible(known) || contradict(known, record)) {
        return false;
    }
    if (known->supplement || record->supplement) {
        /* The revision of a supplement includes a hash of its text. */
        return known->supplement && record->supplement &&
               are_zones_apart(known->revision, record->revision, 0, shift_ms);
    }
    const bool is_identified =
        share_message_id(known, record) ||
        (record->mid != 0 && record->icid != 0 && known->icid == record->icid);
    const int64_t skew_max_ms = is_identified ? MESSAGE_SKEW_MAX_MS : SAME_SECOND_MS;
    if (known->started && record->started) {
        return are_zones_apart(known->start_ms, record->start_ms, skew_max_ms, shift_ms);
    }
    const bool precedes_start = known->started && record->last_ms < known->start_ms;
    return (precedes_start || end_alike(known, record) || are_same_fragment(known, record)) &&
           are_zones_apart(known->last_ms, record->last_ms, skew_max_ms, shift_ms);
}

/* 0 stays: it stands for no time. */
static void shift_time(uint64_t *at_ms, int64_t shift_ms)
{
    if (is_shiftable(*at_ms)) {
        *at_ms = (uint64_t)((int64_t)*at_ms + shift_ms);
    }
}

void zone_shift_apply(struct message_record *record, int64_t shift_ms)
{
    struct message_outcome *outcomes = record->outcomes.items;
    struct quarantine_event *events = record->quarantine_events.items;
    for (size_t i = 0; i < record->outcomes.count; i++) {
        shift_time(&outcomes[i].at_ms, shift_ms);
    }
    for (size_t i = 0; i < record->quarantine_events.count; i++) {
        shift_time(&events[i].at_ms, shift_ms);
    }
    shift_time(&record->overall.at_ms, shift_ms);
    shift_time(&record->start_ms, shift_ms);
    shift_time(&record->last_ms, shift_ms);
    shift_time(&record->revision, shift_ms);
}
