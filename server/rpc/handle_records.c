/*
 * Handler of records.submit: taking what producers saw.
 *
 * A request of RPC_FRAME_SIZE_MAX becomes a command of at most thrice that, for each search key
 * repeats a part of the body: within CONSENSUS_COMMAND_SIZE_MAX. What is left is for what the state knows of
 * the messages from earlier.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "handlers.h"
#include "node/call.h"
#include "node/daemon.h"
#include "record_puts.h"
#include "record_revision.h"

_Static_assert(CONSENSUS_COMMAND_SIZE_MAX >= 3 * RPC_FRAME_SIZE_MAX, "a full frame is taken");

/* All records are proposed first. Only if some were duplicates or late do further rounds follow (record_revision.h). */
struct submission {
    struct rpc_submit params;
    uint64_t level;
    struct record_batch batch; /* Of the round in flight, */
    size_t first;              /* which covers the records from here */
    size_t next;               /* to before here. */
    size_t accepted;
    size_t earlier_room;
};

static void on_stored(struct call *call, struct apply_outcome outcome);
static void on_rested(struct read_barrier *barrier, struct status status);

/* Link the batches that are proposed and not applied yet, if one of these records needs them. Returns the oldest. */
static const struct record_batch *find_in_flight(const struct call *own,
                                                 const struct codec_list *records)
{
    const struct message_record *record = records->items;
    const struct record_batch *oldest = NULL;
    bool needed = false;
    for (size_t i = 0; i < records->count && !needed; i++) {
        needed = record_needs_recall(&record[i]);
    }
    for (struct call *call = own->daemon->calls; needed && call != NULL; call = call->next) {
        if (call != own && call->applied == on_stored && call->changing) {
            struct submission *submission = call->state;
            submission->batch.newer = oldest;
            oldest = &submission->batch;
        }
    }
    return oldest;
}

static void propose(struct call *call, const struct codec_list *records)
{
    struct submission *submission = call->state;
    struct buffer bodies = {0};
    struct command command = {.type = COMMAND_RECORDS_PUT,
                              .body.records_put.feed = submission->params.feed};
    const struct record_taking taking = {.store = call->daemon->store,
                                         .level = submission->level,
                                         .earlier_room = &submission->earlier_room,
                                         .arena = &call->arena,
                                         .bodies = &bodies,
                                         .in_flight = find_in_flight(call, records),
                                         .made = &submission->batch,
                                         .recalls_all = records != &submission->params.records};
    struct status status = record_puts_make(&taking, records, &command.body.records_put.records);
    if (failed(status)) {
        call_fail(call, status);
    } else {
        call_propose(call, &command, on_stored);
    }
    buffer_release(&bodies);
}

/* Did a record come after a higher revision of its message? */
static bool has_late(const struct record_batch *batch)
{
    for (size_t i = 0; i < batch->count; i++) {
        if (batch->wholes[i] != NULL && batch->wholes[i]->revision > batch->records[i].revision) {
            return true;
        }
    }
    return false;
}

static void fail_midway(struct call *call)
{
    call_fail(call,
              fail(STATUS_UNKNOWN,
                   "leadership was lost before all records were compared; submit them again"));
}

/* Let the loop serve others before more is compared. */
static void rest(struct call *call)
{
    call->barrier.context = call;
    if (failed(consensus_read(call->daemon->consensus, &call->barrier, on_rested))) {
        fail_midway(call);
    } else {
        call_hold(call);
    }
}

static void next_round(struct call *call)
{
    struct submission *submission = call->state;
    const struct codec_list *records = &submission->params.records;
    struct codec_list raised;
    if (call->answered) {
        return;
    }
    submission->batch.count = 0;
    submission->first = submission->next;
    struct status status = record_revisions_raise(call->daemon->store, &call->arena, records,
                                                  &submission->next, &raised);
    if (failed(status)) {
        call_fail(call, status);
    } else if (raised.count > 0) {
        propose(call, &raised);
    } else if (submission->next < records->count) {
        rest(call);
    } else {
        size_t accepted =
            submission->accepted < records->count ? submission->accepted : records->count;
        call_reply(call, &(struct rpc_submitted){.accepted = accepted,
                                                 .duplicates = records->count - accepted});
    }
}

static void on_rested(struct read_barrier *barrier, struct status status)
{
    struct call *call = barrier->context;
    if (failed(status)) {
        fail_midway(call);
    } else {
        next_round(call);
    }
    call_release(call);
}

static void on_stored(struct call *call, struct apply_outcome outcome)
{
    struct submission *submission = call->state;
    submission->accepted += outcome.value;
    /* At a lower level the stored bodies lack fields, so they cannot be compared. */
    if (submission->level >= MESSAGE_RECORD_LEVEL &&
        (has_late(&submission->batch) || outcome.value < submission->batch.count)) {
        submission->next = submission->first;
    }
    next_round(call);
}

void handle_records_submit(struct call *call)
{
    struct submission *submission = arena_alloc(&call->arena, 1, sizeof *submission);
    if (submission == NULL) {
        call_fail(call, fail(STATUS_NO_MEMORY, "take records"));
        return;
    }
    if (!call_params(call, &submission->params)) {
        return;
    }
    call->state = submission;
    submission->next = submission->params.records.count;
    size_t own = 2 * call->params.size + submission->next * RECORD_DERIVED_KEYS_SIZE_MAX;
    submission->earlier_room =
        own < CONSENSUS_COMMAND_SIZE_MAX ? CONSENSUS_COMMAND_SIZE_MAX - own : 0;
    struct status status = store_level(call->daemon->store, &submission->level);
    if (failed(status)) {
        call_fail(call, status);
    } else {
        propose(call, &submission->params.records);
    }
}
