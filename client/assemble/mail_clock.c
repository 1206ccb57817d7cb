/*
 * Counting the time that passes in a log.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mail_clock.h"

#include <stdbool.h>

uint64_t mail_clock_advance(struct mail_clock *clock, uint64_t now_ms, uint64_t step_max_ms)
{
    clock->believed_ms = clock->believed_ms == 0 ? now_ms : clock->believed_ms;
    bool is_later = now_ms > clock->believed_ms;
    uint64_t distance_ms = is_later ? now_ms - clock->believed_ms : clock->believed_ms - now_ms;
    uint64_t step_ms = !is_later                       ? 0
                       : distance_ms < 2 * step_max_ms ? distance_ms
                                                       : 2 * step_max_ms;
    bool is_jump = distance_ms > step_max_ms;
    clock->line_ms = clock->elapsed_ms + step_ms;
    if (is_jump && ++clock->jump_lines < MAIL_CLOCK_JUMP_LINES) {
        return 0;
    }
    clock->jump_lines = 0;
    clock->believed_ms = is_later || is_jump ? now_ms : clock->believed_ms;
    clock->elapsed_ms = clock->line_ms;
    clock->steady_ms += step_ms < step_max_ms / 2 ? step_ms : step_max_ms / 2;
    return step_ms;
}
