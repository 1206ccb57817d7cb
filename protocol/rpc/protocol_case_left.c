/*
 * The admin RPC's tables about what is left in a case. How they are written: see protocol_common.c.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/case_left.h"

const char *left_kind_name(enum left_kind kind)
{
    static const char *const names[LEFT_KIND_COUNT] = {
        "sent_data", "clicked", "connected", "replied", "site", "mailbox", "held"};
    return names[kind];
}
