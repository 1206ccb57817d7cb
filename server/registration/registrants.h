/*
 * Registrants: the appliances that a registration can belong to. muster knows one by a login, by its logs, or by the
 * setting `serial` of a member, and names it in that order of preference. A server beside the appliances is none.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_REGISTRANTS_H
#define SERVER_REGISTRANTS_H

#include "protocol/protocol.h"
#include "store/store.h"

struct registrant {
    struct slice name;
    struct slice serial;
    /* Its other names; each may be empty. */
    struct slice host;
    struct slice node;
    /* Its login, if muster looks at its cloud menu. */
    const struct appliance_entry *watched;
    /* Only a member's setting says that it is an appliance. */
    bool is_presumed;
};

struct registrants {
    struct registrant *items;
    size_t count;
    /* By what their menus showed last. */
    size_t registered_count;
    size_t unregistered_count;
};

MUST_USE struct status registrants_load(struct store *store, struct arena *arena,
                                        struct registrants *out);

const struct registrant *registrants_find(const struct registrants *all, struct slice serial);

/* Was this registration recorded for a node that seems to be no appliance? */
bool registrants_is_misplaced(const struct registrants *all,
                              const struct registration_view *registration);

/*
 * The appliance that an administrator means on the node with `node_serial`. `typed` is a serial number, a name or the first
 * label of a host name. If it is empty, the first of these is meant: the node's own appliance, one that is seen registered,
 * the only one; else `*out` is NULL. STATUS_INVALID if `typed` names none or several, STATUS_REFUSED if none can be meant.
 * An unknown serial number is added to `all`, which has room for one.
 */
MUST_USE struct status registrants_choose(struct registrants *all, struct slice typed,
                                          struct slice node_serial, const struct registrant **out);

/* A list of struct rpc_registrant. */
union list_of_rpc_registrant registrants_view(const struct registrants *all,
                                              struct slice node_serial, struct arena *arena);

#endif
