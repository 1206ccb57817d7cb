/*
 * Describing a state for a backup.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "snapshot_facts.h"

#include "catalogue/maintenance.h"
#include "cluster/key_rotation.h"

static uint64_t count_members(struct store *store, struct arena *arena)
{
    struct codec_list list = {0};
    uint64_t count = 0;
    if (failed(store_members(store, arena, &list))) {
        return 0;
    }
    const struct member *all = list.items;
    for (size_t i = 0; i < list.count; i++) {
        count += all[i].standing != STANDING_REMOVED;
    }
    return count;
}

struct status snapshot_facts_describe(struct store *store, struct arena *arena,
                                      struct snapshot_header *header)
{
    struct cluster_view cluster;
    struct export_view export;
    struct status status = store_cluster(store, arena, &cluster);
    if (!failed(status)) {
        status = store_export(store, arena, &export);
    }
    if (failed(status)) {
        return status;
    }
    header->cluster_id = cluster.cluster_id;
    header->cluster = cluster.name;
    header->lineage = cluster.lineage;
    header->index = store_applied_index(store);
    header->version = slice_of(MUSTER_VERSION);
    header->members = count_members(store, arena);
    header->produced = export.produced;
    header->pending = export.pending;
    header->key_epoch = cluster.key_epoch;
    return OK;
}

struct status snapshot_facts_sealing(struct store *store, const struct keyring *keys,
                                     uint64_t key_epoch, struct arena *arena,
                                     struct snapshot_sealing *out)
{
    struct backup_view backup = {0};
    *out = (struct snapshot_sealing){
        .cluster_key = keyring_find(keys, key_epoch),
        .is_key_exposed = key_is_retiring(store, arena),
    };
    if (out->cluster_key.size == 0) {
        return fail_as(STATUS_BUSY, CODED_SNAPSHOT_KEY_ROTATED());
    }
    const struct status status = store_backup(store, arena, &backup);
    out->lasting_keys = backup.keys;
    return status;
}
