/*
 * Requests that release 0.1.0 would misunderstand. A new field of an old method needs a case here.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/rpc_level.h"

#include "protocol/methods.h"
#include "protocol/record.h"
#include "protocol/search_answers.h"

/* Mail is not held up: without its new fields it is what 0.1.0 would have recorded. */
static bool is_new_submit(const struct rpc_submit *submit)
{
    const struct message_record *records = submit->records.items;
    for (size_t i = 0; i < submit->records.count; i++) {
        if (records[i].supplement || record_form_of(&records[i])->level > 1) {
            return true;
        }
    }
    return false;
}

bool rpc_needs_new_leader(enum rpc_method method, const void *params)
{
    if (method != RPC_RECORDS_SUBMIT) {
        return false;
    }
    const struct rpc_submit *submit = params;
    const struct message_record *records = submit->records.items;
    for (size_t i = 0; i < submit->records.count; i++) {
        if (records[i].mid == 0 && slice_equal(records[i].disposition, slice_of("rejected"))) {
            return true;
        }
    }
    return false;
}

/* A part of an address is looked up under another kind of key, which 0.1.0 does not have. */
static bool is_new_key(struct slice name, struct slice value)
{
    struct arena arena = {0};
    struct record_key_list keys;
    enum record_key_kind kind;
    if (!record_key_kind_parse(name, &kind)) {
        return false;
    }
    if (kind > RECORD_KEY_MESSAGE_ID) {
        return true;
    }
    record_question(kind, value, &arena, &keys);
    const bool is_new = keys.count > 0 && keys.items[0].kind != kind;
    arena_release(&arena);
    return is_new;
}

static bool is_new_search(const struct rpc_search *search)
{
    return search->also.count > 0 || search->serial.size > 0 || search->each_revision ||
           is_new_key(search->key, search->value);
}

static bool has_older_form(struct slice name, struct slice value)
{
    struct arena arena = {0};
    struct record_key_list keys = {0};
    enum record_key_kind kind;
    if (slice_equal(name, slice_of(SEARCH_KEY_QUERY)) ||
        slice_equal(name, slice_of(SEARCH_KEY_ADDRESS))) {
        return true;
    }
    if (record_key_kind_parse(name, &kind)) {
        record_question(kind, value, &arena, &keys);
    }
    bool found = false;
    for (size_t i = 0; !found && i < keys.count; i++) {
        /* Earlier releases know outcomes and classes only by their stored names. */
        bool is_named = kind == RECORD_KEY_DISPOSITION || kind == RECORD_KEY_CLASS;
        found =
            keys.items[i].older.size > 0 || (is_named && !slice_equal(keys.items[i].value, value));
    }
    arena_release(&arena);
    return found;
}

bool rpc_search_needs_level_3(const struct rpc_search *search)
{
    const struct rpc_search_key *also = search->also.items;
    bool found = has_older_form(search->key, search->value);
    for (size_t i = 0; !found && i < search->also.count; i++) {
        found = has_older_form(also[i].key, also[i].value);
    }
    return found;
}

static bool is_new_enable(const struct rpc_enable *enable)
{
    return enable->through.size > 0 || enable->url.size > 0;
}

/* 0.1.0 does not try the new client first, and keeps nothing of the one that it replaces. */
static bool is_new_replacement(const struct rpc_credential_add *add)
{
    return add->replace && (!add->force || add->client_id.size == 0 || add->region.size == 0);
}

bool rpc_needs_level_2(enum rpc_method method, const void *params)
{
    return (method == RPC_RECORDS_SUBMIT && is_new_submit(params)) ||
           (method == RPC_RECORDS_SEARCH && is_new_search(params)) ||
           (method == RPC_REGISTRATION_ENABLE && is_new_enable(params)) ||
           (method == RPC_CREDENTIALS_ADD && is_new_replacement(params)) ||
           (method == RPC_AUDIT_LIST && ((const struct rpc_audit_query *)params)->newest_first) ||
           (method == RPC_OPERATOR_ADD && ((const struct rpc_operator_add *)params)->web.size > 0);
}

struct status rpc_check_level_2(const struct rpc_version *node)
{
    if (slice_equal(node->version, slice_of("0.1.0"))) {
        return fail(
            STATUS_REFUSED,
            "[level] The node runs version 0.1.0, which does not support this.\nUpgrade it first.");
    }
    return OK;
}
