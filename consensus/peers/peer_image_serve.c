/*
 * The peer network: sending a peer that is far behind a part of the backlog, if that can serve it,
 * or else the pieces of our state that it lacks.
 *
 *     HEARING --the peer has said all that it holds--> SENDING <--> WORKING --that was all--> ENDED
 *
 * A backlog begins with SENDING. A worker makes the bytes in steps, from the backlog's file or by
 * the machine's sender. The next step begins only when the bytes of the last one have gone to the
 * connection, so a slow peer or the rate limit just makes the steps rarer.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <endian.h>
#include <errno.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/fault.h"
#include "base/number.h"
#include "peer_state.h"

#define UNSENT_SIZE_MAX (1U << 20U) /* Bytes: above it nothing more is written. */
/* Bytes: the names of a state of 500 GB. What the peer holds beyond that is sent again. */
#define HELD_SIZE_MAX ((size_t)128 << 20U)
#define BACKLOG_STEP_SIZE (256U << 10U)
#define WORDS_SIZE 160

enum source_state {
    SOURCE_HEARING,
    SOURCE_SENDING,
    SOURCE_WORKING,
    SOURCE_ENDED,
};

struct image_source {
    struct peers *peers;
    /* NULL once the link is closed. */
    struct link *link;
    enum source_state state;
    /* The file whose next bytes are sent; -1 if pieces are. */
    int backlog_fd;
    uv_work_t work;
    /* Sends on, when the rate allows. */
    uv_timer_t timer;
    atomic_bool cancelled;
    struct buffer held;
    struct transfer_meter meter;
    /* The last `progress` that the worker has given. */
    struct machine_progress made;
    /* How much of `bytes` has been written, and how much of the whole transfer. */
    size_t written_size;
    uint64_t sent_size;

    /* The worker's while WORKING. */
    void *sender;
    /* Of the backlog's bytes so far. */
    EVP_MD_CTX *digest;
    struct buffer bytes;
    struct machine_progress progress;
    struct status result;
};

static bool is_backlog(const struct image_source *source)
{
    return source->backlog_fd >= 0;
}

static void on_timer_closed(uv_handle_t *handle)
{
    struct image_source *source = handle->data;
    struct peers *peers = source->peers;
    free(source);
    peers_unreference(peers);
}

static void release(struct image_source *source)
{
    if (is_backlog(source)) {
        (void)close(source->backlog_fd);
        EVP_MD_CTX_free(source->digest);
    } else {
        source->peers->options.machine->pieces->sender_close(source->sender);
    }
    source->peers->source_count--;
    buffer_release(&source->held);
    buffer_release(&source->bytes);
    uv_close((uv_handle_t *)&source->timer, on_timer_closed);
}

void image_source_end(struct link *link)
{
    struct image_source *source = link->source;
    link->source = NULL;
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

/* The peer closes the connection, when it has read everything. Were it closed here, the peer's next
 * ping would reset it, and what the system has yet to send would be lost. */
static void send_end(struct image_source *source)
{
    struct link *link = source->link;
    char words[WORDS_SIZE];
    if (is_backlog(source)) {
        uint8_t end[FRAME_IMAGE_END_SIZE] = {0};
        const uint64_t size = htole64(source->sent_size);
        (void)EVP_DigestFinal_ex(source->digest, end, NULL); /* The peer refuses a wrong sum. */
        memcpy(end + FRAME_DIGEST_SIZE, &size, sizeof size);
        send_frame(link, FRAME_IMAGE_END, (struct slice){end, sizeof end});
        return;
    }
    (void)snprintf(words, sizeof words, "sent %llu bytes of a state of %llu",
                   (unsigned long long)source->sent_size,
                   (unsigned long long)source->meter.total_size);
    peers_say(source->peers, link->node_id, words);
    send_frame(link, FRAME_PIECES_END, (struct slice){0});
}

/* As the machine's sender_next. */
static struct status read_backlog(struct image_source *source)
{
    struct machine_progress *progress = &source->progress;
    const size_t size = number_min(progress->total_size - progress->done_size, BACKLOG_STEP_SIZE);
    if (size == 0) {
        return fail(STATUS_NOT_FOUND, "the backlog has ended");
    }
    if (!buffer_try_reserve(&source->bytes, size)) {
        return fail(STATUS_NO_MEMORY, "read the backlog");
    }
    const ssize_t got = TEMP_FAILURE_RETRY(read(source->backlog_fd, source->bytes.data, size));
    if (got <= 0) {
        return fail_errno(got < 0 ? errno : EIO, "read the backlog");
    }
    source->bytes.size = (size_t)got;
    progress->done_size += source->bytes.size;
    return EVP_DigestUpdate(source->digest, source->bytes.data, source->bytes.size) == 1
               ? OK
               : fail(STATUS_NO_MEMORY, "hash the backlog");
}

static void make_bytes(uv_work_t *work)
{
    struct image_source *source = work->data;
    if (is_backlog(source)) {
        source->result = read_backlog(source);
        return;
    }
    source->result = source->peers->options.machine->pieces->sender_next(
        source->sender, &source->cancelled, &source->bytes, &source->progress);
    fault_step(FAULT_PIECES_MADE);
}

static void on_bytes_made(uv_work_t *work, int error);
static void on_rate_timer(uv_timer_t *timer);

static void send_on(struct image_source *source)
{
    struct link *link = source->link;
    while (source->state == SOURCE_SENDING && link->state == LINK_SERVED &&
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
            send_frame(link, is_backlog(source) ? FRAME_IMAGE_DATA : FRAME_PIECES_DATA,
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
static void measure(struct image_source *source)
{
    const size_t made_size =
        source->state == SOURCE_WORKING ? 0 : source->bytes.size - source->written_size;
    const uint64_t arrived_size = number_minus(
        source->made.done_size, made_size + stream_unacknowledged_size(source->link->stream));
    transfer_meter_note(&source->meter, number_max(arrived_size, source->meter.done_size),
                        source->made.total_size, uv_now(source->peers->options.loop));
}

static void send_progress(struct image_source *source, enum frame_kind kind)
{
    uint8_t bytes[FRAME_PROGRESS_SIZE];
    frame_put_progress(bytes, source->made.done_size, source->made.total_size);
    send_frame(source->link, kind, (struct slice){bytes, sizeof bytes});
}

static void send_failure(struct image_source *source)
{
    const struct peers_options *options = &source->peers->options;
    if (is_backlog(source) && options->on_backlog_failed != NULL) {
        options->on_backlog_failed(options->context, source->link->node_id, source->result);
    }
    link_refuse(source->link, REFUSAL_FAILED, source->result.message);
}

static void on_bytes_made(uv_work_t *work, int error)
{
    struct image_source *source = work->data;
    (void)error; /* Nobody cancels the work. */
    source->state = SOURCE_ENDED;
    if (source->link == NULL) {
        release(source);
    } else if (source->link->state != LINK_SERVED) {
        return;
    } else if (source->result.code == STATUS_NOT_FOUND) {
        send_end(source);
    } else if (failed(source->result)) {
        send_failure(source);
    } else {
        source->state = SOURCE_SENDING;
        source->made = source->progress;
        measure(source);
        if (!is_backlog(source)) {
            send_progress(source, FRAME_PIECES_PROGRESS);
        }
        send_on(source);
    }
}

void image_source_on_drain(struct link *link)
{
    send_on(link->source);
}

struct peer_transfer image_source_progress(const struct link *link)
{
    struct peer_transfer transfer = {
        .node_id = link->node_id, .sending = true, .is_backlog = is_backlog(link->source)};
    measure(link->source);
    transfer_meter_read(&link->source->meter, uv_now(link->peers->options.loop), &transfer);
    return transfer;
}

/* ---- The beginning ---- */

struct status image_source_on_held(struct link *link, struct slice part)
{
    struct image_source *source = link->source;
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

static void begin_backlog(struct image_source *source)
{
    struct link *link = source->link;
    char words[WORDS_SIZE];
    source->digest = EVP_MD_CTX_new();
    if (source->digest == NULL || EVP_DigestInit_ex(source->digest, EVP_sha256(), NULL) != 1) {
        link_refuse(link, REFUSAL_FAILED, fail(STATUS_NO_MEMORY, "hash the backlog").message);
        return;
    }
    (void)snprintf(words, sizeof words, "sending a backlog of %llu bytes",
                   (unsigned long long)source->progress.total_size);
    peers_say(source->peers, link->node_id, words);
    source->state = SOURCE_SENDING;
    source->made = source->progress;
    send_progress(source, FRAME_BACKLOG_BEGIN);
    send_on(source);
}

static struct image_source *open_source(struct link *link, const struct frame_ask *ask)
{
    struct peers *peers = link->peers;
    const struct peers_options *options = &peers->options;
    uint64_t size = 0;
    const int fd =
        ask->needed_index > 0 && options->backlog_open != NULL
            ? options->backlog_open(options->context, link->node_id, ask->applied_index, &size)
            : -1;
    struct image_source *source = fault_fires(fd >= 0 ? FAULT_IMAGE_SERVE : FAULT_PIECES_SERVE)
                                      ? NULL
                                      : alloc_try_zeroed(1, sizeof *source);
    if (source == NULL) {
        if (fd >= 0) {
            (void)close(fd);
        }
        return NULL;
    }
    source->peers = peers;
    source->link = link;
    source->backlog_fd = fd;
    source->progress.total_size = fd >= 0 ? size : 0;
    source->work.data = source;
    (void)uv_timer_init(options->loop, &source->timer);
    source->timer.data = source;
    peers->source_count++;
    peers_reference(peers);
    return source;
}

void image_source_begin(struct link *link, const struct frame_ask *ask)
{
    if (link->peers->options.machine == NULL) {
        link_refuse(link, REFUSAL_NO_IMAGES, "this node serves no state");
        return;
    }
    if (link->peers->source_count >= PEER_IMAGES_MAX) {
        link_refuse(link, REFUSAL_BUSY,
                    "this node is sending its maximum number of images; try again");
        return;
    }
    link->source = open_source(link, ask);
    if (link->source == NULL) {
        link_refuse(link, REFUSAL_FAILED, fail(STATUS_NO_MEMORY, "send the state").message);
        return;
    }
    link_welcome(link, PURPOSE_IMAGE);
    if (link->state != LINK_SERVED) {
        return;
    }
    if (is_backlog(link->source)) {
        begin_backlog(link->source);
    } else {
        send_frame(link, FRAME_PIECES_BEGIN, (struct slice){0});
    }
}
