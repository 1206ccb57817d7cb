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
#include "catalogue/maintenance.h"
#include "catalogue/setup.h"
#include "handlers.h"
#include "node/ask_method.h"
#include "node/call.h"
#include "node/daemon.h"
#include "protocol/methods.h"
#include "protocol/rpc_frame.h"
#include "protocol/schema/recovery.h"
#include "repair/lasting_key.h"
#include "repair/position.h"
#include "repair/recoverer.h"
#include "repair/restorer.h"
#include "repair/sealed_snapshot.h"
#include "repair/snapshotter.h"
#include "store/command.h"

struct status handle_cluster_position(struct call *call, const struct rpc_empty *in)
{
    (void)in;
    struct rpc_position position;
    struct status status = position_of(call->daemon, &call->arena, &position);
    if (failed(status)) {
        return status;
    }
    return call_reply(call, &position);
}

struct status handle_cluster_recover(struct call *call, const struct rpc_recover *in)
{
    recoverer_begin(call->daemon->recoverer, call, in);
    return OK;
}

/* ---- The recovery key ---- */

/* In the call's arena, which is wiped: the node keeps nothing else of the private half. */
struct new_key {
    struct rpc_key_request request;
    uint64_t key_epoch;
    uint8_t bytes[RECOVERY_KEY_LASTING_SIZE];
    struct lasting_public public_half;
};

static struct status give_key(struct call *call, bool is_lasting)
{
    const struct new_key *key = call->state;
    const struct slice bytes = {key->bytes, is_lasting ? sizeof key->bytes : RECOVERY_KEY_SIZE};
    struct buffer text = {0};
    struct backup_view backup;
    struct status status = store_backup(call->daemon->store, &call->arena, &backup);
    if (!failed(status)) {
        status = recovery_key_format(bytes, &text);
    }
    if (!failed(status)) {
        const struct rpc_recovery_key answer = {
            .key = buffer_slice(&text),
            .key_epoch = key->key_epoch,
            .id = slice_of(is_lasting ? key->public_half.id : ""),
            .key_count = backup.keys.count,
        };
        call_reply(call, &answer);
    }
    secret_wipe_buffer(&text);
    return status;
}

static struct status on_key_added(struct call *call)
{
    return give_key(call, true);
}

static struct status on_key_taken(struct call *call)
{
    struct store *store = call->daemon->store;
    const struct new_key *key = call->state;
    struct command command = {
        .type = COMMAND_RECOVERY_KEY_ADD,
        .body.recovery_key_add = lasting_key_command(&key->public_half),
    };
    struct backup_view backup;
    const bool is_lasting = store_takes(store, command.type) &&
                            !failed(store_backup(store, &call->arena, &backup)) &&
                            (key->request.replace || backup.keys.count < BACKUP_KEYS_MAX);
    if (is_lasting && !key->request.pending) {
        return call_propose(call, &command, on_key_added);
    }
    return give_key(call, is_lasting);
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
struct status handle_recovery_key(struct call *call, const struct rpc_key_request *in)
{
    if (in->replace && !in->pending) {
        return fail_as(STATUS_INVALID, CODED_RECOVERY_REPLACE_NEEDS_PENDING());
    }
    if (in->replace && !store_takes(call->daemon->store, COMMAND_RECOVERY_KEY_REPLACE)) {
        return call_refuse(call, REFUSAL_LEVEL);
    }
    struct new_key *key = arena_alloc(&call->arena, 1, sizeof *key);
    struct status status = make_key(&call->daemon->identity.keys, key);
    if (failed(status)) {
        return status;
    }
    struct command command = {.type = COMMAND_RECOVERY_KEY_TAKE,
                              .body.recovery_key_take.key_epoch = key->key_epoch};
    key->request = *in;
    call->state = key;
    return call_propose(call, &command, on_key_taken);
}

/* The public half of a lasting key. `*is_current`: its other half is that of the cluster key `keys`. */
static struct status read_saved_key(struct slice text, const struct keyring *keys,
                                    struct lasting_public *out, bool *is_current)
{
    struct secret key = {0};
    struct secret temporary = {0};
    struct status status = recovery_key_parse(text, &key);
    if (!failed(status) && secret_slice(&key).size != RECOVERY_KEY_LASTING_SIZE) {
        status = fail_as(STATUS_INVALID, CODED_RECOVERY_KEY_NOT_LASTING());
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

struct status handle_recovery_key_saved(struct call *call, const struct rpc_key_saved *in)
{
    struct lasting_public public_half;
    bool is_current = false;
    const struct status status =
        read_saved_key(in->key, &call->daemon->identity.keys, &public_half, &is_current);
    if (failed(status)) {
        return status;
    }
    if (!is_current) {
        return call_refuse(call, REFUSAL_KEY_CHANGED);
    }
    const struct recovery_key_add add = lasting_key_command(&public_half);
    struct command command = {.type = COMMAND_RECOVERY_KEY_ADD, .body.recovery_key_add = add};
    if (in->replace) {
        command.type = COMMAND_RECOVERY_KEY_REPLACE;
        command.body.recovery_key_replace = (struct recovery_key_replace){add.id, add.public_key};
    }
    return call_change(call, &command, "the key opens every backup from now on");
}

/* ---- Snapshots ---- */

static struct status on_noted(struct call *call)
{
    const struct rpc_noted noted = {
        .message = slice_of("recorded in the audit log"),
        .index = store_applied_index(call->daemon->store),
    };
    return call_reply(call, &noted);
}

struct status handle_snapshot_note(struct call *call, const struct rpc_name *in)
{
    struct command command = {.type = COMMAND_SNAPSHOT_TAKE, .body.snapshot_take.node = in->name};
    return call_propose(call, &command, on_noted);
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
    return noted.index;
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
        snapshotter_begin(call->daemon->snapshotter, call, noted_index(call, &frame), call->in);
    } else {
        call_named_error(call, frame.error, frame.message, frame.failure);
    }
    call_release(call);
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
struct status handle_snapshot_begin(struct call *call, const struct rpc_snapshot_begin *in)
{
    if (!in->pieces) {
        return fail_as(STATUS_INVALID, CODED_SNAPSHOT_PIECES_NEEDED());
    }
    const struct note note = {slice_of(call->daemon->config.name), NOTE_DEADLINE_MS};
    struct buffer params = {0};
    struct status status = codec_encode(&note_codec, CODEC_NAMES, &note, &params);
    if (!failed(status)) {
        status =
            call_ask(call, RPC_SNAPSHOT_NOTE, buffer_slice(&params), &call->caller, begin_noted);
    }
    buffer_release(&params);
    return status;
}

struct status handle_snapshot_folder(struct call *call, const struct rpc_empty *in)
{
    (void)in;
    return snapshotter_tell_folder(call->daemon->snapshotter, call);
}

struct status handle_snapshot_known(struct call *call, const struct rpc_snapshot_known *in)
{
    return snapshotter_know(call->daemon->snapshotter, call, in);
}

struct status handle_snapshot_read(struct call *call, const struct rpc_snapshot_read *in)
{
    return snapshotter_read(call->daemon->snapshotter, call, in);
}

struct status handle_snapshot_saved(struct call *call, const struct rpc_snapshot_saved *in)
{
    struct command command = {
        .type = COMMAND_SNAPSHOT_SAVED,
        .body.snapshot_saved = {in->node, in->key_epoch, in->lasting},
    };
    return call_change(call, &command, "recorded as the last backup");
}

struct status handle_snapshot_copied(struct call *call, const struct rpc_snapshot_copied *in)
{
    _Static_assert(RPC_BACKUP_PLACE_SIZE_MAX == BACKUP_PLACE_SIZE_MAX, "the state takes the text");
    if (!slice_equal(in->cluster_id, slice_of(call->daemon->identity.cluster_id))) {
        return fail_as(STATUS_REFUSED, CODED_BACKUP_OF_OTHER_CLUSTER());
    }
    struct command command = {
        .type = COMMAND_SNAPSHOT_COPIED,
        .body.snapshot_copied = {in->taken_at_ms, in->to},
    };
    return call_change(call, &command, "recorded as copied off its host");
}

struct status handle_snapshot_upload(struct call *call, const struct rpc_snapshot_upload *in)
{
    restorer_upload(call->daemon->restorer, call, in);
    return OK;
}

struct status handle_snapshot_restore(struct call *call, const struct rpc_restore *in)
{
    restorer_begin(call->daemon->restorer, call, in);
    return OK;
}
