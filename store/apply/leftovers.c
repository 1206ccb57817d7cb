/*
 * The list of leftovers, and the command that empties it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "leftovers.h"

#include <string.h>

#include "rows/leftover_row.h"
#include "rows/registered_machine.h"
#include "rows/rows.h"
#include "store/command.h"

void leftovers_drop(struct apply *apply, struct registration_view *registration)
{
    const struct registration_leftover own = leftover_of(apply->txn, registration, 0);
    struct registration_leftover *all = registration->leftovers.items;
    size_t count = 0;
    for (size_t i = 0; i < registration->leftovers.count; i++) {
        /* A connector program that was registered already stays in the region that it had. */
        const bool has_stayed = registration->unconfirmed &&
                                !slice_equal(all[i].region, own.region) &&
                                registration->state == REGISTRATION_REGISTERED;
        if (has_stayed || !leftover_is_same_place(&all[i], &own)) {
            all[count++] = all[i];
        }
    }
    registration->leftovers.count = count;
}

void leftovers_add(struct apply *apply, struct registration_view *registration)
{
    /* The test protocol replaces a forgotten device by itself. */
    if (!registration_method(registration->through)->leaves_leftover || registration->is_gone ||
        !registration_knows_owner(apply->txn)) {
        return;
    }
    struct registration_leftover own = leftover_of(apply->txn, registration, apply->stamp->at_ms);
    if (!registration_knows_appliances(apply->txn)) {
        own.mark = 0;
    }
    leftovers_drop(apply, registration);
    leftover_append(apply->txn, &registration->leftovers, &own);
}

/* The newest mark comes first. */
static void keep_mark(struct txn *txn, struct registration_view *registration,
                      const struct registration_leftover *ended)
{
    if (!registration_knows_appliances(txn)) {
        return;
    }
    const struct slice before = registration->ended_marks;
    size_t size = LEFTOVER_MARK_SIZE + before.size;
    uint8_t *marks = arena_try_alloc(txn->arena, size, 1);
    uint64_t room;
    if (marks == NULL) {
        txn_fail(txn, fail(STATUS_NO_MEMORY, "end a registration"));
        return;
    }
    memcpy(marks, u64_key(leftover_mark(ended), &room).data, LEFTOVER_MARK_SIZE);
    if (before.size > 0) {
        memcpy(marks + LEFTOVER_MARK_SIZE, before.data, before.size);
    }
    if (size > LEFTOVER_MARKS_SIZE_MAX) {
        size = LEFTOVER_MARKS_SIZE_MAX;
    }
    registration->ended_marks = (struct slice){.data = marks, .size = size};
}

void leftovers_note_end(struct apply *apply, struct registration_view *registration)
{
    if (registration_method(registration->through)->leaves_leftover &&
        registration_exists(registration)) {
        const struct registration_leftover own = leftover_of(apply->txn, registration, 0);
        keep_mark(apply->txn, registration, &own);
    }
}

static void take(struct txn *txn, struct registration_view *registration,
                 const struct registration_leftover *leftover)
{
    leftover_remove(&registration->leftovers, leftover);
    leftover_append(txn, &registration->leftovers, leftover);
    keep_mark(txn, registration, leftover);
}

void leftovers_keep_seen(struct apply *apply, const struct appliance_entry *entry)
{
    struct registration_view registration;
    if (entry->clear_look.sight != SIGHT_REGISTERED || !registration_knows_appliances(apply->txn)) {
        return;
    }
    registration_row_get(apply->txn, &registration);
    if (!registration_is_of_appliance(&registration, entry->access.serial)) {
        const struct registration_leftover seen =
            leftover_of_entry(apply->txn, entry, apply->stamp->at_ms);
        take(apply->txn, &registration, &seen);
        registration_row_put(apply->txn, &registration);
    }
}

void leftovers_adopt(struct apply *apply, union list_of_registration_leftover brought)
{
    struct registration_view registration;
    if (brought.count == 0 || !registration_knows_appliances(apply->txn)) {
        return;
    }
    const union list_of_registration_leftover unknown =
        leftover_select_unknown(apply->txn, brought);
    registration_row_get(apply->txn, &registration);
    for (size_t i = 0; i < unknown.count; i++) {
        take(apply->txn, &registration, &unknown.items[i]);
    }
    registration_row_put(apply->txn, &registration);
}

enum refusal apply_registration_confirm(struct apply *apply,
                                        const struct registration_confirm *confirm)
{
    struct registration_view registration;
    struct cluster_view cluster = {0};
    registration_row_get(apply->txn, &registration);
    (void)cluster_row_get(apply->txn, &cluster);
    (void)confirm;
    const struct registration_leftover *all = registration.leftovers.items;
    for (size_t i = 0; i < registration.leftovers.count; i++) {
        if (all[i].mark == 0) {
            keep_mark(apply->txn, &registration, &all[i]);
        }
    }
    registration.leftovers = (union list_of_registration_leftover){0};
    registration.confirmed_lineage = cluster.lineage;
    registration.unconfirmed = false;
    registration_row_put(apply->txn, &registration);
    return REFUSAL_NONE;
}
