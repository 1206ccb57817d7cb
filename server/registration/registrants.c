/*
 * Listing the appliances that a registration can belong to, and choosing one.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "registrants.h"

#include "base/clock.h"
#include "base/text.h"
#include "catalogue/registration.h"
#include "protocol/setup_messages.h"
#include "store/appliance.h"

_Static_assert(STORE_ENTRIES_MAX + STORE_APPLIANCES_MAX + STORE_MEMBERS_MAX <= RPC_REGISTRANTS_MAX,
               "all are shown");

static bool is_server(struct slice serial)
{
    const struct slice prefix = slice_of(RPC_SERVER_SERIAL_PREFIX);
    return slice_equal(slice_cut(serial, prefix.size), prefix);
}

const struct registrant *registrants_find(const struct registrants *all, struct slice serial)
{
    for (size_t i = 0; i < all->count; i++) {
        if (entry_serials_equal(all->items[i].serial, serial)) {
            return &all->items[i];
        }
    }
    return NULL;
}

/* One that is listed already keeps its name. */
static struct registrant *add(struct registrants *all, struct slice serial, struct slice name,
                              bool is_presumed)
{
    const struct registrant *listed = registrants_find(all, serial);
    if (listed != NULL) {
        return &all->items[listed - all->items];
    }
    const bool is_named = name.size > 0 && name.size <= RPC_NAME_SIZE_MAX;
    all->items[all->count] = (struct registrant){
        .name = is_named ? name : serial, .serial = serial, .is_presumed = is_presumed};
    return &all->items[all->count++];
}

struct status registrants_load(struct store *store, struct arena *arena, struct registrants *out)
{
    struct entries_view logins = {0};
    struct codec_list logging = {0};
    union list_of_member member_list = {0};
    *out = (struct registrants){0};
    struct status status = store_entries(store, arena, &logins);
    if (!failed(status)) {
        status = store_appliances(store, arena, clock_now_ms(), &logging);
    }
    if (!failed(status)) {
        status = store_members(store, arena, &member_list);
    }
    if (failed(status)) {
        return status;
    }
    const struct appliance_entry *entries = logins.entries.items;
    const struct appliance_view *logs = logging.items;
    const struct member *members = member_list.items;
    /* One more is for a serial number that registrants_choose() adds. */
    out->items = arena_alloc(arena, logins.entries.count + logging.count + member_list.count + 1,
                             sizeof *out->items);
    for (size_t i = 0; i < logins.entries.count; i++) {
        struct registrant *one = add(out, entries[i].access.serial, entries[i].access.name, false);
        if (entry_has_ssh(&entries[i])) {
            one->watched = &entries[i];
            out->registered_count += entries[i].clear_look.sight == SIGHT_REGISTERED;
            out->unregistered_count += sight_is_unregistered(entry_sight(&entries[i]));
        }
    }
    for (size_t i = 0; i < logging.count; i++) {
        if (!is_server(logs[i].serial)) {
            add(out, logs[i].serial, logs[i].host, false)->host = logs[i].host;
        }
    }
    for (size_t i = 0; i < member_list.count; i++) {
        if (members[i].standing != STANDING_REMOVED && !is_server(members[i].serial)) {
            struct registrant *one = add(out, members[i].serial, members[i].name, true);
            one->node = members[i].name;
            one->serial = members[i].serial; /* People type that of a login in any letter case. */
        }
    }
    return OK;
}

/* Servers have been given serial numbers, too. A setting alone is believed until an appliance is seen registered. */
static bool is_believed(const struct registrants *all, const struct registrant *one)
{
    return (one != NULL && !one->is_presumed) || all->registered_count == 0;
}

bool registrants_is_misplaced(const struct registrants *all,
                              const struct registration_view *registration)
{
    const struct slice serial = registration->serial;
    return registration->is_of_node && registration_is_of_appliance(registration, serial) &&
           (is_server(serial) || !is_believed(all, registrants_find(all, serial)));
}

static const struct registrant *suggest(const struct registrants *all, struct slice node_serial)
{
    const struct registrant *last = registrants_find(all, node_serial);
    size_t count = 0;
    if (last != NULL && is_believed(all, last)) {
        return last;
    }
    for (size_t i = 0; i < all->count; i++) {
        const struct appliance_entry *entry = all->items[i].watched;
        if (entry != NULL && entry->look.sight == SIGHT_REGISTERED && !entry_is_accepted(entry)) {
            return &all->items[i];
        }
        if (is_believed(all, &all->items[i])) {
            last = &all->items[i];
            count++;
        }
    }
    return count == 1 ? last : NULL;
}

/* How well it fits; 0 is not at all. */
static unsigned match(const struct registrant *one, struct slice typed)
{
    const char *host = one->host.data;
    if (entry_serials_equal(one->serial, typed)) {
        return 3;
    }
    if (entry_serials_equal(one->name, typed)) {
        return 2;
    }
    return entry_serials_equal(one->node, typed) ||
           (entry_serials_equal(slice_cut(one->host, typed.size), typed) &&
            (one->host.size == typed.size || host[typed.size] == '.'));
}

/* The capitals keep a mistyped name from being recorded as a serial number. */
static bool has_serial_form(struct slice typed)
{
    return slice_strip(typed, "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ-", "").size == 0;
}

struct status registrants_choose(struct registrants *all, struct slice typed,
                                 struct slice node_serial, const struct registrant **out)
{
    unsigned best = 0;
    size_t best_count = 0;
    if (typed.size == 0) {
        const bool is_refuted = all->count > 0 && all->unregistered_count == all->count;
        *out = suggest(all, node_serial);
        return *out == NULL && is_refuted ? fail_as(STATUS_REFUSED, CODED_REGISTRANT_NEEDED()) : OK;
    }
    for (size_t i = 0; i < all->count; i++) {
        const unsigned fit = match(&all->items[i], typed);
        if (fit > best) {
            best = fit;
            best_count = 0;
            *out = &all->items[i];
        }
        best_count += fit == best;
    }
    if (best == 0 && has_serial_form(typed)) {
        *out = add(all, typed, typed, false);
        return OK;
    }
    if (best == 0) {
        return all->count == 0 ? fail_as(STATUS_REFUSED, CODED_REGISTRANTS_MISSING())
                               : fail_as(STATUS_INVALID, CODED_REGISTRANT_UNKNOWN(typed));
    }
    return best_count == 1 ? OK : fail_as(STATUS_INVALID, CODED_REGISTRANT_AMBIGUOUS(typed));
}

union list_of_rpc_registrant registrants_view(const struct registrants *all,
                                              struct slice node_serial, struct arena *arena)
{
    const struct registrant *suggested = suggest(all, node_serial);
    struct rpc_registrant *rows = arena_alloc(arena, all->count, sizeof *rows);
    for (size_t i = 0; i < all->count; i++) {
        const struct registrant *one = &all->items[i];
        rows[i] = (struct rpc_registrant){
            .name = one->name,
            .serial = one->serial,
            .registration =
                slice_of(one->watched != NULL ? sight_name(one->watched->look.sight) : ""),
            .suggested = one == suggested,
        };
    }
    return (union list_of_rpc_registrant){.items = rows, .count = all->count};
}
