/*
 * Decides whether a snapshot may be restored on this node.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "restore_plan.h"

#include "base/clock.h"
#include "base/number.h"
#include "catalogue/maintenance.h"
#include "node/daemon.h"
#include "node/names.h"
#include "node/suspension.h"
#include "node/view_text.h"
#include "registration/registration_advice.h"
#include "sealed_snapshot.h"

#define LOG_ROOM ((uint64_t)64 << 20U) /* Bytes: the first files of a new log. */

static struct slice name_or_alone(struct slice name)
{
    return name.size > 0 ? name : slice_of("a standalone node");
}

/* ---- Problems ---- */

static void judge_cluster(struct restore_plan *plan, const struct cluster_view *cluster)
{
    const struct snapshot_header *header = &plan->header;
    const struct identity *identity = &plan->daemon->identity;
    bool same = slice_equal(header->cluster_id, slice_of(identity->cluster_id));
    bool member = cluster->name.size > 0 || identity->previous[0] != '\0';
    if (member && same) {
        objections_problem(&plan->objections,
                           view_text(plan->arena,
                                     "this node is a member of the backup's own cluster, %.*s",
                                     SLICE_ARG(cluster->name)),
                           "Its data is at least as recent as the backup. If the quorum is lost: "
                           "`muster cluster recover`.");
    } else if (member) {
        objections_problem(
            &plan->objections,
            view_text(plan->arena, "the backup is from %.*s (%.*s), but this node is in %.*s (%s)",
                      SLICE_ARG(name_or_alone(header->cluster)), SLICE_ARG(header->cluster_id),
                      SLICE_ARG(cluster->name), identity->cluster_id),
            "Run `muster setup --restore FILE` on a fresh host, or here after `muster cluster "
            "leave`.");
    }
    if (cluster->standing == STANDING_JOINING) {
        objections_problem(&plan->objections, slice_of("this node is joining a cluster"),
                           "Wait for the join to finish.");
    }
}

static struct status judge_own(struct restore_plan *plan)
{
    struct store *store = plan->daemon->store;
    struct cluster_view cluster = {0};
    struct registration_view registration;
    struct export_view export;
    struct status status = store_cluster(store, plan->arena, &cluster);
    if (status.code == STATUS_NOT_FOUND) {
        status = OK;
    }
    if (!failed(status)) {
        status = store_registration(store, plan->arena, &registration);
    }
    if (!failed(status)) {
        status = store_export(store, plan->arena, &export);
    }
    if (failed(status)) {
        return status;
    }
    judge_cluster(plan, &cluster);
    if (registration.state == REGISTRATION_REGISTERED ||
        registration.state == REGISTRATION_REGISTERING ||
        registration.state == REGISTRATION_DEREGISTERING) {
        objections_problem(&plan->objections,
                           view_text(plan->arena, "this node is %s on its own",
                                     registration_state_name(registration.state)),
                           "Deregister it first: `muster registration deregister`.");
    }
    if (export.produced > 0) {
        objections_problem(
            &plan->objections,
            view_text(plan->arena,
                      "this node has stored %llu records of its own, %llu of them not yet exported",
                      (unsigned long long)export.produced, (unsigned long long)export.pending),
            "A backup cannot be merged with existing records. Run `muster setup --restore FILE` "
            "on a fresh host, or empty this node first (docs/guides/recovery.md#empty-a-node).");
    }
    return OK;
}

static void judge_key(struct restore_plan *plan, struct slice text, struct secret *cluster_key)
{
    struct secret recovery_key = {0};
    struct status status = text.size == 0 ? fail_as(STATUS_INVALID, CODED_RESTORE_KEY_MISSING())
                                          : recovery_key_parse(text, &recovery_key);
    if (!failed(status)) {
        status = snapshot_open_key(&plan->header, secret_slice(&recovery_key), cluster_key);
    }
    if (failed(status)) {
        objections_problem(
            &plan->objections,
            view_text(plan->arena, "%s; the backup is from %.*s (%.*s), under cluster key %llu",
                      status.message, SLICE_ARG(name_or_alone(plan->header.cluster)),
                      SLICE_ARG(plan->header.cluster_id),
                      (unsigned long long)plan->header.key_epoch),
            "Use a key that `muster backup status` lists for it, or one that "
            "`muster cluster recovery-key` wrote while that cluster key was current.");
    }
    secret_release(&recovery_key);
}

static void judge_room(struct restore_plan *plan, bool proceeds)
{
    const struct config *config = &plan->daemon->config;
    uint64_t image_size = plan->header.image_size;
    struct disk_space space;
    if (image_size > config->store_size_max_mib << 20U) {
        objections_problem(
            &plan->objections,
            view_text(plan->arena,
                      "the state needs %llu MiB, but this node's store is limited to %llu",
                      (unsigned long long)(image_size >> 20U),
                      (unsigned long long)config->store_size_max_mib),
            "Raise store_size_max_mib, or add --store-size MIB to `muster setup`.");
    }
    /* An upload of format 4 is unpacked as it arrives. The older formats are stored first. */
    uint64_t copies = 2;
    if (plan->header.pieces > 0) {
        copies = proceeds ? 0 : 1;
    }
    const uint64_t needed = number_minus(copies * image_size, plan->uploaded_size) + LOG_ROOM;
    if (!failed(disk_space_of(config->data_directory, &space)) && space.free < needed) {
        objections_problem(&plan->objections,
                           view_text(plan->arena,
                                     "the data folder's disk has %llu MiB free, %llu are "
                                     "needed",
                                     (unsigned long long)(space.free >> 20U),
                                     (unsigned long long)(needed >> 20U)),
                           "Free space on that disk.");
    }
}

/* ---- Losses ---- */

static void judge_losses(struct restore_plan *plan)
{
    char at[CLOCK_TEXT_SIZE];
    const struct snapshot_header *header = &plan->header;
    objections_loss(&plan->objections,
                    view_text(plan->arena,
                              "everything after entry %llu, taken at %s, is lost: changes, "
                              "members, API clients, users, records",
                              (unsigned long long)header->index,
                              clock_format(header->taken_at_ms, at)));
    objections_loss(&plan->objections,
                    slice_of("newer records come back only if their logs are read again; an export "
                             "then creates no duplicates"));
    objections_loss(&plan->objections,
                    view_text(plan->arena,
                              "its members (%llu) are removed and refused: unless this is a "
                              "rehearsal, make sure that "
                              "they are down and stay down, because with a quorum they would keep "
                              "running as a second cluster",
                              (unsigned long long)header->members));
    objections_loss(&plan->objections, slice_of(registration_advice_restore));
    objections_loss(&plan->objections,
                    slice_of("the export, the relay, the archive, actions at gateways and deleting "
                             "stay paused until `muster cluster resume`"));
    objections_loss(&plan->objections,
                    slice_of("unused join tokens are revoked; this node's own settings and API "
                             "clients stay behind in its standalone lineage"));
}

struct status restore_plan_make(struct restore_plan *plan, const struct rpc_restore *params,
                                struct secret *cluster_key)
{
    char at[CLOCK_TEXT_SIZE];
    struct arena *arena = plan->arena;
    struct status status =
        snapshot_header_decode(params->header, arena, &plan->header, &plan->lead.size);
    if (failed(status)) {
        return status;
    }
    plan->lead.data = params->header.data;
    plan->source = view_text(arena, "the snapshot of %.*s at %s", SLICE_ARG(plan->header.node),
                             clock_format(plan->header.taken_at_ms, at));
    status = judge_own(plan);
    if (failed(status)) {
        return status;
    }
    judge_key(plan, params->recovery_key, cluster_key);
    judge_room(plan, params->proceed);
    if (params->proceed && !slice_equal(params->cluster, plan->header.cluster)) {
        objections_problem(&plan->objections,
                           view_text(arena, "the request is for %.*s, but the backup is from %.*s",
                                     SLICE_ARG(name_or_alone(params->cluster)),
                                     SLICE_ARG(name_or_alone(plan->header.cluster))),
                           "Use a backup of the intended cluster.");
    }
    judge_losses(plan);
    return OK;
}

void restore_plan_view(const struct restore_plan *plan, struct rpc_recovery *out)
{
    bool good = plan->objections.problem_count == 0;
    *out = (struct rpc_recovery){
        .cluster = plan->header.cluster,
        .cluster_id = plan->header.cluster_id,
        .node = slice_of(plan->daemon->config.name),
        .lineage = plan->header.lineage + 1,
        .source = plan->source,
        .index = plan->header.index,
        .term = plan->header.term,
        .taken_at_ms = plan->header.taken_at_ms,
        .produced = plan->header.produced,
        .pending = plan->header.pending,
        .message =
            slice_of(good ? "the backup can be restored on this node; nothing was changed"
                          : "the backup cannot be restored on this node; nothing was changed"),
    };
    objections_view(&plan->objections, out);
}

struct status restore_plan_fresh(struct daemon *daemon)
{
    struct arena arena = {0};
    struct cluster_view cluster = {0};
    struct status status = store_cluster(daemon->store, &arena, &cluster);
    bool in_cluster = cluster.name.size > 0 || daemon->identity.previous[0] != '\0';
    arena_release(&arena);
    if (failed(status) && status.code != STATUS_NOT_FOUND) {
        return status;
    }
    return in_cluster ? fail(STATUS_REFUSED, "[not_standalone] this node is in a cluster") : OK;
}
