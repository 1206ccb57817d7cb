/*
 * Secrets that a former member knew. Many of them are one problem, because one removal has caused them all.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "problem_list.h"
#include "store/entry.h"

/* So many secrets have a problem each. */
#define NAMED_MAX 3

struct exposed {
    size_t count;
    /* Of the API clients and appliances, with commas between them. */
    struct buffer names;
    /* The former member that knew the first. */
    struct slice node;
};

/* Whether the secret is to have a problem of its own, should there be no more. */
static bool count_secret(struct exposed *exposed, struct slice name, struct slice node)
{
    if (node.size == 0) {
        return false;
    }
    buffer_print(&exposed->names, "%s%.*s", exposed->count > 0 ? ", " : "", SLICE_ARG(name));
    if (exposed->count++ == 0) {
        exposed->node = node;
    }
    return exposed->count <= NAMED_MAX;
}

static void add_clients(struct daemon *daemon, struct problem_list *list, struct exposed *exposed)
{
    union list_of_credential_view all = {0};
    if (failed(store_credentials(daemon->store, list->arena, &all))) {
        return;
    }
    for (size_t i = 0; i < all.count; i++) {
        const struct credential_view *one = all.items + i;
        struct member back;
        if (count_secret(exposed, one->name, one->exposed_to)) {
            const bool is_back =
                !failed(view_member_named(daemon, list->arena, one->exposed_to, &back));
            topic_of(list, "exposed", one->name);
            add(list, CODE_PROBLEM_CLIENT_EXPOSED,
                VALUES(.node = one->exposed_to,
                       .part = is_back ? CODE_PHRASE_JOINED_AGAIN : CODE_PHRASE_NO_MEMBER,
                       .name = one->name));
        }
    }
}

static void add_appliances(struct daemon *daemon, struct problem_list *list,
                           struct exposed *exposed)
{
    struct entries_view view;
    if (failed(store_entries(daemon->store, list->arena, &view))) {
        return;
    }
    if (count_secret(exposed, slice_of("SSH"), view.key_exposed_to)) {
        topic(list, "appliance_key");
        add(list, CODE_PROBLEM_APPLIANCE_KEY_EXPOSED, VALUES(.node = view.key_exposed_to));
    }
    for (size_t i = 0; i < view.entries.count; i++) {
        const struct appliance_entry *one = view.entries.items + i;
        if (count_secret(exposed, one->access.name, one->exposed_to)) {
            topic_of(list, "appliance_password", one->access.name);
            add(list, CODE_PROBLEM_PASSWORD_EXPOSED,
                VALUES(.name = one->access.name, .node = one->exposed_to));
        }
    }
}

void problems_exposed(struct daemon *daemon, struct problem_list *list)
{
    struct exposed exposed = {0};
    const size_t count_before = list->count;
    const char *about = list->about;
    add_clients(daemon, list, &exposed);
    list->about = "appliances";
    add_appliances(daemon, list, &exposed);
    list->about = about;
    if (exposed.count > NAMED_MAX) {
        list->count = count_before;
        topic(list, "secrets_exposed");
        add(list, CODE_PROBLEM_SECRETS_EXPOSED,
            VALUES(.node = exposed.node, .count = exposed.count,
                   .name = buffer_slice(&exposed.names)));
    }
    buffer_release(&exposed.names);
}
