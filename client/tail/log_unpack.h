/*
 * Reading gzip files as the text that is in them.
 *
 * A compressed file may become LOG_UNPACK_RATIO_MAX times as large as it is: logs never do, but
 * files made to exhaust disks or time do.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef LOG_UNPACK_H
#define LOG_UNPACK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/status.h"

#define LOG_UNPACK_RATIO_MAX 250U
#define LOG_UNPACK_FREE_SIZE (UINT64_C(16) << 20U) /* Bytes; so much is always allowed. */

struct log_unpack;

/* Whether an open file is compressed by gzip. */
bool log_unpack_is_packed(int file);

/* `*out` is NULL if the open file is not compressed by gzip. The file stays the caller's. */
MUST_USE struct status log_unpack_open(int file, struct log_unpack **out);
void log_unpack_close(struct log_unpack *unpack); /* Takes NULL. */

/* The text from `offset` on, 0 bytes at the end. What is damaged or grows too large ends there. */
MUST_USE struct status log_unpack_read(struct log_unpack *unpack, uint64_t offset, char *out,
                                       size_t size, size_t *got);

/* Whether the text that was read to its end is not all: the file is cut, damaged or too large. */
bool log_unpack_is_cut(const struct log_unpack *unpack);

#endif
