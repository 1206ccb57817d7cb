/*
 * Comparing each header's offset with the one before it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "feed_offsets.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "parse/text_scan.h"
#include "parse/time_zone.h"

#define SHIFT_S 3600
#define PAUSE_MAX_MS 1800000 /* A longer pause before the header could hide the jump. */

static struct feed_offset *find_appliance(struct feed_offsets *offsets, uint64_t serial_hash)
{
    for (size_t i = 0; i < offsets->count; i++) {
        if (offsets->appliances[i].serial_hash == serial_hash) {
            return &offsets->appliances[i];
        }
    }
    if (offsets->count == MAIL_APPLIANCES_MAX) {
        return NULL;
    }
    offsets->appliances[offsets->count].serial_hash = serial_hash;
    return &offsets->appliances[offsets->count++];
}

void feed_offsets_read(struct feed_offsets *offsets, struct feed_offset **current,
                       const struct mail_frame *frame, const struct mail_event *event)
{
    char time[CLOCK_TEXT_SIZE];
    if (event->kind == MAIL_VERSION) {
        *current = find_appliance(offsets, scan_hash(event->text));
        if (*current != NULL) {
            (*current)->zone = mail_zones_find(offsets->zones, frame->host, event->text);
        }
    }
    struct feed_offset *appliance = *current;
    if (appliance == NULL || offsets->is_overridden || frame->time.kind != MAIL_TIME_LOCAL) {
        return;
    }
    if (event->kind == MAIL_START) {
        appliance->last_ms = frame->time.ms;
    }
    if (event->kind != MAIL_OFFSET) {
        return;
    }
    const int64_t offset_s = event->flag ? -(int64_t)event->number : (int64_t)event->number;
    const bool is_in_zone = appliance->zone->rank != MAIL_ZONE_GUESSED &&
                            time_zone_offset(appliance->zone->rules, (int64_t)frame->time.ms, NULL,
                                             offset_s) == offset_s;
    const bool was_followed = is_in_zone && appliance->is_in_zone;
    if (appliance->is_known && !was_followed && llabs(offset_s - appliance->offset_s) == SHIFT_S &&
        frame->time.ms > appliance->last_ms && frame->time.ms - appliance->last_ms < PAUSE_MAX_MS) {
        (void)fprintf(stderr,
                      "muster-feed: warning: daylight saving time seems to have changed within the "
                      "file that ends at %.16s, so its "
                      "later times are an hour off. Give the zone's name, as in --timezone "
                      "Europe/Berlin\n",
                      clock_format(frame->time.ms, time));
    }
    appliance->is_known = true;
    appliance->is_in_zone = is_in_zone;
    appliance->offset_s = offset_s;
}
