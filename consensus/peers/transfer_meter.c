/*
 * How far a transfer is, and its rate.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "transfer_meter.h"

#define SAMPLE_EVERY_MS 10000U

void transfer_meter_note(struct transfer_meter *meter, uint64_t done_size, uint64_t total_size,
                         uint64_t now_ms)
{
    const struct transfer_sample sample = {.at_ms = now_ms, .done_size = done_size};
    if (meter->total_size == 0 || done_size < meter->done_size) {
        meter->older = sample;
        meter->newer = sample;
    } else if (now_ms - meter->newer.at_ms >= SAMPLE_EVERY_MS) {
        meter->older = meter->newer;
        meter->newer = sample;
    }
    meter->done_size = done_size;
    meter->total_size = total_size;
}

void transfer_meter_read(const struct transfer_meter *meter, uint64_t now_ms,
                         struct peer_transfer *out)
{
    out->done_size = meter->done_size;
    out->total_size = meter->total_size;
    out->rate =
        (meter->done_size - meter->older.done_size) * 1000U / (now_ms - meter->older.at_ms + 1);
}
