/*
 * Noticing that daylight saving time has changed within a file, whose header has only the offset of its beginning.
 *
 * The next header has another offset then, but the clock does not jump there: it has done so before, and the lines since
 * were read an hour off.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef FEED_OFFSETS_H
#define FEED_OFFSETS_H

#include "assemble/mail_zones.h"
#include "parse/mail_logs_line.h"

struct feed_offset {
    uint64_t serial_hash;
    bool is_known;
    const struct mail_zone *zone;
    bool is_in_zone; /* Its last header agrees with a zone that somebody named. */
    int64_t offset_s;
    uint64_t last_ms; /* Of its last message, by its own clock. */
};

/* Zero-initialised, but for `zones`, is the beginning of the input. */
struct feed_offsets {
    bool is_overridden; /* An option gives the zone instead of the headers. */
    const struct mail_zones *zones;
    struct feed_offset appliances[MAIL_APPLIANCES_MAX];
    size_t count;
};

/* Look at a line, and warn. `*current` is the appliance of the line's host: NULL until a header names it. */
void feed_offsets_read(struct feed_offsets *offsets, struct feed_offset **current,
                       const struct mail_frame *frame, const struct mail_event *event);

#endif
