/*
 * Arena: a list of chunks, each filled from the front.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/arena.h"

#include <stdalign.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/alloc.h"
#include "base/secret.h"

/* Each chunk is twice as large as the one before it, within these bounds, unless one allocation needs more. */
#define CHUNK_SIZE_MIN 4096
#define CHUNK_SIZE_MAX 32768

struct arena_chunk {
    struct arena_chunk *older;
    size_t size; /* Bytes in `bytes`. */
    alignas(max_align_t) char bytes[];
};

/* alloc_bytes() or alloc_try_bytes(). */
typedef void *(*allocator)(size_t size);

static NEVER_INLINE bool add_chunk(struct arena *arena, size_t size, allocator allocate)
{
    const size_t usual =
        arena->newest == NULL ? CHUNK_SIZE_MIN : MIN(2 * arena->newest->size, CHUNK_SIZE_MAX);
    const size_t chunk_size = MAX(size, usual);
    struct arena_chunk *chunk = allocate(sizeof *chunk + chunk_size);
    if (chunk == NULL) {
        return false;
    }
    chunk->older = arena->newest;
    chunk->size = chunk_size;
    arena->newest = chunk;
    arena->used = 0;
    return true;
}

static inline void *reserve(struct arena *arena, size_t count, size_t size, allocator allocate)
{
    size_t bytes;
    if (__builtin_mul_overflow(count, size, &bytes) || bytes > SIZE_MAX / 2) {
        return NULL;
    }
    bytes = (bytes + alignof(max_align_t) - 1) / alignof(max_align_t) * alignof(max_align_t);
    if (bytes == 0) {
        bytes = alignof(max_align_t);
    }
    const bool fits = arena->newest != NULL && bytes <= arena->newest->size - arena->used;
    if (!fits && !add_chunk(arena, bytes, allocate)) {
        return NULL;
    }
    void *memory = arena->newest->bytes + arena->used;
    arena->used += bytes;
    return memory;
}

static inline struct slice copy_into(struct arena *arena, struct slice bytes, allocator allocate)
{
    char *copy = bytes.size == SIZE_MAX ? NULL : reserve(arena, bytes.size + 1, 1, allocate);
    if (copy == NULL) {
        return (struct slice){0};
    }
    copy[bytes.size] = '\0';
    if (bytes.size > 0) {
        memcpy(copy, bytes.data, bytes.size);
    }
    return (struct slice){.data = copy, .size = bytes.size};
}

void *arena_reserve(struct arena *arena, size_t count, size_t size)
{
    void *memory = reserve(arena, count, size, alloc_bytes);
    if (memory == NULL) { /* The product does not fit into a size_t. */
        alloc_out_of_memory(SIZE_MAX);
    }
    return memory;
}

void *arena_alloc(struct arena *arena, size_t count, size_t size)
{
    return memset(arena_reserve(arena, count, size), 0, count * size);
}

struct slice arena_copy(struct arena *arena, struct slice bytes)
{
    const struct slice copy = copy_into(arena, bytes, alloc_bytes);
    if (copy.data == NULL) {
        alloc_out_of_memory(bytes.size);
    }
    return copy;
}

void *arena_try_alloc(struct arena *arena, size_t count, size_t size)
{
    void *memory = reserve(arena, count, size, alloc_try_bytes);
    if (memory != NULL) {
        memset(memory, 0, count * size);
    }
    return memory;
}

struct slice arena_try_copy(struct arena *arena, struct slice bytes)
{
    return copy_into(arena, bytes, alloc_try_bytes);
}

void arena_release(struct arena *arena)
{
    while (arena->newest != NULL) {
        struct arena_chunk *older = arena->newest->older;
        free(arena->newest);
        arena->newest = older;
    }
    arena->used = 0;
}

void arena_wipe(struct arena *arena)
{
    for (struct arena_chunk *chunk = arena->newest; chunk != NULL; chunk = chunk->older) {
        secret_wipe(chunk->bytes, chunk->size);
    }
    arena_release(arena);
}

void arena_reset(struct arena *arena)
{
    size_t size = 0;
    for (const struct arena_chunk *chunk = arena->newest; chunk != NULL; chunk = chunk->older) {
        size += chunk->size;
    }
    if (size > 0 && size > arena->newest->size) {
        arena_release(arena);
        (void)add_chunk(arena, size, alloc_try_bytes); /* Without it, the arena is just empty. */
    }
    arena->used = 0;
}
