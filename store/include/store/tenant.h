/*
 * The tenant of Microsoft 365 whose mailboxes muster may change.
 *
 *             tenant_prepare               tenant_connect               tenant_prepare
 *     none ─────────────────► `next` ─────────────────────► `key` ─────────────────────► `key` and `next`
 *       ▲                                                    │ ▲                               │
 *       └──────────────────── tenant_disconnect ─────────────┘ └──────── tenant_connect ───────┘
 *
 * A new key waits in `next` until its certificate has been uploaded and tried, so a renewal causes no outage. A key
 * belongs to one application: no command gives it another cloud, tenant or client.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_TENANT_H
#define STORE_TENANT_H

#include "store/schema/tenant.h"
#include "store/seal.h"
#include "store/store.h"

struct seal_purpose tenant_seal_purpose(void);

/* All zero before the first command. */
MUST_USE struct status store_tenant(struct store *store, struct arena *arena,
                                    struct tenant_view *out);

#endif
