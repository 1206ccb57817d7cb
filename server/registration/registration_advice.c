/*
 * Advice about the registration.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "registration_advice.h"

#include "node/daemon.h"
#include "node/names.h"
#include "node/view_text.h"
#include "registration_ops.h"
#include "store/command.h"

#define MAY_HAVE_MISSED                                                                            \
    "compare `muster registration status` with the portal afterwards, then run `muster "           \
    "registration confirm`"

const char *registration_advice_end(const struct registration_view *registration)
{
    if (registration->state != REGISTRATION_REGISTERED) {
        return "Wait until `muster registration status` shows that the machine has "
               "finished. " REGISTRATION_IF_LOST;
    }
    return registration_method(registration->through)->is_recorded
               ? "Cisco XDR will stop seeing the appliance's reports and tracking. Deregister it "
                 "in its own interface, and run `muster registration "
                 "deregister`. " REGISTRATION_IF_LOST
               : "Run `muster registration deregister`. " REGISTRATION_IF_LOST;
}

/* As take_registration() in store/apply/apply_recovery.c decides it. */
static bool is_taken_over(struct daemon *daemon, struct arena *arena,
                          const struct registration_view *registration)
{
    struct cluster_view cluster;
    if (registration->state != REGISTRATION_REGISTERING) {
        return registration->state == REGISTRATION_REGISTERED &&
               registration_method(registration->through)->is_movable;
    }
    return registration_method(registration->through)->is_module &&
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
    if (registration_method(registration.through)->is_recorded) {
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
    return view_text(
        arena, "the registration %.*s%s", SLICE_ARG(fate),
        registration_method(registration.through)->leaves_leftover ? "; " MAY_HAVE_MISSED : "");
}

const char registration_advice_restore[] =
    "the registration comes back as the backup has it: that of an appliance or a connector "
    "stays with its machine, which can join again, and that of a relay goes to this node; a later "
    "registration or deregistration is unknown: " MAY_HAVE_MISSED;
