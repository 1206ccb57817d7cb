/*
 * Measuring the offset from UTC of an appliance whose time zone nobody has stated.
 *
 * A line's *lead* is the time that it shows, minus its arrival in UTC. That is the offset, less the line's delay. One
 * line cannot tell the two apart, but a backlog runs faster than the clock, so its lead rises. An offset is therefore
 * taken from a lead that has stayed the same for a minute, and rounded to a quarter of an hour.
 *
 * Lines wait while their offset is in doubt, and then get the one that is found:
 *
 *   - Before the first offset. Only a first line that fits this host's own zone within a minute is trusted.
 *   - When they lie in the future, as after the clocks go forward.
 *   - When the lead falls at once by whole quarters of an hour. Say that it falls from +2:00 to +1:00. If it stays
 *     there, the clocks have gone back. If it rises again, a relay was an hour late, and the lines keep +2:00.
 *
 * Any other lower lead is a delay. Each offset is kept with the arrival from which it holds, so a line that is read
 * again gets the same time.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef FEED_CLOCKS_H
#define FEED_CLOCKS_H

#include "base/slice.h"
#include "feed_senders.h"

#define FEED_OFFSETS_MAX 8

struct feed_clock {
    char serial[RECORD_SERIAL_SIZE_MAX + 1];
    /* The newest first. The oldest also holds before its time. */
    struct {
        uint64_t since_ms;
        int64_t offset_ms;
    } offsets[FEED_OFFSETS_MAX];
    size_t count;
    /* The highest lead since the arrival `lead_since_ms`, which is 0 before the first line. */
    int64_t lead_ms;
    uint64_t lead_since_ms;
    int64_t usual_ms;    /* The last such lead that fitted the offset. */
    uint64_t noted_ms;   /* Earlier arrivals have been measured. */
    uint64_t waiting_ms; /* Lines wait from this arrival on; 0: none do. */
};

/* Zero-initialised is empty. */
struct feed_clocks {
    struct feed_clock items[FEED_BINDINGS_MAX];
    size_t count;
    /* For the caller to clear. */
    bool is_changed;
    bool has_released; /* Lines that were told to wait have an offset now. */
};

/* If all places are taken, the clock that was heard least recently makes room. */
struct feed_clock *feed_clocks_get(struct feed_clocks *clocks, const char *serial);

/* A line that shows `shown_ms`, read as if that were UTC, has arrived. */
void feed_clocks_note(struct feed_clocks *clocks, struct feed_clock *clock, uint64_t shown_ms,
                      uint64_t arrival_ms);

/* Local time minus UTC, for a line of that arrival. False if the line must wait. */
bool feed_clock_offset(const struct feed_clock *clock, uint64_t arrival_ms, int64_t *out_s);

/* One line for each offset. Reading skips a line that it does not understand. */
void feed_clocks_write(const struct feed_clocks *clocks, struct buffer *out);
void feed_clocks_read(struct feed_clocks *clocks, struct slice line);

#endif
