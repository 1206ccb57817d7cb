/*
 * The peer network: sending a peer the pieces of our state that it lacks.
 *
 *     HEARING --the peer has said all that it holds--> SENDING <--> WORKING --that was all--> ENDED
 *
 * The machine's sender makes the bytes in steps on a worker. The next step begins only when the bytes of the last one
 * have gone to the connection, so a slow peer or the rate limit just makes the steps rarer.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/fault.h"
#include "base/number.h"
#include "peer_state.h"

#define UNSENT_SIZE_MAX (1U << 20U) /* Bytes: above it nothing more is written. */
/* Bytes: the names of a state of 500 GB. What the peer holds beyond that is sent again. */
#define HELD_SIZE_MAX ((size_t)128 << 20U)
#define WORDS_SIZE 160

enum source_state {
    SOURCE_HEARING,
    SOURCE_SENDING,
    SOURCE_WORKING,
    SOURCE_ENDED,
};

struct piece_source {
    struct peers *peers;
    /* NULL once the link is closed. */
    struct link *link;
    enum source_state state;
    uv_work_t work;
    /* Sends on, when the rate allows. */
    uv_timer_t timer;
    atomic_bool cancelled;
    struct buffer held;
    struct transfer_meter meter;
    /* The last `progress` that the worker has given. */
    struct machine_progress made;
    /* Of `bytes`, and of the whole transfer. */
    size_t written_size;
    uint64_t sent_size;

    /* The worker's while WORKING. */
    void *sender;
    struct buffer bytes;
    struct machine_progress progress;
    struct status result;
};

static void on_timer_closed(uv_handle_t *handle)
{
    struct piece_source *source = handle->data;
    struct peers *peers = source->peers;
    free(source);
    peers_unreference(peers);
}

static void release(struct piece_source *source)
{
    source->peers->options.machine->pieces->sender_close(source->sender);
    source->peers->source_count--;
    buffer_release(&source->held);
    buffer_release(&source->bytes);
    uv_close((uv_handle_t *)&source->timer, on_timer_closed);
}

void piece_source_end(struct link *link)
{
    struct piece_source *source = link->pieces;
    link->pieces = NULL;
    source->link = NULL;
    atomic_store(&source->cancelled, true);
    (void)uv_timer_stop(&source->timer);
    if (source->state != SOURCE_WORKING) {
        release(source);
    }
}

/* ---- Sending ---- */

static void send_frame(struct link *link, enum frame_kind kind, struct slice bytes)
{
    const struct status status = peers_write_frame(link->stream, kind, bytes);
    if (failed(status)) {
        link_end(link, status);
    }
}

static void send_end(struct piece_source *source)
{
    struct link *link = source->link;
    char words[WORDS_SIZE];
    (void)snprintf(words, sizeof words, "sent %llu bytes of a state of %llu",
                   (unsigned long long)source->sent_size,
                   (unsigned long long)source->meter.total_size);
    peers_say(source->peers, link->node_id, words);
    source->state = SOURCE_ENDED;
    source->peers->statistics.images_served++;
    /* The peer closes the connection, when it has read everything. */
    send_frame(link, FRAME_PIECES_END, (struct slice){0});
}

static void make_bytes(uv_work_t *work)
{
    struct piece_source *source = work->data;
    source->result = source->peers->options.machine->pieces->sender_next(
        source->sender, &source->cancelled, &source->bytes, &source->progress);
    fault_step(FAULT_PIECES_MADE);
}

static void on_bytes_made(uv_work_t *work, int error);
static void on_rate_timer(uv_timer_t *timer);

static void send_on(struct piece_source *source)
{
    struct link *link = source->link;
    while (source->state == SOURCE_SENDING && link->state == LINK_PIECES &&
           stream_unsent_size(link->stream) <= UNSENT_SIZE_MAX) {
        const size_t size =
            number_min(source->bytes.size - source->written_size, FRAME_IMAGE_SIZE_MAX);
        const uint64_t pause_ms = peers_rate_pause_ms(source->peers);
        if (size == 0) {
            source->state = SOURCE_WORKING;
            source->written_size = 0;
            buffer_clear(&source->bytes);
            /* libuv refuses only a call without a function. */
            (void)uv_queue_work(source->peers->options.loop, &source->work, make_bytes,
                                on_bytes_made);
        } else if (pause_ms > 0) {
            (void)uv_timer_start(&source->timer, on_rate_timer, pause_ms, 0);
            return;
        } else {
            peers_charge(source->peers, size);
            send_frame(link, FRAME_PIECES_DATA,
                       (struct slice){source->bytes.data + source->written_size, size});
            source->written_size += size;
            source->sent_size += size;
        }
    }
}

static void on_rate_timer(uv_timer_t *timer)
{
    send_on(timer->data);
}

/* The system's buffers hold many seconds of a slow line. What waits there has not arrived. */
static void measure(struct piece_source *source)
{
    const size_t made_size =
        source->state == SOURCE_WORKING ? 0 : source->bytes.size - source->written_size;
    const uint64_t arrived_size = number_minus(
        source->made.done_size, made_size + stream_unacknowledged_size(source->link->stream));
    transfer_meter_note(&source->meter, number_max(arrived_size, source->meter.done_size),
                        source->made.total_size, uv_now(source->peers->options.loop));
}

static void send_progress(struct piece_source *source)
{
    uint8_t bytes[FRAME_PROGRESS_SIZE];
    const struct machine_progress *progress = &source->progress;
    source->made = *progress;
    measure(source);
    frame_put_progress(bytes, progress->done_size, progress->total_size);
    send_frame(source->link, FRAME_PIECES_PROGRESS, (struct slice){bytes, sizeof bytes});
}

static void on_bytes_made(uv_work_t *work, int error)
{
    struct piece_source *source = work->data;
    (void)error; /* Nobody cancels the work. */
    source->state = SOURCE_ENDED;
    if (source->link == NULL) {
        release(source);
    } else if (source->link->state != LINK_PIECES) {
        return;
    } else if (source->result.code == STATUS_NOT_FOUND) {
        send_end(source);
    } else if (failed(source->result)) {
        link_refuse(source->link, REFUSAL_FAILED, source->result.message);
    } else {
        source->state = SOURCE_SENDING;
        send_progress(source);
        send_on(source);
    }
}

void piece_source_on_drain(struct link *link)
{
    send_on(link->pieces);
}

struct peer_transfer piece_source_progress(const struct link *link)
{
    struct peer_transfer transfer = {.node_id = link->node_id, .sending = true};
    measure(link->pieces);
    transfer_meter_read(&link->pieces->meter, uv_now(link->peers->options.loop), &transfer);
    return transfer;
}

/* ---- The beginning ---- */

struct status piece_source_on_held(struct link *link, struct slice part)
{
    struct piece_source *source = link->pieces;
    const struct machine *machine = link->peers->options.machine;
    if (source->state != SOURCE_HEARING) {
        return fail(STATUS_INVALID, "a peer names pieces after the transfer has begun");
    }
    if (part.size > 0) {
        const size_t size = number_min(part.size, HELD_SIZE_MAX - source->held.size);
        return buffer_try_append(&source->held, part.data, size)
                   ? OK
                   : fail(STATUS_NO_MEMORY, "hear which pieces a peer holds");
    }
    const struct status status =
        machine->pieces->sender_open(machine->context, &source->held, &source->sender);
    if (failed(status)) {
        link_refuse(link, REFUSAL_FAILED, status.message);
        return OK;
    }
    peers_say(link->peers, link->node_id, "sending the pieces of the state that the node lacks");
    source->state = SOURCE_SENDING;
    send_on(source);
    return OK;
}

struct status piece_source_begin(struct link *link)
{
    struct peers *peers = link->peers;
    struct piece_source *source =
        fault_fires(FAULT_PIECES_SERVE) ? NULL : alloc_try_zeroed(1, sizeof *source);
    if (source == NULL) {
        return fail(STATUS_NO_MEMORY, "send the state");
    }
    source->peers = peers;
    source->link = link;
    source->work.data = source;
    (void)uv_timer_init(peers->options.loop, &source->timer);
    source->timer.data = source;
    peers->source_count++;
    peers_reference(peers);
    link->pieces = source;
    link->state = LINK_PIECES;
    return OK;
}
