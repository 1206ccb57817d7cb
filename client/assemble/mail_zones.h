/*
 * The time zones that the options give to appliances, and what each of them overrides.
 *
 * A line can state its zone in two ways: by the header of its file, and behind its time. A syslog relay adds the
 * second to a time that had none, and takes its own zone for that.
 *
 * A named zone that agrees with a file's header holds across a change of the clocks. Otherwise the header's offset
 * holds for the whole file, and feed/feed_offsets.h warns of the error. No option shifts a count of seconds since 1970,
 * or a time with the offset -00:00.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef MAIL_ZONES_H
#define MAIL_ZONES_H

#include "parse/mail_appliances.h"

enum mail_zone_rank {
    MAIL_ZONE_GUESSED,     /* Nobody has given a zone. This machine's overrides nothing. */
    MAIL_ZONE_DEFAULT,     /* The zone replaces a header that agrees with it. */
    MAIL_ZONE_OVER_HEADER, /* The zone overrides the header. */
    MAIL_ZONE_FORCED,      /* The zone overrides both. */
};

struct mail_zone {
    struct slice appliance; /* A host or a serial number. */
    enum mail_zone_rank rank;
    struct time_zone *rules; /* NULL: the process's. */
    struct slice serial;     /* A second name of the appliance; may be empty. */
};

/* Zero-initialised, no zone is given. */
struct mail_zones {
    const struct mail_zone *items;
    size_t count;
    struct mail_zone others; /* For the appliances that no item names. */
};

/* Where the options gave no zone. Zero-initialised is empty. */
struct mail_zone_gaps {
    bool is_guessed; /* The log stated none either. */
    /* The first appliance whose header stated none, by its host or else its serial number. */
    char unnamed[MAIL_HOST_SIZE_MAX + 1];
    /* By the `number` of a choice: a line was read with it. */
    bool is_used[MAIL_APPLIANCES_MAX + 1];
};

/* The zone of one line. The names are its appliance's, and may be empty. */
struct mail_zone_choice {
    enum mail_zone_rank rank;
    struct slice host;
    struct slice serial;
    size_t number; /* Of its item, from 1; 0 for the others. */
};

/* That of the host or the serial number, else `others`. */
const struct mail_zone *mail_zones_find(const struct mail_zones *zones, struct slice host,
                                        struct slice serial);

/* Also prepares `context` for the line's times. */
static inline struct mail_zone_choice mail_zones_choose(const struct mail_zones *zones,
                                                        struct slice host, struct slice serial,
                                                        struct mail_logs_context *context)
{
    const struct mail_zone *zone =
        zones->count == 0 ? &zones->others : mail_zones_find(zones, host, serial);
    const bool drops_header = context->has_offset && zone->rank >= MAIL_ZONE_OVER_HEADER;
    if (drops_header || context->rules != zone->rules) {
        context->has_offset = context->has_offset && !drops_header;
        context->rules = zone->rules;
        context->quarter = INT64_MIN;
    }
    context->are_rules_named = zone->rank != MAIL_ZONE_GUESSED;
    return (struct mail_zone_choice){
        zone->rank, host, serial, zone == &zones->others ? 0 : (size_t)(zone - zones->items) + 1};
}

/* Which time of a line counts: the one that says most, or the one that the appliance itself wrote. */
static inline struct mail_time mail_zone_time(const struct mail_zone_choice *zone,
                                              struct mail_time best, struct mail_time own)
{
    return zone->rank == MAIL_ZONE_FORCED ? mail_time_shown(own) : best;
}

/* A line that counts was read by that zone and time. */
void mail_zone_note(const struct mail_zone_choice *zone, const struct mail_time *time,
                    const struct mail_logs_context *context, struct mail_zone_gaps *gaps);

#endif
