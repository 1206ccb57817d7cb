/*
 * How the backup stands, and its problems: no recent snapshot, no copy elsewhere, or no saved key that opens it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/clock.h"
#include "base/number.h"
#include "base/text.h"
#include "base/units.h"
#include "catalogue/hosts.h"
#include "problem_list.h"
#include "store/command.h"

/* The clocks of members may differ by this much before a backup counts as dated in the future. */
#define FUTURE_MS HOUR_MS

static const char *key_state(const struct cluster_view *cluster, const struct backup_view *backup)
{
    if (backup->keys.count > 0) {
        return "lasting";
    }
    if (cluster->recovery_key_epoch == 0) {
        return "none";
    }
    return cluster->recovery_key_epoch == cluster->key_epoch ? "temporary" : "outdated";
}

static void look_at_key(struct problem_list *list, const struct cluster_view *cluster,
                        const struct backup_view *backup, struct slice state)
{
    topic(list, "recovery-key");
    if (slice_is(state, "outdated")) {
        add(list, CODE_PROBLEM_KEY_OUTDATED,
            VALUES(.number = cluster->recovery_key_epoch, .other_number = cluster->key_epoch));
    } else if (backup->saved_at_ms == 0) {
        /* A key is missed only once there is something to open. */
    } else if (slice_is(state, "none")) {
        add(list, CODE_PROBLEM_NO_KEY, NULL);
    } else if (slice_is(state, "temporary")) {
        add(list, CODE_PROBLEM_KEY_TEMPORARY, NULL);
    } else if (!backup->has_key && backup->saved_epoch != cluster->recovery_key_epoch) {
        add(list, CODE_PROBLEM_SNAPSHOT_CLOSED, NULL);
    }
}

static bool is_in_future(uint64_t at_ms)
{
    return at_ms > clock_now_ms() + FUTURE_MS;
}

/* A time in the future comes from a wrong clock. It says nothing about an age, so it must not keep the alarm silent. */
static bool is_overdue(const struct daemon *daemon, uint64_t since_ms)
{
    const uint64_t alarm_ms = daemon->config.backup_alarm_s * 1000;
    return alarm_ms > 0 &&
           (is_in_future(since_ms) || number_minus(clock_now_ms(), since_ms) > alarm_ms);
}

/* A new cluster gets time for its first night, and one without records has little to lose. */
static bool is_first_overdue(const struct daemon *daemon, const struct rpc_cluster_status *view)
{
    for (size_t i = 0; i < view->members.count; i++) {
        if (is_overdue(daemon, view->members.items[i].since_ms)) {
            return view->export.produced > 0;
        }
    }
    return false;
}

static void look_at_snapshot(const struct daemon *daemon, struct problem_list *list,
                             struct rpc_cluster_status *view)
{
    struct rpc_backup *backup = &view->backup;
    topic(list, "backup");
    if (backup->saved_at_ms == 0) {
        backup->state = slice_of(BACKUP_AGE_NONE);
        if (is_first_overdue(daemon, view)) {
            add(list, CODE_PROBLEM_NO_BACKUP, NULL);
        }
    } else if (!is_overdue(daemon, backup->saved_at_ms)) {
        backup->state = slice_of(BACKUP_AGE_RECENT);
    } else if (is_in_future(backup->saved_at_ms)) {
        backup->state = slice_of(BACKUP_AGE_OVERDUE);
        add(list, CODE_PROBLEM_BACKUP_IN_FUTURE, VALUES(.at = backup->saved_at_ms));
    } else {
        backup->state = slice_of(BACKUP_AGE_OVERDUE);
        add(list,
            backup->node.size > 0 ? CODE_PROBLEM_BACKUP_OVERDUE : CODE_PROBLEM_BACKUP_HOST_GONE,
            VALUES(.at = backup->saved_at_ms, .node = backup->node));
    }
}

/* Only where setup has arranged the backups is it known that they lie on a member's own disk. */
static void look_at_copy(const struct daemon *daemon, struct problem_list *list,
                         struct rpc_cluster_status *view)
{
    const struct rpc_member *members = view->members.items;
    const struct rpc_backup *backup = &view->backup;
    bool is_expected = backup->copied_at_ms != 0;
    for (size_t i = 0; i < view->members.count; i++) {
        const struct rpc_host *host = &members[i].host;
        is_expected |= host->set_up && host->backup_at_ms != 0 && !host->backup_remote;
    }
    if (!is_expected || daemon->config.backup_alarm_s == 0) {
        return;
    }
    topic(list, "backup-copy");
    if (backup->copied_at_ms == 0) {
        add(list, CODE_PROBLEM_BACKUP_NOT_COPIED, NULL);
    } else if (is_overdue(daemon, backup->copied_at_ms) &&
               slice_is(backup->state, BACKUP_AGE_RECENT)) {
        add(list, CODE_PROBLEM_COPY_OVERDUE, VALUES(.at = backup->copied_at_ms));
    }
}

/* Whether the host that saved the last snapshot is a member. One that has replaced it may bear its name. */
static bool has_host(const struct rpc_cluster_status *view, const struct backup_view *backup)
{
    const struct rpc_member *members = view->members.items;
    bool is_named = false;
    for (size_t i = 0; i < view->members.count; i++) {
        if (!slice_equal(members[i].name, backup->saved_on)) {
            continue;
        }
        if (!slice_is(members[i].standing, NODE_STANDING_REMOVED)) {
            is_named = true;
        } else if (members[i].since_ms > backup->saved_at_ms) {
            return false;
        }
    }
    return is_named;
}

void problems_backup(struct daemon *daemon, struct problem_list *list,
                     struct rpc_cluster_status *view)
{
    struct cluster_view cluster;
    struct backup_view backup;
    struct store *store = daemon->store;
    if (store == NULL || daemon->removed || failed(store_cluster(store, list->arena, &cluster)) ||
        failed(store_backup(store, list->arena, &backup))) {
        return;
    }
    view->backup = (struct rpc_backup){
        .saved_at_ms = backup.saved_at_ms,
        .node = has_host(view, &backup) ? backup.saved_on : (struct slice){0},
        .key = slice_of(key_state(&cluster, &backup)),
        .copied_at_ms = backup.copied_at_ms,
        .copied_to = backup.copied_to,
    };
    look_at_key(list, &cluster, &backup, view->backup.key);
    look_at_snapshot(daemon, list, view);
    look_at_copy(daemon, list, view);
}
