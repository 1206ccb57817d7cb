/*
 * The mean delay of the daemon's ticks, and the pause that follows from it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "pace.h"

#include "base/log.h"
#include "base/number.h"
#include "daemon.h"

#define TICKS_AVERAGED 32U
#define DELAY_MS_MAX 1000U /* Of one tick: a single long stall is no overload. */

bool pace_on_tick(struct pace *pace, uint64_t now_ms)
{
    const uint64_t due_at_ms = pace->tick_at_ms + DAEMON_TICK_MS;
    pace->delay_sum_ms -= pace->delay_sum_ms / TICKS_AVERAGED;
    if (pace->tick_at_ms != 0 && now_ms > due_at_ms) {
        pace->delay_sum_ms += number_min(now_ms - due_at_ms, DELAY_MS_MAX);
    }
    pace->tick_at_ms = now_ms;

    const uint64_t delay_ms = pace->delay_sum_ms / TICKS_AVERAGED;
    const uint64_t pause_ms = number_min(delay_ms * delay_ms, PACE_PAUSE_MS_MAX);
    if (now_ms < pace->allowed_at_ms + pause_ms) {
        return false;
    }
    if (pause_ms == PACE_PAUSE_MS_MAX) {
        log_event(LOG_LEVEL_NOTICE,
                  "this node is overloaded, and asks the other members less often",
                  log_u64("delay_ms", delay_ms));
    }
    pace->allowed_at_ms = now_ms;
    return true;
}
