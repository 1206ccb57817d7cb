/*
 * A message as alerts see it, if its gateway has handed it to another of the site's own. From any thread.
 *
 * The alerter cannot pass over such a record, because only the first gateway knows the sending host and its own
 * verdicts. So the record is judged with the outcomes that the last gateway has logged.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_NEXT_GATEWAY_H
#define SERVER_NEXT_GATEWAY_H

#include "protocol/record.h"
#include "store/store.h"

/* Replace `*message`, which may be NULL, by a copy in which nobody has received what a later gateway has kept from
 * them. `view` is one of its records. `*is_open` is set if that gateway's log may still tell more. */
MUST_USE struct status next_gateway_apply(struct store *store, const struct record_view *view,
                                          struct arena *arena,
                                          const struct message_record **message, bool *is_open);

#endif
