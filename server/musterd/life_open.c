/*
 * Opening the parts of a life, each from the configuration and the node's identity.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "life.h"

#include <signal.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/typed_text.h"
#include "https/write_gate.h"
#include "m365/graph.h"
#include "node/machine.h"
#include "node/root_secret.h"
#include "process.h"
#include "repair/rebuild.h"
#include "repair/snapshotter.h"
#include "rpc/forward.h"
#include "rpc/rpc_server.h"
#include "store/command.h"

#define MIB ((size_t)1 << 20U)

static struct status open_store(struct daemon *daemon, bool read_only)
{
    char path[IDENTITY_PATH_SIZE + 16];
    (void)snprintf(path, sizeof path, "%s/store", daemon->identity.path);
    const struct store_options options = {
        .directory = path,
        .map_size_max = daemon->config.store_size_max_mib * MIB,
        .map_reserve = config_map_reserve(&daemon->config),
        .outbox_max = daemon->config.outbox_max,
        .read_only = read_only,
    };
    return store_open(&options, &daemon->store);
}

static struct status open_consensus(struct life *life)
{
    struct daemon *daemon = &life->daemon;
    char path[IDENTITY_PATH_SIZE + 16];
    const struct identity *identity = &daemon->identity;
    (void)snprintf(path, sizeof path, "%s/log", identity->path);
    const struct consensus_options options = {
        .loop = daemon->loop,
        .directory = path,
        .node_id = identity->node_id,
        .listen_address = daemon->config.peer_listen,
        .address = daemon->config.peer_address,
        .ca_pem = buffer_slice(&identity->ca_certificate),
        .certificate_pem = buffer_slice(&identity->certificate),
        .key_pem = secret_slice(&identity->node_key),
        .bootstrap = identity->bootstrap,
        .machine = machine_of(daemon),
        .on_event = life_on_event,
        .on_fatal = life_on_fatal,
        .on_notice = life_on_notice,
        .context = life,
        .election_timeout_ms = (unsigned)daemon->config.election_timeout_ms,
        .heartbeat_ms = (unsigned)daemon->config.heartbeat_ms,
        .snapshot_after_size = daemon->config.snapshot_after_mib * MIB,
        .catch_up_rate_max = daemon->config.catchup_rate_max_mib * MIB,
        .catch_up_log_max = daemon->config.catchup_log_max_mib * MIB,
    };
    return consensus_open(&options, &daemon->consensus);
}

/* An option left empty: the region's own host. */
static const char *set_or_null(const char *option)
{
    return option[0] == '\0' ? NULL : option;
}

static struct status open_cloud(struct daemon *daemon)
{
    const struct config *config = &daemon->config;
    struct buffer ca = {0};
    struct status status = config->cloud_ca_file[0] == '\0'
                               ? OK
                               : typed_text_read(config->cloud_ca_file, HTTP_CA_FILE_SIZE_MAX, &ca);
    if (failed(status)) {
        return status;
    }
    struct cloud_context context = {
        .loop = daemon->loop,
        .store = daemon->store,
        .write_gate = daemon->write_gate,
        .keys = &daemon->identity.keys,
        .node_id = daemon->identity.node_id,
        .node_name = config->name,
        .connector_url = config->connector_url,
        .page_url = config->page_url,
        .proxy = config->proxy,
        .device_heartbeat_ms = config->device_heartbeat_s * 1000,
        .export_interval_ms = config->export_interval_ms,
        .ops = &life_cloud_ops,
        .context = daemon,
    };
    if (!verdict_policy_parse(config->verdicts, &context.verdicts)) {
        buffer_release(&ca);
        return fail(STATUS_INVALID, "verdicts must be screen, click or off, not \"%s\"",
                    config->verdicts);
    }
    for (int region = 0; region < REGION_COUNT; region++) {
        context.endpoints[region] = (struct endpoints){
            .visibility_url = set_or_null(config->visibility_url),
            .ctia_url = set_or_null(config->ctia_url),
            .ca_pem = buffer_slice(&ca),
        };
    }
    status = cloud_create(&context, &daemon->cloud);
    buffer_release(&ca);
    return status;
}

static struct status open_node(struct daemon *daemon)
{
    struct status status =
        identity_open(daemon->config.data_directory, daemon->config.root_secret_file,
                      daemon->config.name, clock_now_ms(), &daemon->identity);
    if (!failed(status)) {
        status = identity_sweep(daemon->config.data_directory, &daemon->identity);
    }
    if (!failed(status)) {
        status =
            root_secret_remove_copy(daemon->config.data_directory, daemon->config.root_secret_file);
    }
    if (!failed(status)) {
        status = daemon_open_tls(daemon);
    }
    if (!failed(status)) {
        process_mark_crashes(daemon->identity.path);
        status = rebuild_look(daemon);
    }
    if (!failed(status)) {
        status = open_store(daemon, false);
    }
    return status;
}

static void open_key_worker(struct life *life)
{
    struct daemon *daemon = &life->daemon;
    struct identity *identity = &daemon->identity;
    life->key.context = (struct key_context){
        .store = daemon->store,
        .keys = &identity->keys,
        .cluster_id = identity->cluster_id,
        .node_id = identity->node_id,
        .node_key = secret_slice(&identity->node_key),
        .ops = &life_key_ops,
        .context = daemon,
    };
}

struct status life_open(struct life *life)
{
    struct daemon *daemon = &life->daemon;
    struct status status = open_node(daemon);
    if (failed(status)) {
        life->unusable = suspension_suits(status);
        return status;
    }
    open_key_worker(life);
    workers_start(life, WORKER_RUNNING);
    daemon->forwarder = forwarder_create(daemon);
    status = snapshotter_remove_spool(daemon);
    if (!failed(status)) {
        status = open_cloud(daemon);
    }
    if (!failed(status)) {
        status = graph_open(daemon);
    }
    if (!failed(status)) {
        status = open_consensus(life);
        life->unusable = suspension_suits(status);
    }
    if (!failed(status)) {
        write_gate_open(daemon->write_gate, daemon->loop, daemon->store, daemon->consensus);
        daemon->founding_since_ms = daemon_is_new(daemon) ? clock_monotonic_ms() : 0;
        status = rpc_server_open(daemon, &daemon->rpc_server);
    }
    return status;
}

/* ---- Suspended ---- */

static void note_closed(const char *what, struct status status)
{
    log_event(LOG_LEVEL_WARNING, "not open while suspended", log_text("what", what),
              log_text("reason", status.message));
}

/* Without its identity the node cannot speak TLS: then only the socket is there. */
static bool open_identity(struct daemon *daemon)
{
    struct status status =
        identity_open(daemon->config.data_directory, daemon->config.root_secret_file,
                      daemon->config.name, clock_now_ms(), &daemon->identity);
    if (!failed(status)) {
        status = daemon_open_tls(daemon);
    }
    if (failed(status)) {
        note_closed("identity", status);
        identity_release(&daemon->identity);
        daemon->identity = (struct identity){0};
        return false;
    }
    return true;
}

static struct status open_quarantine(struct daemon *daemon)
{
    struct status status = damage_load(daemon->identity.path, daemon->damage);
    damage_load_contacts(daemon->identity.path, &daemon->identity);
    if (!failed(status)) {
        workers_start(life_of(daemon), WORKER_SUSPENDED);
    }
    return status;
}

struct status life_open_suspended(struct life *life)
{
    struct daemon *daemon = &life->daemon;
    daemon->event.role = CONSENSUS_STOPPED;
    if (!open_identity(daemon)) {
        return rpc_server_open(daemon, &daemon->rpc_server);
    }
    struct status status = open_quarantine(daemon);
    if (failed(status)) {
        note_closed("quarantine", status);
    }
    /* Damaged data is not even read: LMDB trusts its pages. */
    if (daemon->suspension->kind != SUSPENSION_DAMAGED) {
        status = open_store(daemon, true);
        if (failed(status)) {
            daemon->store = NULL;
            note_closed("store", status);
        }
    }
    return rpc_server_open(daemon, &daemon->rpc_server);
}
