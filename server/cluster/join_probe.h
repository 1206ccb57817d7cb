/*
 * The leader connects to both ports of a node that asks to join, before anything is spent on it.
 *
 * A port passes if the joining node's key answers in the TLS handshake. Nothing is sent after that, and the node
 * needs to know nothing of it, so older versions pass too. A port that accepts the connection and is too slow for the
 * handshake passes as well: its host is busy, but the address is reachable.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_JOIN_PROBE_H
#define SERVER_JOIN_PROBE_H

#include "join_obstacles.h"

/* Lets TCP repeat a lost SYN twice, after 1 and 3 s (RFC 6298). */
#define JOIN_PROBE_MS 4000U

/*
 * Only for an `admit` whose token and signature are good. Adds to `obstacles`, which lives as long as the call, and
 * continues with `next` within JOIN_PROBE_MS; the call's deadline moves by the time taken. If the leader itself
 * cannot probe, the call fails instead.
 */
void join_probe_start(struct call *call, const struct rpc_admit *admit,
                      struct join_obstacles *obstacles, void (*next)(struct call *call));

struct stream;

/* Has TCP connected, whatever the state of the handshake? */
bool join_probe_is_connected(const struct stream *stream);

#endif
