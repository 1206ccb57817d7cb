/*
 * Handlers of node.* and rpc.describe: what this process is, and what it understands.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/hex.h"
#include "catalogue/hosts.h"
#include "cluster/saved.h"
#include "handlers.h"
#include "health/checkup.h"
#include "health/deep_read.h"
#include "health/host_duties.h"
#include "health/views.h"
#include "node/call.h"
#include "node/daemon.h"
#include "protocol/methods.h"
#include "repair/comparer.h"
#include "repair/damaged_files.h"

struct status handle_node_version(struct call *call, const struct rpc_empty *in)
{
    (void)in;
    struct consensus_status *raft = arena_alloc(&call->arena, 1, sizeof *raft);
    consensus_status(call->daemon->consensus, raft);
    const struct rpc_version version = {
        .version = slice_of(MUSTER_VERSION),
        .library = slice_of(raft->library),
        .protocol = RPC_PROTOCOL_VERSION,
        .pid = (uint64_t)getpid(),
        .uptime_ms = clock_monotonic_ms() - call->daemon->started_at_ms,
    };
    return call_reply(call, &version);
}

struct status handle_node_status(struct call *call, const struct rpc_empty *in)
{
    (void)in;
    struct daemon *daemon = call->daemon;
    const struct suspension *suspension = daemon->suspension;
    struct disk_space space = {0};
    uint64_t now_ms = clock_monotonic_ms();
    struct rpc_node_status view = {
        .name = slice_of(daemon->config.name),
        .next_try_in_ms = UINT64_MAX,
        .readable = daemon->store != NULL,
        .clock_ms = clock_now_ms(),
        .store_size_max_mib = daemon->config.store_size_max_mib,
        .damaged_folder = slice_of(daemon->damaged_files->folder.path),
        .damaged_size = daemon->damaged_files->folder.size,
        .host = view_host(daemon, &call->arena, daemon->identity.node_id),
    };
    struct status status = disk_space_of(daemon->config.data_directory, &space);
    if (failed(status)) {
        space = (struct disk_space){0}; /* A disk that does not tell has no room. */
    }
    view.disk =
        slice_of(disk_state_name(failed(status) ? DISK_FULL : disk_watch_state(&daemon->disk)));
    if (daemon->rpc_server != NULL) {
        const struct rpc_server_counts counts = daemon->ops->rpc_counts(daemon->rpc_server);
        view.connections = counts.open;
        view.connections_refused = counts.refused;
        view.connections_cut = counts.cut;
        view.requests_refused = counts.requests_refused;
    }
    view.disk_free = space.free;
    view.disk_size = space.size;
    view.aside = saved_undelivered(daemon->saved);
    view.standing = view_standing(daemon, &call->arena);
    if (call->caller.role == RPC_ROLE_GATEWAY) {
        view.host = (struct rpc_host){0};
        view.damaged_folder = (struct slice){0};
    }
    if (daemon_is_suspended(daemon)) {
        view.suspended = true;
        view.kind = slice_of(suspension_kind_name(suspension->kind));
        view.reason = slice_of(suspension->reason.message);
        view.remedy = slice_of(suspension_remedy(suspension->kind));
        view.since_ms = suspension->since_ms;
        view.attempts = suspension->attempts;
        view.last_try = slice_of(suspension->probed.message);
        if (suspension->next_try_ms != 0) {
            view.next_try_in_ms =
                suspension->next_try_ms > now_ms ? suspension->next_try_ms - now_ms : 0;
        }
    }
    return call_reply(call, &view);
}

struct status handle_node_report(struct call *call, const struct rpc_host *in)
{
    if (!call->caller.is_local) {
        return fail_as(STATUS_REFUSED, CODED_HOST_REPORT_REMOTE());
    }
    host_duties_note(call->daemon->duties, in, clock_monotonic_ms());
    return call_done(call, "Reported.");
}

struct status handle_backup_report(struct call *call, const struct rpc_kept_backups *in)
{
    struct daemon *daemon = call->daemon;
    if (!call->caller.is_local) {
        return fail_as(STATUS_REFUSED, CODED_HOST_REPORT_REMOTE());
    }
    const struct status status = host_duties_note_backups(daemon->duties, in, daemon->config.name);
    return failed(status) ? status : call_done(call, "Reported.");
}

struct status handle_notice_report(struct call *call, const struct rpc_channel_report *in)
{
    if (!call->caller.is_local) {
        return fail_as(STATUS_REFUSED, CODED_HOST_REPORT_REMOTE());
    }
    host_duties_note_channel(call->daemon->duties, in, clock_monotonic_ms());
    return call_done(call, "Reported.");
}

struct status handle_node_retry(struct call *call, const struct rpc_empty *in)
{
    (void)in;
    if (!daemon_is_suspended(call->daemon)) {
        return call_done(call, "this node is not suspended; there is nothing to retry");
    }
    call_done(call, "the disk is being checked; `muster node status` will show the result");
    daemon_retry(call->daemon);
    return OK;
}

static struct status reply_digest(struct call *call, const struct store_digest *digest)
{
    char hex[2 * sizeof digest->bytes + 1];
    hex_encode((struct slice){.data = digest->bytes, .size = sizeof digest->bytes}, hex);
    const struct rpc_digest_view view = {
        .index = digest->index,
        .digest = slice_of(hex),
    };
    return call_reply(call, &view);
}

static void on_deep_digest(struct call *call, const struct deep_read *read)
{
    call_fail_if(call, failed(read->status) ? read->status : reply_digest(call, &read->digest));
}

/* Another member compares: if it has another digest, this node must find out who is wrong, too. */
static void look_at_other(struct call *call, const struct rpc_digest *asked,
                          const struct store_digest *ours)
{
    uint8_t theirs[sizeof ours->bytes];
    if (call->caller.role == RPC_ROLE_PEER && call->daemon->comparer != NULL && asked->index != 0 &&
        hex_decode(asked->digest, theirs, sizeof theirs) &&
        memcmp(theirs, ours->bytes, sizeof theirs) != 0) {
        comparer_on_dispute(call->daemon->comparer, asked->index);
    }
}

struct status handle_node_digest(struct call *call, const struct rpc_digest *in)
{
    struct store_digest digest = {0};
    struct status status = OK;
    if (in->deep) {
        deep_read_begin(call, DEEP_READ_DIGEST, on_deep_digest);
        return OK;
    }
    if (in->index != 0) {
        status = store_digest_at(call->daemon->store, in->index, &digest);
    } else {
        store_digest(call->daemon->store, &digest);
    }
    if (failed(status)) {
        return status;
    }
    look_at_other(call, in, &digest);
    return reply_digest(call, &digest);
}

struct status handle_node_check(struct call *call, const struct rpc_check *in)
{
    checkup_begin(call, in);
    return OK;
}

static const char *kind_name(enum codec_kind kind)
{
    switch (kind) {
    case CODEC_U64: return "number";
    case CODEC_BOOL: return "boolean";
    case CODEC_TEXT: return "text";
    case CODEC_BYTES: return "bytes";
    case CODEC_MESSAGE: return "map";
    case CODEC_LIST: return "list of maps";
    case CODEC_TEXTS: return "list of texts";
    }
    return "text";
}

static union codec_texts describe_fields(struct call *call, const struct codec *codec)
{
    /* What a forwarded call answers is the other method's matter: it has no result of its own. */
    if (codec == NULL) {
        return (union codec_texts){0};
    }
    struct slice *rows = arena_alloc(&call->arena, codec->field_count, sizeof *rows);
    for (size_t i = 0; i < codec->field_count; i++) {
        const struct codec_field *field = &codec->fields[i];
        const struct slice limit =
            field->kind == CODEC_BOOL || field->limit == UINT64_MAX
                ? slice_of("")
                : view_text(&call->arena, " (at most %llu)", (unsigned long long)field->limit);
        rows[i] = view_text(&call->arena, "%s: %s%s%s%.*s%s", field->name, kind_name(field->kind),
                            field->of == NULL ? "" : " ", field->of == NULL ? "" : field->of->name,
                            SLICE_ARG(limit), field->optional ? ", optional" : "");
    }
    return (union codec_texts){.items = rows, .count = codec->field_count};
}

struct status handle_describe(struct call *call, const struct rpc_empty *in)
{
    (void)in;
    struct rpc_method_view *rows = arena_alloc(&call->arena, RPC_METHOD_COUNT, sizeof *rows);
    for (size_t i = 0; i < RPC_METHOD_COUNT; i++) {
        const struct rpc_method_row *row = &rpc_methods[i];
        rows[i] = (struct rpc_method_view){
            .method = slice_of(row->name),
            .role = slice_of(rpc_role_name(row->role)),
            .routing = slice_of(rpc_routing_name(row->routing)),
            .summary = slice_of(row->summary),
            .params = describe_fields(call, row->params),
            .results = describe_fields(call, row->result),
        };
    }
    const struct rpc_description description = {
        .protocol = RPC_PROTOCOL_VERSION,
        .version = slice_of(MUSTER_VERSION),
        .methods = {.items = rows, .count = RPC_METHOD_COUNT},
    };
    return call_reply(call, &description);
}
