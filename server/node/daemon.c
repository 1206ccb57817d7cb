/*
 * What every worker and handler may ask of this node.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "daemon.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/array.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/x509.h"
#include "catalogue/cluster.h"
#include "store/command.h"
#include "view_text.h"

/* ---- What the program does when asked ---- */

void daemon_stop(struct daemon *daemon, bool restart, const char *reason)
{
    daemon->ops->stop(daemon, restart, reason);
}

void daemon_suspend(struct daemon *daemon, enum suspension_kind kind, struct status reason)
{
    daemon->ops->suspend(daemon, kind, reason);
}

void daemon_fail(struct daemon *daemon, struct status reason)
{
    daemon->ops->fail(daemon, reason);
}

void daemon_retry(struct daemon *daemon)
{
    daemon->ops->retry(daemon);
}

/* ---- Proposing ---- */

/* A proposal of the daemon's own workers. */
struct own_proposal {
    struct proposal proposal;
    cloud_proposed done;
    void *argument;
};

static void on_own_proposed(struct proposal *proposal, struct status status, struct outcome outcome)
{
    struct own_proposal *own = proposal->context;
    const struct apply_outcome applied = {.refusal = outcome.code, .value = outcome.value};
    own->done(own->argument, status, applied);
    free(own);
}

struct status daemon_propose(struct daemon *daemon, const struct command *command,
                             cloud_proposed done, void *argument)
{
    if (!store_takes(daemon->store, command->type)) {
        return fail(STATUS_REFUSED, "%s: %s", command_name(command->type),
                    refusal_reason(REFUSAL_LEVEL));
    }
    struct own_proposal *own = alloc_zeroed(1, sizeof *own);
    struct command stamped = *command;
    stamped.stamp = (struct stamp){
        .at_ms = clock_now_ms(),
        .actor = slice_of("muster"),
        .origin = slice_of("local"),
        .comment = command->stamp.comment,
    };
    own->proposal.context = own;
    own->done = done;
    own->argument = argument;
    struct buffer *bytes = &daemon->scratch;
    buffer_clear(bytes);
    struct status status = store_encode_command(daemon->store, &stamped, bytes);
    if (!failed(status)) {
        status = consensus_propose(daemon->consensus, &own->proposal, buffer_slice(bytes),
                                   on_own_proposed);
    }
    buffer_clear(bytes);
    if (failed(status)) {
        free(own);
    }
    return status;
}

bool daemon_is_new(struct daemon *daemon)
{
    struct arena arena = {0};
    struct cluster_view cluster;
    struct status status = store_cluster(daemon->store, &arena, &cluster);
    arena_release(&arena);
    return status.code == STATUS_NOT_FOUND && daemon->identity.bootstrap;
}

void daemon_supersede(struct daemon *daemon, struct slice reason)
{
    if (daemon->superseded) {
        return;
    }
    daemon->superseded = true;
    daemon->removed = true;
    (void)slice_to_text(reason, daemon->removed_reason, sizeof daemon->removed_reason);
    log_event(LOG_LEVEL_WARNING, "this side of the cluster was left behind and acts no more",
              log_slice("reason", reason),
              log_text("remedy", "`muster cluster join`, with a token from the surviving cluster"));
    if (daemon->phase == DAEMON_RUNNING) {
        cloud_on_follower(daemon->cloud);
    }
}

/* ---- Who is a member ---- */

static bool was_vouched_for(const struct daemon *daemon, uint64_t node_id)
{
    uint64_t now_ms = clock_monotonic_ms();
    for (size_t i = 0; i < DAEMON_VOUCHED_MAX; i++) {
        if (daemon->vouched[i].node_id == node_id && now_ms < daemon->vouched[i].until_ms) {
            return true;
        }
    }
    return false;
}

/* A joining node that replays the log passes through states from before its leader was a member. After a restart, only
 * the lack of its own row shows that. */
static bool is_state_of_past(struct daemon *daemon, struct arena *arena)
{
    struct member own;
    return (daemon->consensus != NULL && consensus_is_filling(daemon->consensus)) ||
           store_member(daemon->store, arena, daemon->identity.node_id, &own).code ==
               STATUS_NOT_FOUND;
}

/* `*unnamed`: the state does not say, or has it as removed, and it may have joined again since. */
static bool is_named(struct daemon *daemon, uint64_t node_id, bool *unnamed)
{
    struct arena arena = {0};
    struct member member;
    struct status status = store_member(daemon->store, &arena, node_id, &member);
    bool named = !failed(status) && member.standing != STANDING_REMOVED;
    *unnamed = status.code == STATUS_NOT_FOUND || (!failed(status) && !named);
    if (*unnamed) {
        named = numbers_have(daemon->identity.members, daemon->identity.member_count, node_id) &&
                is_state_of_past(daemon, &arena);
    }
    arena_release(&arena);
    return named;
}

bool daemon_names(struct daemon *daemon, uint64_t node_id)
{
    bool unnamed;
    return is_named(daemon, node_id, &unnamed);
}

bool daemon_knows(struct daemon *daemon, uint64_t node_id)
{
    bool unnamed;
    bool known = is_named(daemon, node_id, &unnamed);
    if (!known && unnamed) {
        known = was_vouched_for(daemon, node_id);
        daemon->unknown_peer = known ? daemon->unknown_peer : node_id;
    }
    return known;
}

bool daemon_key_fits(void *context, const uint8_t key_hash[32])
{
    struct daemon *daemon = context;
    struct arena arena = {0};
    struct member member;
    uint8_t hash[X509_HASH_SIZE];
    bool other =
        daemon->store != NULL &&
        !failed(store_member(daemon->store, &arena, node_id_of_key_hash(key_hash), &member)) &&
        !failed(x509_key_hash(member.certificate, hash)) &&
        memcmp(hash, key_hash, sizeof hash) != 0;
    arena_release(&arena);
    return !other;
}

/* ---- What it knows ---- */

struct slice daemon_name_of(struct daemon *daemon, struct arena *arena, uint64_t node_id)
{
    struct member member;
    if (node_id == 0) {
        return slice_of("");
    }
    if (node_id == daemon->identity.node_id) {
        return slice_of(daemon->config.name);
    }
    if (daemon->store != NULL && !failed(store_member(daemon->store, arena, node_id, &member))) {
        return member.name;
    }
    return view_text(arena, "%016llx", (unsigned long long)node_id);
}

uint64_t daemon_voters(const struct daemon *daemon, const struct cluster_view *cluster)
{
    return cluster->voters != 0 ? cluster->voters : daemon->config.voters;
}

struct status daemon_rpc_address(struct daemon *daemon, uint64_t node_id, char out[ADDRESS_SIZE])
{
    struct arena arena = {0};
    struct member member;
    struct status status = store_member(daemon->store, &arena, node_id, &member);
    if (failed(status) || !address_book_rpc(&daemon->addresses, &member, out)) {
        status = fail_as(STATUS_UNREACHABLE, CODED_LEADER_ADDRESS_UNKNOWN());
    }
    arena_release(&arena);
    return status;
}

struct rpc_freshness daemon_freshness(struct daemon *daemon, bool stale)
{
    struct rpc_freshness freshness = {
        .index = daemon->store == NULL ? 0 : store_applied_index(daemon->store),
        .stale = stale || daemon_is_suspended(daemon),
    };
    stale = freshness.stale;
    if (stale && !daemon_leads(daemon)) {
        struct consensus_status raft;
        consensus_status(daemon->consensus, &raft);
        freshness.age_ms = raft.leader_heard_ms_ago;
    }
    return freshness;
}
