/*
 * The progress of long work on stderr.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cli_progress.h"

#include <stdio.h>
#include <unistd.h>

#include "base/clock.h"
#include "cli_output.h"

#define TERMINAL_EVERY_MS 250U
#define SECONDS_SHOWN_MAX 180U

static const char *time_left(uint64_t left_s, char out[OUTPUT_TEXT_SIZE])
{
    if (left_s >= SECONDS_SHOWN_MAX) {
        return output_span(left_s < UINT64_MAX / 1000U ? left_s * 1000U : UINT64_MAX - 1, out);
    }
    (void)snprintf(out, OUTPUT_TEXT_SIZE, "%llu s", (unsigned long long)left_s);
    return out;
}

const char *progress_text(struct progress_figures figures, char out[CMD_PROGRESS_SIZE])
{
    char done[OUTPUT_TEXT_SIZE];
    char total[OUTPUT_TEXT_SIZE];
    char rate[OUTPUT_TEXT_SIZE];
    char left[OUTPUT_TEXT_SIZE];
    /* A total may be an estimate. */
    const uint64_t total_size =
        figures.total_size > figures.done_size ? figures.total_size : figures.done_size;
    const double share = total_size == 0 ? 0 : (double)figures.done_size * 100 / (double)total_size;
    const int size =
        snprintf(out, CMD_PROGRESS_SIZE, "%s of %s (%u %%)", output_size(figures.done_size, done),
                 output_size(total_size, total), (unsigned)share);
    if (figures.rate > 0) {
        (void)snprintf(out + size, CMD_PROGRESS_SIZE - (size_t)size, ", %s/s, %s left",
                       output_size(figures.rate, rate),
                       time_left((total_size - figures.done_size) / figures.rate + 1, left));
    }
    return out;
}

static void begin(struct progress *progress, uint64_t now_ms, uint64_t done_size)
{
    if (progress->began_ms == 0) {
        progress->began_ms = now_ms;
        progress->began_size = done_size;
        progress->shown_ms = now_ms;
    }
}

void progress_show(struct progress *progress, const char *what, struct progress_figures figures)
{
    char text[CMD_PROGRESS_SIZE];
    const uint64_t now_ms = clock_monotonic_ms();
    begin(progress, now_ms, figures.done_size);
    const uint64_t waited_ms = now_ms - progress->shown_ms;
    if (waited_ms >= PROGRESS_LINE_EVERY_MS ||
        (waited_ms >= TERMINAL_EVERY_MS && isatty(STDERR_FILENO) != 0)) {
        progress->shown_ms = now_ms;
        cmd_progress(progress->last, "%s: %s", what, progress_text(figures, text));
    }
}

void progress_measure(struct progress *progress, const char *what, uint64_t done_size,
                      uint64_t total_size)
{
    const uint64_t now_ms = clock_monotonic_ms();
    begin(progress, now_ms, done_size);
    const uint64_t size = done_size > progress->began_size ? done_size - progress->began_size : 0;
    const uint64_t rate = size * 1000U / (now_ms - progress->began_ms + 1);
    progress_show(progress, what, (struct progress_figures){done_size, total_size, rate});
}

void progress_end(struct progress *progress)
{
    cmd_progress_end(progress->last);
    *progress = (struct progress){0};
}
