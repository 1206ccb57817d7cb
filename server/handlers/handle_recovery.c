/*
 * Handlers for the day when most members are lost: cluster.position, cluster.recover,
 * cluster.recovery_key and snapshot.*.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/log.h"
#include "handlers.h"
#include "node/call.h"
#include "node/daemon.h"
#include "protocol/recovery.h"
#include "protocol/rpc_frame.h"
#include "repair/position.h"
#include "repair/recoverer.h"
#include "repair/restorer.h"
#include "repair/sealed_snapshot.h"
#include "repair/snapshotter.h"

void handle_cluster_position(struct call *call)
{
    struct rpc_empty params;
    struct rpc_position position;
    if (!call_params(call, &params)) {
        return;
    }
    struct status status = position_of(call->daemon, &call->arena, &position);
    if (failed(status)) {
        call_fail(call, status);
    } else {
        call_reply(call, &position);
    }
}

void handle_cluster_recover(struct call *call)
{
    recoverer_begin(call->daemon->recoverer, call);
}

static void on_key_taken(struct call *call, struct apply_outcome outcome)
{
    const struct identity *identity = &call->daemon->identity;
    struct secret key = {0};
    struct buffer text = {0};
    (void)outcome;
    struct status status = snapshot_recovery_key(secret_slice(&identity->keys.key), &key);
    if (!failed(status)) {
        status = recovery_key_format(secret_slice(&key), &text);
    }
    if (failed(status)) {
        call_fail(call, status);
    } else {
        const struct rpc_recovery_key answer = {
            .key = buffer_slice(&text),
            .key_epoch = identity->keys.epoch,
        };
        call_reply(call, &answer);
    }
    secret_wipe_buffer(&text);
    secret_release(&key);
}

/* That it was taken is known before it is given. */
void handle_recovery_key(struct call *call)
{
    struct rpc_empty params;
    struct command command = {
        .type = COMMAND_RECOVERY_KEY_TAKE,
        .body.recovery_key_take = {.key_epoch = call->daemon->identity.keys.epoch},
    };
    if (call_params(call, &params)) {
        call_propose(call, &command, on_key_taken);
    }
}

/* ---- Snapshots ---- */

static void on_noted(struct call *call, struct apply_outcome outcome)
{
    const struct rpc_noted noted = {
        .message = slice_of("recorded in the audit log"),
        .index = store_applied_index(call->daemon->store),
    };
    (void)outcome;
    call_reply(call, &noted);
}

void handle_snapshot_note(struct call *call)
{
    struct rpc_name params;
    if (call_params(call, &params)) {
        struct command command = {.type = COMMAND_SNAPSHOT_TAKE,
                                  .body.snapshot_take.node = params.name};
        call_propose(call, &command, on_noted);
    }
}

/* The entry that a snapshot must hold: whatever was acknowledged before it was asked for stands before the
 * note. */
static uint64_t noted_index(struct call *call, const struct rpc_frame *frame)
{
    struct rpc_noted noted = {0};
    return frame->error == 0 && !failed(codec_decode(&rpc_noted_codec, CODEC_NAMES, frame->result,
                                                     &call->arena, &noted))
               ? noted.index
               : 0;
}

/* The note was answered. Without a quorum nothing can be written down, and a snapshot is what is needed
 * then: it is given, and the log of this node says to whom. */
static void begin_noted(struct call *note, struct slice bytes)
{
    struct call *call = note->connection;
    struct rpc_frame frame = {.error = RPC_INTERNAL};
    bool id_known;
    struct status status = rpc_frame_parse(bytes, &frame, &id_known);
    if (call->answered) {
        /* Its deadline passed. */
    } else if (failed(status)) {
        call_fail(call, status);
    } else if (frame.error == 0 || frame.error == RPC_NO_QUORUM || frame.error == RPC_UNREACHABLE) {
        if (frame.error != 0) {
            log_event(LOG_LEVEL_WARNING, "a snapshot is taken that the audit does not know of",
                      log_text("actor", call->caller.actor),
                      log_text("origin", call->caller.origin), log_slice("why", frame.message));
        }
        const struct rpc_snapshot_begin *begin = call->state;
        snapshotter_begin(call->daemon->snapshotter, call, noted_index(call, &frame),
                          begin->compressed);
    } else {
        call_error(call, frame.error, frame.message);
    }
    call_release(call);
}

/* First the audit, wherever the leader is, in the caller's name; then the snapshot. */
void handle_snapshot_begin(struct call *call)
{
    const struct rpc_name name = {.name = slice_of(call->daemon->config.name)};
    struct rpc_frame note = {.id = 1, .method = slice_of(rpc_methods[RPC_SNAPSHOT_NOTE].name)};
    struct buffer params = {0};
    struct rpc_snapshot_begin *begin = arena_alloc(&call->arena, 1, sizeof *begin);
    if (begin == NULL) {
        call_fail(call, fail(STATUS_NO_MEMORY, "begin a snapshot"));
        return;
    }
    if (!call_params(call, begin)) {
        return;
    }
    call->state = begin;
    struct status status = codec_encode(&rpc_name_codec, CODEC_NAMES, &name, &params);
    note.params = buffer_slice(&params);
    call_hold(call);
    if (failed(status) ||
        !call->daemon->ops->dispatch(call->daemon, &note, &call->caller, call, begin_noted)) {
        call_fail(call, fail(STATUS_NO_MEMORY, "begin a snapshot"));
        call_release(call);
    }
    buffer_release(&params);
}

void handle_snapshot_read(struct call *call)
{
    snapshotter_read(call->daemon->snapshotter, call);
}

void handle_snapshot_upload(struct call *call)
{
    restorer_upload(call->daemon->restorer, call);
}

void handle_snapshot_restore(struct call *call)
{
    restorer_begin(call->daemon->restorer, call);
}
