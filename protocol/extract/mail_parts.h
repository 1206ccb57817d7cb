/*
 * Encoded parts in the source of a mail (RFC 2045, 6.7 and 6.8). Quoted-printable breaks lines in the middle of
 * addresses and writes "=" as "=3D", so what is found before it is decoded is wrong. In base64 nothing is found.
 *
 * Numeric references of HTML, such as &#46;, are not decoded.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_MAIL_PARTS_H
#define PROTOCOL_MAIL_PARTS_H

#include "base/arena.h"

/* The control character SUB. */
#define MAIL_PARTS_UNREAD "\x1A"

/* A copy of the text in which quoted-printable parts, and text parts in base64, are decoded. Bytes that are not
 * UTF-8 become MAIL_PARTS_UNREAD. What says nothing of the sender or the links becomes spaces: the headers of relays,
 * but for the hop by which the mail arrived, and HTML's styles and names of standards. */
struct slice mail_parts_decode(struct arena *arena, struct slice text);

#endif
