/*
 * Calls: their life and their answers.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "call.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ask_method.h"
#include "base/alloc.h"
#include "base/clock.h"
#include "base/fault.h"
#include "base/log.h"
#include "base/random.h"
#include "base/secret.h"
#include "catalogue/calls.h"
#include "catalogue/link.h"
#include "daemon.h"
#include "protocol/answer_notes.h"
#include "protocol/rpc_failure.h"
#include "store/command.h"

#define UTF8_SIZE_MAX 4 /* Bytes of a character. */

/* One a tick. The leader takes a new key into use within a tick or two. */
#define KEY_REPEATS_MAX 10

static void call_destroy(struct call *call)
{
    struct daemon *daemon = call->daemon;
    if (call->previous != NULL) {
        call->previous->next = call->next;
    } else {
        daemon->calls = call->next;
    }
    if (call->next != NULL) {
        call->next->previous = call->previous;
    }
    daemon->call_count--;
    daemon->calls_size -= call->params_counted;
    /* What secrets the handler had stands in its arena, whichever side they came from. */
    if (call->row == NULL || call->row->secret_params || call->row->secret_result ||
        call->options.session.size > 0) {
        secret_wipe_buffer(&call->params);
        arena_wipe(&call->arena);
    }
    buffer_release(&call->params);
    arena_release(&call->arena);
    free(call);
}

void call_hold(struct call *call)
{
    call->pending++;
}

void call_release(struct call *call)
{
    assert(call->pending > 0);
    call->pending--;
    if (call->pending == 0) {
        assert(call->answered); /* Whoever gave up the last hold had to answer. */
        call_destroy(call);
    }
}

void call_detach_all(struct daemon *daemon, const void *connection)
{
    for (struct call *call = daemon->calls; call != NULL; call = call->next) {
        if (call->connection == connection) {
            call->connection = NULL;
        }
    }
}

static void send_frame(struct call *call, struct slice frame)
{
    assert(!call->answered);
    call->answered = true;
    if (call->connection != NULL) {
        call->answer(call, frame);
    }
}

/* Answers carry well-formed text only: a message that was cut may end within a character. */
static struct slice presentable(struct slice message)
{
    message.size = message.size > RPC_ERROR_SIZE_MAX ? RPC_ERROR_SIZE_MAX : message.size;
    for (int cut = 0; cut < UTF8_SIZE_MAX && message.size > 0; cut++) {
        if (slice_is_text(message)) {
            return message;
        }
        message.size--;
    }
    return slice_of("the reason is not valid text; see the node's log");
}

/* A call may fail before its options were read. Another node acts on the name, or relays it. */
static bool wants_names(struct call *call)
{
    struct rpc_options options;
    const bool is_of_node = call->is_passed_on || call->caller.role == RPC_ROLE_PEER ||
                            call->row == &rpc_methods[RPC_CLUSTER_ADMIT];
    return is_of_node || call->options.named_errors ||
           (call->params.size > 0 && !failed(call_read_options(call, &options)) &&
            options.named_errors);
}

struct status call_named_error(struct call *call, uint64_t error, struct slice message,
                               struct coded_failure failure)
{
    message = presentable(message);
    if (failure.name.size == 0) {
        failure = rpc_failure_named(error, &failure, message);
    }
    if (!wants_names(call)) {
        failure = (struct coded_failure){0}; /* MessagePack-RPC has no result beside an error. */
    }
    if (!call->answered) {
        struct buffer frame = {0};
        if (!rpc_frame_named_error(&frame, call->id, error, message, &failure)) {
            buffer_release(&frame);
        }
        send_frame(call, buffer_slice(&frame));
        buffer_release(&frame);
    }
    return fail(STATUS_UNKNOWN, "the call was answered");
}

struct status call_error_as(struct call *call, uint64_t error, const struct coded_draft *draft)
{
    const struct coded coded = coded_make(&call->arena, draft);
    return call_named_error(call, error, coded.text, coded_failure_of(&call->arena, &coded));
}

struct status call_error(struct call *call, uint64_t error, struct slice message)
{
    return call_named_error(call, error, message, (struct coded_failure){0});
}

void call_fail(struct call *call, struct status status)
{
    if (status.code == STATUS_NO_QUORUM) {
        call_fail_unchanged(call, status); /* So the code is documented. */
        return;
    }
    call_named_error(call, rpc_error_of_status(status.code), slice_of(status.message),
                     coded_failure_of_status(&status));
}

void call_fail_if(struct call *call, struct status status)
{
    if (failed(status)) {
        call_fail(call, status);
    }
}

struct status call_fail_unchanged(struct call *call, struct status status)
{
    char message[2 * STATUS_MESSAGE_SIZE];
    int reason_size = (int)strcspn(status.message, "\n");
    (void)snprintf(message, sizeof message, "%.*s; nothing was changed%s", reason_size,
                   status.message, status.message + reason_size);
    return call_named_error(call, rpc_error_of_status(status.code), slice_of(message),
                            coded_failure_of_status(&status));
}

struct status call_refuse(struct call *call, enum refusal refusal)
{
    char message[2 * STATUS_MESSAGE_SIZE];
    (void)snprintf(message, sizeof message, "[%s] %s\n%s", refusal_name(refusal),
                   refusal_reason(refusal), refusal_remedy(refusal));
    return call_error(call, RPC_REFUSED + (uint64_t)refusal, slice_of(message));
}

static void release_frame(const struct call *call, struct buffer *frame)
{
    if (call->row->secret_result) {
        secret_wipe_buffer(frame);
    }
    buffer_release(frame);
}

/* The result is the frame from `start` on. */
static void send_result(struct call *call, const struct buffer *frame, size_t start)
{
    if (call->on_result != NULL && call->connection != NULL) {
        call->on_result(call, (struct slice){frame->data + start, frame->size - start});
    }
    send_frame(call, buffer_slice(frame));
}

static struct status encode_with_notes(const struct call *call, const void *result,
                                       struct buffer *frame)
{
    const struct codec *codec = call->row->result;
    struct arena arena = {0};
    void *noted = arena_alloc(&arena, 1, codec->size);
    if (codec->field_count > 0) {
        memcpy(noted, result, codec->size);
        answer_notes_add((enum rpc_method)(call->row - rpc_methods), call->in, noted, &arena);
    }
    const struct status status = codec_encode(codec, CODEC_NAMES, noted, frame);
    arena_release(&arena);
    return status;
}

struct status call_reply(struct call *call, const void *result)
{
    if (call->answered) {
        return OK;
    }
    struct buffer frame = {0};
    rpc_frame_begin_result(&frame, call->id);
    const size_t start = frame.size;
    struct status status = encode_with_notes(call, result, &frame);
    if (!failed(status) && frame.size > RPC_FRAME_SIZE_MAX) {
        status = fail_as(STATUS_BUSY, CODED_CALL_ANSWER_TOO_LARGE(call->row->name));
    }
    if (failed(status)) {
        call_fail(call, wrap(status, "answer"));
    } else {
        send_result(call, &frame, start);
    }
    release_frame(call, &frame);
    return OK;
}

struct status call_done(struct call *call, const char *format, ...)
{
    char message[STATUS_MESSAGE_SIZE];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(message, sizeof message, format, arguments);
    va_end(arguments);
    assert(call->row->result == &rpc_done_codec);
    const struct rpc_done done = {.message = slice_of(message)};
    return call_reply(call, &done);
}

void call_relay(struct call *call, struct slice result)
{
    if (call->answered) {
        return;
    }
    struct buffer frame = {0};
    rpc_frame_begin_result(&frame, call->id);
    if (!buffer_try_append(&frame, result.data, result.size)) {
        call_fail(call, fail(STATUS_NO_MEMORY, "relay an answer"));
    } else {
        send_result(call, &frame, frame.size - result.size);
    }
    release_frame(call, &frame);
}

struct status call_read_options(struct call *call, struct rpc_options *out)
{
    const struct status status =
        call->has_sent_options
            ? OK
            : codec_decode(&rpc_options_codec, CODEC_NAMES, buffer_slice(&call->params),
                           &call->arena, &call->sent_options);
    call->has_sent_options = !failed(status);
    *out = call->sent_options;
    return status;
}

struct status call_decode(struct call *call)
{
    static const char empty_map = (char)0x80;
    struct slice params = buffer_slice(&call->params);
    if (params.size == 0) {
        params = (struct slice){.data = &empty_map, .size = 1};
    }
    void *in = arena_alloc(&call->arena, 1, call->row->params->size);
    call->in = in;
    return codec_decode(call->row->params, CODEC_NAMES, params, &call->arena, in);
}

/* The command that was proposed last will never be applied. */
static struct status fail_proposal(struct call *call, struct status status)
{
    if (status.code == STATUS_NOT_LEADER || status.code == STATUS_NO_QUORUM) {
        status = daemon_no_leader(call->daemon);
    }
    if (!call->part_done) {
        return call_fail_unchanged(call, status);
    }
    status = wrap(fail(STATUS_UNKNOWN, "%s", status.message), "%s: only partly completed",
                  call->row->name);
    call_fail(call, status);
    return status;
}

static struct status fail_unrepeated(struct call *call)
{
    if (call->part_done) {
        return fail_as(STATUS_UNKNOWN, CODED_CALL_UNFINISHED(call->row->name));
    }
    return call_fail_unchanged(call, fail_as(STATUS_BUSY, CODED_LINK_NODE_STOPPING()));
}

static bool may_repeat(const struct call *call)
{
    return !call->part_done && !call->answered && call->route_again != NULL &&
           call->daemon->phase == DAEMON_RUNNING;
}

struct status call_repeat(struct call *call)
{
    if (!may_repeat(call)) {
        return fail_unrepeated(call);
    }
    call->changing = false;
    call->awaits_repeat = true;
    call_hold(call);
    return OK;
}

/* With key_changed, a secret of the call was encrypted just before the cluster key changed. Run again, the handler
 * uses the new key. */
static struct status refuse_proposal(struct call *call, enum refusal refusal)
{
    const bool needs_new_key = refusal == REFUSAL_KEY_CHANGED && call->row->secret_params &&
                               may_repeat(call) && call->repeats < KEY_REPEATS_MAX;
    return refusal == REFUSAL_OVERTAKEN || needs_new_key ? call_repeat(call)
                                                         : call_refuse(call, refusal);
}

static void on_proposed(struct proposal *proposal, struct status status, struct outcome outcome)
{
    struct call *call = proposal->context;
    fault_step(FAULT_CALL_APPLIED);
    if (status.code == STATUS_UNKNOWN) {
        call_fail(call, fail_as(STATUS_UNKNOWN, CODED_CALL_LEADERSHIP_LOST(call->row->name)));
    } else if (failed(status)) {
        fail_proposal(call, status);
    } else if (outcome.code == REFUSAL_OVERTAKEN && call->overtaken != NULL && !call->answered) {
        call_fail_if(call, call->overtaken(call));
        call_release(call);
        return;
    } else if (outcome.code != REFUSAL_NONE) {
        call_fail_if(call, refuse_proposal(call, (enum refusal)outcome.code));
    } else {
        call->part_done = true;
        call->applied_value = outcome.value;
        call_fail_if(call, call->applied(call));
        call_release(call);
        return;
    }
    if (call->not_applied != NULL) {
        call->not_applied(call);
    }
    call_release(call);
}

struct status call_seal(const struct call *call, struct seal_purpose purpose, struct slice plain,
                        struct buffer *out)
{
    const struct keyring *keys = &call->daemon->identity.keys;
    uint8_t nonce[SEAL_NONCE_SIZE];
    if (plain.size == 0) {
        return OK;
    }
    random_bytes(nonce, sizeof nonce);
    return seal_close(secret_slice(&keys->key), (uint32_t)keys->epoch, &purpose, nonce, plain, out);
}

struct status call_propose(struct call *call, struct command *command, call_step applied)
{
    struct daemon *daemon = call->daemon;
    if (!store_takes(daemon->store, command->type)) {
        return call_refuse(call, REFUSAL_LEVEL);
    }
    command->stamp = (struct stamp){
        .at_ms = clock_now_ms(),
        .actor = slice_of(call->caller.actor),
        .origin = slice_of(call->caller.origin),
        .comment = call->options.comment,
    };
    buffer_clear(&daemon->scratch);
    struct status status = fault_fires(FAULT_CALL_PROPOSE)
                               ? fail(STATUS_NO_MEMORY, "propose")
                               : store_encode_command(daemon->store, command, &daemon->scratch);
    if (!failed(status)) {
        call->proposal.context = call;
        call->applied = applied;
        status = consensus_propose(daemon->consensus, &call->proposal,
                                   buffer_slice(&daemon->scratch), on_proposed);
    }
    buffer_clear(&daemon->scratch);
    if (failed(status)) {
        return fail_proposal(call, status);
    }
    call->changing = true;
    call_hold(call);
    return OK;
}

static struct status reply_with_result(struct call *call)
{
    return call_reply(call, call->result);
}

struct status call_change_reply(struct call *call, struct command *command, const void *result)
{
    call->result = result;
    return call_propose(call, command, reply_with_result);
}

struct status call_change(struct call *call, struct command *command, const char *format, ...)
{
    char *message = arena_alloc(&call->arena, 1, STATUS_MESSAGE_SIZE);
    struct rpc_done *done = arena_alloc(&call->arena, 1, sizeof *done);
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(message, STATUS_MESSAGE_SIZE, format, arguments);
    va_end(arguments);
    assert(call->row->result == &rpc_done_codec);
    done->message = slice_of(message);
    return call_change_reply(call, command, done);
}

struct status call_ask(struct call *call, enum rpc_method method, struct slice params,
                       const struct caller *caller, call_answer answer)
{
    const struct rpc_frame frame = {
        .id = 1, .method = slice_of(rpc_methods[method].name), .params = params};
    call_hold(call);
    if (!call->daemon->ops->dispatch(call->daemon, &frame, caller, call, answer)) {
        call_release(call);
        return fail(STATUS_NO_MEMORY, "call %s", rpc_methods[method].name);
    }
    return OK;
}

uint64_t call_patience_ms(const struct call *call)
{
    uint64_t now_ms = clock_monotonic_ms();
    uint64_t left_ms = call->deadline_at_ms > now_ms ? call->deadline_at_ms - now_ms : 0;
    uint64_t try_ms = 2 * call->daemon->config.election_timeout_ms;
    return left_ms > try_ms ? left_ms - try_ms : 0;
}

struct call *call_create(struct daemon *daemon, const struct rpc_frame *frame,
                         const struct caller *caller, void *connection, call_answer answer)
{
    struct call *call = alloc_zeroed(1, sizeof *call);
    if (!buffer_try_append(&call->params, frame->params.data, frame->params.size)) {
        free(call);
        return NULL;
    }
    call->daemon = daemon;
    call->connection = connection;
    call->answer = answer;
    call->id = frame->id;
    call->caller = *caller;
    call->next = daemon->calls;
    if (call->next != NULL) {
        call->next->previous = call;
    }
    daemon->calls = call;
    daemon->call_count++;
    call->params_counted = frame->params.size;
    daemon->calls_size += call->params_counted;
    call->pending = 1;
    return call;
}

static void repeat(struct call *call)
{
    call->awaits_repeat = false;
    call->repeats++;
    call->state = NULL;
    if (call->answered) {
        /* Its deadline passed meanwhile. */
    } else if (call->daemon->phase != DAEMON_RUNNING) {
        call_fail(call, fail_unrepeated(call));
    } else {
        call_fail_if(call, call->route_again(call));
    }
    call_release(call);
}

/* A handler may end other calls, so the list is walked anew after each. */
static void repeat_waiting(struct daemon *daemon)
{
    struct call *call = daemon->calls;
    while (call != NULL) {
        if (call->awaits_repeat) {
            repeat(call);
            call = daemon->calls;
        } else {
            call = call->next;
        }
    }
}

void call_sweep(struct daemon *daemon, uint64_t now_ms)
{
    for (struct call *call = daemon->calls; call != NULL; call = call->next) {
        if (call->answered || now_ms < call->deadline_at_ms) {
            continue;
        }
        if (call->changing) {
            call_fail(call, fail_as(STATUS_UNKNOWN, CODED_CALL_UNFINISHED(call->row->name)));
        } else {
            call_fail(call, fail_as(STATUS_TIMEOUT, CODED_CALL_TIMED_OUT(call->row->name)));
        }
    }
    repeat_waiting(daemon);
}
