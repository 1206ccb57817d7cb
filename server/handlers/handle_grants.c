/*
 * Handler of operator.grants: the credentials that a user has created, and that outlast the user's role.
 *
 * An administrator sees the secret of each token, key and password that they create, and may have kept it. So whoever
 * demotes or removes a user is shown this list. Tokens and lasting recovery keys name their creator. For the rest,
 * the source is the newest STORE_AUDIT_LOOK_MAX lines of the audit log.
 *
 * From STORE_TOKEN_CREATOR_LEVEL on, tokens end with the role. The API tokens are then named beside the list, because
 * scripts depend on them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <inttypes.h>

#include "base/clock.h"
#include "catalogue/access.h"
#include "handlers.h"
#include "node/call.h"
#include "node/daemon.h"
#include "node/view_text.h"
#include "protocol/schema/web.h"
#include "store/backup.h"
#include "store/command.h"
#include "store/directory.h"
#include "store/setup_view.h"
#include "store/web_access.h"

/* Each user has a certificate and a password. The last five are a temporary key, the proxy's secret, the directory,
 * the archive and the backups' destination. */
#define GRANTS_MAX                                                                                 \
    (STORE_API_TOKENS_MAX + STORE_TOKENS_MAX + BACKUP_KEYS_MAX + 2 * STORE_OPERATORS_MAX + 5)
#define WARNINGS_MAX (STORE_API_TOKENS_MAX + 3)

_Static_assert(GRANTS_MAX <= RPC_LIST_MAX, "an answer has all grants");

/* What the store says about one user's grants. */
struct grant_sources {
    struct slice name;
    struct slice actor; /* The user, as rows and the audit log name them. */
    uint64_t now_ms;
    uint64_t key_epoch;
    uint64_t level;
    union list_of_api_token_view api_tokens;
    union list_of_join_token_view join_tokens;
    union list_of_operator_view users;
    union list_of_member members;
    struct backup_view backup;
    struct setup_set setup;
    bool has_outside_users;  /* A directory or the single sign-on is enabled. */
    struct codec_list lines; /* audit_view, the newest first */
    uint64_t older_sequence; /* 0 if those are all lines. */
};

static struct status read_sources(struct store *store, struct arena *arena,
                                  struct grant_sources *out)
{
    struct status status = store_api_tokens(store, arena, &out->api_tokens);
    if (!failed(status)) {
        status = store_level(store, &out->level);
    }
    if (!failed(status)) {
        status = store_join_tokens(store, arena, &out->join_tokens);
    }
    if (!failed(status)) {
        status = store_operators(store, arena, &out->users);
    }
    if (!failed(status)) {
        status = store_members(store, arena, &out->members);
    }
    if (!failed(status)) {
        status = store_backup(store, arena, &out->backup);
    }
    if (!failed(status)) {
        status = store_setup(store, arena, &out->setup);
    }
    if (!failed(status)) {
        status = store_audit_find(store, arena, &(struct audit_filter){.newest_first = true},
                                  STORE_AUDIT_LOOK_MAX, &out->lines, &out->older_sequence);
    }
    out->has_outside_users = !failed(store_directory(store, arena, &(struct directory_view){0})) ||
                             !failed(store_proxy(store, arena, &(struct proxy_enable){0}));
    return status;
}

static void add_grant(struct arena *arena, const char *kind, struct slice name,
                      const struct coded_draft *draft, union list_of_rpc_grant *out)
{
    if (out->count < GRANTS_MAX) {
        out->items[out->count++] =
            (struct rpc_grant){slice_of(kind), name, coded_make(arena, draft)};
    }
}

static bool is_done(const struct audit_view *line, enum command_type type)
{
    return slice_equal(line->command, slice_of(command_name(type))) &&
           slice_equal(line->outcome, slice_of(refusal_name(REFUSAL_NONE)));
}

/* A later certificate or password, from whomever, has replaced the earlier one. */
static bool did_last(const struct grant_sources *sources, enum command_type type,
                     struct slice target)
{
    const struct audit_view *lines = sources->lines.items;
    for (size_t i = 0; i < sources->lines.count; i++) {
        if (slice_equal(lines[i].target, target) && is_done(&lines[i], type)) {
            return slice_equal(lines[i].actor, sources->actor);
        }
    }
    return false;
}

/* Root on a member is an administrator, and the user may have joined a host of their own. */
static void add_member(const struct grant_sources *sources, struct arena *arena, uint64_t node_id,
                       union list_of_rpc_grant *out)
{
    const struct member *members = sources->members.items;
    for (size_t i = 0; i < sources->members.count; i++) {
        if (members[i].node_id == node_id && members[i].standing != STANDING_REMOVED) {
            add_grant(arena, "member", members[i].name, CODED_GRANT_MEMBER(members[i].name), out);
        }
    }
}

static bool is_own_token(const struct grant_sources *sources, const struct api_token_view *token)
{
    return slice_equal(token->created_by, sources->actor) && sources->now_ms < token->expires_at_ms;
}

static void add_tokens(const struct grant_sources *sources, struct arena *arena,
                       union list_of_rpc_grant *out)
{
    const bool outlast = sources->level < STORE_TOKEN_CREATOR_LEVEL;
    for (size_t i = 0; i < sources->api_tokens.count; i++) {
        const struct api_token_view *token = sources->api_tokens.items + i;
        if (outlast && is_own_token(sources, token)) {
            add_grant(arena, GRANT_KIND_API_TOKEN, token->name,
                      CODED_GRANT_API_TOKEN(token->name, rpc_role_name((enum rpc_role)token->role)),
                      out);
        }
    }
    for (size_t i = 0; i < sources->join_tokens.count; i++) {
        const struct join_token_view *token = sources->join_tokens.items + i;
        if (!slice_equal(token->created_by, sources->actor)) {
            continue;
        }
        if (token->used_at_ms != 0) {
            add_member(sources, arena, token->used_by, out);
        } else if (outlast && token->revoked_at_ms == 0 && sources->now_ms < token->expires_at_ms) {
            add_grant(arena, "join_token", token->token_id, CODED_GRANT_JOIN_TOKEN(token->token_id),
                      out);
        }
    }
}

static void add_recovery_keys(const struct grant_sources *sources, struct arena *arena,
                              union list_of_rpc_grant *out)
{
    const size_t count_before = out->count;
    const struct backup_key *keys = sources->backup.keys.items;
    for (size_t i = 0; i < sources->backup.keys.count; i++) {
        if (slice_equal(keys[i].added_by, sources->actor)) {
            add_grant(arena, "recovery_key", keys[i].id, CODED_GRANT_RECOVERY_KEY(keys[i].id), out);
        }
    }
    /* A key that was taken, but never made lasting, has no row. */
    const struct slice epoch = view_text(arena, "key epoch %" PRIu64, sources->key_epoch);
    const struct audit_view *lines = sources->lines.items;
    for (size_t i = 0; i < sources->lines.count && out->count == count_before; i++) {
        if (slice_equal(lines[i].actor, sources->actor) && slice_equal(lines[i].target, epoch) &&
            is_done(&lines[i], COMMAND_RECOVERY_KEY_TAKE)) {
            add_grant(arena, "recovery_key", slice_of(""), CODED_GRANT_TEMPORARY_KEY(), out);
        }
    }
}

static void add_other_users(const struct grant_sources *sources, struct arena *arena,
                            union list_of_rpc_grant *out)
{
    for (size_t i = 0; i < sources->users.count; i++) {
        const struct operator_view *user = sources->users.items + i;
        if (slice_equal(user->name, sources->name)) {
            continue;
        }
        if (user->not_after_ms != OPERATOR_NO_CERTIFICATE && sources->now_ms < user->not_after_ms &&
            did_last(sources, COMMAND_OPERATOR_PUT, user->name)) {
            add_grant(arena, "certificate", user->name,
                      CODED_GRANT_CERTIFICATE(user->name, rpc_role_name((enum rpc_role)user->role)),
                      out);
        }
        if (user->password.size > 0 && did_last(sources, COMMAND_OPERATOR_PASSWORD, user->name)) {
            add_grant(arena, "password", user->name, CODED_GRANT_PASSWORD(user->name), out);
        }
    }
}

/* The first proxy_enable after a proxy_disable makes the secret. Later ones keep it, and do not show it. */
static bool made_proxy_secret(const struct grant_sources *sources)
{
    const struct audit_view *lines = sources->lines.items;
    bool has_made = false;
    for (size_t i = 0; i < sources->lines.count && !is_done(&lines[i], COMMAND_PROXY_DISABLE);
         i++) {
        if (is_done(&lines[i], COMMAND_PROXY_ENABLE)) {
            has_made = slice_equal(lines[i].actor, sources->actor);
        }
    }
    return has_made;
}

/* Whether a service is enabled with the settings that this user gave. */
static bool enabled_last(const struct grant_sources *sources, enum command_type enable,
                         enum command_type disable)
{
    const struct audit_view *lines = sources->lines.items;
    for (size_t i = 0; i < sources->lines.count && !is_done(&lines[i], disable); i++) {
        if (is_done(&lines[i], enable)) {
            return slice_equal(lines[i].actor, sources->actor);
        }
    }
    return false;
}

/* The audit log does not say which of setup's options a line has changed, so any line of the user counts. */
static bool may_have_set_destination(const struct grant_sources *sources)
{
    const struct audit_view *lines = sources->lines.items;
    bool has_line = false;
    for (size_t i = 0; i < sources->lines.count && !has_line; i++) {
        has_line =
            is_done(&lines[i], COMMAND_SETUP_SET) && slice_equal(lines[i].actor, sources->actor);
    }
    return has_line && sources->setup.copy_to.size > 0 &&
           !slice_equal(sources->setup.copy_to, slice_of("off"));
}

static void add_services(const struct grant_sources *sources, struct arena *arena,
                         union list_of_rpc_grant *out)
{
    if (made_proxy_secret(sources)) {
        add_grant(arena, "sso_secret", slice_of(""), CODED_GRANT_SSO_SECRET(), out);
    }
    if (enabled_last(sources, COMMAND_DIRECTORY_ENABLE, COMMAND_DIRECTORY_DISABLE)) {
        add_grant(arena, "directory", slice_of(""), CODED_GRANT_DIRECTORY(), out);
    }
    if (enabled_last(sources, COMMAND_ARCHIVE_ENABLE, COMMAND_ARCHIVE_DISABLE)) {
        add_grant(arena, "archive", slice_of(""), CODED_GRANT_ARCHIVE(), out);
    }
    if (may_have_set_destination(sources)) {
        add_grant(arena, "backup_destination", slice_of(""),
                  CODED_GRANT_BACKUP_DESTINATION(sources->setup.copy_to), out);
    }
}

static bool is_last_admin(const struct grant_sources *sources)
{
    const struct operator_view *users = sources->users.items;
    bool is_admin = false;
    for (size_t i = 0; i < sources->users.count; i++) {
        if (users[i].role != ROLE_ADMIN) {
            continue;
        }
        if (!slice_equal(users[i].name, sources->name)) {
            return false;
        }
        is_admin = true;
    }
    return is_admin;
}

static union list_of_coded make_warnings(const struct grant_sources *sources, bool is_removal,
                                         struct arena *arena)
{
    struct coded *warnings = arena_alloc(arena, WARNINGS_MAX, sizeof *warnings);
    const struct api_token_view *tokens = sources->api_tokens.items;
    size_t count = 0;
    for (size_t i = 0; i < sources->api_tokens.count; i++) {
        if (sources->level >= STORE_TOKEN_CREATOR_LEVEL && is_own_token(sources, &tokens[i])) {
            warnings[count++] = coded_make(arena, CODED_TOKEN_ENDS_WITH_ROLE(tokens[i].name));
        }
    }
    if (sources->older_sequence != 0) {
        warnings[count++] = coded_make(arena, CODED_GRANTS_OLDER(STORE_AUDIT_LOOK_MAX));
    }
    if (is_removal && sources->has_outside_users) {
        warnings[count++] = coded_make(arena, CODED_NAME_IS_FREED(sources->name));
    }
    if (is_last_admin(sources)) {
        warnings[count++] = coded_make(arena, CODED_LAST_ADMINISTRATOR(sources->name));
    }
    return (union list_of_coded){.items = warnings, .count = count};
}

struct status handle_operator_grants(struct call *call, const struct rpc_grants_query *in)
{
    struct arena *arena = &call->arena;
    struct rpc_grants answer = {.freshness = daemon_freshness(call->daemon, call->options.stale)};
    /* An administrator can create all of them anew. */
    if (slice_equal(in->role, slice_of(rpc_role_name(RPC_ROLE_ADMIN)))) {
        return call_reply(call, &answer);
    }
    struct grant_sources sources = {
        .name = in->name,
        .actor = view_text(arena, "operator %.*s", SLICE_ARG(in->name)),
        .now_ms = clock_now_ms(),
        .key_epoch = call->daemon->identity.keys.epoch,
    };
    const struct status status = read_sources(call->daemon->store, arena, &sources);
    if (failed(status)) {
        return status;
    }
    answer.grants.items = arena_alloc(arena, GRANTS_MAX, sizeof *answer.grants.items);
    add_tokens(&sources, arena, &answer.grants);
    add_recovery_keys(&sources, arena, &answer.grants);
    add_other_users(&sources, arena, &answer.grants);
    add_services(&sources, arena, &answer.grants);
    answer.warnings = make_warnings(&sources, in->role.size == 0, arena);
    return call_reply(call, &answer);
}
