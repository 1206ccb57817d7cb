/*
 * Choosing an appliance's time zone.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mail_zones.h"

#include "base/text.h"

const struct mail_zone *mail_zones_find(const struct mail_zones *zones, struct slice host,
                                        struct slice serial)
{
    for (size_t i = 0; i < zones->count; i++) {
        const struct mail_zone *zone = &zones->items[i];
        if (slice_equal_caseless(zone->appliance, serial) ||
            (serial.size > 0 && slice_equal_caseless(zone->serial, serial)) ||
            mail_host_is_same(zone->appliance, host)) {
            return zone;
        }
    }
    return &zones->others;
}

void mail_zone_note(const struct mail_zone_choice *zone, const struct mail_time *time,
                    const struct mail_logs_context *context, struct mail_zone_gaps *gaps)
{
    gaps->is_used[zone->number] = true;
    if (zone->rank != MAIL_ZONE_GUESSED || context->has_offset) {
        return;
    }
    gaps->is_guessed |= time->kind == MAIL_TIME_LOCAL || time->kind == MAIL_TIME_NO_YEAR;
    if (gaps->unnamed[0] == '\0') {
        const struct slice name = zone->host.size > 0 ? zone->host : zone->serial;
        (void)slice_to_text(slice_cut(name, MAIL_HOST_SIZE_MAX), gaps->unnamed,
                            sizeof gaps->unnamed);
    }
}
