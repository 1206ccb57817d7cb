/*
 * What an administrator typed about an appliance, checked and put into the stored form.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ENTRY_FORM_H
#define SERVER_ENTRY_FORM_H

#include "protocol/schema/entries.h"
#include "store/entry.h"

/* All but the password; pins may be missing. `out` borrows from `params` and `arena`. STATUS_INVALID
 * says what is wrong. */
MUST_USE struct status entry_form_read(const struct rpc_entry_add *params, struct arena *arena,
                                       struct entry_access *out);

/* Are the pins and the password there, and is there no conflict with other entries? */
MUST_USE struct status entry_form_check(const struct rpc_entry_add *params,
                                        const struct entries_view *view);

#endif
