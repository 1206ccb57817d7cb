/*
 * Exponential back-off with jitter.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "back_off.h"

uint64_t back_off_ms(const struct back_off *range, unsigned failures, uint64_t random,
                     unsigned retry_after_s)
{
    uint64_t delay_ms = range->min_ms;
    uint64_t asked_ms = (uint64_t)retry_after_s * 1000;

    for (unsigned i = 1; i < failures && delay_ms < range->max_ms; i++) {
        delay_ms *= 2;
    }
    if (delay_ms > range->max_ms) {
        delay_ms = range->max_ms;
    }
    delay_ms = delay_ms * 3 / 4 + random % (delay_ms / 2 + 1);
    return asked_ms > delay_ms ? asked_ms : delay_ms;
}
