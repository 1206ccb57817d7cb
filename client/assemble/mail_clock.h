/*
 * How much time has passed for one appliance, judged by the times of its lines.
 *
 * Those times cannot be trusted: a clock is set, summer time ends, one line has a wrong date. So the
 * time that has passed is counted apart from them, and never goes back. A small step counts at once.
 * A jump counts only when the following lines confirm it, and never for much more than it takes to
 * give out what is open.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef MAIL_CLOCK_H
#define MAIL_CLOCK_H

#include <stdint.h>

/* So many lines in a row make a jump. */
#define MAIL_CLOCK_JUMP_LINES 3

/* Zero-initialised is before the first line. */
struct mail_clock {
    /* The time of the lines, as far as it is believed. */
    uint64_t believed_ms;
    uint64_t elapsed_ms;
    /* When the current line was written, on the scale of `elapsed_ms`. During a jump that is not
     * confirmed yet it is ahead, so that what the line begins is not old once the jump counts. */
    uint64_t line_ms;
    /* As `elapsed_ms`, but no step counts for more than half of `step_max_ms`. What expires by this
     * after `step_max_ms` survives a jump. */
    uint64_t steady_ms;
    /* Lines in a row that were far from `believed_ms`. */
    unsigned jump_lines;
};

/* Take the time of the next line. A difference of more than `step_max_ms` is a jump. Returns by how
 * much `elapsed_ms` has grown. */
uint64_t mail_clock_advance(struct mail_clock *clock, uint64_t now_ms, uint64_t step_max_ms);

#endif
