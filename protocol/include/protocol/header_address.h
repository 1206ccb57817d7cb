/*
 * The name and the addresses in a logged From or Reply-To. Results point into the header, and are not validated.
 *
 * From is stored decoded, so its name may hold any quote, bracket or address, and the grammar of RFC 5322 no longer
 * applies. Searches therefore take every address that a header may have, and containment takes one.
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

/* Whether it fills the record's field, so that its end, with the address, may be missing. */
bool header_is_cut(struct slice header);

/* The address of "Ann <ann@example.com>" or "ann@example.com (Ann)". Any other header, or a cut one, is returned whole. */
struct slice header_address(struct slice header);

/* The part that may have addresses: a final "<address>", unless the header looks like a list; or else all of it. */
struct slice header_address_list(struct slice header);

/* Takes the next word with an "@" off that part. False if none is left. */
bool header_address_next(struct slice *list, struct slice *out);

#endif
