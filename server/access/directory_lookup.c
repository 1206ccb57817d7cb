/*
 * The searches for a user and for the groups.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "directory_lookup.h"

#include <stdio.h>
#include <strings.h>
#include <time.h>

#include "base/clock.h"
#include "catalogue/directory.h"

/* Active Directory's matching rules for "all these bits" and for "through any chain of groups". The
 * bit 2 of userAccountControl marks a disabled account. */
#define AD_ENABLED "(!(userAccountControl:1.2.840.113556.1.4.803:=2))"
#define AD_MEMBER_OF "memberOf:1.2.840.113556.1.4.1941:"

/* accountExpires counts 100 ns since 1601; 0 means never. */
#define AD_UNEXPIRED "(|(!(accountExpires=*))(accountExpires=0)(accountExpires>=%llu))"
#define AD_EPOCH_MS UINT64_C(11644473600000)
#define AD_TICKS_PER_MS 10000U

/* An administrator's lock in OpenLDAP's password policy, and in 389 Directory Server and FreeIPA. A lockout after wrong
 * passwords has another time, and must not count: any stranger could cause it, and the attribute outlasts it. The values
 * are read, because a filter on an attribute that is unknown or unreadable would hide every user. */
#define LOCKED_TIME "pwdAccountLockedTime"
#define LOCKED_FOR_GOOD "00000101"       /* Seconds may follow the minutes. */
#define LOCKED_AT_EPOCH "19700101000000" /* OpenLDAP reads both times as 0. */
#define END_TIME "pwdEndTime"
#define ACCOUNT_LOCK "nsAccountLock"

#define GROUP_COUNT 4

static const enum rpc_role roles[GROUP_COUNT] = {RPC_ROLE_ADMIN, RPC_ROLE_OPERATOR, RPC_ROLE_VIEWER,
                                                 RPC_ROLE_HELPDESK};

static const char *group_at(const struct directory_place *place, size_t index)
{
    const struct slice groups[GROUP_COUNT] = {place->admins, place->operators, place->viewers,
                                              place->helpdesk};
    return groups[index].size > 0 ? groups[index].data : NULL;
}

/* Append "(attribute=value)", with the value escaped (RFC 4515). */
static bool print_equal(struct directory_link *link, struct buffer *out, const char *attribute,
                        const char *value)
{
    char copy[DIRECTORY_DN_SIZE];
    (void)snprintf(copy, sizeof copy, "%s", value);
    struct berval plain = {.bv_len = strlen(copy), .bv_val = copy};
    struct berval escaped = {0};
    const bool good =
        link->ldap->bv2escaped_filter_value(&plain, &escaped) == 0 && escaped.bv_val != NULL;
    if (good) {
        buffer_print(out, "(%s=%s)", attribute, escaped.bv_val);
    }
    link->ldap->memfree(escaped.bv_val);
    return good;
}

/* Active Directory knows a user as "anna", "CORP\anna" and "anna@corp.example". The base decides
 * the domain, so the part before the backslash is not compared. */
static bool print_name(struct directory_link *link, const struct directory_place *place,
                       const char *name, struct buffer *out)
{
    const char *attribute = place->attribute.data;
    const char *backslash = strchr(name, '\\');
    if (!place->active_directory) {
        return print_equal(link, out, attribute, name);
    }
    const char *account = backslash != NULL && backslash[1] != '\0' ? backslash + 1 : name;
    buffer_print(out, "(|");
    const bool good =
        print_equal(link, out, attribute, name) &&
        print_equal(link, out, strchr(name, '@') != NULL ? "userPrincipalName" : "sAMAccountName",
                    account);
    buffer_print(out, ")");
    return good;
}

/* The filter for the user of this name; with NULL for any. It ends with a zero byte. */
static bool print_user_filter(struct directory_link *link, const struct directory_place *place,
                              const char *name, struct buffer *out)
{
    const unsigned long long now_ticks = (clock_now_ms() + AD_EPOCH_MS) * AD_TICKS_PER_MS;
    buffer_print(out, "(&");
    if (name == NULL) {
        buffer_print(out, "(%s=*)", (const char *)place->attribute.data);
    } else if (!print_name(link, place, name, out)) {
        return false;
    }
    buffer_print(out, "%s", (const char *)place->filter.data);
    if (place->active_directory) {
        buffer_print(out, AD_ENABLED AD_UNEXPIRED, now_ticks);
    }
    buffer_print(out, ")");
    buffer_append(out, "", 1);
    return true;
}

/* At most two entries below the base, with their names and locks; `*has_more` says that the server left some
 * out, as it may under a limit of its own (RFC 4511, 4.5.1.4). The caller frees `*out` in any case. */
static struct status search_users(struct directory_link *link, const struct directory_place *place,
                                  const char *name, LDAPMessage **out, bool *has_more)
{
    struct buffer filter = {0};
    char attribute[RPC_NAME_SIZE_MAX + 1];
    char locked_time[] = LOCKED_TIME;
    char account_lock[] = ACCOUNT_LOCK;
    char end_time[] = END_TIME;
    char *attributes[] = {attribute, locked_time, account_lock, end_time, NULL};
    (void)slice_to_text(place->attribute, attribute, sizeof attribute);
    const int code =
        print_user_filter(link, place, name, &filter)
            ? link->ldap->search_ext_s(link->handle, place->base.data, LDAP_SCOPE_SUBTREE,
                                       filter.data, attributes, 0, NULL, NULL, NULL, 2, out)
            : LDAP_NO_MEMORY;
    buffer_release(&filter);
    *has_more = code == LDAP_SIZELIMIT_EXCEEDED;
    const struct status status = directory_link_status(link, *has_more ? LDAP_SUCCESS : code);
    return failed(status) ? wrap(status, "search %s", (const char *)place->base.data) : OK;
}

/* Whether the entry exists and matches. */
static struct status test_entry(struct directory_link *link, const char *dn, const char *filter,
                                bool *out)
{
    char none[] = LDAP_NO_ATTRS;
    char *attributes[] = {none, NULL};
    LDAPMessage *found = NULL;
    const int code = link->ldap->search_ext_s(link->handle, dn, LDAP_SCOPE_BASE, filter, attributes,
                                              0, NULL, NULL, NULL, 1, &found);
    *out = code == LDAP_SUCCESS && link->ldap->count_entries(link->handle, found) == 1;
    (void)link->ldap->msgfree(found);
    const struct status status =
        directory_link_status(link, code == LDAP_NO_SUCH_OBJECT ? LDAP_SUCCESS : code);
    return failed(status) ? wrap(status, "read %s", dn) : OK;
}

static struct status test_member(struct directory_link *link, const struct directory_place *place,
                                 const struct directory_user *user, const char *group, bool *out)
{
    struct buffer filter = {0};
    bool is_printed;
    if (place->active_directory) {
        is_printed = print_equal(link, &filter, AD_MEMBER_OF, group);
    } else {
        buffer_print(&filter, "(|");
        is_printed = print_equal(link, &filter, "member", user->dn) &&
                     print_equal(link, &filter, "uniqueMember", user->dn) &&
                     print_equal(link, &filter, "memberUid", user->name);
        buffer_print(&filter, ")");
    }
    buffer_append(&filter, "", 1);
    const struct status status =
        is_printed ? test_entry(link, place->active_directory ? user->dn : group, filter.data, out)
                   : fail(STATUS_NO_MEMORY, "ask for a group");
    buffer_release(&filter);
    return status;
}

static bool is_usable_name(struct slice name)
{
    bool good = name.size > 0 && name.size <= RPC_NAME_SIZE_MAX && slice_is_text(name);
    unsigned code;
    for (size_t at = 0; good && at < name.size; at++) {
        good = slice_control_at(name, at, &code) == 0;
    }
    return good;
}

/* Servers ignore case and more when they match. The logs must show one spelling for one user. */
static bool take_name(struct berval **values, struct directory_user *user)
{
    const struct berval *chosen = values == NULL ? NULL : values[0];
    for (size_t i = 0; chosen != NULL && values[i] != NULL; i++) {
        if (values[i]->bv_len == strlen(user->name) &&
            strncasecmp(values[i]->bv_val, user->name, values[i]->bv_len) == 0) {
            chosen = values[i];
        }
    }
    const struct slice name =
        chosen == NULL ? (struct slice){0} : (struct slice){chosen->bv_val, chosen->bv_len};
    user->is_respelled = !slice_equal(name, slice_of(user->name));
    return is_usable_name(name) && slice_to_text(name, user->name, sizeof user->name);
}

static bool has_value_that_begins(struct directory_link *link, LDAPMessage *entry,
                                  const char *attribute, const char *value)
{
    struct berval **values = link->ldap->get_values_len(link->handle, entry, attribute);
    const bool has = values != NULL && values[0] != NULL && values[0]->bv_len >= strlen(value) &&
                     strncasecmp(values[0]->bv_val, value, strlen(value)) == 0;
    link->ldap->value_free_len(values);
    return has;
}

/* The password policy's end of validity. Generalized times in UTC sort as text. */
static bool has_ended(struct directory_link *link, LDAPMessage *entry)
{
    char now[sizeof "YYYYMMDDhhmm"];
    struct tm parts;
    const time_t now_s = (time_t)(clock_now_ms() / 1000);
    (void)strftime(now, sizeof now, "%Y%m%d%H%M", gmtime_r(&now_s, &parts));
    struct berval **values = link->ldap->get_values_len(link->handle, entry, END_TIME);
    const bool has = values != NULL && values[0] != NULL && values[0]->bv_len >= strlen(now) &&
                     values[0]->bv_val[values[0]->bv_len - 1] == 'Z' &&
                     strncmp(values[0]->bv_val, now, strlen(now)) < 0;
    link->ldap->value_free_len(values);
    return has;
}

static void take_entry(struct directory_link *link, const struct directory_place *place,
                       LDAPMessage *found, bool has_more, struct directory_user *user)
{
    const int count = link->ldap->count_entries(link->handle, found);
    if (count != 1 || has_more) {
        const char *absent =
            place->active_directory
                ? "no enabled, unexpired account has this name and passes the filter"
                : "no entry has this name and passes the filter";
        user->reason = count > 1 || has_more ? "several entries have this name" : absent;
        return;
    }
    LDAPMessage *entry = link->ldap->first_entry(link->handle, found);
    if (has_value_that_begins(link, entry, LOCKED_TIME, LOCKED_FOR_GOOD) ||
        has_value_that_begins(link, entry, LOCKED_TIME, LOCKED_AT_EPOCH) ||
        has_value_that_begins(link, entry, ACCOUNT_LOCK, "true") || has_ended(link, entry)) {
        user->reason = "the account is locked";
        return;
    }
    char *dn = link->ldap->get_dn(link->handle, entry);
    struct berval **values = link->ldap->get_values_len(link->handle, entry, place->attribute.data);
    if (!slice_is_text(slice_of(dn)) || !take_name(values, user) ||
        !slice_to_text(slice_of(dn), user->dn, sizeof user->dn)) {
        user->reason = "the entry's name or DN is unreadable or too long";
    }
    link->ldap->value_free_len(values);
    link->ldap->memfree(dn);
}

struct status directory_look_up(struct directory_link *link, const struct directory_place *place,
                                struct directory_user *user)
{
    LDAPMessage *found = NULL;
    bool has_more = false;
    user->dn[0] = '\0';
    user->role = RPC_ROLE_ANYONE;
    user->reason = "the entry is in none of the groups";
    struct status status = search_users(link, place, user->name, &found, &has_more);
    if (!failed(status)) {
        take_entry(link, place, found, has_more, user);
    }
    (void)link->ldap->msgfree(found);
    bool is_member = false;
    for (size_t i = 0; i < GROUP_COUNT && user->dn[0] != '\0' && !is_member && !failed(status);
         i++) {
        if (group_at(place, i) != NULL) {
            status = test_member(link, place, user, group_at(place, i), &is_member);
            user->role = is_member ? roles[i] : RPC_ROLE_ANYONE;
        }
    }
    return status;
}

struct status directory_check_place(struct directory_link *link,
                                    const struct directory_place *place)
{
    LDAPMessage *found = NULL;
    bool has_more = false;
    struct status status = search_users(link, place, NULL, &found, &has_more);
    if (!failed(status) && link->ldap->count_entries(link->handle, found) < 1) {
        status = fail_as(STATUS_UNREACHABLE,
                         CODED_DIRECTORY_NO_USERS((const char *)place->attribute.data));
    }
    (void)link->ldap->msgfree(found);
    for (size_t i = 0; i < GROUP_COUNT && !failed(status); i++) {
        bool exists = true;
        if (group_at(place, i) != NULL) {
            status = test_entry(link, group_at(place, i), "(objectClass=*)", &exists);
        }
        if (!failed(status) && !exists) {
            status = fail_as(STATUS_UNREACHABLE, CODED_DIRECTORY_GROUP_UNKNOWN(group_at(place, i)));
        }
    }
    return status;
}
