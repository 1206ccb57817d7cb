/*
 * The name under which people know somebody who acted.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef BASE_ACTOR_H
#define BASE_ACTOR_H

#include "base/text.h"

/* The logs use these names for the host's administrator and for the node itself. */
static inline bool actor_is_reserved(struct slice name)
{
    return slice_is(name, "root") || slice_is(name, "muster");
}

/* "root" for "uid 0", "anna" for "operator anna". A user with a reserved name keeps the prefix, to be told apart. */
static inline struct slice actor_shown(struct slice actor)
{
    struct slice name = actor;
    if (slice_is(actor, "uid 0")) {
        return slice_of("root");
    }
    if (slice_is(actor, "no certificate")) {
        return slice_of("joining node");
    }
    return slice_skip(&name, "operator ") && name.size > 0 && !actor_is_reserved(name) ? name
                                                                                       : actor;
}

#endif
