/*
 * How far a transfer is, and its rate over the last 10 to 20 seconds. A mean since the beginning would promise too early
 * an end, because the pieces that a member holds already go by much faster than the others.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef TRANSFER_METER_H
#define TRANSFER_METER_H

#include <stdint.h>

#include "peer.h"

struct transfer_sample {
    uint64_t at_ms;
    uint64_t done_size;
};

/* Zero-initialised, nothing is known. */
struct transfer_meter {
    uint64_t done_size;
    uint64_t total_size;
    /* The rate is counted from the older sample. */
    struct transfer_sample older;
    struct transfer_sample newer;
};

void transfer_meter_note(struct transfer_meter *meter, uint64_t done_size, uint64_t total_size,
                         uint64_t now_ms);

/* Set the sizes and the rate. */
void transfer_meter_read(const struct transfer_meter *meter, uint64_t now_ms,
                         struct peer_transfer *out);

#endif
