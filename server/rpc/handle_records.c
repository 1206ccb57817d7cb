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

_Static_assert(CONSENSUS_COMMAND_SIZE_MAX >= 3 * RPC_FRAME_SIZE_MAX, "a full frame is taken");

static void on_stored(struct call *call, struct apply_outcome outcome)
{
    const struct record_batch *batch = call->state;
    const struct rpc_submitted submitted = {
        .accepted = outcome.value,
        .duplicates = batch->count - outcome.value,
    };
    call_reply(call, &submitted);
}

/* Link the batches that are proposed and not applied yet, if one of these records needs them. Returns the oldest. */
static const struct record_batch *find_in_flight(const struct daemon *daemon,
                                                 const struct codec_list *records)
{
    const struct message_record *record = records->items;
    const struct record_batch *oldest = NULL;
    bool needed = false;
    for (size_t i = 0; i < records->count && !needed; i++) {
        needed = record_needs_recall(&record[i]);
    }
    for (struct call *call = daemon->calls; needed && call != NULL; call = call->next) {
        if (call->applied == on_stored && call->changing) {
            struct record_batch *batch = call->state;
            batch->newer = oldest;
            oldest = batch;
        }
    }
    return oldest;
}

static struct status take_records(struct call *call, const struct rpc_submit *params,
                                  struct buffer *bodies, struct codec_list *puts)
{
    uint64_t level;
    struct status status = store_level(call->daemon->store, &level);
    if (failed(status)) {
        return status;
    }
    size_t own = 2 * call->params.size + params->records.count * RECORD_DERIVED_KEYS_SIZE_MAX;
    size_t earlier_room = own < CONSENSUS_COMMAND_SIZE_MAX ? CONSENSUS_COMMAND_SIZE_MAX - own : 0;
    const struct record_taking taking = {.store = call->daemon->store,
                                         .level = level,
                                         .earlier_room = &earlier_room,
                                         .arena = &call->arena,
                                         .bodies = bodies,
                                         .in_flight =
                                             find_in_flight(call->daemon, &params->records),
                                         .made = call->state};
    return record_puts_make(&taking, &params->records, puts);
}

void handle_records_submit(struct call *call)
{
    struct rpc_submit params;
    struct buffer bodies = {0};
    struct codec_list puts = {0};
    if (!call_params(call, &params)) {
        return;
    }
    call->state = arena_alloc(&call->arena, 1, sizeof(struct record_batch));
    struct status status = call->state == NULL ? fail(STATUS_NO_MEMORY, "take records")
                                               : take_records(call, &params, &bodies, &puts);
    if (failed(status)) {
        call_fail(call, status);
    } else {
        struct command command = {
            .type = COMMAND_RECORDS_PUT,
            .body.records_put = {.feed = params.feed, .records = puts},
        };
        call_propose(call, &command, on_stored);
    }
    buffer_release(&bodies);
}
