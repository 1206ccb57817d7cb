/*
 * How long to wait after a failure that may pass: twice as long with each one in a row, up to a limit, and
 * at least as long as the other side asks for.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef BASE_BACK_OFF_H
#define BASE_BACK_OFF_H

#include <stdint.h>

struct back_off {
    uint64_t min_ms;
    uint64_t max_ms;
};

/* The pause that follows this one; after 0 comes `min_ms`. */
unsigned back_off_next(unsigned pause_ms, unsigned min_ms, unsigned max_ms);

/*
 * The pause after `failures` in a row, this one included. `random` spreads it from three quarters to five
 * quarters, so that clusters that failed together do not return together. `retry_after_s` is what the other
 * side said; 0: nothing.
 */
uint64_t back_off_ms(const struct back_off *range, unsigned failures, uint64_t random,
                     unsigned retry_after_s);

#endif
