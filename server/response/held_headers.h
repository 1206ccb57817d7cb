/*
 * The headers of a held message. The spam quarantine's recorded replies have them as HTML before the
 * body; whether a policy quarantine's are HTML is not published, so both forms are read.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_HELD_HEADERS_H
#define SERVER_HELD_HEADERS_H

#include "protocol/remedy.h"

struct held_headers {
    struct rpc_quarantine_headers shown;
    /* Of X-IronPort-MID. 0 if there is none, or two differ, as when the sender has added one. */
    uint64_t mid;
    /* The host that handed the message over: at a management appliance, the gateway. May be empty. */
    struct slice received_from;
};

/* `text` is UTF-8. It is read up to the first empty line. The result is in `arena`. */
struct held_headers held_headers_read(const char *text, struct arena *arena);

#endif
