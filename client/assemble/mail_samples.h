/*
 * Lines that were not understood: each shape once, with how often it came, so that one that comes
 * every minute does not hide one that matters.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef MAIL_SAMPLES_H
#define MAIL_SAMPLES_H

#include <stdint.h>

#include "base/slice.h"

#define MAIL_SAMPLES_MAX 12
#define MAIL_SAMPLE_SIZE 160 /* Bytes of one, the terminating zero included. */

struct mail_sample {
    char text[MAIL_SAMPLE_SIZE]; /* The first line of the shape, masked. */
    uint64_t count;
    uint32_t shape;
};

struct mail_samples {
    struct mail_sample items[MAIL_SAMPLES_MAX];
    size_t count;
    uint64_t others; /* Lines of further shapes. */
};

void mail_samples_add(struct mail_samples *samples, struct slice line);

/* Digits become 0, and letters x, except in technical words outside quotes. `out` takes the line's
 * size and a terminating zero. */
void mail_logs_mask(struct slice line, char *out);

#endif
