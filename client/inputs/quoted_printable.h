/*
 * Quoted-printable parts in the source of a mail (RFC 2045, 6.7). That encoding breaks lines in the middle of
 * addresses and writes "=" as "=3D", so what is found in such a part before it is decoded is wrong.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CLIENT_QUOTED_PRINTABLE_H
#define CLIENT_QUOTED_PRINTABLE_H

#include "base/arena.h"

/* A copy of the text in which the parts whose header names this encoding are decoded. Bytes of another character
 * set than UTF-8 become spaces. Without data when memory runs out. */
struct slice quoted_printable_undo(struct arena *arena, struct slice text);

#endif
