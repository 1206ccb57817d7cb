/*
 * What of a record does not go to the cloud. `omitted` has the bits of enum sighting_omission.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef KEPT_BACK_H
#define KEPT_BACK_H

#include "protocol/sighting.h"

bool kept_back_host(uint64_t omitted, struct slice host);

/* The value as it may be sent: a URL has no "user:password@". Empty if it is kept back. */
struct slice kept_back_filter(uint64_t omitted, const struct record_observable *observable,
                              char room[RECORD_KEY_SIZE_MAX + 1]);

/* Append a text, with its links filtered likewise. It gets no longer. False if memory ran out. */
bool kept_back_append(uint64_t omitted, struct slice text, struct buffer *out);

#endif
