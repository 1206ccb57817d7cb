/*
 * The receiving end of a transfer of pieces.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "piece_sink.h"

#include <stdlib.h>
#include <uv.h>

#include "base/alloc.h"
#include "base/fault.h"

enum sink_job {
    JOB_NONE,
    JOB_SURVEY,
    JOB_TAKE,
    JOB_FINISH,
    JOB_CLOSE,
};

struct piece_sink {
    struct piece_sink_options options;
    uv_work_t work;
    /* On a worker now. */
    enum sink_job job;
    bool is_surveyed;
    bool is_finishing;
    /* A job has failed, or the last one is done. */
    bool is_over;
    void (*closed)(void *context);
    struct buffer collected;

    /* The worker's during a job. The bytes are what a survey has found, or what is to be taken. */
    void *receiver;
    struct buffer bytes;
    struct status result;
};

static struct status survey(struct piece_sink *sink)
{
    const struct machine *machine = sink->options.machine;
    if (sink->receiver == NULL) {
        const struct status status =
            machine->pieces->receiver_open(machine->context, sink->options.path, &sink->receiver);
        if (failed(status)) {
            return status;
        }
    }
    const struct status status = machine->pieces->receiver_survey(sink->receiver, &sink->bytes);
    fault_step(FAULT_PIECES_SURVEYED);
    return status;
}

static void run_job(uv_work_t *work)
{
    struct piece_sink *sink = work->data;
    const struct machine_pieces *pieces = sink->options.machine->pieces;
    switch (sink->job) {
    case JOB_SURVEY: sink->result = survey(sink); break;
    case JOB_TAKE:
        sink->result = pieces->receiver_take(sink->receiver, buffer_slice(&sink->bytes));
        fault_step(FAULT_PIECES_TAKEN);
        break;
    case JOB_FINISH: sink->result = pieces->receiver_finish(sink->receiver); break;
    case JOB_CLOSE: pieces->receiver_close(sink->receiver); break;
    case JOB_NONE: break;
    }
}

static enum sink_job choose_job(const struct piece_sink *sink)
{
    if (sink->closed != NULL) {
        return JOB_CLOSE;
    }
    if (sink->is_over) {
        return JOB_NONE;
    }
    if (!sink->is_surveyed) {
        return JOB_SURVEY;
    }
    if (sink->collected.size > 0) {
        return JOB_TAKE;
    }
    return sink->is_finishing ? JOB_FINISH : JOB_NONE;
}

static void on_job_done(uv_work_t *work, int error);

static void start_job(struct piece_sink *sink)
{
    if (sink->job != JOB_NONE) {
        return;
    }
    sink->job = choose_job(sink);
    buffer_clear(&sink->bytes);
    if (sink->job == JOB_TAKE) {
        const struct buffer emptied = sink->bytes;
        sink->bytes = sink->collected;
        sink->collected = emptied;
    }
    if (sink->job != JOB_NONE) {
        /* libuv refuses only a call without a function. */
        (void)uv_queue_work(sink->options.loop, &sink->work, run_job, on_job_done);
    }
}

static void report_survey(struct piece_sink *sink)
{
    const struct piece_sink_options *options = &sink->options;
    if (sink->bytes.size > 0) {
        options->handlers->on_held(options->context, buffer_slice(&sink->bytes));
    }
    if (sink->is_surveyed && sink->closed == NULL) {
        options->handlers->on_held(options->context, (struct slice){0});
    }
}

static void report(struct piece_sink *sink)
{
    const struct piece_sink_options *options = &sink->options;
    if (sink->job == JOB_SURVEY && sink->result.code == STATUS_NOT_FOUND) {
        sink->is_surveyed = true;
        sink->result = OK;
    }
    sink->is_over = failed(sink->result) || sink->job == JOB_FINISH;
    if (sink->job == JOB_FINISH) {
        options->handlers->on_finished(options->context, sink->result);
    } else if (sink->job == JOB_SURVEY && !sink->is_over) {
        report_survey(sink);
    } else {
        options->handlers->on_progress(options->context, sink->result);
    }
}

static void on_job_done(uv_work_t *work, int error)
{
    struct piece_sink *sink = work->data;
    (void)error; /* Nobody cancels the work. */
    if (sink->job == JOB_CLOSE) {
        sink->closed(sink->options.context);
        buffer_release(&sink->collected);
        buffer_release(&sink->bytes);
        free(sink);
        return;
    }
    if (sink->closed == NULL) {
        report(sink);
    }
    sink->job = JOB_NONE;
    start_job(sink);
}

struct status piece_sink_open(const struct piece_sink_options *options, struct piece_sink **out)
{
    struct piece_sink *sink = alloc_try_zeroed(1, sizeof *sink);
    if (sink == NULL) {
        return fail(STATUS_NO_MEMORY, "receive the state");
    }
    sink->options = *options;
    sink->work.data = sink;
    start_job(sink);
    *out = sink;
    return OK;
}

struct status piece_sink_add(struct piece_sink *sink, struct slice bytes, bool *full)
{
    if (!buffer_try_append(&sink->collected, bytes.data, bytes.size)) {
        return fail(STATUS_NO_MEMORY, "receive the state");
    }
    start_job(sink);
    *full = sink->collected.size >= PIECE_SINK_COLLECTED_MAX;
    return OK;
}

void piece_sink_finish(struct piece_sink *sink)
{
    sink->is_finishing = true;
    start_job(sink);
}

void piece_sink_close(struct piece_sink *sink, void (*closed)(void *context))
{
    sink->closed = closed;
    start_job(sink);
}
