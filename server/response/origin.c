/*
 * The names of gateways.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "origin.h"

#include "base/clock.h"
#include "base/text.h"
#include "store/appliance.h"

struct origin {
    struct slice name;
    struct slice serial;
};

struct status origins_load(struct store *store, struct arena *arena, struct origins *out)
{
    struct entries_view view;
    struct codec_list logging;
    *out = (struct origins){0};
    struct status status = store_entries(store, arena, &view);
    if (!failed(status)) {
        status = store_appliances(store, arena, clock_now_ms(), &logging);
    }
    if (failed(status)) {
        return status;
    }
    out->all = arena_alloc(arena, 2 * view.entries.count + logging.count, sizeof *out->all);
    const struct appliance_entry *entries = view.entries.items;
    for (size_t i = 0; i < view.entries.count; i++) {
        const struct entry_access *access = &entries[i].access;
        if (!entry_is_manager(access)) {
            out->all[out->count++] = (struct origin){access->name, access->serial};
            out->all[out->count++] = (struct origin){access->machine, access->serial};
        }
    }
    const struct appliance_view *appliances = logging.items;
    for (size_t i = 0; i < logging.count; i++) {
        out->all[out->count++] = (struct origin){appliances[i].host, appliances[i].serial};
    }
    return OK;
}

static bool is_same(struct slice one, struct slice other)
{
    return one.size > 0 && slice_equal_caseless(one, other);
}

/* An IP address is no host name: its last label is a number. */
static bool has_domain(struct slice name)
{
    const char *bytes = name.data;
    size_t end = name.size;
    while (end > 0 && bytes[end - 1] >= '0' && bytes[end - 1] <= '9') {
        end--;
    }
    return slice_before_any(name, ".").size < name.size && bytes[end - 1] != '.';
}

/* Not the reverse: a host with a domain may be of any domain, and so of a gateway that muster does not know. */
static bool is_short_for(struct slice name, struct slice host)
{
    return has_domain(name) && is_same(slice_before_any(name, "."), host);
}

/* False if no name fits. `*out` is empty if those of several gateways do. */
static bool find_by(const struct origins *origins, struct slice host,
                    bool (*fits)(struct slice name, struct slice host), struct slice *out)
{
    const struct origin *found = NULL;
    *out = slice_of("");
    for (size_t i = 0; i < origins->count; i++) {
        const struct origin *origin = &origins->all[i];
        if (!fits(origin->name, host)) {
            continue;
        }
        if (found != NULL && !entry_serials_equal(found->serial, origin->serial)) {
            return true;
        }
        found = origin;
    }
    if (found != NULL) {
        *out = found->serial;
    }
    return found != NULL;
}

struct slice origins_find(const struct origins *origins, struct slice host)
{
    struct slice serial;
    if (find_by(origins, host, is_same, &serial)) {
        return serial;
    }
    (void)find_by(origins, host, is_short_for, &serial);
    return serial;
}
