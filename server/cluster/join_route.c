/*
 * One connection and one timer. The route is freed when both have closed.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "join_route.h"

#include <stdlib.h>
#include <uv.h>

#include "base/alloc.h"
#include "base/stream.h"
#include "join_probe.h"

struct join_route {
    /* NULL once it has closed. */
    struct stream *stream;
    uv_timer_t timer;
    void *context;
    /* NULL after a cancellation. */
    join_route_done done;
};

static void on_timer_closed(uv_handle_t *handle)
{
    free(handle->data);
}

static void on_open(struct stream *stream, void *context)
{
    (void)context;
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
    struct join_route *route = context;
    const bool is_blocked = reason.code == STATUS_UNREACHABLE || reason.code == STATUS_TIMEOUT;
    (void)stream;
    route->stream = NULL;
    uv_close((uv_handle_t *)&route->timer, on_timer_closed);
    if (route->done != NULL) {
        route->done(route->context, is_blocked ? reason : OK);
    }
}

static void on_timeout(uv_timer_t *timer)
{
    const struct join_route *route = timer->data;
    if (join_probe_is_connected(route->stream)) {
        stream_close(route->stream);
    } else {
        stream_close_because(route->stream,
                             fail(STATUS_TIMEOUT, "no connection within %u ms", JOIN_PROBE_MS));
    }
}

struct status join_route_start(struct uv_loop_s *loop, struct tls_context *tls, const char *address,
                               void *context, join_route_done done, struct join_route **out)
{
    static const struct stream_handlers handlers = {
        .on_open = on_open, .on_read = on_read, .on_close = on_close};
    struct join_route *route = alloc_zeroed(1, sizeof *route);
    *route = (struct join_route){.context = context, .done = done};
    const struct stream_options options = {
        .loop = loop,
        .handlers = &handlers,
        .context = route,
        .handshake_timeout_ms = 2 * JOIN_PROBE_MS, /* The route's own timer comes first. */
    };
    const struct status status = stream_connect_tls(address, NULL, tls, &options, &route->stream);
    if (failed(status)) {
        free(route);
        return status;
    }
    (void)uv_timer_init(loop, &route->timer);
    route->timer.data = route;
    (void)uv_timer_start(&route->timer, on_timeout, JOIN_PROBE_MS, 0);
    *out = route;
    return OK;
}

void join_route_cancel(struct join_route *route)
{
    if (route != NULL) {
        route->done = NULL;
        stream_close(route->stream);
    }
}
