/*
 * Handler of records.submit. It connects a call to merge/ingest.h, which does the work.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/clock.h"
#include "catalogue/records.h"
#include "handlers.h"
#include "health/arrivals.h"
#include "merge/ingest.h"
#include "merge/second_copy.h"
#include "node/call.h"
#include "node/daemon.h"
#include "retention/intake.h"

_Static_assert(RPC_RECORDS_MAX <= STORE_RECORDS_MAX, "ingest takes a full request");

/* In the call's arena. */
struct submission {
    /* First: the call's state is taken as either. */
    struct ingest ingest;
    bool is_at_limit;
};

/* The call has its answer already: why a proposal failed, or that the deadline passed. */
static struct status answered(void)
{
    return fail(STATUS_UNKNOWN, "the call was answered");
}

static struct status leadership_lost(void)
{
    return fail_as(STATUS_UNKNOWN, CODED_RECORDS_LEADERSHIP_LOST());
}

static void on_not_applied(struct call *call)
{
    ingest_on_failed(call->state, answered());
}

static struct status on_applied(struct call *call)
{
    if (call->answered) {
        ingest_on_failed(call->state, answered());
        return OK;
    }
    ingest_on_applied(call->state, call->applied_value);
    return OK;
}

static void on_resumed(struct read_barrier *barrier, struct status status)
{
    struct call *call = barrier->context;
    if (failed(status) || call->answered) {
        ingest_on_failed(call->state, leadership_lost());
    } else {
        ingest_on_resumed(call->state);
    }
    call_release(call);
}

static struct status admit(struct call *call, const struct records_put *put)
{
    struct submission *submission = call->state;
    struct intake intake = {.store = call->daemon->store,
                            .config = &call->daemon->config,
                            .deleter = call->daemon->deleter,
                            .size = submission->ingest.batch.size};
    for (const struct record_batch *batch = call->daemon->ingests->in_flight; batch != NULL;
         batch = batch->newer) {
        intake.in_flight_size += batch->size;
    }
    const struct status status = intake_admit(&intake, put);
    submission->is_at_limit = submission->is_at_limit || intake.is_at_limit;
    return status;
}

static struct status propose(void *context, struct command *command)
{
    struct call *call = context;
    const struct status status = admit(call, &command->body.records_put);
    if (failed(status)) {
        return status;
    }
    const struct ingest *ingest = call->state;
    arrivals_announce(call->daemon, ingest->request.feed, ingest->request.records);
    call->not_applied = on_not_applied;
    call_propose(call, command, on_applied);
    return call->answered ? answered() : OK;
}

/* A read barrier returns in a later turn of the loop, and only if this node still leads. */
static struct status yield(void *context)
{
    struct call *call = context;
    call->barrier.context = call;
    if (failed(consensus_read(call->daemon->consensus, &call->barrier, on_resumed))) {
        return leadership_lost();
    }
    call_hold(call);
    return OK;
}

static void reply(void *context, struct status status, size_t accepted)
{
    struct call *call = context;
    const struct submission *submission = call->state;
    const struct ingest *ingest = &submission->ingest;
    if (failed(status)) {
        call_fail(call, status);
        return;
    }
    arrivals_add_records(call->daemon->arrivals, ingest->request.feed, ingest->request.records,
                         accepted, clock_now_ms());
    size_t duplicates = ingest->request.records.count - accepted;
    const uint64_t days = ingest->expired.days;
    call_reply(call, &(struct rpc_submitted){.accepted = accepted,
                                             .duplicates = duplicates,
                                             .shifted = ingest->shifted_count,
                                             .in_other_year = ingest->other_year_count,
                                             .mixed = ingest->mixed_count,
                                             .at_limit = submission->is_at_limit,
                                             .expired = ingest->expired.count,
                                             .retention_days = days,
                                             .grace_days = days < GRACE_DAYS ? days : GRACE_DAYS});
}

struct status handle_records_submit(struct call *call, const struct rpc_submit *in)
{
    static const struct ingest_ops ops = {.propose = propose, .yield = yield, .done = reply};
    if (call->answered) {
        return OK;
    }
    /* No log tells who has acted in muster. Records from an archive do, and only an admin can fetch those. */
    for (size_t i = 0; call->caller.role != RPC_ROLE_ADMIN && i < in->records.count; i++) {
        ((struct message_record *)in->records.items)[i].actions = (struct codec_list){0};
    }
    struct status status =
        in->inexact_times ? second_copy_align(call->daemon->store, call->daemon->ingests->in_flight,
                                              &call->arena, in->records)
                          : OK;
    if (failed(status)) {
        return call_fail_unchanged(call, status);
    }
    const struct ingest_request request = {
        .store = call->daemon->store,
        .list = call->daemon->ingests,
        .feed = in->feed,
        .records = in->records,
        .shifts_zones = in->feed.size > 0,
        .ops = &ops,
        .context = call,
    };
    call->state = arena_alloc(&call->arena, 1, sizeof(struct submission));
    return ingest_start(call->state, &request);
}
