/*
 * The joining node connects to the leader's peer port, before anything is spent on it. join_probe.h has the other
 * direction.
 *
 * A TCP connection is enough: the node has no certificate yet that the port would accept.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_JOIN_ROUTE_H
#define SERVER_JOIN_ROUTE_H

#include "base/status.h"

struct join_route;
struct tls_context;
struct uv_loop_s;

/* `reason` is OK, or why there was no connection. The route is gone afterwards. */
typedef void (*join_route_done)(void *context, struct status reason);

/* `done` is called once, from the loop, within JOIN_PROBE_MS; never if this fails. */
MUST_USE struct status join_route_start(struct uv_loop_s *loop, struct tls_context *tls,
                                        const char *address, void *context, join_route_done done,
                                        struct join_route **out);

/* Give up: `done` is not called. NULL is ignored. */
void join_route_cancel(struct join_route *route);

#endif
