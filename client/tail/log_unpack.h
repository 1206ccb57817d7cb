/*
 * Reading a file that is compressed, or in UTF-16, as the text that is in it. It continues where the file has grown.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef LOG_UNPACK_H
#define LOG_UNPACK_H

#include "log_layers.h"

struct log_unpack;

/* Whether an open file is one of those. */
bool log_unpack_is_packed(int file);

/* NULL if the open file is none of those. The file stays the caller's. */
MUST_USE struct log_unpack *log_unpack_open(int file);
void log_unpack_close(struct log_unpack *unpack); /* Takes NULL. */

/* The text from `offset` on, 0 bytes at the end. What is damaged or grows too large ends there. `offset` must not lie
 * before the end of the last read. */
MUST_USE struct status log_unpack_read(struct log_unpack *unpack, uint64_t offset, char *out,
                                       size_t size, size_t *got);

/* Why the text that was read to its end is not all; OK if it is. */
struct status log_unpack_problem(const struct log_unpack *unpack);

#endif
