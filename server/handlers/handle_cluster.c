/*
 * Handlers of cluster.*: status, members, forming, settings, leaving, removing, handing over.
 * Tokens and admission are in handle_admit.c.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>

#include "base/fault.h"
#include "base/text.h"
#include "catalogue/calls.h"
#include "catalogue/cluster.h"
#include "catalogue/setup.h"
#include "cluster/join.h"
#include "cluster/leave.h"
#include "cluster/membership_worker.h"
#include "cluster/neighbours.h"
#include "handlers.h"
#include "health/made_through.h"
#include "health/problems.h"
#include "health/views.h"
#include "node/call.h"
#include "node/daemon.h"
#include "node/names.h"
#include "node/view_text.h"
#include "registration/registration_advice.h"
#include "repair/resetter.h"
#include "store/command.h"

/* A node that was removed itself keeps its row, to say so. cluster.members lists the others. */
static void drop_removed(union list_of_rpc_member *members)
{
    size_t count = 0;
    for (size_t i = 0; i < members->count; i++) {
        const struct rpc_member member = members->items[i];
        members->items[count] = member;
        count += member.self || !slice_is(member.standing, NODE_STANDING_REMOVED);
    }
    members->count = count;
}

struct status handle_cluster_status(struct call *call, const struct rpc_empty *in)
{
    (void)in;
    struct rpc_cluster_status view;
    struct status status = view_cluster(call->daemon, &call->arena, call->options.stale, &view);
    if (failed(status)) {
        return status;
    }
    drop_removed(&view.members);
    if (call->caller.role == RPC_ROLE_GATEWAY) {
        problems_withhold_words(&view, &call->arena);
    }
    return call_reply(call, &view);
}

struct status handle_cluster_members(struct call *call, const struct rpc_empty *in)
{
    (void)in;
    struct consensus_status *raft = arena_alloc(&call->arena, 1, sizeof *raft);
    struct rpc_members view = {.freshness = daemon_freshness(call->daemon, call->options.stale)};
    consensus_status(call->daemon->consensus, raft);
    const struct status status = view_members(call->daemon, &call->arena, raft, &view.members);
    if (failed(status)) {
        return status;
    }
    return call_reply(call, &view);
}

struct status handle_cluster_standing(struct call *call, const struct rpc_node_id *in)
{
    struct member member;
    struct status status = store_member(call->daemon->store, &call->arena, in->node_id, &member);
    if (failed(status) && status.code != STATUS_NOT_FOUND) {
        return status;
    }
    struct rpc_standing answer = {
        .standing = slice_of(failed(status) ? KNOWN_STANDING_NONE : standing_name(member.standing)),
    };
    struct cluster_view cluster = {0};
    if (!failed(store_cluster(call->daemon->store, &call->arena, &cluster))) {
        answer.lineage = cluster.lineage;
    }
    /* By the recovery itself, or of a side that the recovery cut off. */
    bool gone = failed(status) ||
                (member.standing == STANDING_REMOVED && member.since_ms == cluster.recovered_at_ms);
    if (gone && cluster.lineage > 1) {
        answer.reason = view_recovery(&cluster, &call->arena);
    }
    return call_reply(call, &answer);
}

struct status handle_cluster_init(struct call *call, const struct rpc_cluster_init *in)
{
    /* A follower cannot propose, so the state's refusal would never reach it. */
    struct cluster_view cluster;
    if (!failed(store_cluster(call->daemon->store, &call->arena, &cluster)) &&
        cluster.formed_at_ms != 0 && !daemon_leads(call->daemon)) {
        return call_refuse(call, REFUSAL_ALREADY_MEMBER);
    }
    struct command command = {
        .type = COMMAND_CLUSTER_FORM,
        .body.cluster_form = {.name = in->name, .voters = call->daemon->config.voters},
    };
    return call_change(call, &command,
                       "the cluster is formed; `muster cluster token create` lets others join");
}

struct status handle_cluster_join(struct call *call, const struct rpc_join *in)
{
    joiner_begin(call->daemon->joiner, call, in);
    return OK;
}

static bool has_other_members(struct call *call, uint64_t node_id)
{
    union list_of_member members;
    if (failed(store_members(call->daemon->store, &call->arena, &members))) {
        return false;
    }
    const struct member *all = members.items;
    for (size_t i = 0; i < members.count; i++) {
        if (all[i].node_id != node_id && all[i].standing == STANDING_MEMBER) {
            return true;
        }
    }
    return false;
}

/* Once that host is gone, the cluster would count on a key that nobody may have stored. */
static struct status check_key_is_stored(struct call *call, uint64_t node_id, struct slice name)
{
    const struct slice file = view_host(call->daemon, &call->arena, node_id).key_file;
    return file.size > 0 ? fail_as(STATUS_REFUSED, CODED_KEY_ONLY_ON_HOST(name, file)) : OK;
}

struct status handle_cluster_leave(struct call *call, const struct rpc_empty *in)
{
    struct daemon *daemon = call->daemon;
    const uint64_t node_id = daemon->identity.node_id;
    struct status status = OK;
    (void)in;
    if (!leave_is_out(daemon) && has_other_members(call, node_id)) {
        status = check_key_is_stored(call, node_id, slice_of(daemon->config.name));
    }
    if (!failed(status)) {
        leaver_begin(daemon->leaver, call);
    }
    return status;
}

struct status handle_cluster_reset(struct call *call, const struct rpc_reset *in)
{
    if (daemon_is_suspended(call->daemon)) {
        resetter_begin(call->daemon->resetter, call, in);
    } else {
        leaver_reset(call->daemon->leaver, call, in);
    }
    return OK;
}

/* ---- Settings ---- */

struct status handle_cluster_settings(struct call *call, const struct rpc_empty *in)
{
    (void)in;
    struct cluster_view cluster;
    struct status status = store_cluster(call->daemon->store, &call->arena, &cluster);
    if (failed(status)) {
        return status;
    }
    const struct rpc_settings view = {
        .voters = daemon_voters(call->daemon, &cluster),
        .freshness = daemon_freshness(call->daemon, call->options.stale),
    };
    return call_reply(call, &view);
}

struct status handle_cluster_set(struct call *call, const struct rpc_settings_set *in)
{
    struct command command = {
        .type = COMMAND_SETTINGS_SET,
        .body.settings_set = {.voters = in->voters},
    };
    return call_change(call, &command,
                       "set; the change is applied one member at a time, and `muster status` "
                       "shows the progress");
}

/* ---- Removing ---- */

/* The leader makes one change of the members at a time, and its own take a moment: `muster` waits for that. */
static struct status again_if_busy(struct status status)
{
    return status.code == STATUS_BUSY ? fail_as(STATUS_BUSY, CODED_NOT_NOW(&status)) : status;
}

static struct status on_removed(struct call *call)
{
    struct store *store = call->daemon->store;
    union list_of_credential_view credentials = {0};
    const struct rpc_remove *in = call->in;
    fault_step(FAULT_REMOVE_APPLIED);
    bool knew =
        !failed(store_credentials(store, &call->arena, &credentials)) && credentials.count > 0;
    struct slice made = in->force ? made_through(store, &call->arena, in->name) : slice_of("");
    const struct rpc_done done = {
        .message =
            view_text(&call->arena, "removed; the cluster key is being rotated%s%.*s",
                      knew ? ". The node knew the passwords of the API clients: renew them in the "
                             "Cisco XDR portal, then `muster credentials add NAME --replace`"
                           : "",
                      SLICE_ARG(made)),
    };
    return call_reply(call, &done);
}

struct removal {
    uint64_t node_id;
    bool force;
};

static struct status propose_removal(struct call *call, uint64_t node_id, bool force)
{
    struct command command = {
        .type = COMMAND_MEMBER_REMOVE,
        .body.member_remove = {.node_id = node_id, .force = force},
    };
    return call_propose(call, &command, on_removed);
}

static void on_demoted(struct membership_change *change, struct status status)
{
    struct call *call = change->context;
    const struct removal *removal = call->state;
    if (failed(status)) {
        call_fail(call, wrap(status, "take its vote"));
    } else {
        call->part_done = true;
        propose_removal(call, removal->node_id, removal->force);
    }
    call_release(call);
}

/* A member that may not go keeps its vote: the state refuses. */
static bool is_kept(struct call *call, uint64_t node_id, bool force)
{
    struct registration_view view;
    return failed(store_registration(call->daemon->store, &call->arena, &view)) ||
           (!force && view.node_id == node_id && view.state != REGISTRATION_DISABLED &&
            view.state != REGISTRATION_ENABLED && view.state != REGISTRATION_FAILED);
}

static bool is_heard(const struct call *call, uint64_t node_id)
{
    struct consensus_status raft;
    consensus_status(call->daemon->consensus, &raft);
    for (size_t i = 0; i < raft.member_count; i++) {
        if (raft.members[i].node_id == node_id) {
            return raft.members[i].heard_ms_ago < call->daemon->config.election_timeout_ms;
        }
    }
    return false;
}

/* A member that lives and could be the registered machine; NULL: none. */
static const struct member *find_heir(struct call *call, uint64_t machine_id)
{
    const struct daemon *daemon = call->daemon;
    union list_of_member members;
    const struct member *heir = NULL;
    if (failed(store_members(daemon->store, &call->arena, &members))) {
        return NULL;
    }
    const struct member *all = members.items;
    for (size_t i = 0; i < members.count; i++) {
        bool here = all[i].node_id == call->caller.node_id;
        if (all[i].node_id != machine_id && all[i].standing == STANDING_MEMBER &&
            (here || (heir == NULL && is_heard(call, all[i].node_id)))) {
            heir = &all[i];
        }
    }
    return heir;
}

/* The state knows why the registered machine stays, but not who could take its place, nor what was typed. */
static struct status check_not_machine(struct call *call, const struct member *machine)
{
    struct registration_view view;
    char way[RPC_TEXT_SIZE_MAX];
    const struct member *heir = find_heir(call, machine->node_id);
    if (heir == NULL || failed(store_registration(call->daemon->store, &call->arena, &view)) ||
        view.node_id != machine->node_id ||
        (view.state != REGISTRATION_REGISTERED && registration_method(view.through)->is_movable)) {
        return OK;
    }
    if (!registration_method(view.through)->is_movable) {
        (void)snprintf(way, sizeof way, "%s Then repeat this command.",
                       registration_advice_end(&view));
    } else if (call->caller.node_id == machine->node_id) {
        (void)snprintf(
            way, sizeof way,
            "Let another member take its place: `muster cluster leave --hand-over %.*s`.",
            SLICE_ARG(heir->name));
    } else {
        (void)snprintf(way, sizeof way,
                       "Let another member take its place: `muster registration hand-over %.*s`, "
                       "then `muster cluster remove %.*s`.",
                       SLICE_ARG(heir->name), SLICE_ARG(machine->name));
    }
    struct slice words =
        view_text(&call->arena, "[%s] %.*s is the registered machine; nothing was changed\n%s",
                  refusal_name(REFUSAL_REGISTERED_MACHINE), SLICE_ARG(machine->name), way);
    return call_error(call, RPC_REFUSED + (uint64_t)REFUSAL_REGISTERED_MACHINE, words);
}

static bool is_voter(const struct call *call, uint64_t node_id)
{
    struct consensus_status raft;
    consensus_status(call->daemon->consensus, &raft);
    for (size_t i = 0; i < raft.member_count; i++) {
        if (raft.members[i].node_id == node_id) {
            return raft.members[i].role == MEMBER_VOTER;
        }
    }
    return false;
}

/* This node had only just begun to lead, and knows now who else lives. */
static void remove_again(struct call *call)
{
    if (daemon_leads(call->daemon)) {
        call_fail_if(call, handle_cluster_remove(call, call->in));
    } else {
        call_fail_unchanged(call, fail_as(STATUS_UNREACHABLE, CODED_LEADER_REPLACED()));
    }
}

/* A voter loses its vote first: who leaves is gone as soon as the state says so, and must not be
 * missed by then. */
static struct status remove_other(struct call *call, uint64_t node_id, bool force)
{
    struct daemon *daemon = call->daemon;
    if (!is_voter(call, node_id) || is_kept(call, node_id, force)) {
        return propose_removal(call, node_id, force);
    }
    if (!membership_lets_go(daemon->membership, node_id)) {
        if (!membership_wait(daemon->membership, node_id, call, remove_again)) {
            return call_refuse(call, REFUSAL_QUORUM_AT_RISK);
        }
        return OK;
    }
    struct removal *removal = arena_alloc(&call->arena, 1, sizeof *removal);
    *removal = (struct removal){.node_id = node_id, .force = force};
    call->state = removal;
    call->change.context = call;
    const struct status status =
        consensus_assign(daemon->consensus, node_id, MEMBER_STANDBY, &call->change, on_demoted);
    if (failed(status)) {
        return call_fail_unchanged(call, again_if_busy(status));
    }
    call->changing = true;
    call_hold(call);
    return OK;
}

/* A leader does not remove itself: it lets another lead, who is then asked. */
static void on_handed_over(struct membership_change *change, struct status status)
{
    struct call *call = change->context;
    if (failed(status)) {
        call_fail(call, wrap(status, "transfer the leadership first"));
    } else {
        call_fail(call, fail_as(STATUS_UNREACHABLE, CODED_LEADER_TRANSFERRED()));
    }
    call_release(call);
}

static struct status give_way(struct call *call)
{
    struct daemon *daemon = call->daemon;
    call->change.context = call;
    struct status status = consensus_transfer(daemon->consensus, 0, call_patience_ms(call),
                                              &call->change, on_handed_over);
    if (status.code == STATUS_NOT_FOUND && membership_make_heir(daemon->membership)) {
        status = fail_as(STATUS_BUSY, CODED_LEADER_PREPARES_SUCCESSOR());
    }
    if (failed(status)) {
        return again_if_busy(wrap(status, "transfer the leadership first"));
    }
    call_hold(call);
    return OK;
}

struct status handle_cluster_remove(struct call *call, const struct rpc_remove *in)
{
    struct member member;
    struct status status = view_member_named(call->daemon, &call->arena, in->name, &member);
    if (!failed(status) && !in->force) {
        status = check_key_is_stored(call, member.node_id, member.name);
    }
    if (!failed(status) && !in->force) {
        status = check_not_machine(call, &member);
    }
    if (failed(status)) {
        return status;
    }
    if (member.node_id != call->daemon->identity.node_id) {
        return remove_other(call, member.node_id, in->force);
    }
    if (!has_other_members(call, member.node_id)) {
        return propose_removal(call, member.node_id, in->force);
    }
    return give_way(call);
}

/* ---- Handing over ---- */

static void on_transferred(struct membership_change *change, struct status status)
{
    struct call *call = change->context;
    if (failed(status)) {
        call_fail_unchanged(call, wrap(status, "hand over"));
    } else {
        call_done(call, "another node is now the leader");
    }
    call_release(call);
}

/* Waiting for it would be in vain. One that is only behind, or has just restarted, is waited for. */
static struct status may_lead(const struct call *call, const struct member *member)
{
    const struct neighbour *told = neighbours_find(call->daemon->neighbours, member->node_id);
    if (!is_voter(call, member->node_id)) {
        return fail_as(STATUS_REFUSED, CODED_NO_VOTE(member->name));
    }
    if (member->quarantine != QUARANTINE_NONE) {
        return fail_as(STATUS_REFUSED, CODED_MEMBER_DAMAGED(member->name));
    }
    if (told != NULL && told->suspended && !is_heard(call, member->node_id)) {
        return fail_as(STATUS_REFUSED,
                       CODED_SUCCESSOR_SUSPENDED(member->name, told->reason, told->remedy));
    }
    return OK;
}

struct status handle_cluster_transfer(struct call *call, const struct rpc_name *in)
{
    struct member member = {0};
    struct status status =
        in->name.size == 0 ? OK : view_member_named(call->daemon, &call->arena, in->name, &member);
    if (!failed(status) && member.node_id == call->daemon->identity.node_id) {
        return call_done(call, "%s is already the leader", call->daemon->config.name);
    }
    if (!failed(status) && member.node_id != 0) {
        status = may_lead(call, &member);
    }
    if (!failed(status)) {
        call->change.context = call;
        status = again_if_busy(consensus_transfer(call->daemon->consensus, member.node_id,
                                                  call_patience_ms(call), &call->change,
                                                  on_transferred));
    }
    if (failed(status)) {
        return call_fail_unchanged(call, status);
    }
    call->changing = true;
    call_hold(call);
    return OK;
}
