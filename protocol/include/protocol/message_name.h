/*
 * The name of a message, such as "mx1:109": its gateway, by name or serial number, and its MID.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_MESSAGE_NAME_H
#define PROTOCOL_MESSAGE_NAME_H

#include "base/arena.h"
#include "base/slice.h"

struct message_name {
    struct slice gateway;
    uint64_t mid;
    struct slice word; /* As it was typed. */
};

/* False if the word has another form. `out` borrows from it. */
bool message_name_parse(struct slice word, struct message_name *out);

/* "serial:mx1 mid:109 to:ann" for the search "mx1:109 to:ann". Only plain criteria may stand before the name. Empty if
 * there is no such name, or if "or" follows, which would join only the MID. The caller judges the gateway. */
struct slice message_name_expand(struct slice text, struct arena *arena, struct message_name *out);

#endif
