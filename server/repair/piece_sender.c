/*
 * Running a packer on a worker, at the pace of the caller's reads.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "piece_sender.h"

#include <assert.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/number.h"
#include "catalogue/cluster.h"
#include "catalogue/maintenance.h"
#include "node/call.h"
#include "node/daemon.h"
#include "node/machine_pieces.h"
#include "piece_packer.h"
#include "protocol/schema/recovery.h"

/* With one more piece, this usually fits one part. */
#define FILL_SIZE ((size_t)RPC_SNAPSHOT_PART_MAX / 4 * 3)
/* The workers are shared with searches. */
#define TURN_MS 50U

struct piece_sender {
    struct daemon *daemon;
    uint64_t index;
    uint64_t patience_ms;
    uint64_t give_up_at_ms;
    uint64_t restored_at_ms;
    bool was_read;
    struct status failure;
    atomic_bool is_given_up;

    /* The read that waits, held; or NULL. */
    struct call *call;
    /* The caller has all of `ready` before `ready_at`, and `offset` bytes in all. */
    struct buffer ready;
    size_t ready_at;
    uint64_t offset;
    /* The next answer, but for its bytes. */
    struct rpc_snapshot_part part;

    /* The rest belongs to the worker while it works. */
    bool is_working;
    uv_work_t work;
    /* NULL once all is made, or after a failure. */
    struct piece_packer *packer;
    struct buffer made;
    struct status result;
    _Atomic uint64_t work_ms;
};

struct status piece_sender_create(struct daemon *daemon, uint64_t index, uint64_t patience_ms,
                                  uint64_t restored_at_ms, struct piece_sender **out)
{
    struct piece_packer *packer = NULL;
    const struct status status = piece_packer_open(daemon->store, &daemon->identity, &packer);
    if (failed(status)) {
        return status;
    }
    struct piece_sender *sender = alloc_zeroed(1, sizeof *sender);
    sender->daemon = daemon;
    sender->index = index;
    sender->patience_ms = patience_ms;
    sender->give_up_at_ms = clock_monotonic_ms() + patience_ms;
    sender->restored_at_ms = restored_at_ms;
    sender->packer = packer;
    sender->work.data = sender;
    *out = sender;
    return OK;
}

void piece_sender_destroy(struct piece_sender *sender)
{
    if (sender != NULL) {
        assert(!sender->is_working && sender->call == NULL);
        piece_packer_close(sender->packer);
        buffer_release(&sender->ready);
        buffer_release(&sender->made);
        free(sender);
    }
}

static void pack(uv_work_t *work)
{
    struct piece_sender *sender = work->data;
    const uint64_t began_ms = clock_monotonic_ms();
    const uint64_t work_before_ms = sender->work_ms;
    bool goes_on = true;
    while (goes_on && !sender->is_given_up) {
        sender->result = piece_packer_step(sender->packer, &sender->made);
        const uint64_t spent_ms = clock_monotonic_ms() - began_ms;
        const enum packer_stage stage = piece_packer_stage(sender->packer);
        const bool has_room = sender->made.size < FILL_SIZE && spent_ms < TURN_MS;
        sender->work_ms = work_before_ms + spent_ms;
        goes_on = !failed(sender->result) &&
                  (stage == PACKER_READING || (stage == PACKER_WALKING && has_room));
    }
}

/* ---- On the loop ---- */

static void close_packer(struct piece_sender *sender)
{
    piece_packer_close(sender->packer);
    sender->packer = NULL;
}

static void answer(struct piece_sender *sender)
{
    struct call *call = sender->call;
    sender->call = NULL;
    if (failed(sender->failure)) {
        call_fail(call, sender->failure);
    } else if (!call->answered) {
        const size_t size =
            number_min(sender->ready.size - sender->ready_at, RPC_SNAPSHOT_PART_MAX);
        struct rpc_snapshot_part part = sender->part;
        part.bytes = (struct slice){size > 0 ? sender->ready.data + sender->ready_at : "", size};
        part.work_ms = sender->work_ms;
        sender->ready_at += size;
        sender->offset += size;
        call_reply(call, &part);
    }
    call_release(call);
}

void piece_sender_give_up(struct piece_sender *sender, struct status reason)
{
    if (!failed(sender->failure) && !piece_sender_is_over(sender)) {
        sender->failure = reason;
        sender->is_given_up = true;
        log_event(LOG_LEVEL_WARNING, "no snapshot was made", log_text("reason", reason.message));
    }
    if (!sender->is_working) {
        close_packer(sender);
    }
    if (sender->call != NULL) {
        answer(sender);
    }
}

static void on_packed(uv_work_t *work, int code);

static struct status start_work(struct piece_sender *sender)
{
    struct daemon *daemon = sender->daemon;
    if (store_applied_index(daemon->store) < sender->index) {
        /* A host that was off for a night runs its missed backup while it catches up. */
        if (machine_pieces_is_fetching(daemon)) {
            sender->give_up_at_ms = clock_monotonic_ms() + sender->patience_ms;
        }
        return clock_monotonic_ms() < sender->give_up_at_ms
                   ? OK
                   : fail_as(STATUS_UNREACHABLE, CODED_SNAPSHOT_NODE_BEHIND());
    }
    if (piece_packer_stage(sender->packer) == PACKER_NEW) {
        const struct status status = piece_packer_begin(sender->packer);
        if (failed(status)) {
            return status;
        }
    }
    if (piece_packer_stage(sender->packer) == PACKER_UNSETTLED) {
        const struct snapshot_header origin = {
            .node = slice_of(daemon->config.name),
            .term = daemon->event.term,
            .taken_at_ms = clock_now_ms(),
            .restored_at_ms = sender->restored_at_ms,
        };
        const struct status status =
            piece_packer_settle(sender->packer, &daemon->identity, &origin);
        if (failed(status)) {
            return status;
        }
    }
    if (uv_queue_work(daemon->loop, &sender->work, pack, on_packed) != 0) {
        return fail(STATUS_NO_MEMORY, "start a backup");
    }
    sender->is_working = true;
    return OK;
}

static void advance(struct piece_sender *sender)
{
    if (!sender->is_working && sender->ready_at == sender->ready.size) {
        const struct buffer emptied = sender->ready;
        sender->ready = sender->made;
        sender->ready_at = 0;
        sender->made = emptied;
        buffer_clear(&sender->made);
    }
    if (!sender->is_working && sender->packer != NULL && sender->made.size < FILL_SIZE) {
        const struct status status = start_work(sender);
        if (failed(status)) {
            piece_sender_give_up(sender, status);
        }
    }
    if (sender->call != NULL && (sender->ready_at < sender->ready.size || sender->packer == NULL)) {
        answer(sender);
    }
}

static void note_progress(struct piece_sender *sender)
{
    const struct piece_progress progress = piece_packer_progress(sender->packer);
    sender->part.walked_size = progress.done_size;
    sender->part.state_size = progress.total_size;
    if (piece_packer_stage(sender->packer) == PACKER_DONE) {
        sender->part.ready = true;
        sender->part.lead_offset = piece_packer_stored_size(sender->packer);
        sender->part.size =
            sender->offset + (sender->ready.size - sender->ready_at) + sender->made.size;
        close_packer(sender);
        log_event(LOG_LEVEL_INFO, "a snapshot was made", log_u64("size", sender->part.size));
    }
}

static void on_packed(uv_work_t *work, int code)
{
    struct piece_sender *sender = work->data;
    sender->is_working = false;
    if (code != 0 || sender->is_given_up) {
        piece_sender_give_up(sender, fail_as(STATUS_UNREACHABLE, CODED_DAEMON_STOPPING()));
    } else if (failed(sender->result)) {
        piece_sender_give_up(sender, sender->result);
    } else {
        note_progress(sender);
        advance(sender);
    }
}

struct status piece_sender_know(struct piece_sender *sender, struct slice names)
{
    if (failed(sender->failure)) {
        return sender->failure;
    }
    if (sender->was_read) {
        return fail(STATUS_INVALID, "the names of pieces must come before the first read");
    }
    return piece_packer_know(sender->packer, names);
}

void piece_sender_read(struct piece_sender *sender, struct call *call, uint64_t offset)
{
    if (sender->call != NULL || offset != sender->offset) {
        call_fail(call, fail(STATUS_INVALID, "read one part at a time; the next begins at %llu",
                             (unsigned long long)sender->offset));
        return;
    }
    call_hold(call);
    sender->call = call;
    sender->was_read = true;
    advance(sender);
}

void piece_sender_on_tick(struct piece_sender *sender)
{
    if (sender->was_read) {
        advance(sender);
    }
    if (sender->call != NULL) {
        answer(sender);
    }
}

bool piece_sender_is_over(const struct piece_sender *sender)
{
    return !sender->is_working &&
           (failed(sender->failure) || (sender->part.ready && sender->offset == sender->part.size));
}
