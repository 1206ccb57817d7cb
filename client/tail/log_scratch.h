/*
 * A temporary file without a name, so that nothing is left of it however the program ends.
 *
 * It lies in $TMPDIR, or else in /var/tmp, because /tmp is often memory. A node may share the disk, so a large file
 * leaves LOG_SCRATCH_RESERVE_SIZE free.
 *
 * The first failure is remembered, and later writes are ignored.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef LOG_SCRATCH_H
#define LOG_SCRATCH_H

#include "base/slice.h"

#define LOG_SCRATCH_RESERVE_SIZE (UINT64_C(256) << 20U)

/* Zero-initialised is empty. */
struct log_scratch {
    bool is_open;
    int file;
    uint64_t size; /* Bytes appended. */
    uint64_t checked_size;
    struct buffer pending;
    struct status status;
};

void log_scratch_append(struct log_scratch *scratch, struct slice bytes);

/* Write what is pending. Returns the first failure; without one, `file` is open. */
MUST_USE struct status log_scratch_flush(struct log_scratch *scratch);

/* Read exactly `size` bytes that were flushed. */
MUST_USE struct status log_scratch_read(const struct log_scratch *scratch, uint64_t offset,
                                        void *out, size_t size);

void log_scratch_release(struct log_scratch *scratch);

#endif
