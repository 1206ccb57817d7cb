/*
 * Exponential back-off with jitter.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/back_off.h"

static uint64_t doubled(uint64_t pause_ms, uint64_t min_ms, uint64_t max_ms)
{
    uint64_t next_ms = 2 * pause_ms < min_ms ? min_ms : 2 * pause_ms;
    return next_ms < max_ms ? next_ms : max_ms;
}

unsigned back_off_next(unsigned pause_ms, unsigned min_ms, unsigned max_ms)
{
    return (unsigned)doubled(pause_ms, min_ms, max_ms);
}

uint64_t back_off_ms(const struct back_off *range, unsigned failures, uint64_t random,
                     unsigned retry_after_s)
{
    uint64_t delay_ms = doubled(0, range->min_ms, range->max_ms);
    uint64_t asked_ms = (uint64_t)retry_after_s * 1000;

    for (unsigned i = 1; i < failures && delay_ms < range->max_ms; i++) {
        delay_ms = doubled(delay_ms, range->min_ms, range->max_ms);
    }
    delay_ms = delay_ms * 3 / 4 + random % (delay_ms / 2 + 1);
    return asked_ms > delay_ms ? asked_ms : delay_ms;
}
