/*
 * The addresses and the name in a logged header such as From or Reply-To. All results point into the header, and no
 * address is validated.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_HEADER_ADDRESS_H
#define PROTOCOL_HEADER_ADDRESS_H

#include "base/slice.h"

/* "Ann Lee " of "Ann Lee <ann@example.com>". Empty without an angle bracket. */
struct slice header_name(struct slice header);

/* The text in the last angle brackets, or else the whole header. */
struct slice header_in_brackets(struct slice header);

/* The part of the header that has its addresses, for header_address_next(). */
struct slice header_address_list(struct slice header);

/* Takes the next address off a list or group of RFC 5322, skipping names and comments. False if none is left. */
bool header_address_next(struct slice *list, struct slice *out);

/* The header's only address. If it has none or several, header_in_brackets(). */
struct slice header_address(struct slice header);

#endif
