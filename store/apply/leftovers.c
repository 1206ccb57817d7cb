/*
 * The list of leftovers, and the command that empties it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "leftovers.h"

#include "rows/registered_machine.h"
#include "rows/rows.h"

static bool is_same_place(const struct registration_leftover *leftover,
                          const struct registration_view *registration)
{
    if (!slice_equal(leftover->through, registration->through)) {
        return false;
    }
    const bool is_same_region = slice_equal(leftover->region, registration->region);
    if (registration_is_through(registration, REGISTRATION_THROUGH_RELAY)) {
        return is_same_region && slice_equal(leftover->tenant, registration->tenant);
    }
    /* A connector program that was registered already stays in the region that it had. */
    const bool has_stayed = registration->unconfirmed && !is_same_region &&
                            registration->state == REGISTRATION_REGISTERED;
    return !has_stayed && entry_serials_equal(leftover->serial, registration->serial);
}

void leftovers_drop(struct registration_view *registration)
{
    struct registration_leftover *all = registration->leftovers.items;
    size_t count = 0;
    for (size_t i = 0; i < registration->leftovers.count; i++) {
        if (!is_same_place(&all[i], registration)) {
            all[count++] = all[i];
        }
    }
    registration->leftovers.count = count;
}

void leftovers_add(struct apply *apply, struct registration_view *registration)
{
    /* The test protocol replaces a forgotten device by itself. */
    if (registration->through.size == 0 || !registration_knows_owner(apply->txn)) {
        return;
    }
    leftovers_drop(registration);
    const struct registration_leftover *before = registration->leftovers.items;
    const size_t before_count = registration->leftovers.count;
    struct registration_leftover *all =
        arena_try_alloc(apply->txn->arena, before_count + 1, sizeof *all);
    if (all == NULL) {
        txn_fail(apply->txn, fail(STATUS_NO_MEMORY, "forget a registration"));
        return;
    }
    size_t count = 0;
    for (size_t i = before_count == STORE_LEFTOVERS_MAX ? 1 : 0; i < before_count; i++) {
        all[count++] = before[i];
    }
    all[count++] = (struct registration_leftover){
        .through = registration->through,
        .region = registration->region,
        .serial = registration->serial,
        .device_id = registration->device_id,
        .tenant = registration->tenant,
        .forgotten_ms = apply->stamp->at_ms,
    };
    registration->leftovers = (struct codec_list){.items = all, .count = count};
}

static const struct codec_field registration_confirm_fields[] = {
    CODEC_FIELD(struct registration_confirm, 1, epoch, CODEC_U64, UINT64_MAX),
};
COMMAND_CODEC(registration_confirm);

enum refusal apply_registration_confirm(struct apply *apply,
                                        const struct registration_confirm *confirm)
{
    struct registration_view registration;
    struct cluster_view cluster = {0};
    registration_row_get(apply->txn, &registration);
    (void)cluster_row_get(apply->txn, &cluster);
    if (confirm->epoch != registration.epoch) {
        return REFUSAL_EPOCH;
    }
    registration.leftovers = (struct codec_list){0};
    registration.confirmed_lineage = cluster.lineage;
    registration.unconfirmed = false;
    registration_row_put(apply->txn, &registration);
    return REFUSAL_NONE;
}
