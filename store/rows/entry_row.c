/*
 * The stored form of the entries of appliances, and what is read from them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "entry_row.h"

#include <stdio.h>
#include <strings.h>

#include "base/array.h"
#include "store/refusal.h"
#include "store/values.h"

static const struct codec_field entry_access_fields[] = {
    CODEC_FIELD(struct entry_access, 1, name, CODEC_TEXT, STORE_NAME_SIZE_MAX),
    CODEC_FIELD(struct entry_access, 2, serial, CODEC_TEXT, STORE_SERIAL_SIZE_MAX),
    CODEC_OPTIONAL(struct entry_access, 3, machine, CODEC_TEXT, STORE_URL_SIZE_MAX),
    CODEC_OPTIONAL(struct entry_access, 4, ssh_host, CODEC_TEXT, STORE_URL_SIZE_MAX),
    CODEC_OPTIONAL(struct entry_access, 5, ssh_port, CODEC_U64, UINT16_MAX),
    CODEC_OPTIONAL(struct entry_access, 6, ssh_user, CODEC_TEXT, STORE_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct entry_access, 7, host_key, CODEC_TEXT, STORE_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct entry_access, 8, allows_sha1, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct entry_access, 9, cluster, CODEC_TEXT, STORE_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct entry_access, 10, rest_url, CODEC_TEXT, STORE_URL_SIZE_MAX),
    CODEC_OPTIONAL(struct entry_access, 11, rest_user, CODEC_TEXT, STORE_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct entry_access, 12, sealed_password, CODEC_BYTES, STORE_SEALED_SIZE_MAX),
    CODEC_OPTIONAL(struct entry_access, 13, rest_pin, CODEC_TEXT, STORE_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct entry_access, 14, rest_ca, CODEC_TEXT, STORE_ENTRY_CA_SIZE_MAX),
};
const struct codec entry_access_codec =
    CODEC(struct entry_access, "entry_access", entry_access_fields);

static const struct codec_field entry_key_fields[] = {
    CODEC_OPTIONAL(struct entry_key, 1, public_key, CODEC_TEXT, STORE_PUBLIC_KEY_SIZE_MAX),
    CODEC_OPTIONAL(struct entry_key, 2, sealed, CODEC_BYTES, STORE_SEALED_SIZE_MAX),
};
const struct codec entry_key_codec = CODEC(struct entry_key, "entry_key", entry_key_fields);

static const struct codec_field entry_look_fields[] = {
    CODEC_OPTIONAL(struct entry_look, 1, sight, CODEC_U64, SIGHT_COUNT - 1),
    CODEC_OPTIONAL(struct entry_look, 2, detail, CODEC_TEXT, STORE_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct entry_look, 3, release, CODEC_TEXT, STORE_ID_SIZE_MAX),
    CODEC_OPTIONAL(struct entry_look, 4, is_clustered, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct entry_look, 5, is_login_refused, CODEC_BOOL, 1),
    CODED_FIELD(struct entry_look, 6, detail_coded),
};
const struct codec entry_look_codec = CODEC(struct entry_look, "entry_look", entry_look_fields);

static const struct codec_field entry_reply_fields[] = {
    CODEC_OPTIONAL(struct entry_reply, 1, is_tried, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct entry_reply, 2, error, CODEC_TEXT, STORE_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct entry_reply, 3, is_stopped, CODEC_BOOL, 1),
    CODED_FIELD(struct entry_reply, 4, error_coded),
};
const struct codec entry_reply_codec = CODEC(struct entry_reply, "entry_reply", entry_reply_fields);

static const struct codec_field entry_fields[] = {
    CODEC_NESTED(struct appliance_entry, 1, access, CODEC_MESSAGE, 0, &entry_access_codec),
    CODEC_FIELD(struct appliance_entry, 2, generation, CODEC_U64, UINT64_MAX),
    CODEC_NESTED(struct appliance_entry, 3, look, CODEC_MESSAGE, 0, &entry_look_codec),
    CODEC_OPTIONAL(struct appliance_entry, 4, since_ms, CODEC_U64, UINT64_MAX),
    CODEC_NESTED(struct appliance_entry, 5, clear_look, CODEC_MESSAGE, 0, &entry_look_codec),
    CODEC_OPTIONAL(struct appliance_entry, 6, has_changed, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct appliance_entry, 7, joined_while_registered, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct appliance_entry, 8, accepted, CODEC_TEXT, STORE_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct appliance_entry, 9, accepted_sight, CODEC_U64, SIGHT_COUNT - 1),
    CODEC_NESTED(struct appliance_entry, 10, reply, CODEC_MESSAGE, 0, &entry_reply_codec),
    CODEC_OPTIONAL(struct appliance_entry, 11, exposed_to, CODEC_TEXT, STORE_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct appliance_entry, 12, is_serial_seen, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct appliance_entry, 13, filter_fault, CODEC_TEXT, STORE_TEXT_SIZE_MAX),
    CODED_FIELD(struct appliance_entry, 14, filter_fault_coded),
    CODEC_OPTIONAL(struct appliance_entry, 15, is_overruled, CODEC_BOOL, 1),
};
static const struct codec entry_codec = CODEC(struct appliance_entry, "entry", entry_fields);

static const struct codec_field row_fields[] = {
    CODEC_NESTED_OPTIONAL(struct entries_view, 1, entries, CODEC_LIST, STORE_ENTRIES_MAX,
                          &entry_codec),
    CODEC_FIELD(struct entries_view, 2, generation, CODEC_U64, UINT64_MAX),
    CODEC_NESTED(struct entries_view, 3, key, CODEC_MESSAGE, 0, &entry_key_codec),
    CODEC_OPTIONAL(struct entries_view, 4, key_exposed_to, CODEC_TEXT, STORE_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct entries_view, 5, proven, CODEC_TEXTS, STORE_PROVEN_MAX),
};
static const struct codec row_codec = CODEC(struct entries_view, "entries", row_fields);

bool entry_row_get(struct txn *txn, struct entries_view *out)
{
    const bool found = row_get(txn, TABLE_META, slice_of("entries"), &row_codec, out);
    if (!found) {
        *out = (struct entries_view){0};
    }
    return found;
}

void entry_row_put(struct txn *txn, const struct entries_view *row)
{
    row_put(txn, TABLE_META, slice_of("entries"), &row_codec, row);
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
