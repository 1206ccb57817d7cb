/*
 * Reading and writing the entries of appliances, and what is read from them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "entry_row.h"

#include <stdio.h>
#include <strings.h>

#include "base/array.h"
#include "store/refusal.h"
#include "store/values.h"

bool entry_row_get(struct txn *txn, struct entries_view *out)
{
    const bool found = row_get(txn, TABLE_META, slice_of("entries"), &entries_view_codec, out);
    if (!found) {
        *out = (struct entries_view){0};
    }
    return found;
}

void entry_row_put(struct txn *txn, const struct entries_view *row)
{
    row_put(txn, TABLE_META, slice_of("entries"), &entries_view_codec, row);
}

const char *sight_name(uint64_t sight)
{
    static const char *const names[SIGHT_COUNT] = {
        [SIGHT_NONE] = "unchecked",
        [SIGHT_REGISTERED] = "registered",
        [SIGHT_NOT_REGISTERED] = "not_registered",
        [SIGHT_OFF] = "off",
        [SIGHT_UNKNOWN] = "unknown",
        [SIGHT_UNREACHABLE] = "unreachable",
    };
    return names[sight < SIGHT_COUNT ? sight : SIGHT_UNKNOWN];
}

struct appliance_entry *entry_find(const struct entries_view *view, struct slice name)
{
    struct appliance_entry *all = view->entries.items;
    for (size_t i = 0; i < view->entries.count; i++) {
        if (slice_equal(all[i].access.name, name)) {
            return &all[i];
        }
    }
    return NULL;
}

bool entry_serials_equal(struct slice left, struct slice right)
{
    return left.size == right.size &&
           (left.size == 0 || strncasecmp(left.data, right.data, left.size) == 0);
}

struct appliance_entry *entry_find_serial(const struct entries_view *view, struct slice serial)
{
    struct appliance_entry *all = view->entries.items;
    for (size_t i = 0; i < view->entries.count; i++) {
        if (entry_serials_equal(all[i].access.serial, serial)) {
            return &all[i];
        }
    }
    return NULL;
}

bool entry_is_manager(const struct entry_access *access)
{
    const struct slice url = access->rest_url;
    const size_t size = strlen(ENTRY_BASE_OF_MANAGER);
    return url.size > size &&
           memcmp((const char *)url.data + url.size - size, ENTRY_BASE_OF_MANAGER, size) == 0;
}

bool entry_is_proven(const struct entries_view *view, const struct appliance_entry *entry)
{
    return slices_have(view->proven.items, view->proven.count, entry->look.release);
}

unsigned entry_refuses_join(const struct entries_view *view, struct slice serial, bool unchecked)
{
    const struct appliance_entry *entry = entry_find_serial(view, serial);
    if (entry == NULL || !entry_has_ssh(entry) || sight_is_unregistered(entry_sight(entry))) {
        return REFUSAL_NONE;
    }
    if (entry->look.sight == SIGHT_REGISTERED) {
        return REFUSAL_SEEN_REGISTERED;
    }
    return unchecked ? REFUSAL_NONE : REFUSAL_APPLIANCE_UNSEEN;
}

struct seal_purpose entry_key_purpose(void)
{
    return seal_purpose_of(slice_of("appliance_key"), 0);
}

struct seal_purpose entry_password_purpose(struct slice name)
{
    char what[sizeof "appliance/" + STORE_NAME_SIZE_MAX];
    (void)snprintf(what, sizeof what, "appliance/%.*s", SLICE_ARG(name));
    return seal_purpose_of(slice_of(what), 0);
}
