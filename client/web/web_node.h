/*
 * Calls to the node: a few connections to its socket that all threads of the gateway share.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef WEB_NODE_H
#define WEB_NODE_H

#include "base/arena.h"
#include "client/connection.h"

/* Calls at once; further ones wait. Some take the cloud a minute, and what one browser can have open of those
 * must not keep others from signing in. */
#define WEB_NODE_CONNECTIONS_MAX 96

struct web_node;

/* Connections are opened when they are needed. `socket_path` is borrowed. */
MUST_USE struct web_node *web_node_create(const char *socket_path);
void web_node_destroy(struct web_node *node); /* No call is under way. */

/* As connection_call(). Any thread. */
MUST_USE struct status web_node_call(struct web_node *node,
                                     const struct connection_request *request, struct arena *arena,
                                     void *result, struct connection_error *error);

#endif
