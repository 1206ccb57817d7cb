/*
 * Handlers of cluster.rebuild and peer.quarantine: what the operator of a damaged node asks of it, and
 * what that node asks of the leader.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "catalogue/maintenance.h"
#include "cluster/membership_worker.h"
#include "handlers.h"
#include "health/views.h"
#include "node/call.h"
#include "node/daemon.h"
#include "node/names.h"
#include "repair/damage.h"
#include "repair/rebuild.h"
#include "store/command.h"

struct status handle_cluster_rebuild(struct call *call, const struct rpc_rebuild *in)
{
    struct daemon *daemon = call->daemon;
    enum damage_state before = daemon->damage->state;
    struct status status = rebuild_begin(daemon, in->check);
    if (failed(status)) {
        return status;
    }
    if (in->check) {
        return call_done(
            call,
            "%s%s; a rebuild takes this node out of the cluster's configuration, moves "
            "its log and state aside and fetches them from the other members",
            before == DAMAGE_NONE ? "nothing is known to be damaged" : "damaged: ",
            daemon->damage->reason);
    }
    if (before != DAMAGE_NONE && before != DAMAGE_WAITING) {
        return call_done(call, "the rebuild is in progress: %s", damage_state_name(before));
    }
    return call_done(call, "the rebuild has begun; `muster status` shows the progress");
}

struct quarantine_state {
    uint64_t node_id;
    enum quarantine step;
    uint64_t life;
};

/* The node's row as it is now: what was asked, or more. */
static struct status reply(struct call *call)
{
    const struct quarantine_state *state = call->state;
    struct member member;
    struct status status = store_member(call->daemon->store, &call->arena, state->node_id, &member);
    if (failed(status)) {
        return status;
    }
    struct rpc_quarantined answer = {.step = slice_of(quarantine_name(member.quarantine))};
    if (member.quarantine == QUARANTINE_ASKED) {
        answer.why = membership_why_not_out(call->daemon->membership, state->node_id);
    }
    return call_reply(call, &answer);
}

/* The member speaks of itself, over its own certificate; nobody else can. */
struct status handle_peer_quarantine(struct call *call, const struct rpc_quarantine *in)
{
    struct quarantine_state *state = arena_alloc(&call->arena, 1, sizeof *state);
    struct member member;
    if (!daemon_leads(call->daemon) || call->daemon->stopping) {
        return fail_as(STATUS_UNREACHABLE, CODED_DAMAGE_NOT_LEADER());
    }
    if (!quarantine_parse(in->step, &state->step) || state->step == QUARANTINE_OUT) {
        return fail_as(STATUS_INVALID, CODED_DAMAGE_STEP_INVALID());
    }
    state->node_id = call->caller.peer_id;
    state->life = in->life;
    const struct status status =
        store_member(call->daemon->store, &call->arena, state->node_id, &member);
    if (failed(status)) {
        return status;
    }
    call->state = state;
    if (member.quarantine_life == state->life && member.quarantine != QUARANTINE_TOLD &&
        state->step == QUARANTINE_ASKED && member.quarantine != QUARANTINE_NONE) {
        return reply(call); /* It was taken, and what came of it is committed. */
    }
    struct command command = {
        .type = COMMAND_MEMBER_QUARANTINE,
        .body.member_quarantine =
            {
                .node_id = state->node_id,
                .step = (uint64_t)state->step,
                .life = state->life,
                .reason = in->reason,
            },
    };
    return call_propose(call, &command, reply);
}
