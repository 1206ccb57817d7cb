/*
 * Doubts about the registration, from the state.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "registration_doubts.h"

#include "registrants.h"

_Static_assert(STORE_LEFTOVERS_MAX <= RPC_LEFTOVERS_MAX, "all are shown");

static bool is_lost(const union list_of_member *members, uint64_t node_id)
{
    const struct member *all = members->items;
    for (size_t i = 0; i < members->count; i++) {
        if (all[i].node_id == node_id) {
            return all[i].standing == STANDING_REMOVED;
        }
    }
    return true;
}

static bool is_seen_gone(const struct entries_view *entries,
                         const struct registration_leftover *leftover)
{
    const struct appliance_entry *entry = entry_find_serial(entries, leftover->serial);
    return registration_method(leftover->through)->is_recorded && entry != NULL &&
           sight_is_unregistered(entry_sight(entry));
}

struct machines {
    union list_of_member members;
    struct entries_view entries;
    struct registrants appliances;
};

/* The name of a node, of an appliance, or else the serial number. */
static struct slice name_of(const struct machines *machines, struct slice serial)
{
    const struct member *member = member_find_serial(&machines->members, serial);
    const struct registrant *appliance = registrants_find(&machines->appliances, serial);
    if (member != NULL) {
        return member->name;
    }
    return appliance != NULL ? appliance->name : serial;
}

static union list_of_rpc_leftover view_leftovers(const struct machines *machines,
                                                 union list_of_registration_leftover leftovers,
                                                 struct arena *arena)
{
    const struct registration_leftover *all = leftovers.items;
    struct rpc_leftover *rows = arena_alloc(arena, leftovers.count, sizeof *rows);
    size_t count = 0;
    for (size_t i = 0; i < leftovers.count; i++) {
        const struct member *machine = member_find_serial(&machines->members, all[i].serial);
        if (!is_seen_gone(&machines->entries, &all[i])) {
            rows[count++] = (struct rpc_leftover){
                .through = all[i].through,
                .region = all[i].region,
                .machine = name_of(machines, all[i].serial),
                .serial = all[i].serial,
                .device_id = all[i].device_id,
                .tenant = all[i].tenant,
                .member = machine != NULL && machine->standing != STANDING_REMOVED,
                .forgotten_at_ms = all[i].forgotten_ms,
            };
        }
    }
    return (union list_of_rpc_leftover){.items = rows, .count = count};
}

static void view_appliance(const struct machines *machines,
                           const struct registration_view *registration,
                           struct rpc_registration *out)
{
    const struct registrant *appliance =
        registrants_find(&machines->appliances, registration->serial);
    const struct appliance_entry *entry = appliance != NULL ? appliance->watched : NULL;
    out->machine = name_of(machines, registration->serial);
    out->appliance = appliance != NULL && !entry_serials_equal(appliance->name, appliance->serial)
                         ? appliance->name
                         : out->machine;
    out->misplaced = registrants_is_misplaced(&machines->appliances, registration);
    if (registration->is_gone) {
        out->verified = slice_of(REGISTRATION_PROOF_GONE);
        out->since_ms = 0;
    } else if (entry == NULL || entry->look.sight != SIGHT_REGISTERED) {
        out->verified = slice_of(REGISTRATION_PROOF_RECORDED);
    } else {
        out->verified =
            slice_of(entry_is_proven(&machines->entries, entry) ? REGISTRATION_PROOF_PROVEN
                                                                : REGISTRATION_PROOF_UNPROVEN);
    }
}

struct status registration_doubts_view(struct store *store, struct arena *arena,
                                       const struct registration_view *registration,
                                       struct rpc_registration *out)
{
    const bool has_machine = registration->serial.size > 0;
    const bool has_appliance =
        has_machine && registration_method(registration->through)->is_recorded;
    struct cluster_view cluster;
    struct machines machines = {0};
    struct status status = store_cluster(store, arena, &cluster);
    if (status.code == STATUS_NOT_FOUND) {
        return OK; /* The first entry is not applied yet. */
    }
    if (!failed(status)) {
        status = store_members(store, arena, &machines.members);
    }
    if (!failed(status) && (has_appliance || registration->leftovers.count > 0)) {
        status = store_entries(store, arena, &machines.entries);
        if (!failed(status)) {
            status = registrants_load(store, arena, &machines.appliances);
        }
    }
    if (failed(status)) {
        return status;
    }
    if (has_appliance) {
        view_appliance(&machines, registration, out);
    } else {
        out->lost = has_machine && is_lost(&machines.members, registration->node_id);
    }
    if (out->machine.size == 0) {
        out->machine = registration->serial;
    }
    out->outdated = cluster.lineage > 1 && cluster.lineage > registration->confirmed_lineage;
    out->leftovers = view_leftovers(&machines, registration->leftovers, arena);
    return OK;
}
