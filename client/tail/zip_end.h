/*
 * Whether a zip file ends where its directory says (APPNOTE.TXT, 4.3.14 to 4.3.16).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef ZIP_END_H
#define ZIP_END_H

#include "base/slice.h"

/* Bytes that hold the last records with the longest comment, and some padding. */
#define ZIP_END_TAIL_SIZE ((size_t)80 << 10)

enum zip_end {
    ZIP_END_SOUND,
    ZIP_END_JOINED,  /* The last directory ends later than it says: another file stands in front. */
    ZIP_END_MISSING, /* The file is truncated, or other data follows. */
};

/* `tail` is the end of a file of `size` bytes: all of it, or at least ZIP_END_TAIL_SIZE bytes. */
enum zip_end zip_end_judge(struct slice tail, uint64_t size);

#endif
