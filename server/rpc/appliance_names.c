/*
 * Finding the appliances that a call names, and writing their serial numbers into its params.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "appliance_names.h"

#include <string.h>

#include "base/array.h"
#include "base/clock.h"
#include "catalogue/search_text.h"
#include "health/arrivals.h"
#include "node/daemon.h"
#include "protocol/message_name.h"
#include "protocol/methods.h"
#include "protocol/search_params.h"
#include "protocol/search_terms.h"
#include "store/appliance.h"
#include "store/entry.h"

/* Bytes of the names in a refusal, so that it fits a status. */
#define LIST_SIZE_MAX 120U

struct name {
    struct slice name;
    struct slice serial;
};

struct resolver {
    struct call *call;
    /* NULL until a value is no listed serial number. The name that `muster appliance list` shows comes first. */
    struct name *names;
    size_t name_count;
    /* Of struct appliance_view. */
    struct codec_list listed;
    /* Of struct unknown_serial. */
    struct buffer unknown;
    bool has_replaced;
    struct status status;
};

/* A replaced appliance may have passed its name on. */
struct serials {
    struct slice items[SEARCH_VALUES_MAX];
    size_t count;
};

/* ---- Names ---- */

/* People type the serial number of a login in any letter case, so the logged spelling is taken. */
static void add_name(struct resolver *resolver, struct slice name, struct slice serial)
{
    const struct appliance_view *listed = resolver->listed.items;
    struct slice logged = serial;
    for (size_t i = 0; i < resolver->listed.count; i++) {
        if (entry_serials_equal(listed[i].serial, serial)) {
            logged = listed[i].serial;
        }
        if (slice_equal(listed[i].serial, serial)) {
            break;
        }
    }
    if (name.size > 0 && serial.size > 0) {
        resolver->names[resolver->name_count++] = (struct name){name, logged};
    }
}

static struct status load_names(struct resolver *resolver)
{
    struct arena *arena = &resolver->call->arena;
    const struct daemon *daemon = resolver->call->daemon;
    union list_of_member member_list = {0};
    struct entries_view logins = {0};
    struct status status =
        store_appliances(daemon->store, arena, clock_now_ms(), &resolver->listed);
    if (!failed(status)) {
        status = store_members(daemon->store, arena, &member_list);
    }
    if (!failed(status)) {
        status = store_entries(daemon->store, arena, &logins);
    }
    if (failed(status)) {
        return status;
    }
    const struct appliance_entry *entries = logins.entries.items;
    const struct member *members = member_list.items;
    const struct appliance_view *listed = resolver->listed.items;
    /* A feed has reported these hosts, and the state will have them in a few seconds. */
    const size_t arrival_count = daemon->arrivals != NULL ? daemon->arrivals->count : 0;
    resolver->names = arena_alloc(
        arena, logins.entries.count + member_list.count + arrival_count + resolver->listed.count,
        sizeof *resolver->names);
    for (size_t i = 0; i < logins.entries.count; i++) {
        add_name(resolver, entries[i].access.name, entries[i].access.serial);
    }
    for (size_t i = 0; i < member_list.count; i++) {
        if (members[i].standing != STANDING_REMOVED) {
            add_name(resolver, members[i].name, members[i].serial);
        }
    }
    for (size_t i = 0; i < arrival_count; i++) {
        const struct arrival *arrival = &daemon->arrivals->items[i];
        add_name(resolver, slice_of(arrival->host), arena_copy(arena, slice_of(arrival->serial)));
    }
    for (size_t i = 0; i < resolver->listed.count; i++) {
        add_name(resolver, listed[i].host.size > 0 ? listed[i].host : listed[i].serial,
                 listed[i].serial);
    }
    return OK;
}

static struct slice first_label(struct slice name)
{
    const char *dot = memchr(name.data, '.', name.size);
    return dot == NULL ? name : slice_cut(name, (size_t)(dot - (const char *)name.data));
}

static bool is_listed(const struct resolver *resolver, struct slice serial)
{
    const struct appliance_view *listed = resolver->listed.items;
    for (size_t i = 0; i < resolver->listed.count; i++) {
        if (slice_equal(listed[i].serial, serial)) {
            return true;
        }
    }
    return false;
}

/* False if it is there already, or does not fit. */
static bool add_serial(struct serials *serials, struct slice serial)
{
    if (slices_have(serials->items, serials->count, serial) ||
        serials->count == SEARCH_VALUES_MAX) {
        return false;
    }
    serials->items[serials->count++] = serial;
    return true;
}

/* A node or a login from which no log arrives has no name here: the empty answer would mislead. */
static struct serials match_names(const struct resolver *resolver, struct slice typed)
{
    struct serials whole = {0};
    struct serials by_label = {0};
    for (size_t i = 0; i < resolver->name_count; i++) {
        const struct name *one = &resolver->names[i];
        if (entry_serials_equal(one->serial, typed) ||
            (entry_serials_equal(one->name, typed) && is_listed(resolver, one->serial))) {
            (void)add_serial(&whole, one->serial);
        } else if (entry_serials_equal(first_label(one->name), typed) &&
                   is_listed(resolver, one->serial)) {
            (void)add_serial(&by_label, one->serial);
        }
    }
    return whole.count > 0 ? whole : by_label;
}

/* ---- Refusals ---- */

static struct slice join_list(const struct serials *list, struct arena *arena)
{
    struct buffer text = {0};
    size_t count = 0;
    for (; count < list->count && text.size + list->items[count].size <= LIST_SIZE_MAX; count++) {
        buffer_print(&text, "%s%.*s", count > 0 ? ", " : "", SLICE_ARG(list->items[count]));
    }
    if (count < list->count || count == SEARCH_VALUES_MAX) {
        buffer_print(&text, ", ...");
    }
    const struct slice joined = arena_copy(arena, buffer_slice(&text));
    buffer_release(&text);
    return joined;
}

static bool is_near(struct slice typed, const struct name *known)
{
    return search_is_slip(first_label(typed), first_label(known->name)) ||
           search_is_slip(typed, known->serial);
}

/* Each appliance is named once, and the nearest come first. */
static struct status refuse_unknown(const struct resolver *resolver, struct slice typed)
{
    struct serials named = {0};
    struct serials names = {0};
    for (size_t i = 0; i < 2 * resolver->name_count; i++) {
        const struct name *one = &resolver->names[i % resolver->name_count];
        if ((i >= resolver->name_count || is_near(typed, one)) &&
            is_listed(resolver, one->serial) && add_serial(&named, one->serial)) {
            (void)add_serial(&names, one->name);
        }
    }
    /* Scripts know this error of records.show for a message that is not stored. */
    const bool is_show = resolver->call->row->params == &rpc_message_codec;
    return fail_as(is_show ? STATUS_NOT_FOUND : STATUS_INVALID,
                   CODED_SEARCH_APPLIANCE(slice_cut(typed, SEARCH_QUOTED_SIZE_MAX),
                                          join_list(&names, &resolver->call->arena)));
}

/* ---- Values ---- */

static struct status find_serial(struct call *call, struct slice serial, bool *out)
{
    struct store *store = call->daemon->store;
    struct appliance_view view;
    struct status status = store_appliance(store, &call->arena, clock_now_ms(), serial, &view);
    *out = !failed(status);
    if (status.code == STATUS_NOT_FOUND) {
        status = store_flush(store);
    }
    for (size_t i = 0; i < RECORD_FORM_COUNT && !*out && !failed(status); i++) {
        status = store_has_serial(store, record_forms[i].kind, serial, out);
    }
    return status;
}

/* None if the value stays as it is. While no appliance is listed, none is called unknown. */
static struct serials resolve(struct resolver *resolver, struct slice typed)
{
    bool is_serial = typed.size == 0 || typed.size > RECORD_SERIAL_SIZE_MAX;
    if (!is_serial && !failed(resolver->status)) {
        resolver->status = find_serial(resolver->call, typed, &is_serial);
    }
    if (!is_serial && !failed(resolver->status) && resolver->names == NULL) {
        resolver->status = load_names(resolver);
    }
    if (is_serial || failed(resolver->status) || resolver->listed.count == 0) {
        return (struct serials){0};
    }
    const struct serials found = match_names(resolver, typed);
    if (found.count == 0) {
        const struct unknown_serial unknown = {typed, refuse_unknown(resolver, typed)};
        buffer_append(&resolver->unknown, &unknown, sizeof unknown);
    }
    resolver->has_replaced = resolver->has_replaced || found.count > 0;
    return found;
}

/* For a field that holds one serial number. */
static void replace_field(struct resolver *resolver, struct slice *field)
{
    const struct serials found = resolve(resolver, *field);
    if (found.count == 1) {
        *field = found.items[0];
    } else if (found.count > 1) {
        resolver->status = fail_as(
            STATUS_INVALID, CODED_SEARCH_APPLIANCES(slice_cut(*field, SEARCH_QUOTED_SIZE_MAX),
                                                    join_list(&found, &resolver->call->arena)));
    }
}

static bool print_serials(void *resolver, struct slice typed, struct buffer *out)
{
    const struct serials found = resolve(resolver, typed);
    for (size_t i = 0; i < found.count; i++) {
        buffer_print(out, "%s", i > 0 ? " or " : "");
        search_value_quote(out, found.items[i]);
    }
    return found.count > 0;
}

/* "mx3:109" can be nothing but a message, so the parser expands it, and mx3 must be an appliance. */
static bool is_expanded_anyway(struct slice word, struct arena *arena)
{
    struct search_terms terms = {0};
    return !failed(search_terms_parse(word, arena, &terms)) && !slice_equal(terms.plain, word);
}

/* "ESA1:109" names a message if ESA1 is an appliance. Otherwise it stays a value, like "PO:4711". */
static void expand_message_name(struct resolver *resolver, struct slice *text)
{
    struct message_name name;
    const struct slice expanded = message_name_expand(*text, &resolver->call->arena, &name);
    if (expanded.size > 0 && !failed(resolver->status) && resolver->names == NULL) {
        resolver->status = load_names(resolver);
    }
    if (expanded.size > 0 && (match_names(resolver, name.gateway).count > 0 ||
                              is_expanded_anyway(name.word, &resolver->call->arena))) {
        replace_field(resolver, &name.gateway); /* Refuses a name that two gateways share. */
        *text = expanded;
        resolver->has_replaced = true;
    }
}

static void replace_in_pair(struct resolver *resolver, struct slice key, struct slice *value)
{
    const struct key_row *row = key_row_get(RECORD_KEY_SERIAL);
    if (slice_equal(key, slice_of(SEARCH_KEY_QUERY))) {
        expand_message_name(resolver, value);
        *value = search_text_replace(*value, row->text_name, &resolver->call->arena, resolver,
                                     print_serials);
    } else if (slice_equal(key, slice_of(row->name))) {
        replace_field(resolver, value);
    }
}

static void replace_in_params(struct resolver *resolver, struct search_params params)
{
    if (params.serial != NULL) {
        replace_field(resolver, params.serial);
    }
    if (params.text != NULL) {
        replace_in_pair(resolver, slice_of(SEARCH_KEY_QUERY), params.text);
    }
    if (params.search != NULL) {
        struct rpc_search_key *also = params.search->also.items;
        replace_field(resolver, &params.search->serial);
        replace_in_pair(resolver, params.search->key, &params.search->value);
        for (size_t i = 0; i < params.search->also.count; i++) {
            replace_in_pair(resolver, also[i].key, &also[i].value);
        }
    }
}

struct status appliance_names_resolve(struct call *call)
{
    struct resolver resolver = {.call = call};
    const struct search_params params =
        search_params_copy(call->row->params, call->in, &call->arena);
    if (params.whole == NULL) {
        return OK;
    }
    call->unknown_serials = (struct codec_list){0};
    replace_in_params(&resolver, params);
    if (resolver.has_replaced) {
        call->in = params.whole;
    }
    if (resolver.unknown.size > 0 && !failed(resolver.status)) {
        const size_t count = resolver.unknown.size / sizeof(struct unknown_serial);
        struct unknown_serial *unknown = arena_alloc(&call->arena, count, sizeof *unknown);
        memcpy(unknown, resolver.unknown.data, resolver.unknown.size);
        call->unknown_serials = (struct codec_list){unknown, count};
        /* A watch is about new mail, so the archive does not matter. */
        if (params.text != NULL) {
            resolver.status = unknown->refusal;
        }
    }
    buffer_release(&resolver.unknown);
    return resolver.status;
}
