/*
 * Handlers for the day when most members are lost: cluster.position, cluster.recover,
 * cluster.recovery_key* and snapshot.*.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <openssl/crypto.h>
#include <string.h>

#include "base/log.h"
#include "base/random.h"
#include "handlers.h"
#include "node/call.h"
#include "node/daemon.h"
#include "protocol/recovery.h"
#include "protocol/rpc_frame.h"
#include "repair/lasting_key.h"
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

/* ---- The recovery key ---- */

/* In the call's arena, which is wiped: the node keeps nothing else of the private half. */
struct new_key {
    struct rpc_key_request request;
    uint64_t key_epoch;
    uint8_t bytes[RECOVERY_KEY_LASTING_SIZE];
    struct lasting_public public_half;
};

static void give_key(struct call *call, bool is_lasting)
{
    const struct new_key *key = call->state;
    const struct slice bytes = {key->bytes, is_lasting ? sizeof key->bytes : RECOVERY_KEY_SIZE};
    struct buffer text = {0};
    struct backup_view backup;
    struct status status = store_backup(call->daemon->store, &call->arena, &backup);
    if (!failed(status)) {
        status = recovery_key_format(bytes, &text);
    }
    if (failed(status)) {
        call_fail(call, status);
    } else {
        const struct rpc_recovery_key answer = {
            .key = buffer_slice(&text),
            .key_epoch = key->key_epoch,
            .id = slice_of(is_lasting ? key->public_half.id : ""),
            .key_count = backup.keys.count,
        };
        call_reply(call, &answer);
    }
    secret_wipe_buffer(&text);
}

static void on_key_added(struct call *call, struct apply_outcome outcome)
{
    (void)outcome;
    give_key(call, true);
}

static void on_key_taken(struct call *call, struct apply_outcome outcome)
{
    struct store *store = call->daemon->store;
    const struct new_key *key = call->state;
    struct command command = {
        .type = COMMAND_RECOVERY_KEY_ADD,
        .body.recovery_key_add = lasting_key_command(&key->public_half),
    };
    struct backup_view backup;
    (void)outcome;
    const bool is_lasting = store_takes(store, command.type) &&
                            !failed(store_backup(store, &call->arena, &backup)) &&
                            (key->request.replace || backup.keys.count < BACKUP_KEYS_MAX);
    if (is_lasting && !key->request.pending) {
        call_propose(call, &command, on_key_added);
    } else {
        give_key(call, is_lasting);
    }
}

static struct status make_key(const struct keyring *keys, struct new_key *out)
{
    struct secret temporary = {0};
    struct status status = snapshot_recovery_key(secret_slice(&keys->key), &temporary);
    if (failed(status)) {
        return status;
    }
    out->key_epoch = keys->epoch;
    random_bytes(out->bytes, sizeof out->bytes);
    memcpy(out->bytes, temporary.pages, RECOVERY_KEY_SIZE);
    secret_release(&temporary);
    const struct slice bytes = {.data = out->bytes, .size = sizeof out->bytes};
    return lasting_key_public(snapshot_lasting_key(bytes), &out->public_half);
}

/* That it was taken is known before it is given. */
void handle_recovery_key(struct call *call)
{
    struct rpc_key_request params;
    if (!call_params(call, &params)) {
        return;
    }
    if (params.replace && !params.pending) {
        call_fail(call, fail(STATUS_INVALID, "`replace` needs `pending`\nSave the key, then call "
                                             "cluster.recovery_key_saved."));
        return;
    }
    if (params.replace && !store_takes(call->daemon->store, COMMAND_RECOVERY_KEY_REPLACE)) {
        call_refuse(call, REFUSAL_LEVEL);
        return;
    }
    struct new_key *key = arena_try_alloc(&call->arena, 1, sizeof *key);
    if (key == NULL) {
        call_fail(call, fail(STATUS_NO_MEMORY, "make a recovery key"));
        return;
    }
    struct status status = make_key(&call->daemon->identity.keys, key);
    if (failed(status)) {
        call_fail(call, status);
        return;
    }
    struct command command = {.type = COMMAND_RECOVERY_KEY_TAKE,
                              .body.recovery_key_take.key_epoch = key->key_epoch};
    key->request = params;
    call->state = key;
    call_propose(call, &command, on_key_taken);
}

/* The public half of a lasting key. `*is_current`: its other half is that of the cluster key `keys`. */
static struct status read_saved_key(struct slice text, const struct keyring *keys,
                                    struct lasting_public *out, bool *is_current)
{
    struct secret key = {0};
    struct secret temporary = {0};
    struct status status = recovery_key_parse(text, &key);
    if (!failed(status) && secret_slice(&key).size != RECOVERY_KEY_LASTING_SIZE) {
        status = fail(STATUS_INVALID, "not a lasting recovery key");
    }
    if (!failed(status)) {
        status = snapshot_recovery_key(secret_slice(&keys->key), &temporary);
    }
    if (!failed(status)) {
        *is_current = CRYPTO_memcmp(key.pages, temporary.pages, RECOVERY_KEY_SIZE) == 0;
        status = lasting_key_public(snapshot_lasting_key(secret_slice(&key)), out);
    }
    secret_release(&temporary);
    secret_release(&key);
    return status;
}

static void on_key_saved(struct call *call, struct apply_outcome outcome)
{
    (void)outcome;
    call_done(call, "the key opens every snapshot from now on");
}

void handle_recovery_key_saved(struct call *call)
{
    struct rpc_key_saved params;
    struct lasting_public public_half;
    bool is_current = false;
    if (!call_params(call, &params)) {
        return;
    }
    const struct status status =
        read_saved_key(params.key, &call->daemon->identity.keys, &public_half, &is_current);
    if (failed(status)) {
        call_fail(call, status);
        return;
    }
    if (!is_current) {
        call_refuse(call, REFUSAL_KEY_CHANGED);
        return;
    }
    const struct recovery_key_add add = lasting_key_command(&public_half);
    struct command command = {.type = COMMAND_RECOVERY_KEY_ADD, .body.recovery_key_add = add};
    if (params.replace) {
        command.type = COMMAND_RECOVERY_KEY_REPLACE;
        command.body.recovery_key_replace = (struct recovery_key_replace){add.id, add.public_key};
    }
    call_propose(call, &command, on_key_saved);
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
 * note. 0 if there is no note. */
static uint64_t noted_index(struct call *call, const struct rpc_frame *frame)
{
    struct rpc_noted noted = {0};
    if (frame->error != 0 ||
        failed(codec_decode(&rpc_noted_codec, CODEC_NAMES, frame->result, &call->arena, &noted))) {
        return 0;
    }
    return noted.index != 0 ? noted.index : 1; /* A leader of 0.1.0 names none. */
}

static bool cannot_be_noted(const struct daemon *daemon, uint64_t error)
{
    return daemon->removed || error == RPC_NO_QUORUM || error == RPC_UNREACHABLE ||
           error == RPC_FULL || error == RPC_TIMEOUT || error == RPC_OUTCOME_UNKNOWN;
}

/* The note was answered. When nothing can be written down, a snapshot is needed most: it is given, and the
 * log of this node says to whom. */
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
    } else if (frame.error == 0 || cannot_be_noted(call->daemon, frame.error)) {
        if (frame.error != 0) {
            log_event(LOG_LEVEL_WARNING, "a snapshot is taken that the audit does not know of",
                      log_text("actor", call->caller.actor),
                      log_text("origin", call->caller.origin), log_slice("why", frame.message));
        }
        snapshotter_begin(call->daemon->snapshotter, call, noted_index(call, &frame), call->state);
    } else {
        call_error(call, frame.error, frame.message);
    }
    call_release(call);
}

/* Call a method in the name of `call`'s caller, wherever the leader is. `answered` releases `call`. */
static bool call_leader(struct call *call, enum rpc_method method, const struct codec *codec,
                        const void *message, call_answer answered)
{
    struct rpc_frame frame = {.id = 1, .method = slice_of(rpc_methods[method].name)};
    struct buffer params = {0};
    struct status status = codec_encode(codec, CODEC_NAMES, message, &params);
    frame.params = buffer_slice(&params);
    call_hold(call);
    const bool is_begun =
        !failed(status) &&
        call->daemon->ops->dispatch(call->daemon, &frame, &call->caller, call, answered);
    if (!is_begun) {
        call_release(call);
    }
    buffer_release(&params);
    return is_begun;
}

/* A note waits while too few voters can write. It must end before the caller's deadline. */
#define NOTE_DEADLINE_MS (RPC_DEADLINE_DEFAULT_MS - 2000U)

/* The params of snapshot.note, with one of the options. */
struct note {
    struct slice name;
    uint64_t deadline_ms;
};

static const struct codec_field note_fields[] = {
    CODEC_FIELD(struct note, 1, name, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_FIELD(struct note, 2, deadline_ms, CODEC_U64, RPC_DEADLINE_MAX_MS),
};
static const struct codec note_codec = CODEC(struct note, "note", note_fields);

/* First the audit, then the snapshot. */
void handle_snapshot_begin(struct call *call)
{
    const struct note note = {slice_of(call->daemon->config.name), NOTE_DEADLINE_MS};
    struct rpc_snapshot_begin *begin = arena_try_alloc(&call->arena, 1, sizeof *begin);
    if (begin == NULL) {
        call_fail(call, fail(STATUS_NO_MEMORY, "begin a snapshot"));
        return;
    }
    call->state = begin;
    if (call_params(call, begin) &&
        !call_leader(call, RPC_SNAPSHOT_NOTE, &note_codec, &note, begin_noted)) {
        call_fail(call, fail(STATUS_NO_MEMORY, "begin a snapshot"));
    }
}

static void on_reported(struct call *report, struct slice frame)
{
    (void)frame;
    call_release(report->connection);
}

void handle_snapshot_read(struct call *call)
{
    struct rpc_snapshot_saved saved;
    if (snapshotter_read(call->daemon->snapshotter, call, &saved)) {
        /* If this fails, the status goes on naming the snapshot before. */
        (void)call_leader(call, RPC_SNAPSHOT_SAVED, &rpc_snapshot_saved_codec, &saved, on_reported);
    }
}

static void on_saved(struct call *call, struct apply_outcome outcome)
{
    (void)outcome;
    call_done(call, "recorded as the last backup");
}

void handle_snapshot_saved(struct call *call)
{
    struct rpc_snapshot_saved params;
    if (call_params(call, &params)) {
        struct command command = {
            .type = COMMAND_SNAPSHOT_SAVED,
            .body.snapshot_saved = {params.node, params.key_epoch, params.lasting},
        };
        call_propose(call, &command, on_saved);
    }
}

void handle_snapshot_upload(struct call *call)
{
    restorer_upload(call->daemon->restorer, call);
}

void handle_snapshot_restore(struct call *call)
{
    restorer_begin(call->daemon->restorer, call);
}
