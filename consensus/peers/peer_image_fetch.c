/*
 * The peer network: fetching another node's state into a file. The other node chooses how it travels.
 *
 *    CONNECTING --TLS, id--> ASKING --their HELLO--> WAITING
 *
 *    WAITING --PIECES_BEGIN--> SURVEYING --all held is said--> PIECES --END--+
 *            --BACKLOG_BEGIN------------------------------> RECEIVING --END--+--> FINISHING --> ENDING
 *
 * A failure leads to ENDING, too. The caller is answered when the stream, the file and the sink are all gone.
 *
 * The other node answers our pings while either end reads its store for pieces.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <endian.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/fault.h"
#include "base/number.h"
#include "image_file.h"
#include "peer_state.h"
#include "piece_sink.h"

#define WORDS_SIZE 160
/* An attempt that gets so many bytes further than the ones before has not met their obstacle. Less can come from buffers. */
#define FURTHER_SIZE ((uint64_t)16 << 20U)

enum fetch_state {
    FETCH_CONNECTING,
    FETCH_ASKING,
    FETCH_WAITING,
    FETCH_RECEIVING,
    FETCH_SURVEYING,
    FETCH_PIECES,
    FETCH_FINISHING,
    FETCH_ENDING,
};

struct image_fetch {
    struct peers *peers;
    struct image_fetch *next;
    struct peer_image *image;
    uint64_t node_id;
    enum fetch_state state;
    struct stream *stream;   /* NULL once closed. */
    struct image_file *file; /* NULL without a backlog, and once closed. */
    struct piece_sink *sink; /* NULL without pieces, and once closed. */
    struct frame_reader reader;
    uint64_t alive_at_ms;
    struct transfer_meter meter;
    bool paused; /* The file does not keep up. */
    struct status result;
};

static uint64_t now(const struct image_fetch *fetch)
{
    return uv_now(fetch->peers->options.loop);
}

/* ---- The end ---- */

static void answer_if_gone(struct image_fetch *fetch)
{
    struct peers *peers = fetch->peers;
    struct image_fetch **at = &peers->fetches;
    if (fetch->stream != NULL || fetch->file != NULL || fetch->sink != NULL) {
        return;
    }
    while (*at != fetch) {
        at = &(*at)->next;
    }
    *at = fetch->next;
    frame_reader_release(&fetch->reader);
    fetch->image->fetch = NULL;
    fetch->image->done(fetch->image, fetch->result);
    free(fetch);
    peers_unreference(peers);
}

static void on_file_closed(void *context)
{
    struct image_fetch *fetch = context;
    fetch->file = NULL;
    answer_if_gone(fetch);
}

static void on_sink_closed(void *context)
{
    struct image_fetch *fetch = context;
    fetch->sink = NULL;
    answer_if_gone(fetch);
}

static void end(struct image_fetch *fetch, struct status result)
{
    if (fetch->state == FETCH_ENDING) {
        return;
    }
    fetch->state = FETCH_ENDING;
    fetch->result = result;
    if (fetch->stream != NULL) {
        stream_close(fetch->stream);
    }
    if (fetch->sink != NULL) {
        piece_sink_close(fetch->sink, on_sink_closed);
    } else if (fetch->file != NULL) {
        image_file_close(fetch->file, on_file_closed);
    }
}

/* ---- What the file or the sink says ---- */

static void on_file_progress(void *context, struct status status)
{
    struct image_fetch *fetch = context;
    if (failed(status)) {
        end(fetch, status);
    } else if (fetch->paused && fetch->stream != NULL) {
        fetch->paused = false;
        fetch->alive_at_ms = now(fetch);
        stream_resume(fetch->stream);
    }
}

static void on_file_finished(void *context, struct status status)
{
    end(context, status);
}

static const struct image_file_handlers file_handlers = {
    .on_progress = on_file_progress,
    .on_finished = on_file_finished,
};

static void on_held(void *context, struct slice part)
{
    struct image_fetch *fetch = context;
    struct status status;
    if (part.size == 0) {
        fetch->state = FETCH_PIECES;
    }
    do {
        const size_t size = number_min(part.size, FRAME_IMAGE_SIZE_MAX);
        status =
            peers_write_frame(fetch->stream, FRAME_PIECES_HELD, (struct slice){part.data, size});
        part.size -= size;
        part.data = part.size > 0 ? (const char *)part.data + size : NULL;
    } while (part.size > 0 && !failed(status));
    if (failed(status)) {
        end(fetch, status);
    }
}

static const struct piece_sink_handlers sink_handlers = {
    .on_held = on_held,
    .on_progress = on_file_progress,
    .on_finished = on_file_finished,
};

/* ---- How far it is ---- */

static void tell_failures(const struct image_fetch *fetch)
{
    const struct peer_attempts *attempts = &fetch->image->attempts;
    struct buffer frame = {0};
    if (fetch->sink != NULL &&
        frame_put_failures(&frame, attempts->failure_count, attempts->failure.message)) {
        const struct slice bytes = buffer_slice(&frame);
        (void)failed(stream_write(fetch->stream, &bytes, 1)); /* on_close tells. */
    }
    buffer_release(&frame);
}

static void note_progress(struct image_fetch *fetch, uint64_t done_size, uint64_t total_size)
{
    struct peer_attempts *attempts = &fetch->image->attempts;
    transfer_meter_note(&fetch->meter, done_size, total_size, now(fetch));
    if (attempts->failure_count == 0) {
        attempts->furthest_size = done_size;
    } else if (done_size > attempts->furthest_size + FURTHER_SIZE) {
        *attempts = (struct peer_attempts){.furthest_size = done_size};
        tell_failures(fetch);
    }
}

/* ---- What the stream says ---- */

static void on_open(struct stream *stream, void *context)
{
    struct image_fetch *fetch = context;
    struct buffer hello = {0};
    if (fetch->state != FETCH_CONNECTING) {
        return;
    }
    uint64_t id = peers_id_of(stream);
    if (id != fetch->node_id) {
        end(fetch, fail(STATUS_UNAUTHORIZED, "node %016llx answers at this address",
                        (unsigned long long)id));
        return;
    }
    fetch->state = FETCH_ASKING;
    fetch->alive_at_ms = now(fetch);
    const struct frame_ask ask = {fetch->image->applied_index, fetch->image->needed_index};
    struct status status = fail(STATUS_NO_MEMORY, "ask for the state");
    if (frame_put_hello(&hello, FRAME_HELLO_VERSION, PURPOSE_IMAGE, fetch->peers->address) &&
        frame_put_ask(&hello, &ask)) {
        struct slice piece = buffer_slice(&hello);
        status = stream_write(stream, &piece, 1);
    }
    buffer_release(&hello);
    if (failed(status)) {
        end(fetch, status);
    }
}

static struct status on_backlog_begin(struct image_fetch *fetch, const struct frame *frame)
{
    char words[WORDS_SIZE];
    uint64_t done_size = 0;
    uint64_t total_size = 0;
    struct status status = frame_get_progress(frame, &done_size, &total_size);
    if (!failed(status)) {
        status = image_file_open(fetch->peers->options.loop, fetch->image->backlog_path,
                                 &file_handlers, fetch, &fetch->file);
    }
    if (failed(status)) {
        return status;
    }
    fetch->state = FETCH_RECEIVING;
    fetch->image->kind = PEER_BACKLOG;
    note_progress(fetch, 0, total_size);
    (void)snprintf(words, sizeof words, "receiving a backlog of %llu bytes",
                   (unsigned long long)total_size);
    peers_say(fetch->peers, fetch->node_id, words);
    return OK;
}

static struct status on_pieces_begin(struct image_fetch *fetch)
{
    const struct piece_sink_options options = {
        .loop = fetch->peers->options.loop,
        .machine = fetch->peers->options.machine,
        .path = fetch->image->pieces_path,
        .handlers = &sink_handlers,
        .context = fetch,
    };
    if (options.machine == NULL) {
        return fail(STATUS_INVALID, "the peer sends pieces, and this node takes none");
    }
    const struct status status = piece_sink_open(&options, &fetch->sink);
    if (failed(status)) {
        return status;
    }
    fetch->state = FETCH_SURVEYING;
    fetch->image->kind = PEER_PIECES;
    tell_failures(fetch);
    peers_say(fetch->peers, fetch->node_id, "receiving the pieces of the state that are missing");
    return OK;
}

static struct status on_pieces_progress(struct image_fetch *fetch, const struct frame *frame)
{
    uint64_t done_size = 0;
    uint64_t total_size = 0;
    const struct status status = frame_get_progress(frame, &done_size, &total_size);
    if (!failed(status)) {
        note_progress(fetch, done_size, total_size);
    }
    return status;
}

static struct status add_to_backlog(struct image_fetch *fetch, struct slice bytes, bool *full)
{
    const struct transfer_meter *meter = &fetch->meter;
    fetch->alive_at_ms = now(fetch);
    if (bytes.size > meter->total_size - meter->done_size) {
        return fail(STATUS_CORRUPT, "a backlog is larger than it was said to be");
    }
    note_progress(fetch, meter->done_size + bytes.size, meter->total_size);
    return image_file_add(fetch->file, bytes, full);
}

static struct status on_data(struct image_fetch *fetch, const struct frame *frame)
{
    const struct slice bytes = {.data = frame->bytes, .size = frame->size};
    bool full = false;
    fetch->peers->statistics.bytes_received += FRAME_HEADER_SIZE + frame->size;
    const struct status status = fetch->state == FETCH_PIECES
                                     ? piece_sink_add(fetch->sink, bytes, &full)
                                     : add_to_backlog(fetch, bytes, &full);
    if (!failed(status) && full && !fetch->paused) {
        fetch->paused = true;
        stream_pause(fetch->stream);
    }
    return status;
}

static struct status on_backlog_end(struct image_fetch *fetch, const struct frame *frame)
{
    uint64_t size = 0;
    if (frame->size != FRAME_IMAGE_END_SIZE) {
        return fail(STATUS_INVALID, "the end of a backlog is malformed");
    }
    memcpy(&size, (const uint8_t *)frame->bytes + FRAME_DIGEST_SIZE, sizeof size);
    fetch->state = FETCH_FINISHING;
    image_file_finish(fetch->file, le64toh(size), frame->bytes);
    return OK;
}

static struct status on_frame(struct image_fetch *fetch, const struct frame *frame)
{
    enum frame_refusal refusal = REFUSAL_FAILED;
    struct frame_hello hello;
    struct status status;
    switch (frame->kind) {
    case FRAME_REFUSED: return frame_get_refused(frame, &refusal);
    case FRAME_HELLO:
        status = frame_get_welcome(frame, &hello);
        if (!failed(status)) {
            fetch->state = FETCH_WAITING;
        }
        return status;
    case FRAME_BACKLOG_BEGIN: return on_backlog_begin(fetch, frame);
    case FRAME_PIECES_BEGIN: return on_pieces_begin(fetch);
    case FRAME_PIECES_PROGRESS: return on_pieces_progress(fetch, frame);
    case FRAME_PIECES_DATA:
    case FRAME_IMAGE_DATA: return on_data(fetch, frame);
    case FRAME_PIECES_END:
        fetch->state = FETCH_FINISHING;
        piece_sink_finish(fetch->sink);
        return OK;
    case FRAME_IMAGE_END: return on_backlog_end(fetch, frame);
    case FRAME_NONE:
    case FRAME_PING:
    case FRAME_PONG:
    case FRAME_MESSAGE:
    case FRAME_IMAGE_ASK:
    case FRAME_CATCH_UP_ASK:
    case FRAME_PIECES_HELD:
    case FRAME_FAILURES:
    case FRAME_KIND_COUNT: break;
    }
    return OK;
}

static unsigned allowed_frames(enum fetch_state state)
{
    switch (state) {
    case FETCH_ASKING: return FRAME_BIT(FRAME_HELLO) | FRAME_BIT(FRAME_REFUSED);
    case FETCH_WAITING:
        return FRAME_BIT(FRAME_BACKLOG_BEGIN) | FRAME_BIT(FRAME_PIECES_BEGIN) |
               FRAME_BIT(FRAME_PONG) | FRAME_BIT(FRAME_REFUSED);
    case FETCH_SURVEYING: return FRAME_BIT(FRAME_PONG) | FRAME_BIT(FRAME_REFUSED);
    case FETCH_PIECES:
        return FRAME_BIT(FRAME_PIECES_PROGRESS) | FRAME_BIT(FRAME_PIECES_DATA) |
               FRAME_BIT(FRAME_PIECES_END) | FRAME_BIT(FRAME_PONG) | FRAME_BIT(FRAME_REFUSED);
    case FETCH_RECEIVING:
        return FRAME_BIT(FRAME_IMAGE_DATA) | FRAME_BIT(FRAME_IMAGE_END) | FRAME_BIT(FRAME_PONG) |
               FRAME_BIT(FRAME_REFUSED);
    case FETCH_CONNECTING:
    case FETCH_FINISHING:
    case FETCH_ENDING: break;
    }
    return 0;
}

static void on_read(struct stream *stream, void *context, struct slice bytes)
{
    struct image_fetch *fetch = context;
    const uint64_t received_size = fetch->peers->statistics.bytes_received;
    (void)stream;
    if (fetch->state != FETCH_RECEIVING) {
        fetch->alive_at_ms = now(fetch); /* Once a backlog has begun, only its bytes count. */
    }
    while (bytes.size > 0 && allowed_frames(fetch->state) != 0) {
        struct frame frame;
        struct status status =
            frame_read(&fetch->reader, allowed_frames(fetch->state), &bytes, &frame);
        if (!failed(status) && frame.kind != FRAME_NONE) {
            status = on_frame(fetch, &frame);
        }
        frame_release(&frame);
        if (failed(status)) {
            end(fetch, status);
        }
    }
    if (fetch->peers->statistics.bytes_received > received_size) {
        peers_tell_receiving(fetch->peers, fetch->node_id);
    }
}

static void on_close(struct stream *stream, void *context, struct status reason)
{
    struct image_fetch *fetch = context;
    (void)stream;
    fetch->stream = NULL;
    if (fetch->state == FETCH_FINISHING) {
        return; /* All of it is here; the file will say how it went. */
    }
    if (fetch->state != FETCH_ENDING) {
        end(fetch, failed(reason) ? reason : fail(STATUS_IO, "the transfer ended half way"));
    }
    answer_if_gone(fetch);
}

static const struct stream_handlers handlers = {
    .on_open = on_open,
    .on_read = on_read,
    .on_close = on_close,
};

/* ---- By the clock ---- */

/* A ping keeps the other side, which hears nothing else from us, from cutting us off. */
static void ping(struct image_fetch *fetch)
{
    /* on_close tells of a failure. */
    (void)failed(peers_write_frame(fetch->stream, FRAME_PING, (struct slice){0}));
}

struct image_fetch *image_fetch_tick(struct image_fetch *fetch, uint64_t now_ms)
{
    struct image_fetch *next = fetch->next;
    unsigned dead_ms = fetch->peers->options.dead_ms;
    bool waits = fetch->state == FETCH_WAITING || fetch->state == FETCH_RECEIVING ||
                 fetch->state == FETCH_SURVEYING || fetch->state == FETCH_PIECES;
    if (fetch->state != FETCH_ASKING && !waits) {
        return next;
    }
    if (!fetch->paused && now_ms - fetch->alive_at_ms > dead_ms) {
        end(fetch, fail(STATUS_TIMEOUT, "fetch the state: nothing came for %u ms", dead_ms));
    } else if (waits) {
        ping(fetch);
    }
    return next;
}

void image_fetch_cancel_all(struct peers *peers)
{
    for (struct image_fetch *fetch = peers->fetches; fetch != NULL; fetch = fetch->next) {
        end(fetch, fail(STATUS_UNKNOWN, "fetch the state: the peer network is closing"));
    }
}

struct image_fetch *image_fetch_progress(const struct image_fetch *fetch, struct peer_transfer *out)
{
    *out = (struct peer_transfer){.node_id = fetch->node_id};
    transfer_meter_read(&fetch->meter, now(fetch), out);
    return fetch->next;
}

/* ---- The beginning ---- */

struct status peer_image_fetch(struct peers *peers, struct peer_image *image, uint64_t node_id,
                               peer_image_done done)
{
    struct image_fetch *fetch =
        fault_fires(FAULT_IMAGE_FETCH) ? NULL : alloc_try_zeroed(1, sizeof *fetch);
    if (fetch == NULL) {
        return fail(STATUS_NO_MEMORY, "fetch the state");
    }
    *fetch = (struct image_fetch){.peers = peers, .image = image, .node_id = node_id};
    struct status status = peers_connect(peers, node_id, NULL, &handlers, fetch, &fetch->stream);
    if (failed(status)) {
        free(fetch);
        return status;
    }
    image->done = done;
    image->fetch = fetch;
    fetch->next = peers->fetches;
    peers->fetches = fetch;
    peers_reference(peers);
    return OK;
}

void peer_image_cancel(struct peer_image *image)
{
    if (image->fetch != NULL) {
        end(image->fetch, fail(STATUS_UNKNOWN, "fetch the state: cancelled"));
    }
}
