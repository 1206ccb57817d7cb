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
#include "merge/record_puts.h"
#include "merge/record_revision.h"
#include "node/call.h"
#include "node/daemon.h"

_Static_assert(CONSENSUS_COMMAND_SIZE_MAX >= 3 * RPC_FRAME_SIZE_MAX, "a full frame is taken");

/* Of one submission. Beyond them, records are stored without what was known earlier, or count as duplicates. */
#define SPLITS_MAX 16U
#define REPEATS_MAX 32U

/* All records are proposed in the first round. Only if some were duplicates or late do further rounds follow
 * (record_revision.h). A round is one command, unless what is known of its messages needs more room. */
struct submission {
    struct rpc_submit params;
    uint64_t level;
    size_t first;              /* This round covers the records from here */
    size_t next;               /* to before here. */
    struct codec_list left;    /* What it has yet to store; */
    struct record_batch batch; /* the first of those, which are in flight. */
    bool needs_comparing;
    unsigned splits;
    unsigned repeats;
    size_t accepted;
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

static void propose(struct call *call)
{
    struct submission *submission = call->state;
    const struct codec_list *records = &submission->left;
    size_t own = 2 * call->params.size + records->count * RECORD_DERIVED_KEYS_SIZE_MAX;
    size_t earlier_room = own < CONSENSUS_COMMAND_SIZE_MAX ? CONSENSUS_COMMAND_SIZE_MAX - own : 0;
    struct buffer bodies = {0};
    struct command command = {.type = COMMAND_RECORDS_PUT,
                              .body.records_put.feed = submission->params.feed};
    const struct record_taking taking = {.store = call->daemon->store,
                                         .level = submission->level,
                                         .earlier_room = &earlier_room,
                                         .arena = &call->arena,
                                         .bodies = &bodies,
                                         .in_flight = find_in_flight(call, records),
                                         .made = &submission->batch,
                                         .recalls_all = submission->repeats > 0,
                                         .may_stop = submission->splits < SPLITS_MAX};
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
    if (call->answered) {
        return;
    }
    submission->batch.count = 0;
    submission->first = submission->next;
    struct status status = record_revisions_raise(call->daemon->store, &call->arena, records,
                                                  &submission->next, &submission->left);
    if (failed(status)) {
        call_fail(call, status);
    } else if (submission->left.count > 0) {
        propose(call);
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
    const struct record_batch *batch = &submission->batch;
    submission->accepted += outcome.value;
    submission->needs_comparing = submission->needs_comparing || outcome.value < batch->count ||
                                  (submission->repeats == 0 && has_late(batch));
    submission->left.items = (struct message_record *)submission->left.items + batch->count;
    submission->left.count -= batch->count;
    if (submission->left.count > 0 && !call->answered) {
        submission->splits++;
        propose(call);
        return;
    }
    /* At a lower level the stored bodies lack fields, so they cannot be compared. */
    if (submission->needs_comparing && submission->level >= MESSAGE_RECORD_LEVEL &&
        submission->repeats < REPEATS_MAX) {
        submission->repeats++;
        submission->next = submission->first;
    }
    submission->needs_comparing = false;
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
    submission->left = submission->params.records;
    struct status status = store_level(call->daemon->store, &submission->level);
    if (failed(status)) {
        call_fail(call, status);
    } else {
        propose(call);
    }
}
