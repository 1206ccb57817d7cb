/*
 * The receiving end of a transfer of pieces, between the loop and the machine's receiver, which runs on a worker.
 *
 *     SURVEYING --the machine has named all that it holds--> TAKING --piece_sink_finish()--> FINISHING --> done
 *
 * One job is on a worker at a time. Meanwhile bytes are collected, up to PIECE_SINK_COLLECTED_MAX; then the caller should
 * stop its source until `on_progress`.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PIECE_SINK_H
#define PIECE_SINK_H

#include <stdbool.h>

#include "consensus/consensus.h"

struct uv_loop_s;
struct piece_sink;

#define PIECE_SINK_COLLECTED_MAX (1U << 20U) /* Bytes. */

struct piece_sink_handlers {
    /* The next part of what the machine holds. An empty part is the last. */
    void (*on_held)(void *context, struct slice part);
    /* Collected bytes have been taken; or something has failed, and only piece_sink_close() is left. */
    void (*on_progress)(void *context, struct status status);
    /* After piece_sink_finish(): the file is whole and on disk, or it is not. */
    void (*on_finished)(void *context, struct status status);
};

struct piece_sink_options {
    struct uv_loop_s *loop;
    /* These three must outlive the sink. */
    const struct machine *machine;
    const char *path;
    const struct piece_sink_handlers *handlers;
    void *context;
};

/* Begin the survey. STATUS_NO_MEMORY. */
MUST_USE struct status piece_sink_open(const struct piece_sink_options *options,
                                       struct piece_sink **out);

/* After the last `on_held`. `*full` is set when enough is collected. STATUS_NO_MEMORY. */
MUST_USE struct status piece_sink_add(struct piece_sink *sink, struct slice bytes, bool *full);

void piece_sink_finish(struct piece_sink *sink);

/* The file stays. No handler is called any more; `closed` is, from the loop, when the worker has let go. */
void piece_sink_close(struct piece_sink *sink, void (*closed)(void *context));

#endif
