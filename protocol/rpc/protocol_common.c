/*
 * The admin RPC's tables that every subject shares: options of a request, empty messages, the
 * freshness of a read, and the description of the protocol itself.
 *
 * How the tables of protocol_*.c are written: in params a field is optional if leaving it out means
 * something (the header says what). In results every number, flag and text is always there, so that
 * a reader in another language needs no defaults; lists are optional because an empty one is left
 * out. A field that is added later is optional, for an older node does not send it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/protocol.h"

#include "protocol/note_list.h"
#include <stdio.h>

void rpc_deleted_add(struct rpc_deleted *all, struct rpc_deleted one)
{
    if (one.mail_before_ms > all->mail_before_ms) {
        all->mail_before_ms = one.mail_before_ms;
    }
    if (one.web_before_ms > all->web_before_ms) {
        all->web_before_ms = one.web_before_ms;
    }
    all->misdated = all->misdated || one.misdated;
}
