/*
 * Combines what several answers say about deleted records.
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
