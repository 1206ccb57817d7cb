/*
 * Leftovers: their marks and places.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "leftover_row.h"

#include <string.h>

#include "db/mix.h"
#include "entry_row.h"
#include "rows.h"

struct registration_leftover
leftover_of(struct txn *txn, const struct registration_view *registration, uint64_t now_ms)
{
    struct cluster_view cluster = {0};
    (void)cluster_row_get(txn, &cluster);
    /* After a restore, epochs are used again. The serial number of a relay changes with a hand-over. */
    uint64_t mark = mix_hash(registration->epoch, cluster.cluster_id);
    mark = mix_hash(mix_hash(mark, registration->through), registration->region);
    mark = mix_hash(mark, registration_method(registration->through)->is_movable
                              ? registration->tenant
                              : registration->serial);
    return (struct registration_leftover){
        .through = registration->through,
        .region = registration->region,
        .serial = registration->serial,
        .device_id = registration->device_id,
        .tenant = registration->tenant,
        .forgotten_ms = now_ms,
        .mark = mark,
    };
}

struct registration_leftover leftover_of_entry(struct txn *txn, const struct appliance_entry *entry,
                                               uint64_t now_ms)
{
    const struct registration_view seen = {
        .through = slice_of(registration_methods[THROUGH_APPLIANCE].name),
        .region = slice_of("unknown"),
        .serial = entry->access.serial,
        .epoch = entry->since_ms,
    };
    return leftover_of(txn, &seen, now_ms);
}

uint64_t leftover_mark(const struct registration_leftover *leftover)
{
    return leftover->mark != 0 ? leftover->mark
                               : mix_hash(leftover->forgotten_ms, leftover->serial);
}

bool leftover_is_same_place(const struct registration_leftover *left,
                            const struct registration_leftover *right)
{
    if (!slice_equal(left->through, right->through)) {
        return false;
    }
    if (registration_method(left->through)->is_module) {
        return slice_equal(left->region, right->region) &&
               slice_equal(left->tenant, right->tenant) &&
               slice_equal(left->cluster_id, right->cluster_id);
    }
    return entry_serials_equal(left->serial, right->serial);
}

void leftover_remove(union list_of_registration_leftover *leftovers,
                     const struct registration_leftover *place)
{
    struct registration_leftover *all = leftovers->items;
    size_t count = 0;
    for (size_t i = 0; i < leftovers->count; i++) {
        if (!leftover_is_same_place(&all[i], place)) {
            all[count++] = all[i];
        }
    }
    leftovers->count = count;
}

void leftover_append(struct txn *txn, union list_of_registration_leftover *leftovers,
                     const struct registration_leftover *leftover)
{
    const struct registration_leftover *before = leftovers->items;
    struct registration_leftover *all =
        arena_try_alloc(txn->arena, leftovers->count + 1, sizeof *all);
    if (all == NULL) {
        txn_fail(txn, fail(STATUS_NO_MEMORY, "list a forgotten registration"));
        return;
    }
    size_t count = 0;
    for (size_t i = leftovers->count == STORE_LEFTOVERS_MAX ? 1 : 0; i < leftovers->count; i++) {
        all[count++] = before[i];
    }
    all[count++] = *leftover;
    *leftovers = (union list_of_registration_leftover){.items = all, .count = count};
}

static bool has_ended(const struct registration_view *registration,
                      const struct registration_leftover *leftover)
{
    const struct slice marks = registration->ended_marks;
    uint64_t room;
    const struct slice mark = u64_key(leftover_mark(leftover), &room);
    for (size_t at = 0; at + mark.size <= marks.size; at += mark.size) {
        if (memcmp((const char *)marks.data + at, mark.data, mark.size) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_seen(const struct entries_view *entries,
                    const struct registration_leftover *leftover)
{
    const struct appliance_entry *entry = entry_find_serial(entries, leftover->serial);
    return registration_method(leftover->through)->is_recorded && entry != NULL &&
           sight_is_clear(entry_sight(entry));
}

union list_of_registration_leftover
leftover_select_unknown(struct txn *txn, union list_of_registration_leftover brought)
{
    struct cluster_view cluster = {0};
    struct registration_view registration;
    struct entries_view entries;
    union list_of_registration_leftover unknown = {0};
    (void)cluster_row_get(txn, &cluster);
    (void)entry_row_get(txn, &entries);
    registration_row_get(txn, &registration);
    const struct registration_leftover own = leftover_of(txn, &registration, 0);
    const bool has_own = registration_exists(&registration) && !registration.is_gone;
    for (size_t i = 0; i < brought.count; i++) {
        struct registration_leftover one = brought.items[i];
        if (slice_equal(one.cluster_id, cluster.cluster_id)) {
            one.cluster_id = (struct slice){0};
        }
        if (!(has_own && leftover_is_same_place(&one, &own)) && !has_ended(&registration, &one) &&
            !is_seen(&entries, &one)) {
            leftover_append(txn, &unknown, &one);
        }
    }
    return unknown;
}
