/*
 * Doubts about the registration, from the state.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "registration_doubts.h"

_Static_assert(STORE_LEFTOVERS_MAX <= RPC_LEFTOVERS_MAX, "all are shown");

static bool is_lost(const struct codec_list *members, uint64_t node_id)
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
    return slice_equal(leftover->through, slice_of(REGISTRATION_THROUGH_APPLIANCE)) &&
           entry != NULL && sight_is_unregistered(entry->look.sight);
}

static struct status view_leftovers(struct store *store, struct arena *arena,
                                    const struct codec_list *members,
                                    const struct codec_list *leftovers, struct codec_list *out)
{
    struct entries_view entries;
    const struct registration_leftover *all = leftovers->items;
    struct rpc_leftover *rows = arena_alloc(arena, leftovers->count, sizeof *rows);
    struct status status = store_entries(store, arena, &entries);
    *out = (struct codec_list){.items = rows};
    for (size_t i = 0; !failed(status) && i < leftovers->count; i++) {
        const struct member *machine = member_find_serial(members, all[i].serial);
        if (!is_seen_gone(&entries, &all[i])) {
            rows[out->count++] = (struct rpc_leftover){
                .through = all[i].through,
                .region = all[i].region,
                .machine = machine != NULL ? machine->name : all[i].serial,
                .serial = all[i].serial,
                .device_id = all[i].device_id,
                .tenant = all[i].tenant,
                .member = machine != NULL && machine->standing != STANDING_REMOVED,
                .forgotten_at_ms = all[i].forgotten_ms,
            };
        }
    }
    return status;
}

struct status registration_doubts_view(struct store *store, struct arena *arena,
                                       const struct registration_view *registration,
                                       struct rpc_registration *out)
{
    struct cluster_view cluster;
    struct codec_list members;
    struct status status = store_cluster(store, arena, &cluster);
    if (status.code == STATUS_NOT_FOUND) {
        return OK; /* The first entry is not applied yet. */
    }
    if (!failed(status)) {
        status = store_members(store, arena, &members);
    }
    if (failed(status)) {
        return status;
    }
    out->lost = registration->serial.size > 0 && is_lost(&members, registration->node_id);
    if (out->machine.size == 0) {
        out->machine = registration->serial;
    }
    out->outdated = cluster.lineage > 1 && cluster.lineage > registration->confirmed_lineage;
    if (registration->leftovers.count == 0) {
        return OK;
    }
    return view_leftovers(store, arena, &members, &registration->leftovers, &out->leftovers);
}
