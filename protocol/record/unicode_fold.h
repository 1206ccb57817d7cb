/*
 * Letters of the world's scripts, as far as searching needs them: without regard to case and width,
 * and which of them make words. No locale: every node must find the same keys.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef UNICODE_FOLD_H
#define UNICODE_FOLD_H

#include <stdbool.h>
#include <stdint.h>

#include "base/slice.h"

enum unicode_class {
    UNICODE_BREAK,  /* Blanks, punctuation, signs. */
    UNICODE_LETTER, /* Letters and digits of scripts that put blanks between words. */
    UNICODE_DENSE,  /* Kanji and kana. */
};

enum unicode_class unicode_class_of(uint32_t letter);

/* Take the first character off UTF-8 `*rest`; false if it is empty. */
bool unicode_next(struct slice *rest, uint32_t *out);

/* Take the characters of one class off the front of `*rest`, which is not empty. */
struct slice unicode_next_run(struct slice *rest, enum unicode_class *class);

/* The text in lower case, full-width forms as plain ones, into `room`; cut if it does not fit. */
struct slice unicode_fold(struct slice text, char *room, size_t room_size);

#endif
