/*
 * An arena: many small allocations that live and die together, such as the lists of one decoded
 * message.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef BASE_ARENA_H
#define BASE_ARENA_H

#include <stddef.h>

#include "base/slice.h"

struct arena_chunk;

/* Zero-initialised is empty. */
struct arena {
    struct arena_chunk *newest;
    size_t used; /* Bytes given out of the newest chunk. */
};

/* Zeroed memory aligned for any type; never NULL, also for a `count` of zero. Ends the process when memory runs out. */
__attribute__((returns_nonnull)) void *arena_alloc(struct arena *arena, size_t count, size_t size);

/* The same, but not zeroed: for an array that is filled from the front, and seldom to its end. */
__attribute__((returns_nonnull)) void *arena_reserve(struct arena *arena, size_t count,
                                                     size_t size);

/* A copy of the bytes, with a zero byte after them that is not counted. Ends the process when memory runs out. */
struct slice arena_copy(struct arena *arena, struct slice bytes);

/* As arena_alloc() and arena_copy(), but the memory is NULL when it runs out. base/alloc.h says which to use. */
void *arena_try_alloc(struct arena *arena, size_t count, size_t size);
struct slice arena_try_copy(struct arena *arena, struct slice bytes);

/* Frees everything given out; the arena is empty and may be used again. */
void arena_release(struct arena *arena);

/* The same, and wipes it first: for an arena that held secrets. */
void arena_wipe(struct arena *arena);

/* As arena_release(), but memory for as much again is kept: for one use after another. */
void arena_reset(struct arena *arena);

#endif
