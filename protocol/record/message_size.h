/*
 * Searching by the size of a message, as in size:>5MB.
 *
 * A key is found by equality alone, so a message has one for each of a few steps that its size exceeds. A question
 * looks up the highest step that all its answers exceed, and record_answers() then compares the size itself.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef MESSAGE_SIZE_H
#define MESSAGE_SIZE_H

#include <stdint.h>

#include "base/slice.h"

/* In bytes, with both ends. It never includes 0, which is a size that was not logged. */
struct message_size_range {
    uint64_t min;
    uint64_t max;
};

/* ">5MB", "<=1.5 m" or "<2000". A kilobyte has 1,024 bytes, and "5MB" is ">=5MB". False for any other text. */
bool message_size_parse(struct slice text, struct message_size_range *out);

/* The key of a step that the size exceeds, the highest first; empty after the last. */
struct slice message_size_key(uint64_t size, size_t index);

#endif
