/*
 * Recipients whom a top list would count twice.
 *
 * Spam is held for Ann and Bob, and Ann releases it. The gateway makes a copy for her, and the original still counts, for
 * Bob. Both have Ann's key, since a search must find both. Such originals are few, so they are read and subtracted.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_COPIED_RECIPIENTS_H
#define SERVER_COPIED_RECIPIENTS_H

#include "report.h"

/* Zero-initialised is none. */
struct copied_recipients {
    /* Not all originals were read in time. */
    bool is_partial;
    /* Empty if there are none. The caller releases it. */
    struct buffer entries;
};

/* After the plan's messages were counted by `key`. There are none unless that is the recipient. */
struct copied_recipients copied_recipients_find(struct report *report,
                                                const struct search_plan *plan,
                                                const struct key_row *key);

bool copied_recipients_are_in(const struct copied_recipients *copied, const struct rpc_top *top);

/* Correct the `messages` and `threats` of each row. */
void copied_recipients_subtract(const struct copied_recipients *copied, struct rpc_top *top);

#endif
