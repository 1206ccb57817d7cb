/*
 * Reset of a damaged node: one question, then the same end as every reset.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "resetter.h"

#include "base/array.h"
#include "catalogue/maintenance.h"
#include "cluster/leave.h"
#include "cluster/standing.h"
#include "node/ask.h"
#include "node/call.h"
#include "node/daemon.h"
#include "node/view_text.h"
#include "store/refusal.h"

struct resetter {
    struct daemon *daemon;
    struct ask *ask;
    struct call *call; /* Held while it is asked; else NULL. */
    bool check;
};

void resetter_start(struct daemon *daemon)
{
    daemon->resetter = arena_alloc(&daemon->workers_arena, 1, sizeof *daemon->resetter);
    daemon->resetter->daemon = daemon;
}

void resetter_stop(struct daemon *daemon)
{
    struct resetter *resetter = daemon->resetter;
    ask_cancel(resetter->ask);
    if (resetter->call != NULL) {
        call_fail(resetter->call, fail_as(STATUS_UNREACHABLE, CODED_STOPPING_UNCHANGED()));
        call_release(resetter->call);
    }
    daemon->resetter = NULL;
}

static void write_view(const struct resetter *resetter, struct slice reason,
                       struct rpc_discarded *out)
{
    const struct identity *identity = &resetter->daemon->identity;
    struct arena *arena = &resetter->call->arena;
    struct slice *items = arena_alloc(arena, 3, sizeof *items);
    items[0] = slice_of("its damaged copy of the cluster's state and log");
    items[1] = slice_of("its certificate and the cluster's key");
    items[2] = view_text(arena, "the folder %s", identity->path);
    *out = (struct rpc_discarded){
        .cluster = slice_of(identity->cluster_id),
        .reason = reason.size > 0 ? reason : slice_of("the cluster has removed this node"),
        .items = {.items = items, .count = 3},
        .message =
            slice_of(resetter->check ? "nothing was changed"
                                     : "reset; this node is restarting as a standalone node"),
    };
}

/* No member any more: the damage is of a life that is over. */
static void reset(struct resetter *resetter, struct slice reason)
{
    struct rpc_discarded view;
    write_view(resetter, reason, &view);
    struct status status = OK;
    if (!resetter->check) {
        status = leave_become_standalone(resetter->daemon, reason.size > 0);
    }
    if (failed(status)) {
        call_fail(resetter->call, status);
        return;
    }
    if (!resetter->check) {
        suspension_try(resetter->daemon->suspension);
    }
    call_reply(resetter->call, &view);
}

static void on_standing(void *context, struct status status, uint64_t error, struct slice result)
{
    struct resetter *resetter = context;
    struct rpc_standing answer;
    struct arena arena = {0};
    enum standing_answer found = standing_read(&status, result, &arena, &answer);
    (void)error;
    resetter->ask = NULL;
    if (failed(status)) {
        status.code = STATUS_UNREACHABLE;
        call_fail(resetter->call, wrap(status, "no other node could confirm whether this node is "
                                               "still a member; nothing was changed"));
    } else if (found == STANDING_GONE) {
        reset(resetter, answer.reason);
    } else {
        call_error(resetter->call, RPC_REFUSED + (uint64_t)REFUSAL_STILL_MEMBER,
                   view_text(&resetter->call->arena,
                             "[still_member] This node is a member of its cluster.\n"
                             "`muster cluster rebuild` fetches its data again. Or remove it, with "
                             "`muster cluster remove %s` on another member, then reset it.",
                             resetter->daemon->config.name));
    }
    call_release(resetter->call);
    resetter->call = NULL;
    arena_release(&arena);
}

static bool believe_member(void *context, uint64_t node_id)
{
    const struct resetter *resetter = context;
    const struct identity *identity = &resetter->daemon->identity;
    return numbers_have(identity->members, identity->member_count, node_id);
}

static struct status ask(struct resetter *resetter)
{
    struct daemon *daemon = resetter->daemon;
    struct ask_question question = {
        .addresses = daemon->identity.contacts,
        .believe = believe_member,
        .done = on_standing,
        .context = resetter,
    };
    return standing_ask(daemon, daemon->identity.node_id, &question, &resetter->ask);
}

void resetter_begin(struct resetter *resetter, struct call *call, const struct rpc_reset *in)
{
    struct status status = OK;
    if (resetter->call != NULL) {
        status = fail_as(STATUS_BUSY, CODED_RESET_RUNNING());
    } else if (resetter->daemon->identity.contacts.count == 0) {
        status = fail_as(STATUS_REFUSED, CODED_RESET_NO_WITNESS());
    } else {
        status = ask(resetter);
    }
    if (failed(status)) {
        call_fail(call, status);
        return;
    }
    resetter->check = in->check;
    resetter->call = call;
    call_hold(call);
}
