/*
 * The store's two ends of a state transfer, as consensus calls them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "machine_pieces.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "daemon.h"
#include "store/transfer.h"

/* Bytes to send from one step: enough to be worth a worker's while. */
#define STEP_SIZE ((size_t)512 << 10U)

static struct status sender_open(void *context, struct buffer *held, void **out)
{
    const struct daemon *daemon = context;
    struct transfer_sender *sender = NULL;
    const struct status status = transfer_sender_open(daemon->store, held, &sender);
    *out = sender;
    return status;
}

static struct status sender_next(void *sender, const atomic_bool *cancelled, struct buffer *out,
                                 struct machine_progress *progress)
{
    const struct status status = transfer_sender_next(sender, STEP_SIZE, cancelled, out);
    const struct piece_progress walked = transfer_sender_progress(sender);
    *progress = (struct machine_progress){walked.done_size, walked.total_size};
    return status;
}

static void sender_close(void *sender)
{
    transfer_sender_close(sender);
}

static struct status receiver_open(void *context, const char *path, void **out)
{
    const struct daemon *daemon = context;
    struct transfer_receiver *receiver = NULL;
    const struct status status = transfer_receiver_open(daemon->store, path, &receiver);
    *out = receiver;
    return status;
}

static struct status receiver_survey(void *receiver, struct buffer *held)
{
    return transfer_receiver_survey(receiver, held);
}

static struct status receiver_take(void *receiver, struct slice bytes)
{
    return transfer_receiver_take(receiver, bytes);
}

static struct status receiver_finish(void *receiver)
{
    return transfer_receiver_finish(receiver);
}

static void receiver_close(void *receiver)
{
    transfer_receiver_close(receiver);
}

const struct machine_pieces machine_pieces_of_store = {
    .sender_open = sender_open,
    .sender_next = sender_next,
    .sender_close = sender_close,
    .receiver_open = receiver_open,
    .receiver_survey = receiver_survey,
    .receiver_take = receiver_take,
    .receiver_finish = receiver_finish,
    .receiver_close = receiver_close,
};

bool machine_pieces_is_fetching(const struct daemon *daemon)
{
    struct consensus_status *raft = alloc_zeroed(1, sizeof *raft);
    consensus_status(daemon->consensus, raft);
    const bool is_fetching =
        (raft->transfer_count > 0 && !raft->transfers[0].sending) || raft->catch_up.total_size > 0;
    free(raft);
    return is_fetching;
}
