/*
 * Local times of a place, with its summer time, by the rules that the system has (tzdata).
 *
 * The zone is the process's, as the C library has it: one for all logs that a program reads.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef TIME_ZONE_H
#define TIME_ZONE_H

#include <stdint.h>

#include "base/status.h"

/* "Asia/Tokyo", "Europe/Berlin", "UTC", or a fixed offset, "+09:00". STATUS_INVALID if the system
 * has no rules for it. Without a call, the machine's own zone holds. */
MUST_USE struct status time_zone_set(const char *name);

/*
 * Seconds that local time is ahead of UTC when the clock on the wall shows `local_ms`. An hour that
 * comes twice, in autumn, is the one nearer to `last_ms`, or, if that is NULL, the one with
 * `usual_s`.
 */
int64_t time_zone_offset(int64_t local_ms, const uint64_t *last_ms, int64_t usual_s);

/* Its short name, for people: "JST", "UTC". */
const char *time_zone_name(void);

#endif
