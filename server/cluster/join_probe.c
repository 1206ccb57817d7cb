/*
 * Two connections at once and one timer. The probe ends when both connections have closed.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "join_probe.h"

#include <string.h>
#include <uv.h>

#include "base/clock.h"
#include "base/stream.h"
#include "base/x509.h"
#include "catalogue/cluster.h"
#include "node/ask.h"
#include "node/call.h"
#include "node/daemon.h"

_Static_assert(RPC_DEADLINE_DEFAULT_MS + JOIN_PROBE_MS < ASK_TIMEOUT_MS,
               "the joining node outwaits the leader");

struct attempt {
    struct join_probe *probe;
    char address[ADDRESS_SIZE];
    /* NULL once it has closed. */
    struct stream *stream;
    bool is_reached;
    struct status reason;
};

/* In the call's arena. */
struct join_probe {
    struct call *call;
    struct join_obstacles *obstacles;
    void (*next)(struct call *call);
    uint8_t key_hash[X509_HASH_SIZE];
    uv_timer_t timer;
    uint64_t began_at_ms;
    struct attempt attempts[JOIN_PORT_COUNT];
};

static struct status list_obstacles(struct join_probe *probe)
{
    const struct config *config = &probe->call->daemon->config;
    for (enum join_port port = 0; port < JOIN_PORT_COUNT; port++) {
        const struct attempt *attempt = &probe->attempts[port];
        if (attempt->reason.code == STATUS_NO_MEMORY) {
            return attempt->reason;
        }
        if (!attempt->is_reached) {
            join_obstacles_add_unreached(probe->obstacles, config, port, attempt->address,
                                         attempt->reason);
        }
    }
    join_obstacles_of_leader(probe->obstacles, config, probe->attempts[JOIN_PORT_PEER].address);
    return OK;
}

static void on_timer_closed(uv_handle_t *handle)
{
    struct join_probe *probe = handle->data;
    struct call *call = probe->call;
    const struct status status = call->daemon->stopping || !daemon_leads(call->daemon)
                                     ? fail_as(STATUS_UNREACHABLE, CODED_LEADER_STEPPED_DOWN())
                                     : list_obstacles(probe);
    if (call->answered) {
        /* Its deadline passed meanwhile. */
    } else if (failed(status)) {
        call_fail_unchanged(call, status);
    } else {
        call->deadline_at_ms += clock_monotonic_ms() - probe->began_at_ms;
        probe->next(call);
    }
    call_release(call);
}

static void end_if_all_closed(struct join_probe *probe)
{
    for (enum join_port port = 0; port < JOIN_PORT_COUNT; port++) {
        if (probe->attempts[port].stream != NULL) {
            return;
        }
    }
    uv_close((uv_handle_t *)&probe->timer, on_timer_closed);
}

static void on_open(struct stream *stream, void *context)
{
    struct attempt *attempt = context;
    attempt->is_reached = true;
    stream_close(stream);
}

static void on_read(struct stream *stream, void *context, struct slice bytes)
{
    (void)stream;
    (void)context;
    (void)bytes;
}

static void on_close(struct stream *stream, void *context, struct status reason)
{
    struct attempt *attempt = context;
    (void)stream;
    attempt->stream = NULL;
    attempt->reason =
        failed(reason) ? reason : fail(STATUS_UNREACHABLE, "the other side ended the connection");
    end_if_all_closed(attempt->probe);
}

static const struct stream_handlers handlers = {
    .on_open = on_open,
    .on_read = on_read,
    .on_close = on_close,
};

/* A socket knows the other side's address once TCP has connected. */
bool join_probe_is_connected(const struct stream *stream)
{
    char address[ADDRESS_SIZE];
    uint64_t source = 0;
    stream_peer_address(stream, address);
    return stream_source_of(address, &source);
}

static void on_timeout(uv_timer_t *timer)
{
    struct join_probe *probe = timer->data;
    for (enum join_port port = 0; port < JOIN_PORT_COUNT; port++) {
        struct attempt *attempt = &probe->attempts[port];
        if (attempt->stream != NULL) {
            attempt->is_reached = attempt->is_reached || join_probe_is_connected(attempt->stream);
            stream_close_because(attempt->stream,
                                 fail(STATUS_TIMEOUT, "no connection within %u ms", JOIN_PROBE_MS));
        }
    }
}

static bool is_joiner(void *context, const uint8_t key_hash[32])
{
    const struct join_probe *probe = context;
    return memcmp(key_hash, probe->key_hash, sizeof probe->key_hash) == 0;
}

static void begin_attempt(struct attempt *attempt, struct slice address, struct tls_context *tls)
{
    const struct stream_options options = {
        .loop = attempt->probe->timer.loop,
        .handlers = &handlers,
        .context = attempt,
        .handshake_timeout_ms = 2 * JOIN_PROBE_MS, /* The probe's own timer comes first. */
    };
    attempt->reason =
        slice_to_text(address, attempt->address, sizeof attempt->address)
            ? stream_connect_tls(attempt->address, NULL, tls, &options, &attempt->stream)
            : fail(STATUS_INVALID, "it is not an address");
}

void join_probe_start(struct call *call, const struct rpc_admit *admit,
                      struct join_obstacles *obstacles, void (*next)(struct call *call))
{
    struct join_probe *probe = arena_alloc(&call->arena, 1, sizeof *probe);
    struct tls_context *tls = NULL;
    *probe = (struct join_probe){
        .call = call, .obstacles = obstacles, .next = next, .began_at_ms = clock_monotonic_ms()};
    const struct tls_options options = {
        .verify = TLS_VERIFY_KEY, .key_fits = is_joiner, .context = probe};
    struct status status = x509_key_hash(admit->request, probe->key_hash);
    if (!failed(status)) {
        status = tls_context_create(&options, &tls);
    }
    if (failed(status)) {
        call_fail_unchanged(call, status);
        return;
    }
    call_hold(call);
    (void)uv_timer_init(call->daemon->loop, &probe->timer);
    probe->timer.data = probe;
    (void)uv_timer_start(&probe->timer, on_timeout, JOIN_PROBE_MS, 0);
    for (enum join_port port = 0; port < JOIN_PORT_COUNT; port++) {
        probe->attempts[port].probe = probe;
        begin_attempt(&probe->attempts[port],
                      port == JOIN_PORT_PEER ? admit->peer_address : admit->rpc_address, tls);
    }
    tls_context_destroy(tls); /* The streams keep what they need. */
    end_if_all_closed(probe);
}
