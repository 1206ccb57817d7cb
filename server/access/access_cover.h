/*
 * Whether a recorded search could find a person's mail without naming the whole address.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ACCESS_COVER_H
#define SERVER_ACCESS_COVER_H

#include <stdbool.h>

/* True if `target` has the beginning of `address` after a key for addresses, or its domain or a parent of that. False
 * if `address` is none. A target is not always a valid search, so it is read word by word; in doubt it covers. */
bool access_covers(const char *target, const char *address);

#endif
