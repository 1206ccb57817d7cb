/*
 * What a reset throws away: this node's copy of the cluster's state, its log, its keys of the
 * cluster. The cluster still has all of it, except for what a cut-off side accepted on its own.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "reset_view.h"

#include "doubt.h"
#include "node/daemon.h"
#include "node/view_text.h"

struct discarded {
    struct arena *arena;
    struct slice *items;
    size_t count;
};

static void add(struct discarded *list, struct slice text)
{
    if (list->count < RPC_DISCARDED_MAX && text.size > 0) {
        list->items[list->count++] = text;
    }
}

static void list_records(const struct export_view *export, uint64_t index, struct discarded *list)
{
    uint64_t undelivered = export->pending + export->dead_lettered;
    add(list, view_text(list->arena,
                        "its copy of %llu records, as of entry %llu; as far as it knows, %llu of "
                        "them are unexported",
                        (unsigned long long)export->retained, (unsigned long long)index,
                        (unsigned long long)undelivered));
}

static struct status list_shared(struct daemon *daemon, struct discarded *list)
{
    union list_of_credential_view credentials;
    union list_of_operator_view operators;
    struct registration_view registration;
    struct status status = store_credentials(daemon->store, list->arena, &credentials);
    if (!failed(status)) {
        status = store_operators(daemon->store, list->arena, &operators);
    }
    if (!failed(status)) {
        status = store_registration(daemon->store, list->arena, &registration);
    }
    if (failed(status)) {
        return status;
    }
    add(list, view_text(list->arena,
                        "its copy of %zu API clients, %zu users and the audit log; its "
                        "certificate and the cluster's key",
                        credentials.count, operators.count));
    if (registration.device_id.size > 0 &&
        registration_method(registration.through)->has_device_key) {
        add(list, view_text(list->arena,
                            "what it knows of the cluster's registration, which stays in "
                            "Cisco XDR: device %.*s of %.*s. If `muster registration status` there "
                            "names another, delete this one in the portal",
                            SLICE_ARG(registration.device_id), SLICE_ARG(registration.serial)));
    }
    return OK;
}

struct status reset_view(struct daemon *daemon, struct arena *arena, bool check,
                         struct rpc_discarded *out)
{
    struct discarded list = {
        .arena = arena,
        .items = arena_alloc(arena, RPC_DISCARDED_MAX, sizeof *list.items),
    };
    struct cluster_view cluster = {0};
    struct export_view export = {0};
    struct status status = store_cluster(daemon->store, arena, &cluster);
    if (!failed(status)) {
        status = store_export(daemon->store, arena, &export);
    }
    if (!failed(status)) {
        list_records(&export, store_applied_index(daemon->store), &list);
        status = list_shared(daemon, &list);
    }
    if (failed(status)) {
        return status;
    }
    const struct slice reason =
        daemon->removed ? slice_of(daemon->removed_reason) : doubt_denial(daemon->doubt);
    if (daemon->superseded || !daemon->removed) {
        add(&list, slice_of("anything that only this side accepted since it was cut off; to keep "
                            "it, first run `muster backup save FILE`"));
    }
    add(&list, view_text(arena, "the folder %s", daemon->identity.path));
    *out = (struct rpc_discarded){
        .cluster = cluster.name,
        .reason = reason.size == 0 ? slice_of("the cluster has removed this node") : reason,
        .items = {.items = list.items, .count = list.count},
        .message = slice_of(check ? "nothing was changed"
                                  : "reset; this node is restarting as a standalone node"),
    };
    return OK;
}
