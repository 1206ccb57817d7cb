/*
 * Advice about the registration.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "registration_advice.h"

#include "node/daemon.h"
#include "node/names.h"
#include "node/view_text.h"

#define IF_LOST                                                                                    \
    "If the machine is lost, delete the device in the Cisco portal, and run `muster "              \
    "registration deregister --forget`."
#define MAY_HAVE_MISSED                                                                            \
    "compare `muster registration status` with the portal afterwards, then run `muster "           \
    "registration confirm`"

const char *registration_advice_end(const struct registration_view *registration)
{
    if (registration->state != REGISTRATION_REGISTERED) {
        return "Wait until `muster registration status` shows that the machine has "
               "finished. " IF_LOST;
    }
    return registration_is_through(registration, REGISTRATION_THROUGH_APPLIANCE)
               ? "Deregister it in its own interface, and run `muster registration "
                 "deregister`. " IF_LOST
               : "Run `muster registration deregister`. " IF_LOST;
}

const char *registration_advice_stuck(struct slice through)
{
    if (slice_equal(through, slice_of(REGISTRATION_THROUGH_RELAY))) {
        return "Select an API client of the module's organisation, with the scope Integration: "
               "`muster credentials select NAME`. Or delete the module in the Cisco XDR portal, "
               "and run `muster registration deregister --forget`.";
    }
    return "Let it join again: `muster cluster join`. " IF_LOST;
}

/* As take_registration() in store/apply/apply_recovery.c decides it. */
static bool is_taken_over(struct daemon *daemon, struct arena *arena,
                          const struct registration_view *registration)
{
    struct cluster_view cluster;
    if (registration->state != REGISTRATION_REGISTERING) {
        return registration->state == REGISTRATION_REGISTERED &&
               registration_is_movable(registration);
    }
    return registration_is_through(registration, REGISTRATION_THROUGH_RELAY) &&
           !failed(store_cluster(daemon->store, arena, &cluster)) &&
           cluster.level >= REGISTRATION_OWNER_LEVEL;
}

struct slice registration_advice_recovery(struct daemon *daemon, struct arena *arena)
{
    struct registration_view registration;
    if (failed(store_registration(daemon->store, arena, &registration)) ||
        registration.serial.size == 0 || registration.is_gone) {
        return slice_of("this node knows of no registration; if the others made one without it, "
                        "that stays in Cisco XDR");
    }
    const struct slice name = daemon_name_of(daemon, arena, registration.node_id);
    struct slice fate = slice_of("stays with this node");
    if (registration_is_through(&registration, REGISTRATION_THROUGH_APPLIANCE)) {
        fate = view_text(arena, "stays with the appliance %.*s", SLICE_ARG(registration.serial));
    } else if (registration.node_id == daemon->identity.node_id) {
        /* Nothing changes. */
    } else if (is_taken_over(daemon, arena, &registration)) {
        fate = view_text(arena, "is handed over from %.*s to this node", SLICE_ARG(name));
    } else {
        fate =
            view_text(arena,
                      "stays with %.*s (serial %.*s), which can join again; if it is lost, the "
                      "registration must be ended with `muster registration deregister --forget`",
                      SLICE_ARG(name), SLICE_ARG(registration.serial));
    }
    return view_text(arena, "the registration %.*s%s", SLICE_ARG(fate),
                     registration.through.size == 0 ? "" : "; " MAY_HAVE_MISSED);
}

const char registration_advice_restore[] =
    "the registration comes back as the backup has it: that of an appliance or a connector "
    "stays with its machine, which can join again, and that of a relay goes to this node; a later "
    "registration or deregistration is unknown: " MAY_HAVE_MISSED;
