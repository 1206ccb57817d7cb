/*
 * The lasting recovery keys, and the last snapshot.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "apply.h"
#include "rows/backup_row.h"
#include "store/refusal.h"

static struct cluster_view cluster_of(struct apply *apply)
{
    struct cluster_view cluster = {0};
    (void)cluster_row_get(apply->txn, &cluster);
    return cluster;
}

static enum refusal put_with_key(struct apply *apply, const struct backup_view *row,
                                 struct slice id, struct slice public_key)
{
    struct backup_key all[BACKUP_KEYS_MAX];
    const struct backup_key *known = row->keys.items;
    const size_t count = row->keys.count;
    if (id.size != BACKUP_KEY_ID_SIZE || public_key.size != BACKUP_PUBLIC_KEY_SIZE) {
        return REFUSAL_FIELD;
    }
    for (size_t i = 0; i < count; i++) {
        if (slice_equal(known[i].public_key, public_key)) {
            return REFUSAL_NONE;
        }
        all[i] = known[i];
    }
    if (count == BACKUP_KEYS_MAX) {
        return REFUSAL_KEY_CHANGED;
    }
    all[count] = (struct backup_key){id, public_key, apply->stamp->at_ms, apply->stamp->actor};
    struct backup_view next = *row;
    next.keys = (union list_of_backup_key){.items = all, .count = count + 1};
    /* A new key also opens the snapshots of the present cluster key. */
    struct cluster_view cluster = cluster_of(apply);
    next.has_key = row->has_key || row->saved_epoch == cluster.key_epoch;
    cluster.recovery_key_epoch = cluster.key_epoch;
    backup_row_put(apply->txn, &next);
    cluster_row_put(apply->txn, &cluster);
    return REFUSAL_NONE;
}

enum refusal apply_recovery_key_add(struct apply *apply, const struct recovery_key_add *add)
{
    struct backup_view row;
    backup_row_get(apply->txn, &row);
    return put_with_key(apply, &row, add->id, add->public_key);
}

enum refusal apply_recovery_key_replace(struct apply *apply,
                                        const struct recovery_key_replace *replace)
{
    struct backup_view row;
    backup_row_get(apply->txn, &row);
    row.keys.count = 0;
    row.has_key = false;
    row.revoked_epoch = cluster_of(apply).key_epoch;
    return put_with_key(apply, &row, replace->id, replace->public_key);
}

enum refusal apply_snapshot_saved(struct apply *apply, const struct snapshot_saved *saved)
{
    struct backup_view row;
    const struct cluster_view cluster = cluster_of(apply);
    if (saved->node.size == 0 || saved->key_epoch == 0 || saved->key_epoch > cluster.key_epoch) {
        return REFUSAL_FIELD;
    }
    backup_row_get(apply->txn, &row);
    row.saved_at_ms = apply->stamp->at_ms;
    row.saved_on = saved->node;
    row.saved_epoch = saved->key_epoch;
    row.has_key = saved->lasting || cluster.recovery_key_epoch == saved->key_epoch;
    backup_row_put(apply->txn, &row);
    return REFUSAL_NONE;
}

/* A time in the future comes from a wrong clock, and must not hide that copies have stopped. */
enum refusal apply_snapshot_copied(struct apply *apply, const struct snapshot_copied *copied)
{
    struct backup_view row;
    const uint64_t at_ms = apply->stamp->at_ms;
    if (copied->taken_at_ms == 0 || copied->to.size == 0) {
        return REFUSAL_FIELD;
    }
    backup_row_get(apply->txn, &row);
    if (copied->taken_at_ms >= row.copied_at_ms || row.copied_at_ms > at_ms) {
        row.copied_at_ms = copied->taken_at_ms < at_ms ? copied->taken_at_ms : at_ms;
        row.copied_to = copied->to;
        backup_row_put(apply->txn, &row);
    }
    return REFUSAL_NONE;
}
