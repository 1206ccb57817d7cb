/*
 * Handlers of operator.* and audit.*.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <string.h>

#include "base/actor.h"
#include "base/array.h"
#include "base/clock.h"
#include "base/hex.h"
#include "base/secret.h"
#include "base/x509.h"
#include "catalogue/access.h"
#include "handlers.h"
#include "health/deep_read.h"
#include "health/views.h"
#include "node/call.h"
#include "node/daemon.h"
#include "node/issue.h"
#include "protocol/answer_words.h"
#include "store/command.h"
#include "store/factors.h"

#define OPERATOR_DAYS_DEFAULT 365
#define PAGE_LIMIT_DEFAULT 100
#define AUDIT_PAGE_SIZE_MAX (RPC_FORWARD_SIZE_MAX - 65536) /* The rest is for the notes. */

static bool role_parse(struct slice name, uint64_t *out)
{
    static const enum role roles[] = {ROLE_HELPDESK, ROLE_VIEWER, ROLE_OPERATOR, ROLE_ADMIN,
                                      ROLE_FEED};
    for (size_t i = 0; i < COUNT(roles); i++) {
        if (slice_equal(name, slice_of(rpc_role_name((enum rpc_role)roles[i])))) {
            *out = roles[i];
            return true;
        }
    }
    return false;
}

static struct status check_added(const struct rpc_operator_add *params, uint64_t *role)
{
    if (!role_parse(params->role, role)) {
        return fail_as(STATUS_INVALID, CODED_USER_ROLE_INVALID());
    }
    if (params->web.size > 0 && *role == ROLE_FEED) {
        return fail_as(STATUS_INVALID, CODED_FEED_HAS_NO_PASSWORD());
    }
    if (params->web.size > 0 && params->days > 0) {
        return fail_as(STATUS_INVALID, CODED_USER_DAYS_UNUSED());
    }
    return OK;
}

/*
 * Whoever has the name has a certificate that is refused as soon as the new one is there. With the same role
 * that is how a certificate is renewed; with another it is more likely a second person of that name, and
 * must be asked for.
 */
static struct status check_replaced(struct call *call, const struct rpc_operator_add *params,
                                    uint64_t role, bool *replaced)
{
    union list_of_operator_view operators = {0};
    struct status status = store_operators(call->daemon->store, &call->arena, &operators);
    const struct operator_view *all = operators.items;
    *replaced = false;
    for (size_t i = 0; i < operators.count && !failed(status); i++) {
        if (!slice_equal(all[i].name, params->name)) {
            continue;
        }
        *replaced = true;
        if (all[i].role != role && !params->replace) {
            status =
                fail_as(STATUS_REFUSED,
                        CODED_USER_EXISTS(params->name, rpc_role_name((enum rpc_role)all[i].role)));
        }
    }
    return status;
}

/* Whose key is at which address, for the tool, which believes no other with a secret. */
static struct status name_nodes(struct call *call, struct buffer *out)
{
    union list_of_member members = {0};
    struct status status = store_members(call->daemon->store, &call->arena, &members);
    const struct member *member = members.items;
    for (size_t i = 0; i < members.count && !failed(status); i++) {
        uint8_t hash[X509_HASH_SIZE];
        char key[2 * X509_HASH_SIZE + 1];
        if (member[i].standing == STANDING_REMOVED || member[i].standing == STANDING_JOINING ||
            member[i].rpc_address.size == 0 || failed(x509_key_hash(member[i].certificate, hash))) {
            continue;
        }
        hex_encode((struct slice){.data = hash, .size = sizeof hash}, key);
        buffer_print(out, RPC_NODE_LINE "%.*s %s\n", SLICE_ARG(member[i].rpc_address), key);
    }
    return status;
}

/* The key is made here, given once, and kept nowhere. */
static struct status make_operator(struct call *call, const struct rpc_operator_add *params,
                                   uint8_t fingerprint[X509_HASH_SIZE],
                                   struct rpc_operator_added *out)
{
    struct daemon *daemon = call->daemon;
    struct secret key = {0};
    struct buffer request = {0};
    struct buffer chain = {0};
    uint64_t days = params->days == 0 ? OPERATOR_DAYS_DEFAULT : params->days;
    struct status status = x509_make_key(&key);
    if (!failed(status)) {
        status = x509_make_request(secret_slice(&key), params->name, &request);
    }
    if (!failed(status)) {
        status = issue_certificate(daemon, ISSUE_OPERATOR, buffer_slice(&request), params->name,
                                   days, &chain);
    }
    if (!failed(status)) {
        status = x509_fingerprint(buffer_slice(&chain), fingerprint);
    }
    if (!failed(status)) {
        status = x509_not_after_ms(buffer_slice(&chain), &out->not_after_ms);
    }
    if (!failed(status)) {
        const struct buffer *ca = &daemon->identity.ca_certificate;
        out->key = arena_copy(&call->arena, secret_slice(&key));
        buffer_append(&chain, ca->data, ca->size);
        status = name_nodes(call, &chain);
        out->certificate = arena_copy(&call->arena, buffer_slice(&chain));
    }
    secret_release(&key);
    buffer_release(&request);
    buffer_release(&chain);
    return status;
}

struct status handle_operator_add(struct call *call, const struct rpc_operator_add *in)
{
    uint8_t fingerprint[X509_HASH_SIZE];
    uint64_t role = ROLE_NONE;
    struct rpc_operator_added *added = arena_alloc(&call->arena, 1, sizeof *added);
    struct status status = check_added(in, &role);
    if (!failed(status)) {
        status = check_replaced(call, in, role, &added->replaced);
    }
    struct operator_view known;
    if (!failed(status) && actor_is_reserved(in->name) &&
        failed(store_operator(call->daemon->store, &call->arena, in->name, &known))) {
        status = fail_as(STATUS_INVALID, CODED_USER_NAME_RESERVED(in->name));
    }
    if (!failed(status) && in->web.size > 0) {
        return add_web_operator(call, in, role, added->replaced);
    }
    if (!failed(status)) {
        status = make_operator(call, in, fingerprint, added);
    }
    if (failed(status)) {
        return status;
    }
    struct command command = {
        .type = COMMAND_OPERATOR_PUT,
        .body.operator_put =
            {
                .name = in->name,
                .role = role,
                .fingerprint = {.data = fingerprint, .size = sizeof fingerprint},
                .not_after_ms = added->not_after_ms,
                .is_new = !added->replaced,
            },
    };
    return call_change_reply(call, &command, added);
}

static struct slice hex_text(struct call *call, struct slice bytes)
{
    char *text = arena_alloc(&call->arena, 2 * bytes.size + 1, 1);
    hex_encode(bytes, text);
    return slice_of(text);
}

struct status handle_operator_list(struct call *call, const struct rpc_empty *in)
{
    (void)in;
    union list_of_operator_view operators = {0};
    struct status status = store_operators(call->daemon->store, &call->arena, &operators);
    if (failed(status)) {
        return status;
    }
    struct rpc_operator *rows = arena_alloc(&call->arena, operators.count, sizeof *rows);
    const struct operator_view *all = operators.items;
    for (size_t i = 0; i < operators.count && !failed(status); i++) {
        struct factor_view factor;
        status = store_factor(call->daemon->store, &call->arena, all[i].name, &factor);
        rows[i] = (struct rpc_operator){
            .name = all[i].name,
            .role = slice_of(rpc_role_name((enum rpc_role)all[i].role)),
            .fingerprint = hex_text(call, all[i].fingerprint),
            .not_after_ms = all[i].not_after_ms,
            .web = all[i].password.size > 0,
            .factor = factor.id != 0,
        };
    }
    const struct rpc_operators view = {
        .operators = {.items = rows, .count = operators.count},
        .freshness = daemon_freshness(call->daemon, call->options.stale),
    };
    return failed(status) ? status : call_reply(call, &view);
}

struct status handle_operator_remove(struct call *call, const struct rpc_name *in)
{
    struct command command = {
        .type = COMMAND_OPERATOR_REMOVE,
        .body.operator_remove = {.name = in->name},
    };
    return call_change(
        call, &command,
        "removed; each member refuses the certificate as soon as the change reaches it");
}

struct status handle_operator_role(struct call *call, const struct rpc_operator_role *in)
{
    struct operator_view user;
    uint64_t role = ROLE_NONE;
    if (!role_parse(in->role, &role)) {
        return fail_as(STATUS_INVALID, CODED_USER_ROLE_INVALID());
    }
    if (role == ROLE_FEED ||
        (!failed(store_operator(call->daemon->store, &call->arena, in->name, &user)) &&
         user.role == ROLE_FEED)) {
        return fail_as(STATUS_INVALID, CODED_FEED_ROLE_FIXED());
    }
    struct command command = {
        .type = COMMAND_OPERATOR_ROLE,
        .body.operator_role = {.name = in->name, .role = role},
    };
    return call_change(call, &command, "%.*s now has the role %.*s", SLICE_ARG(in->name),
                       SLICE_ARG(in->role));
}

/* ---- Audit ---- */

static bool is_audited(struct slice method)
{
    for (unsigned type = 1; type < COMMAND_TYPE_COUNT; type++) {
        if (!command_exists((enum command_type)type)) {
            continue;
        }
        if (slice_equal(method, slice_of(command_name((enum command_type)type)))) {
            return true;
        }
    }
    return false;
}

/* The page may become short or empty. `next` still leads on. */
static void keep_action(struct codec_list *lines, struct slice action)
{
    struct audit_view *all = lines->items;
    size_t count = 0;
    for (size_t i = 0; i < lines->count; i++) {
        if (action.size == 0 || slice_equal(action, slice_of(audit_action_of(all[i].command)))) {
            all[count++] = all[i];
        }
    }
    lines->count = count;
}

static struct status check_audit_query(const struct rpc_audit_query *in)
{
    if (in->method.size > 0 && !is_audited(in->method)) {
        return fail_as(STATUS_INVALID, CODED_AUDIT_COMMAND_UNKNOWN(in->method));
    }
    if (in->action.size > 0 && !audit_action_exists(in->action)) {
        return fail_as(STATUS_INVALID, CODED_AUDIT_ACTION_UNKNOWN(in->action));
    }
    return OK;
}

struct status handle_audit_list(struct call *call, const struct rpc_audit_query *in)
{
    struct codec_list lines = {0};
    uint64_t next = 0;
    const struct audit_filter filter = {
        .after_sequence = in->after,
        .newest_first = in->newest_first,
        .before_sequence = in->before,
        .since_ms = in->since_ms,
        .until_ms = in->until_ms,
        .actor = in->actor,
        .command = in->method,
    };
    struct status status = check_audit_query(in);
    if (!failed(status)) {
        status = store_audit_find(call->daemon->store, &call->arena, &filter,
                                  in->limit == 0 ? PAGE_LIMIT_DEFAULT : in->limit, &lines, &next);
    }
    if (failed(status)) {
        return status;
    }
    keep_action(&lines, in->action);
    struct rpc_audit_line *rows = arena_alloc(&call->arena, lines.count, sizeof *rows);
    const struct audit_view *all = lines.items;
    size_t answer_size = 0;
    for (size_t i = 0; i < lines.count && !failed(status); i++) {
        size_t size = 0;
        rows[i] = (struct rpc_audit_line){
            .sequence = all[i].sequence,
            .at_ms = all[i].at_ms,
            .actor = all[i].actor,
            .origin = all[i].origin,
            .command = all[i].command,
            .target = all[i].target,
            .outcome = all[i].outcome,
            .comment = all[i].comment,
            .detail = all[i].detail,
            .hash = hex_text(call, (struct slice){.data = all[i].hash, .size = STORE_HASH_SIZE}),
        };
        audit_line_word(&rows[i], &call->arena);
        status = codec_keep(&rpc_audit_line_codec, &rows[i], &call->arena, &size);
        answer_size += size;
        /* Long lines fill a message before the limit is reached. */
        if (answer_size > AUDIT_PAGE_SIZE_MAX) {
            lines.count = i;
            next = rows[i - 1].sequence;
        }
    }
    const struct rpc_audit view = {
        .lines = {.items = rows, .count = lines.count},
        .next = next,
        .freshness = daemon_freshness(call->daemon, call->options.stale),
    };
    return failed(status) ? status : call_reply(call, &view);
}

static void on_verified(struct call *call, const struct deep_read *read)
{
    if (failed(read->status) && read->status.code != STATUS_CORRUPT) {
        call_fail(call, read->status);
        return;
    }
    const struct rpc_audit_verified verified = {
        .lines = read->audit.line_count,
        .good = !failed(read->status),
        .error = slice_of(read->status.message),
        .trimmed = read->audit.trimmed,
        .anchor = read->audit.trimmed == 0
                      ? (struct slice){0}
                      : hex_text(call, (struct slice){.data = read->audit.anchor,
                                                      .size = STORE_HASH_SIZE}),
        .freshness = daemon_freshness(call->daemon, call->options.stale),
    };
    call_reply(call, &verified);
}

struct status handle_audit_verify(struct call *call, const struct rpc_empty *in)
{
    (void)in;
    deep_read_begin(call, DEEP_READ_AUDIT, on_verified);
    return OK;
}
