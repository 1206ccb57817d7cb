/*
 * Skimming: deciding, without allocating, whether bytes from outside are one complete msgpack
 * value within limits. Size, depth and count are checked here before anything is decoded.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef BASE_SKIM_H
#define BASE_SKIM_H

#include <stddef.h>
#include <stdint.h>

#include "base/slice.h"

struct skim_limits {
    size_t size_max;    /* Bytes of the whole value. */
    unsigned depth_max; /* Arrays and maps within each other; at most SKIM_DEPTH_MAX. */
    size_t values_max;  /* Values in all, containers included. */
};

#define SKIM_DEPTH_MAX 16

enum skim_result {
    SKIM_COMPLETE, /* `*size` is the size of the first value; bytes may follow it. */
    SKIM_PARTIAL,  /* Sound so far: more bytes are needed. */
    SKIM_TOO_LARGE,
    SKIM_TOO_DEEP,
    SKIM_TOO_MANY,
    SKIM_INVALID, /* Not msgpack, or an extension type, which we never use. */
};

/* Skim the first value in `bytes`. `*size` is written for SKIM_COMPLETE only. */
enum skim_result skim_value(struct slice bytes, const struct skim_limits *limits, size_t *size);

/*
 * How far a value that arrives in pieces was skimmed; begins as zero. Who receives keeps one beside
 * the bytes, so that each header is read once, however small the pieces are.
 */
struct skim {
    size_t at;                       /* Bytes passed. */
    size_t values;                   /* Announced within the value. */
    size_t expected[SKIM_DEPTH_MAX]; /* Values still to come in each open container. */
    unsigned depth;
    uint64_t steps; /* Headers looked at since the beginning, over all values: the work done. */
};

/* As skim_value(), going on where the last call stopped. `bytes` begins with the same value, and has
 * more of it. After SKIM_COMPLETE the next call begins the next value. */
enum skim_result skim_continue(struct skim *skim, struct slice bytes,
                               const struct skim_limits *limits, size_t *size);

/* What is wrong, as a phrase: "nested too deep". */
const char *skim_explain(enum skim_result result);

#endif
