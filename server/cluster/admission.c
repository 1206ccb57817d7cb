/*
 * The checks that refuse a join. admission.h lists every refusal, and where it is decided and worded.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "admission.h"

#include <stdio.h>
#include <string.h>

#include <openssl/sha.h>

#include "base/secret.h"
#include "catalogue/setup.h"
#include "join_obstacles.h"
#include "node/audit_reason.h"
#include "node/call.h"
#include "node/names.h"
#include "node/view_text.h"
#include "store/command.h"

#define MIB (UINT64_C(1) << 20U)
#define LOG_MIB 64       /* The first files of a new log. */
#define CHANGED_SHARE 16 /* The leader keeps room for one part in so many of the store. */

void admission_add(struct admission *admission, enum refusal reason)
{
    if (reason == REFUSAL_NONE || admission->count == ADMISSION_REASONS_MAX) {
        return;
    }
    for (size_t i = 0; i < admission->count; i++) {
        if (admission->reasons[i] == reason) {
            return;
        }
    }
    admission->reasons[admission->count++] = reason;
}

struct status admission_of_self(struct store *store, struct admission *out)
{
    struct arena arena = {0};
    struct cluster_view cluster;
    struct registration_view registration;
    *out = (struct admission){0};
    struct status status = store_cluster(store, &arena, &cluster);
    if (!failed(status)) {
        status = store_registration(store, &arena, &registration);
    }
    if (!failed(status)) {
        if (cluster.name.size > 0) {
            /* Any registration belongs to its cluster, so do not advise ending it. */
            admission_add(out, REFUSAL_ALREADY_MEMBER);
        } else {
            admission_add(out, cluster.standing == STANDING_JOINING ? REFUSAL_STANDING_JOINING
                                                                    : REFUSAL_NONE);
            admission_add(out, registration_bars_join(registration.state));
        }
    }
    arena_release(&arena);
    return status;
}

/* The state keeps the secret's hash, or the public key that is derived from it. Both stand in one field:
 * nobody finds a secret whose hash is a given key, nor the key to a given hash. */
static bool is_secret(struct slice secret, struct slice kept)
{
    struct join_token token = {0};
    uint8_t hash[STORE_HASH_SIZE];
    uint8_t key[RPC_SECRET_SIZE];
    if (secret.size != sizeof token.secret) {
        return false;
    }
    (void)SHA256(secret.data, secret.size, hash);
    memcpy(token.secret, secret.data, sizeof token.secret);
    bool derived = !failed(join_proof_key(&token, key));
    secret_wipe(&token, sizeof token);
    return secret_equal((struct slice){.data = hash, .size = sizeof hash}, kept) ||
           (derived && secret_equal((struct slice){.data = key, .size = sizeof key}, kept));
}

/* By a proof, or by the secret itself: the joining node chooses, because it knows whom it is talking to. */
static bool has_token(const struct rpc_admit *admit, struct slice binding, struct slice kept)
{
    if (admit->proof.size == 0) {
        return is_secret(admit->secret, kept);
    }
    struct buffer statement = {0};
    bool good = !failed(rpc_admit_statement(admit, &statement)) &&
                join_proof_check(kept, binding, buffer_slice(&statement), admit->proof);
    buffer_release(&statement);
    return good;
}

enum refusal admission_of_token(struct store *store, const struct rpc_admit *admit,
                                struct slice binding, uint64_t now_ms)
{
    enum refusal reason = REFUSAL_NONE;
    struct arena arena = {0};
    struct join_token_view token;
    struct status status = store_join_token(store, &arena, admit->token_id, &token);
    if (failed(status) || !has_token(admit, binding, token.secret_hash)) {
        reason = REFUSAL_TOKEN_UNKNOWN;
    } else if (token.revoked_at_ms != 0) {
        reason = REFUSAL_TOKEN_REVOKED;
    } else if (token.used_at_ms != 0) {
        reason = REFUSAL_TOKEN_USED;
    } else if (now_ms >= token.expires_at_ms) {
        reason = REFUSAL_TOKEN_EXPIRED;
    }
    arena_release(&arena);
    return reason;
}

static void check_name(struct store *store, const struct rpc_admit *admit, struct admission *out)
{
    struct arena arena = {0};
    struct join_token_view token;
    if (!failed(store_join_token(store, &arena, admit->token_id, &token)) &&
        token.for_name.size > 0 && !slice_equal(token.for_name, admit->name)) {
        admission_add(out, REFUSAL_TOKEN_FOR_OTHER);
    }
    arena_release(&arena);
}

static void check_members(const union list_of_member *members, const struct rpc_admit *admit,
                          uint64_t node_id, struct admission *out)
{
    const struct member *all = members->items;
    size_t present = 0;
    for (size_t i = 0; i < members->count; i++) {
        if (all[i].standing == STANDING_REMOVED) {
            continue;
        }
        present++;
        admission_add(out, all[i].node_id == node_id ? REFUSAL_NODE_EXISTS : REFUSAL_NONE);
        admission_add(out,
                      slice_equal(all[i].name, admit->name) ? REFUSAL_NAME_EXISTS : REFUSAL_NONE);
        if (admit->serial.size > 0 && slice_equal(all[i].serial, admit->serial)) {
            admission_add(out, REFUSAL_SERIAL_EXISTS);
        }
    }
    admission_add(out, present >= STORE_MEMBERS_MAX ? REFUSAL_MEMBERS_FULL : REFUSAL_NONE);
}

struct status admission_of_joiner(struct store *store, const struct rpc_admit *admit,
                                  uint64_t node_id, struct admission *out)
{
    struct arena arena = {0};
    struct cluster_view cluster;
    union list_of_member members;
    enum registration_state state;
    *out = (struct admission){.name = admit->name};
    struct status status = store_cluster(store, &arena, &cluster);
    if (!failed(status)) {
        status = store_members(store, &arena, &members);
    }
    if (!failed(status)) {
        admission_add(out, cluster.name.size == 0 ? REFUSAL_NOT_IN_CLUSTER : REFUSAL_NONE);
        const bool is_too_old = admit->level < cluster.level;
        admission_add(out, is_too_old ? REFUSAL_OLD_VERSION : REFUSAL_NONE);
        check_name(store, admit, out);
        admission_add(out, registration_state_parse(admit->registration, &state)
                               ? registration_bars_join(state)
                               : REFUSAL_REGISTRATION_IN_DOUBT);
        check_members(&members, admit, node_id, out);
    }
    arena_release(&arena);
    return status;
}

void admission_of_room(const struct rpc_admit *admit, const struct admission_leader *leader,
                       struct admission *admission)
{
    const uint64_t store_mib = (leader->store_used + MIB - 1) / MIB;
    const uint64_t written_mib = store_mib / CHANGED_SHARE;
    const struct admission_room room = {
        .leader = *leader,
        .leader_disk = {leader->disk_free / MIB, written_mib + 2 * leader->disk_reserve_mib},
        .joiner_disk = {admit->disk_free / MIB, store_mib + LOG_MIB + 2 * admit->disk_reserve_mib},
        .store_mib = store_mib,
        .joiner_store_size_max_mib = admit->store_size_max_mib,
    };
    const bool has_figures = admit->store_size_max_mib != 0;
    admission->room = room;
    if (has_figures && store_mib > admit->store_size_max_mib) {
        admission_add(admission, REFUSAL_JOINER_STORE_LIMIT);
    }
    if (has_figures && room.joiner_disk.free_mib < room.joiner_disk.needed_mib) {
        admission_add(admission, REFUSAL_JOINER_DISK);
    }
    if (room.leader_disk.free_mib < room.leader_disk.needed_mib) {
        admission_add(admission, REFUSAL_LEADER_DISK);
    }
}

static bool is_registered_appliance(struct store *store, struct arena *arena, struct slice serial)
{
    struct registration_view registration;
    return !failed(store_registration(store, arena, &registration)) &&
           registration_is_of_appliance(&registration, serial);
}

struct status admission_of_appliance(struct store *store, const struct rpc_admit *admit,
                                     struct arena *arena, struct admission *admission,
                                     struct admission_look *out)
{
    struct entries_view view;
    const struct status status = store_entries(store, arena, &view);
    const struct appliance_entry *entry =
        failed(status) ? NULL : entry_find_serial(&view, admit->serial);
    *out = (struct admission_look){0};
    if (entry == NULL || !entry_has_ssh(entry)) {
        return status;
    }
    if (is_registered_appliance(store, arena, admit->serial)) {
        out->words = view_text(arena, "the appliance %.*s is the cluster's registered machine",
                               SLICE_ARG(entry->access.name));
        return OK;
    }
    const uint64_t sight = entry_sight(entry);
    const char *proof = entry_is_proven(&view, entry) ? "proven" : "seen, unproven";
    out->is_waived = !sight_is_clear(sight) && audit_reason_is_given(admit->unchecked);
    const struct slice note = sight_is_clear(sight) ? slice_of(proof) : entry->look.detail;
    const char *seen = sight == SIGHT_NOT_REGISTERED ? "not registered" : sight_name(sight);
    const char *subject = sight == SIGHT_UNKNOWN ? "the registration of" : "the appliance";
    out->words = out->is_waived
                     ? view_text(arena, "%s %.*s is %s; unchecked: %.*s", subject,
                                 SLICE_ARG(entry->access.name), seen, SLICE_ARG(admit->unchecked))
                     : view_text(arena, "%s %.*s is %s (%.*s)", subject,
                                 SLICE_ARG(entry->access.name), seen, SLICE_ARG(note));
    const enum refusal reason =
        (enum refusal)entry_refuses_join(&view, admit->serial, out->is_waived);
    if (reason != REFUSAL_NONE) {
        admission_add(admission, reason);
        admission->look = out->words;
    }
    return OK;
}

static struct coded_words word(struct arena *arena, const struct coded_draft *draft)
{
    const struct coded coded = coded_make(arena, draft);
    return coded_word(arena, &coded, &(struct coded_style){0});
}

static struct coded_words word_disk(struct arena *arena, struct slice node,
                                    struct admission_disk disk)
{
    return word(arena, CODED_JOIN_DISK(node, disk.free_mib, disk.needed_mib));
}

static struct coded_words word_reason(const struct admission *admission, size_t index,
                                      struct arena *arena)
{
    const enum refusal reason = admission->reasons[index];
    const struct admission_room *room = &admission->room;
    if (reason == REFUSAL_NAME_EXISTS && admission->name.size > 0) {
        return word(arena, CODED_JOIN_NAME_TAKEN(admission->name));
    }
    if (reason == REFUSAL_JOINER_STORE_LIMIT) {
        return word(arena, CODED_JOIN_STORE_LIMIT(room->store_mib, room->joiner_store_size_max_mib,
                                                  room->leader.store_size_max_mib));
    }
    if (reason == REFUSAL_JOINER_DISK) {
        return word_disk(arena, admission->name, room->joiner_disk);
    }
    if (reason == REFUSAL_LEADER_DISK) {
        return word_disk(arena, room->leader.name, room->leader_disk);
    }
    return (struct coded_words){slice_of(refusal_reason(reason)), slice_of(refusal_remedy(reason))};
}

void admission_problems(const struct admission *admission, struct arena *arena,
                        union list_of_rpc_problem *out)
{
    struct rpc_problem *problems = arena_alloc(arena, admission->count, sizeof *problems);
    for (size_t i = 0; i < admission->count; i++) {
        const struct coded_words words = word_reason(admission, i, arena);
        problems[i] = (struct rpc_problem){.what = words.what, .remedy = words.help};
    }
    *out = (union list_of_rpc_problem){.items = problems, .count = admission->count};
}

/* Append what `all` does not have yet; room was made. */
static size_t add_new(struct rpc_problem *all, size_t count, const union list_of_rpc_problem *more)
{
    const struct rpc_problem *problems = more->items;
    for (size_t i = 0; i < more->count; i++) {
        size_t known = 0;
        while (known < count && !slice_equal(all[known].what, problems[i].what)) {
            known++;
        }
        if (known == count) {
            all[count++] = problems[i];
        }
    }
    return count;
}

void admission_merge(const struct admission *own, const union list_of_rpc_problem *theirs,
                     struct arena *arena, union list_of_rpc_problem *out)
{
    union list_of_rpc_problem first;
    struct rpc_problem *all = arena_alloc(arena, own->count + theirs->count, sizeof *all);
    admission_problems(own, arena, &first);
    size_t count = add_new(all, 0, &first);
    *out = (union list_of_rpc_problem){.items = all, .count = add_new(all, count, theirs)};
}

void admission_message(const struct admission *admission, char *out, size_t out_size)
{
    struct buffer text = {0};
    struct arena arena = {0};
    for (size_t i = 0; i < admission->count; i++) {
        const struct slice what = word_reason(admission, i, &arena).what;
        buffer_print(&text, "%s[%s] %.*s", i == 0 ? "" : " ", refusal_name(admission->reasons[i]),
                     SLICE_ARG(what));
    }
    if (admission->look.size > 0) {
        buffer_print(&text, " Last look: %.*s.", SLICE_ARG(admission->look));
    }
    for (size_t i = 0; i < admission->count; i++) {
        const struct slice help = word_reason(admission, i, &arena).help;
        buffer_print(&text, "%s%.*s", i == 0 ? "\n" : " ", SLICE_ARG(help));
    }
    (void)snprintf(out, out_size, "%.*s", SLICE_ARG(buffer_slice(&text)));
    buffer_release(&text);
    arena_release(&arena);
}

void admission_summary(const struct admission *admission, const struct join_obstacles *obstacles,
                       char out[RPC_TEXT_SIZE_MAX + 1])
{
    struct buffer text = {0};
    for (size_t i = 0; i < admission->count; i++) {
        buffer_print(&text, "%s[%s]", i == 0 ? "" : " ", refusal_name(admission->reasons[i]));
    }
    if (admission->look.size > 0) {
        buffer_print(&text, " %.*s", SLICE_ARG(admission->look));
    }
    for (size_t i = 0; i < obstacles->count && admission->count == 0; i++) {
        buffer_print(&text, "%s%s %s", i == 0 ? "" : " ", obstacles->all[i].what,
                     obstacles->all[i].remedy);
    }
    (void)snprintf(out, RPC_TEXT_SIZE_MAX + 1, "%.*s",
                   SLICE_ARG(slice_cut(buffer_slice(&text), RPC_TEXT_SIZE_MAX)));
    buffer_release(&text);
}

void admission_refuse(const struct admission *admission, struct call *call)
{
    char message[RPC_ERROR_SIZE_MAX];
    admission_message(admission, message, sizeof message);
    call_error(call, RPC_REFUSED + (uint64_t)admission->reasons[0], slice_of(message));
}
