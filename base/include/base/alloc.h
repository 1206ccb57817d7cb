/*
 * Allocation: the one home of malloc and its kin. All memory from here is freed with free().
 *
 * There are two families, here and for arenas and buffers. A function with `try` in its name returns NULL or false
 * when memory runs out, and a test can make its nth call fail (FAULT_ALLOC). Use it for a size that a caller or the
 * stored data chooses, such as a counting table or an image, so that one large request is refused and the node lives.
 * The others never fail: they end the process, because a node that cannot get a few bytes cannot answer either, and
 * its service manager restarts it. Check a limit before you allocate, with either family.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef BASE_ALLOC_H
#define BASE_ALLOC_H

#include <stddef.h>

#include "base/status.h"

/* Says on stderr that `size` bytes were not to be had, and ends the process with exit code 1. */
_Noreturn void alloc_out_of_memory(size_t size);

/* Bytes of any value. */
MUST_USE __attribute__((malloc, returns_nonnull, alloc_size(1))) void *alloc_bytes(size_t size);

MUST_USE __attribute__((malloc, returns_nonnull, alloc_size(1, 2))) void *alloc_zeroed(size_t count,
                                                                                       size_t size);

MUST_USE __attribute__((malloc, returns_nonnull)) char *alloc_text(const char *text);

/* The same, but NULL when memory runs out. */
MUST_USE __attribute__((malloc, alloc_size(1))) void *alloc_try_bytes(size_t size);

MUST_USE __attribute__((malloc, alloc_size(1, 2))) void *alloc_try_zeroed(size_t count,
                                                                          size_t size);

/* As realloc does: on NULL the old memory is as it was. */
MUST_USE __attribute__((alloc_size(2))) void *alloc_try_resize(void *memory, size_t size);

MUST_USE __attribute__((malloc)) char *alloc_try_text(const char *text);

/*
 * The same for libraries that free what held a secret without wiping it: freeing and resizing wipe the
 * old memory. They never fail on purpose (no fault point), and NULL may be given as to the C library's.
 */
MUST_USE void *alloc_wiped_bytes(size_t size);
MUST_USE void *alloc_wiped_zeroed(size_t count, size_t size);
MUST_USE void *alloc_wiped_resize(void *memory, size_t size);
MUST_USE char *alloc_wiped_text(const char *text);
void alloc_wiped_free(void *memory);

/* Text by a format; NULL also when the format fails. */
MUST_USE __attribute__((malloc)) char *alloc_try_print(const char *format, ...) PRINTF_LIKE(1, 2);

#endif
