/*
 * For each case, until when a write that was not answered may still take effect in the cloud. Times are monotonic.
 * A case whose place another has taken gets a time that is too late, never one that is too early.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_CASE_DOUBTS_H
#define SERVER_CASE_DOUBTS_H

#include <stdint.h>

#define CASE_DOUBTS_MAX 64

struct case_doubt {
    uint64_t id;
    uint64_t until_ms;
};

struct case_doubts {
    uint64_t others_until_ms; /* Of the cases that have no place. */
    struct case_doubt places[CASE_DOUBTS_MAX];
};

void case_doubts_set(struct case_doubts *doubts, uint64_t id, uint64_t until_ms);
uint64_t case_doubts_until_ms(const struct case_doubts *doubts, uint64_t id);

#endif
