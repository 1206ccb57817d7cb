/*
 * Restoring a snapshot on a fresh node.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "restorer.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/units.h"
#include "catalogue/maintenance.h"
#include "node/call.h"
#include "node/daemon.h"
#include "piece_receiver.h"
#include "protocol/methods.h"
#include "restore_plan.h"
#include "sealed_snapshot.h"
#include "succession.h"

#define CHECK_DEADLINE_MS HOUR_MS /* A large file is read on a slow disk. */
#define PATH_SIZE (IDENTITY_PATH_SIZE + 16)

struct restorer {
    struct daemon *daemon;
    char path[PATH_SIZE];
    int file; /* What was uploaded so far; -1. */
    uint64_t size;
    struct restore_plan plan;
    struct piece_receiver *receiver;
    struct call *waiting; /* Held until the receiver's worker is done. */

    struct call *call; /* Held while the worker checks; its arena holds the plan. */
    uv_work_t work;
    bool checking;
    struct secret cluster_key;
    struct lasting_public recovery_key;
    struct status result;
};

static void on_receiver_idle(void *context)
{
    struct restorer *restorer = context;
    struct call *call = restorer->waiting;
    if (call == NULL) {
        return;
    }
    restorer->waiting = NULL;
    if (call->answered) {
        /* Its deadline has passed. */
    } else if (call->row == &rpc_methods[RPC_SNAPSHOT_UPLOAD]) {
        restorer_upload(restorer, call, call->in);
    } else {
        restorer_begin(restorer, call, call->in);
    }
    call_release(call);
}

/* True if the call is refused, or is to be handled again when the receiver's worker is done. */
static bool defer(struct restorer *restorer, struct call *call)
{
    if (restorer->daemon->phase != DAEMON_RUNNING) {
        call_fail(call, fail_as(STATUS_UNREACHABLE, CODED_STOPPING_UNCHANGED()));
        return true;
    }
    if (restorer->checking || restorer->waiting != NULL) {
        call_fail(call, fail_as(STATUS_BUSY, CODED_RESTORE_RUNNING()));
        return true;
    }
    if (piece_receiver_is_working(restorer->receiver)) {
        call_hold(call);
        restorer->waiting = call;
    }
    return restorer->waiting != NULL;
}

void restorer_start(struct daemon *daemon)
{
    struct restorer *restorer = arena_alloc(&daemon->workers_arena, 1, sizeof *restorer);
    restorer->daemon = daemon;
    restorer->file = -1;
    restorer->receiver = piece_receiver_create(daemon, on_receiver_idle, restorer);
    (void)snprintf(restorer->path, sizeof restorer->path, "%.400s/" RESTORER_FILE_NAME,
                   daemon->config.data_directory);
    (void)unlink(restorer->path); /* Of an upload that came to nothing, or was restored. */
    daemon->restorer = restorer;
}

void restorer_step(struct daemon *daemon, uint64_t now_ms)
{
    piece_receiver_sweep(daemon->restorer->receiver, now_ms);
}

void restorer_stop(struct daemon *daemon)
{
    struct restorer *restorer = daemon->restorer;
    on_receiver_idle(restorer);
    if (restorer->call != NULL) {
        struct call *call = restorer->call;
        restorer->call = NULL;
        call_fail(call, fail_as(STATUS_UNREACHABLE, CODED_STOPPING_UNCHANGED()));
        call_release(call);
    }
}

void restorer_free(struct daemon *daemon)
{
    struct restorer *restorer = daemon->restorer;
    if (restorer->file >= 0) {
        (void)close(restorer->file);
    }
    secret_release(&restorer->cluster_key);
    piece_receiver_destroy(restorer->receiver);
}

/* ---- Uploading ---- */

static struct status begin_upload(struct restorer *restorer)
{
    if (restorer->file >= 0) {
        (void)close(restorer->file);
    }
    restorer->size = 0;
    restorer->file = open(restorer->path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    return restorer->file < 0 ? fail_errno(errno, "make %s", restorer->path) : OK;
}

static struct status store_part(struct restorer *restorer, const struct rpc_snapshot_upload *part)
{
    uint64_t most = (restorer->daemon->config.store_size_max_mib << 20U) * 2;
    if (part->offset != restorer->size || restorer->file < 0) {
        return fail_as(STATUS_INVALID, CODED_RESTORE_PART_MISPLACED(restorer->size, part->offset));
    }
    if (restorer->size + part->bytes.size > most) {
        return fail_as(STATUS_FULL, CODED_RESTORE_TOO_LARGE());
    }
    for (size_t done = 0; done < part->bytes.size;) {
        ssize_t count = pwrite(restorer->file, (const char *)part->bytes.data + done,
                               part->bytes.size - done, (off_t)(restorer->size + done));
        if (count < 0 && errno == EINTR) {
            continue;
        }
        if (count < 0) {
            return fail_errno(errno, "write %s", restorer->path);
        }
        done += (size_t)count;
    }
    restorer->size += part->bytes.size;
    return OK;
}

void restorer_upload(struct restorer *restorer, struct call *call,
                     const struct rpc_snapshot_upload *in)
{
    if (defer(restorer, call)) {
        return;
    }
    /* Only where it could be of use: nobody fills a member's disk. */
    struct status status = restore_plan_fresh(restorer->daemon);
    if (!failed(status) && !in->pieces && in->offset == 0) {
        status = begin_upload(restorer);
    }
    if (!failed(status)) {
        status = in->pieces ? piece_receiver_add(restorer->receiver, in->offset, in->bytes)
                            : store_part(restorer, in);
    }
    if (failed(status)) {
        call_fail(call, status);
        return;
    }
    const struct rpc_snapshot_stored stored = {.size = in->offset + in->bytes.size};
    call_reply(call, &stored);
}

/* ---- Checking, on the worker ---- */

static struct status check_header(int file, struct slice lead)
{
    uint8_t bytes[SNAPSHOT_LEAD_SIZE + SNAPSHOT_HEADER_SIZE_MAX];
    if (lead.size > sizeof bytes || pread(file, bytes, lead.size, 0) != (ssize_t)lead.size ||
        memcmp(bytes, lead.data, lead.size) != 0) {
        return fail_as(STATUS_INVALID, CODED_RESTORE_SNAPSHOT_DIFFERS());
    }
    return OK;
}

static void check(uv_work_t *work)
{
    struct restorer *restorer = work->data;
    struct status status = check_header(restorer->file, restorer->plan.lead);
    if (!failed(status)) {
        status = snapshot_unpack(restorer->file, secret_slice(&restorer->cluster_key), -1);
    }
    if (!failed(status) && fsync(restorer->file) != 0) {
        status = fail_errno(errno, "sync %s", restorer->path);
    }
    restorer->result = status;
}

/* ---- Proceeding ---- */

/* A store that cannot be read must not prevent the restore that replaces it. */
static void pack_leftovers(struct store *store, struct succession *succession)
{
    struct buffer packed = {0};
    if (store != NULL &&
        !failed(store_leftovers_pack(store, slice_of(""), succession->at_ms, &packed)) &&
        packed.size > 0 && packed.size <= sizeof succession->leftovers) {
        memcpy(succession->leftovers, packed.data, packed.size);
        succession->leftovers_size = packed.size;
    }
    buffer_release(&packed);
}

static struct status order(struct restorer *restorer, const struct call *call)
{
    struct daemon *daemon = restorer->daemon;
    struct succession *succession = daemon->succession;
    *succession = (struct succession){
        .kind = SUCCESSION_RESTORE,
        .at_ms = clock_now_ms(),
        .by = call->caller,
        .recovery_key = restorer->recovery_key,
    };
    pack_leftovers(daemon->store, succession);
    (void)slice_to_text(call->options.comment, succession->comment, sizeof succession->comment);
    if (restorer->plan.header.pieces > 0) {
        succession->lead_size = restorer->plan.lead.size;
        memcpy(succession->lead, restorer->plan.lead.data, succession->lead_size);
    } else {
        (void)snprintf(succession->file, sizeof succession->file, "%s", restorer->path);
    }
    log_event(LOG_LEVEL_WARNING, "this node is to go on with a snapshot",
              log_slice("cluster", restorer->plan.header.cluster_id),
              log_text("actor", call->caller.actor), log_text("origin", call->caller.origin));
    return secret_copy(&succession->cluster_key, secret_slice(&restorer->cluster_key));
}

static void answer_checked(struct restorer *restorer, struct call *call)
{
    struct rpc_recovery view;
    struct status status = restorer->result;
    if (!failed(status) && !call->answered) {
        status = order(restorer, call);
    }
    bool begins = !failed(status) && !call->answered;
    if (begins) {
        restore_plan_view(&restorer->plan, &view);
        view.begun = true;
        view.message = slice_of("this node is restarting as the cluster's only member");
        call_reply(call, &view);
    } else if (!call->answered) {
        restorer->daemon->succession->kind = SUCCESSION_NONE;
        call_fail(call, status);
    }
    call_release(call);
    if (begins) {
        daemon_stop(restorer->daemon, true, "restoring a snapshot");
    }
}

static void on_checked(uv_work_t *work, int code)
{
    struct restorer *restorer = work->data;
    struct call *call = restorer->call;
    restorer->call = NULL;
    restorer->checking = false;
    if (code != 0) {
        restorer->result = fail_as(STATUS_UNREACHABLE, CODED_STOPPING_UNCHANGED());
    }
    if (call != NULL) {
        answer_checked(restorer, call);
    }
    secret_release(&restorer->cluster_key);
}

/* `out` gets no id if the key is only a temporary one. */
static struct status read_public_half(struct slice text, struct lasting_public *out)
{
    struct secret key = {0};
    struct status status = recovery_key_parse(text, &key);
    const struct slice lasting = snapshot_lasting_key(secret_slice(&key));
    *out = (struct lasting_public){0};
    if (lasting.size > 0) {
        status = lasting_key_public(lasting, out);
    }
    secret_release(&key);
    return status;
}

static struct status start_check(struct restorer *restorer, struct call *call, struct slice key)
{
    struct status status = read_public_half(key, &restorer->recovery_key);
    if (failed(status)) {
        return status;
    }
    if (restorer->plan.header.pieces > 0) {
        restorer->result = piece_receiver_check_end(restorer->receiver, restorer->plan.lead);
        call_hold(call);
        answer_checked(restorer, call);
        secret_release(&restorer->cluster_key);
        return OK;
    }
    if (restorer->file < 0 ||
        restorer->size != snapshot_file_size(&restorer->plan.header, restorer->plan.lead.size)) {
        return fail_as(STATUS_INVALID,
                       CODED_RESTORE_SIZE_DIFFERS(
                           restorer->size,
                           snapshot_file_size(&restorer->plan.header, restorer->plan.lead.size)));
    }
    restorer->work.data = restorer;
    if (uv_queue_work(restorer->daemon->loop, &restorer->work, check, on_checked) != 0) {
        return fail(STATUS_NO_MEMORY, "check the backup");
    }
    restorer->checking = true;
    restorer->call = call;
    call_hold(call);
    call->deadline_at_ms = clock_monotonic_ms() + CHECK_DEADLINE_MS;
    return OK;
}

void restorer_begin(struct restorer *restorer, struct call *call, const struct rpc_restore *in)
{
    struct rpc_recovery view;
    if (defer(restorer, call)) {
        return;
    }
    restorer->plan = (struct restore_plan){
        .daemon = restorer->daemon,
        .arena = &call->arena,
        .uploaded_size = restorer->size + piece_receiver_size(restorer->receiver),
    };
    struct status status = restore_plan_make(&restorer->plan, in, &restorer->cluster_key);
    restore_plan_view(&restorer->plan, &view);
    bool proceeds = !failed(status) && in->proceed && view.problems.count == 0;
    if (!failed(status) && in->unpack && !in->proceed && view.problems.count == 0) {
        status = restorer->plan.header.pieces > 0
                     ? piece_receiver_begin(restorer->receiver, restorer->plan.lead,
                                            secret_slice(&restorer->cluster_key))
                     : fail(STATUS_INVALID, "only a backup of format 4 has pieces to unpack");
    }
    if (proceeds) {
        status = start_check(restorer, call, in->recovery_key);
    } else {
        secret_release(&restorer->cluster_key);
    }
    if (failed(status)) {
        secret_release(&restorer->cluster_key);
        call_fail(call, status);
    } else if (!proceeds) {
        call_reply(call, &view);
    }
}
