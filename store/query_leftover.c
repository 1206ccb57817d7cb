/*
 * Packing what a state knows about registrations, for the node's next state.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "rows/entry_row.h"
#include "rows/leftover_row.h"
#include "rows/registered_machine.h"
#include "rows/rows.h"
#include "store_state.h"

struct leftover_pack {
    union list_of_registration_leftover leftovers;
};

static const struct codec_field pack_fields[] = {LEFTOVERS_FIELD(struct leftover_pack, 1)};
static const struct codec pack_codec = CODEC(struct leftover_pack, "leftovers", pack_fields);

/* A look at an appliance replaces what was only supposed. */
static void add_seen(struct txn *txn, union list_of_registration_leftover *known, uint64_t now_ms)
{
    struct entries_view view;
    (void)entry_row_get(txn, &view);
    const struct appliance_entry *entries = view.entries.items;
    for (size_t i = 0; i < view.entries.count; i++) {
        const struct registration_leftover leftover = leftover_of_entry(txn, &entries[i], now_ms);
        const bool is_registered = entries[i].clear_look.sight == SIGHT_REGISTERED;
        if (is_registered || sight_is_unregistered(entry_sight(&entries[i]))) {
            leftover_remove(known, &leftover);
        }
        if (is_registered) {
            leftover_append(txn, known, &leftover);
        }
    }
}

static union list_of_registration_leftover list_known(struct txn *txn, uint64_t now_ms)
{
    struct registration_view registration;
    registration_row_get(txn, &registration);
    union list_of_registration_leftover known = registration.leftovers;
    add_seen(txn, &known, now_ms);
    /* A device of the test protocol is found by asking the cloud. */
    if (registration_exists(&registration) &&
        registration_method(registration.through)->leaves_leftover &&
        !registration_is_gone(txn, &registration)) {
        const struct registration_leftover own = leftover_of(txn, &registration, now_ms);
        leftover_remove(&known, &own);
        leftover_append(txn, &known, &own);
    }
    return known;
}

static bool is_on_machine(const struct registration_leftover *leftover, struct slice serial)
{
    return entry_serials_equal(leftover->serial, serial) &&
           !registration_method(leftover->through)->is_module;
}

struct status store_leftovers_pack(struct store *store, struct slice serial, uint64_t now_ms,
                                   struct buffer *out)
{
    struct arena arena = {0};
    struct cluster_view cluster = {0};
    struct txn txn;
    reader_begin(&txn, store, &arena);
    (void)cluster_row_get(&txn, &cluster);
    const union list_of_registration_leftover known = list_known(&txn, now_ms);
    struct status status = reader_end(&txn, store, true, "leftovers");
    struct registration_leftover *all = known.items;
    struct leftover_pack pack = {.leftovers.items = all};
    for (size_t i = 0; i < known.count; i++) {
        if (all[i].cluster_id.size == 0) {
            all[i].cluster_id = cluster.cluster_id;
        }
        if (serial.size == 0 || is_on_machine(&all[i], serial)) {
            all[pack.leftovers.count++] = all[i];
        }
    }
    if (!failed(status) && pack.leftovers.count > 0) {
        status = codec_encode(&pack_codec, CODEC_TAGS, &pack, out);
    }
    arena_release(&arena);
    return status;
}

struct status store_leftovers_unpack(struct slice packed, struct arena *arena,
                                     union list_of_registration_leftover *out)
{
    struct leftover_pack pack = {0};
    const struct status status =
        packed.size == 0 ? OK : codec_decode(&pack_codec, CODEC_TAGS, packed, arena, &pack);
    *out = pack.leftovers;
    return status;
}

struct status store_leftovers_filter(struct store *store, struct arena *arena,
                                     union list_of_registration_leftover *leftovers)
{
    struct txn txn;
    reader_begin(&txn, store, arena);
    *leftovers = leftover_select_unknown(&txn, *leftovers);
    return reader_end(&txn, store, true, "leftovers");
}
