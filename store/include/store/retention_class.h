/*
 * Retention classes: the groups of records that are kept for different times.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_RETENTION_CLASS_H
#define STORE_RETENTION_CLASS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/units.h"

/* Stored: never renumbered. When space is short, the highest number goes first. */
enum retention_class {
    /* Messages, rejected connections and verdicts on files. */
    RETENTION_MAIL = 0,
    /* Web requests that were blocked, or found harmful. */
    RETENTION_BLOCKED = 1,
    /* All other web requests. */
    RETENTION_WEB = 2,
};

#define RETENTION_CLASS_COUNT 3U

/* What the store must know of a record's kind and keys to tell its class. The values are those of
 * protocol/record.h. */
#define RETENTION_KIND_WEB 2
#define RETENTION_KEY_DISPOSITION 13
#define RETENTION_KEY_CLASS 16

#define RECORD_AHEAD_MS_MAX DAY_MS
#define RECORD_BEHIND_MS_MAX (3653 * RECORD_AHEAD_MS_MAX)

/* The year 2020. A leader that stored a record earlier had no valid clock. */
#define RECORD_STORED_MS_MIN UINT64_C(1577836800000)

/* A date before 2020 and ten years before the storing is that of an appliance whose clock was never set. */
static inline bool retention_is_clock_unset(uint64_t own_ms, uint64_t stored_ms)
{
    return own_ms < RECORD_STORED_MS_MIN && own_ms + RECORD_BEHIND_MS_MAX < stored_ms;
}

#endif
