/*
 * The name of a file in an archive. Windows writes it in the machine's code page, and does not say which.
 *
 * A name that is not UTF-8 is read as CP932 or CP850, unless --encoding names another code page, such as gbk.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef MEMBER_NAME_H
#define MEMBER_NAME_H

#include "base/slice.h"

/* Append a path as printable UTF-8. Without a `charset`, a part that is not UTF-8 is taken for Japanese if it can be, and
 * else for Western. */
void member_name_append(struct buffer *out, struct slice path, const char *charset);

#endif
