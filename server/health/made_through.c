/*
 * What was made through a machine, according to the audit.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "made_through.h"

#include <string.h>

#include "base/clock.h"
#include "node/view_text.h"
#include "protocol/protocol.h"
#include "store/command.h"
#include "store/web_access.h"

#define NAMES_SIZE_MAX STORE_NAME_SIZE_MAX /* Of one list; further names are only counted. */

struct inquiry {
    struct arena *arena;
    struct slice node;
    struct codec_list lines; /* Of struct audit_view. */
};

struct name_list {
    struct slice text;
    size_t more;
};

/* "local on NODE", or "ADDRESS, web on NODE". */
static bool came_through(struct slice origin, struct slice node)
{
    static const char on[] = " on ";
    size_t size = strlen(on) + node.size;
    if (origin.size < size) {
        return false;
    }
    const char *tail = (const char *)origin.data + origin.size - size;
    return memcmp(tail, on, strlen(on)) == 0 &&
           memcmp(tail + strlen(on), node.data, node.size) == 0;
}

static bool was_done(const struct inquiry *inquiry, enum command_type type, struct slice target)
{
    const struct audit_view *line = inquiry->lines.items;
    const struct slice command = slice_of(command_name(type));
    for (size_t i = 0; i < inquiry->lines.count; i++) {
        if (slice_equal(line[i].command, command) && slice_equal(line[i].target, target) &&
            slice_equal(line[i].outcome, slice_of(refusal_name(REFUSAL_NONE))) &&
            came_through(line[i].origin, inquiry->node)) {
            return true;
        }
    }
    return false;
}

static void add_name(struct arena *arena, struct name_list *list, struct slice name)
{
    if (list->text.size == 0) {
        list->text = name;
    } else if (list->text.size + strlen(", ") + name.size <= NAMES_SIZE_MAX) {
        list->text = view_text(arena, "%.*s, %.*s", SLICE_ARG(list->text), SLICE_ARG(name));
    } else {
        list->more++;
    }
}

static struct slice sentence(struct arena *arena, const char *what, struct name_list list,
                             const char *command)
{
    struct slice more = list.more > 0
                            ? view_text(arena, " and %zu more in the audit log", list.more)
                            : slice_of("");
    return list.text.size == 0 ? slice_of("")
                               : view_text(arena, ". %s created on it: %.*s%.*s (`muster %s`)",
                                           what, SLICE_ARG(list.text), SLICE_ARG(more), command);
}

static struct slice name_operators(const struct inquiry *inquiry,
                                   union list_of_operator_view operators)
{
    const struct operator_view *all = operators.items;
    struct name_list list = {0};
    for (size_t i = 0; i < operators.count; i++) {
        const struct slice change = view_text(inquiry->arena, "%.*s to %s", SLICE_ARG(all[i].name),
                                              rpc_role_name((enum rpc_role)all[i].role));
        if (was_done(inquiry, COMMAND_OPERATOR_PUT, all[i].name) ||
            was_done(inquiry, COMMAND_OPERATOR_ROLE, change) ||
            was_done(inquiry, COMMAND_OPERATOR_PASSWORD, all[i].name)) {
            add_name(inquiry->arena, &list, all[i].name);
        }
    }
    return sentence(inquiry->arena, "Users or passwords", list, "user remove NAME");
}

static struct slice name_tokens(const struct inquiry *inquiry, union list_of_join_token_view tokens)
{
    const struct join_token_view *all = tokens.items;
    struct name_list list = {0};
    for (size_t i = 0; i < tokens.count; i++) {
        if (all[i].revoked_at_ms == 0 && all[i].used_at_ms == 0 &&
            clock_now_ms() < all[i].expires_at_ms &&
            was_done(inquiry, COMMAND_JOIN_TOKEN_CREATE, all[i].token_id)) {
            add_name(inquiry->arena, &list, all[i].token_id);
        }
    }
    return sentence(inquiry->arena, "Join tokens", list, "cluster token revoke ID");
}

static struct slice name_api_tokens(const struct inquiry *inquiry,
                                    union list_of_api_token_view tokens)
{
    const struct api_token_view *all = tokens.items;
    struct name_list list = {0};
    for (size_t i = 0; i < tokens.count; i++) {
        if (was_done(inquiry, COMMAND_API_TOKEN_CREATE, all[i].name)) {
            add_name(inquiry->arena, &list, all[i].name);
        }
    }
    return sentence(inquiry->arena, "API tokens", list, "api token revoke NAME");
}

struct slice made_through(struct store *store, struct arena *arena, struct slice node)
{
    const struct audit_filter newest = {.newest_first = true};
    struct inquiry inquiry = {.arena = arena, .node = node};
    union list_of_operator_view operators = {0};
    union list_of_join_token_view tokens = {0};
    union list_of_api_token_view api_tokens = {0};
    uint64_t older = 0;
    if (failed(store_operators(store, arena, &operators)) ||
        failed(store_join_tokens(store, arena, &tokens)) ||
        failed(store_api_tokens(store, arena, &api_tokens)) ||
        failed(store_audit_find(store, arena, &newest, STORE_AUDIT_LOOK_MAX, &inquiry.lines,
                                &older))) {
        return slice_of(". The audit log could not be searched for users and tokens created on it");
    }
    struct slice first = name_operators(&inquiry, operators);
    struct slice second = name_tokens(&inquiry, tokens);
    struct slice third = name_api_tokens(&inquiry, api_tokens);
    return view_text(arena, "%.*s%.*s%.*s%s", SLICE_ARG(first), SLICE_ARG(second), SLICE_ARG(third),
                     older != 0 ? ". Older ones may exist" : "");
}
